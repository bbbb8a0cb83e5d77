/** ClusterProperties that stop resources: the preview is compared with what the cluster does. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { makeProject, onLab, statuses, succeeded, suitesOr } from "../harness";
import { properties, pcs } from "../config/clusterPropertiesHelpers";

for (const suite of suitesOr("trixie"))
  onLab(suite, "ClusterProperties that affect resources", (lab) => {
    test("predicts and waits for the effects of stop-all-resources and maintenance-mode", async (t) => {
      await pcs(lab(), "resource", "create", "dummy", "ocf:pacemaker:Dummy");
      await pcs(lab(), "resource", "enable", "dummy", "--wait=30");
      const project = await makeProject(t, lab(), { program: properties("ours", { "stop-all-resources": true }) });
      const preview = succeeded(await project.preview()).output;
      assert.match(
        preview,
        /ours: with stop-all-resources=true, all resources in the cluster stop, including those that this program does not manage/,
      );
      assert.match(preview, /expected: ours: this change will stop dummy on /);
      succeeded(await project.up());
      assert.equal((await statuses(lab())).get("dummy")?.role, "Stopped");
      project.writeProgram(properties("ours", { "stop-all-resources": false, "maintenance-mode": true }));
      const second = succeeded(await project.preview()).output;
      assert.match(second, /with maintenance-mode=true, Pacemaker stops managing all resources/);
      succeeded(await project.up());
      succeeded(await project.destroy());
      assert.equal((await statuses(lab())).get("dummy")?.role, "Started");
    });
  });
