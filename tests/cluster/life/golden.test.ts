import assert from "node:assert/strict";
import { test } from "node:test";
import { epoch, nothingChanged, oneSuite, onFileCluster, onlyOn, succeeded } from "../../../harness/cluster";
import { goldens } from "./golden";
import { readRecording } from "./golden/recording";
import { importStack, standardFormats, upgradeFrom } from "./upgrades";

onFileCluster(oneSuite("trixie"), "a state of format 1", (lab) => {
  for (const golden of goldens)
    test(`${golden.name}: loads, is what its program says, and can be destroyed`, async (t) => {
      const project = await importStack(t, lab(), golden);
      const version = await epoch(lab());
      const plan = succeeded(await project.preview(["--diff"]));
      assert.deepEqual(
        plan.steps.filter((step) => !step.startsWith("same ")).sort(),
        golden.unfinished.map((name) => `update ${name}`).sort(),
      );
      if (golden.unfinished.length === 0) nothingChanged(await project.up(["--expect-no-changes"]));

      // The cluster holds none of it: what is absent is gone already.
      const gone = succeeded(await project.destroy());
      assert.equal(gone.changes.delete, golden.resources);
      assert.deepEqual(await project.resources(), []);
      assert.equal(await epoch(lab()), version);
    });
});

for (const recording of standardFormats.map(readRecording))
  // A recorded cluster has the units and files of one Debian release.
  for (const suite of onlyOn(recording.cluster.suite))
    test(`an upgrade from ${recording.name} takes over the running cluster (${suite})`, (t) =>
      upgradeFrom(t, recording));
