/** The monitors per role of a resource in a promotable clone. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { epoch, failedWith, makeProject, nothingChanged, onFileCluster, onNode, succeeded, suitesOr } from "../harness";
import { database, monitors } from "./promotableHelpers";

for (const suite of suitesOr("trixie"))
  onFileCluster(suite, "monitors of a promotable resource", (lab) => {
    test("refuses a monitor without a role, and changes, adds and deletes monitors per role", async (t) => {
      await onNode(
        ...([lab(), "node-01", "/bin/sh", "-ec"] as const),
        `pcs resource create db ocf:pacemaker:Stateful op monitor interval=15s timeout=10s role=Promoted \\
          op monitor interval=16s timeout=10s role=Unpromoted
        pcs resource promotable db
        crm_resource --wait`,
      );
      const project = await makeProject(t, lab(), { program: database() });
      succeeded(await project.up());
      const version = await epoch(lab());
      project.writeProgram(database(`{ timeout: "30s" }`));
      const refusal = /db has a monitor per role in the cluster.*monitor: \[\{ role: "Promoted"/;
      assert.match((await project.preview()).output.replace(/\s+/g, " "), refusal);
      failedWith(await project.up(), refusal);
      assert.equal(await epoch(lab()), version);

      const both = `{ role: "Promoted", timeout: "30s" }, { role: "Unpromoted", timeout: "30s" }`;
      project.writeProgram(database(`[${both}, { role: "Stopped", timeout: "5s" }]`));
      succeeded(await project.up());
      assert.deepEqual(await monitors(lab()), ["Promoted 15s 30s", "Stopped 60s 5s", "Unpromoted 16s 30s"]);
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      project.writeProgram(database(`[${both}]`));
      succeeded(await project.up());
      assert.deepEqual(await monitors(lab()), ["Promoted 15s 30s", "Unpromoted 16s 30s"]);
    });
  });
