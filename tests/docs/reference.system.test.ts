import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";
import { referenceFile, referenceText } from "../../scripts/reference";

test("docs/reference/api.md matches the doc comments of the sources", async () => {
  assert.equal(
    readFileSync(referenceFile, "utf8"),
    await referenceText(),
    `docs/reference/api.md is out of date: run "npm run generate:reference", and commit what it writes`,
  );
});
