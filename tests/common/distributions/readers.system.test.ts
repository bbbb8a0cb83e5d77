import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { tmpdir } from "node:os";
import { test } from "node:test";
import { debian, ofAnyDistribution, rhel } from "../../../provider/src/common/distributions";
import { programOf } from "../../../provider/src/node/program";

test("a program that is sent to a node reads the same table as the provider", () => {
  const input = `__name__ = "test"
${programOf("base.distributions")}
import json
from pulumi_pacemaker.base.distributions import distributions, of_any_distribution
print(json.dumps([distributions(), of_any_distribution("saslConfigFolders"), of_any_distribution("jailScript")]))`;
  assert.deepEqual(JSON.parse(execFileSync("python3", ["-I", "-"], { input, cwd: tmpdir(), encoding: "utf8" })), [
    { debian, rhel },
    ofAnyDistribution((family) => family.saslConfigFolders),
    [debian.jailScript],
  ]);
});

test("every family has every field", () => {
  assert.deepEqual(Object.keys(rhel), Object.keys(debian));
  assert.deepEqual(Object.keys(rhel.packages), Object.keys(debian.packages));
  assert.deepEqual(Object.keys(rhel.saslPackages), Object.keys(debian.saslPackages));
});
