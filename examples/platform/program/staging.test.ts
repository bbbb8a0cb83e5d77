import assert from "node:assert/strict";
import { test } from "node:test";
import { runProgram } from "./mocks";

test("staging has its own address, and no limit on the disruption", async () => {
  const { inputs, endpoint } = await runProgram("staging", {
    "mail:ip": "198.51.100.25",
    "mail:hostname": "staging.example.org",
  });
  assert.equal(endpoint, "198.51.100.25:25");
  assert.equal(inputs.smtp_service!.maxDisruption, undefined);
});
