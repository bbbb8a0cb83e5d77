import assert from "node:assert/strict";
import { test } from "node:test";
import { run, workingTreeFiles } from "../../harness/install";
import { REPO } from "../../harness/places";

test("the unit tests of examples/platform pass against the checkout", async () => {
  const files = (await workingTreeFiles()).filter((path) => /^examples\/platform\/.*\.test\.ts$/.test(path));
  // tsx finds the component by `paths` in tsconfig.json. With NODE_TEST_CONTEXT, `node --test` would run no file.
  const node = [process.execPath, "--import", "tsx", "--test", ...files];
  assert.match(await run(REPO, "env", "-u", "NODE_TEST_CONTEXT", ...node), /\bpass 5$/m);
});
