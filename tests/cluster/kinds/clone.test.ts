/** Promotable clones, whose promotion scores come from a running agent. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { configuration, makeProject, nothingChanged, onLab, succeeded, suitesOr } from "../harness";
import { dummy, clone, all } from "../config/cloneHelpers";

for (const suite of suitesOr("trixie"))
  onLab(suite, "a promotable Clone", (lab) => {
    test("promotes as many instances as promoted-max allows", async (t) => {
      const before = await configuration(lab());
      const project = await makeProject(t, lab(), { program: "" });
      project.writeProgram(dummy("db", "", "ocf:pacemaker:Stateful") + clone(`resource: db, promotable: true`));
      succeeded(await project.up());
      assert.deepEqual((await project.outputs()).nodes, all);
      assert.equal(((await project.outputs()).promoted as string[]).length, 1);
      project.writeProgram(
        dummy("db", "", "ocf:pacemaker:Stateful") +
          clone(`resource: db, promotable: true, meta: { "promoted-max": 2 }`),
      );
      succeeded(await project.up());
      assert.equal(((await project.outputs()).promoted as string[]).length, 2);
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      succeeded(await project.destroy());
      assert.equal(await configuration(lab()), before);
    });
  });
