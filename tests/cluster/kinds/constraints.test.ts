/** Changes to constraints: the preview is compared with what the cluster does. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { makeProject, onLab, statuses, succeeded, suitesOr } from "../harness";
import { declared } from "../config/constraintHelpers";
import { startTimes } from "../config/primitiveHelpers";

for (const suite of suitesOr("bookworm"))
  onLab(suite, "constraint changes", (lab) => {
    test("restart nothing or move resources, as the preview predicts", async (t) => {
      const project = await makeProject(t, lab(), { program: declared("100") });
      succeeded(await project.up());
      assert.deepEqual((await statuses(lab())).get("a")?.nodes, ["node-01"]);

      // A change that moves nothing restarts nothing.
      const started = await startTimes(lab(), "a");
      assert.match(started, /\d/);
      project.writeProgram(declared("200", "Serialize"));
      const still = succeeded(await project.preview());
      assert.match(still.output, /will not stop, restart or move anything/);
      succeeded(await project.up());
      assert.equal(await startTimes(lab(), "a"), started);

      // The preview predicts a move.
      project.writeProgram(declared(`"-INFINITY"`, "Serialize"));
      const moving = succeeded(await project.preview());
      assert.match(moving.output, /expected: near: this change will .*move (a and b|b and a) from node-01 to node-02/);
      succeeded(await project.up());
      const [now] = (await statuses(lab())).get("a")!.nodes;
      assert.equal(now, "node-02");
    });
  });
