/** Standby and maintenance of a node: the preview is compared with what the cluster does. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { makeProject, onLab, statuses, succeeded, suitesOr } from "../harness";
import { node, pcs, attributesOf } from "../config/nodeAttributesHelpers";

for (const suite of suitesOr("trixie"))
  onLab(suite, "NodeAttributes that affect resources", (lab) => {
    test("predicts and waits for the move that standby causes, and warns about maintenance", async (t) => {
      await pcs(lab(), "resource", "create", "dummy", "ocf:pacemaker:Dummy");
      await pcs(lab(), "resource", "enable", "dummy", "--wait=30");
      const [home] = (await statuses(lab())).get("dummy")!.nodes;
      const project = await makeProject(t, lab(), { program: node("home", { node: home!, standby: true }) });
      assert.match(
        succeeded(await project.preview()).output,
        new RegExp(`expected: home: this change will move dummy from ${home} to `),
      );
      succeeded(await project.up());
      const moved = (await statuses(lab())).get("dummy")!;
      assert.equal(moved.role, "Started");
      assert.notEqual(moved.nodes[0], home);
      project.writeProgram(node("home", { node: home!, maintenance: true }));
      assert.match(
        succeeded(await project.preview()).output,
        /with maintenance, Pacemaker stops managing the resources on /,
      );
      succeeded(await project.up());
      assert.deepEqual(await attributesOf(lab(), home!), { maintenance: "on" });
      succeeded(await project.destroy());
      assert.deepEqual(await attributesOf(lab(), home!), {});
    });
  });
