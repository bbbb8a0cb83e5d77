/** Runs network.py with the oldest Python that a node may have. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { ensurePython36 } from "../../harness/tools/python36";
import { agentPath, needsPython36 } from "./node";

for (const [name, testCase] of [
  ["a node finds the faults of its network, and no others", "SensorTest"],
  ["a node gives way only to a better one", "BansTest"],
] as const)
  test(name, needsPython36, async () => {
    const argv = ["-B", join(__dirname, "network.py"), testCase];
    const options = { env: { PYTHONPATH: agentPath }, encoding: "utf8" } as const;
    const { status, stderr } = spawnSync(await ensurePython36(console.log), argv, options);
    assert.equal(status, 0, stderr);
  });
