/** Keeps the list of `npm run test:faults` in step with the code, and checks what counts as a caught fault. */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { REPO } from "../../harness/places";
import { findFirstFailure } from "../../scripts/faults/firstFailure";
import { faults } from "../../scripts/faults/list";
import { findTests, isUnitTest } from "../../harness/runner/select";
import { linkDependencies } from "../../harness/cluster/modules";

test("the text of each fault occurs exactly once in its file", () => {
  for (const { name, file, text } of faults)
    assert.equal(readFileSync(join(REPO, file), "utf8").split(text).length - 1, 1, `${name} in ${file}`);
});

test("each fault names unit test files that exist", () => {
  const units = findTests(REPO).filter(isUnitTest);
  for (const { name, tests } of faults) {
    assert.notEqual(tests.length, 0, name);
    for (const file of tests) assert.ok(units.includes(file), `${name}: ${file}`);
  }
});

test("only a failed test catches a fault, and a file that cannot run is an error", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "pacemaker-first-failure-"));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  linkDependencies(folder);
  const run = (source: string) => {
    writeFileSync(join(folder, "one.cjs"), `const { test } = require("node:test");\n${source}`);
    return findFirstFailure(folder, "one.cjs");
  };
  assert.equal(await run(`test("passes", () => {});`), undefined);
  assert.equal(await run(`test("passes", () => {}); test("fails", () => { throw new Error("no"); });`), "fails");
  await assert.rejects(run(`require("./missing");`), /one\.cjs ended without a result/);
  await assert.rejects(findFirstFailure(folder, "missing.cjs"), /missing\.cjs ended without a result/);
});
