/** A resource that is held until its constraints exist is released again. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  eventually,
  makeProject,
  nothingChanged,
  onFileCluster,
  onNode,
  statuses,
  succeeded,
  suitesOr,
} from "../harness";
import { constraint, dummies, tag } from "./constraintHelpers";

for (const suite of suitesOr("trixie"))
  onFileCluster(suite, "resources that are held for their constraints", (lab) => {
    test("starts a replaced resource whose tag was deleted with it", async (t) => {
      const away = `resource: night, node: "node-03", score: "-INFINITY"`;
      const project = await makeProject(t, lab(), {
        program: dummies("a") + tag("a") + constraint("Location", "away", away),
      });
      succeeded(await project.up());
      const made = await configuration(lab());
      const preview = succeeded(await project.preview(["--replace", "**::a"]));
      assert.doesNotMatch(preview.output, /would not run|will stop|refused/);
      succeeded(await project.up(["--replace", "**::a"]));
      assert.equal(await configuration(lab()), made);
      succeeded(await project.up(["--target-replace", "**::a"]));
      assert.equal((await statuses(lab())).get("a")?.role, "Started");
      // Imitate a run killed between the delete and the create: the state still has the tag and the constraint.
      await onNode(lab(), "node-01", "pcs", "resource", "delete", "a", "--force");
      assert.doesNotMatch(await configuration(lab()), /"night"/);
      succeeded(await project.up(["--replace", "**::a"]));
      assert.equal((await statuses(lab())).get("a")?.role, "Started");
      assert.equal(await configuration(lab()), made);
      nothingChanged(await project.up());
      succeeded(await project.destroy());
    });

    test("starts a held resource when its constraint is removed from the program", async (t) => {
      const away = constraint("Location", "away", `resource: a, node: "node-03", score: "-INFINITY"`);
      const project = await makeProject(t, lab(), { program: dummies("a") + away });
      const targets = ["--target", "**a"];
      succeeded(await project.up(targets));
      assert.match(await configuration(lab()), /name="pulumi-staged" value="away"/);
      project.writeProgram(dummies("a"));
      succeeded(await project.up(["--refresh"]));
      await eventually("a to start", async () =>
        (await statuses(lab())).get("a")?.role === "Started" ? true : undefined,
      );
      succeeded(await project.destroy());
    });
  });
