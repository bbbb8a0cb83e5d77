/** The lifecycle of anonymous and unique clones, of a primitive and of a group. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import {
  configuration,
  epoch,
  failedWith,
  makeProject,
  nothingChanged,
  onFileCluster,
  onNode,
  statuses,
  succeeded,
  suitesOr,
} from "../harness";
import { byId, values } from "../life/observe";
import { Operations } from "../life/operations";
import { dummy, clone, all } from "./cloneHelpers";

const pcs = (lab: Lab, words: string) => onNode(lab, lab.nodes[0]!.name, "pcs", ...words.split(" "));

/** Counts the starts of a resource on each node since the watch began. */
async function startsOf(lab: Lab, operations: Operations, id: string): Promise<number[]> {
  const found = await operations.all();
  return lab.nodes.map(
    ({ name }) =>
      found.filter(
        ({ task, resource, node }) => task === "start" && node === name && resource.replace(/:\d+$/, "") === id,
      ).length,
  );
}

for (const suite of suitesOr("trixie"))
  onFileCluster(suite, "Clone", (lab) => {
    test("creates, updates, repairs and deletes a clone of a primitive", async (t) => {
      const before = await configuration(lab());
      const operations = await Operations.watch(lab());
      const program = (meta: string, more = "") => dummy("web", more) + clone(`resource: web, meta: ${meta}`);
      const project = await makeProject(t, lab(), { program: program("{ interleave: true }") });
      const up = succeeded(await project.up());
      assert.deepEqual((await project.outputs()).nodes, all, up.output);
      // It started once on each node, and never outside the clone.
      assert.deepEqual(await startsOf(lab(), operations, "web"), [1, 1, 1]);
      assert.doesNotMatch(await configuration(lab()), /pulumi-/);
      const version = await epoch(lab());
      nothingChanged(await project.up(["--expect-no-changes"]));
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      assert.equal(await epoch(lab()), version);

      // Drift in declared values is shown and repaired. Values that an operator added are kept.
      await pcs(lab(), "resource meta all interleave=false priority=3");
      const drift = succeeded(await project.preview(["--refresh", "--diff"]));
      assert.match(drift.output, /interleave/);
      succeeded(await project.up(["--refresh"]));
      const meta = values(await byId(lab(), "all"));
      assert.equal(meta.interleave, "true");
      assert.equal(meta.priority, "3");

      // The cloned resource is updated in place, and the preview names the instance that stops.
      project.writeProgram(program(`{ interleave: true, "clone-max": 2 }`, `, meta: { "migration-threshold": 3 }`));
      const preview = succeeded(await project.preview());
      assert.match(preview.output, /expected: web: is changed, and stops on node-0\d/);
      succeeded(await project.up());
      assert.equal(((await project.outputs()).nodes as string[]).length, 2);
      assert.deepEqual(await startsOf(lab(), operations, "web"), [1, 1, 1]);

      // Removing the clone leaves a plain primitive.
      project.writeProgram(dummy("web", `, meta: { "migration-threshold": 3 }`));
      succeeded(await project.up());
      const alone = await configuration(lab());
      assert.doesNotMatch(alone, /<clone|pulumi-/);
      succeeded(await project.up(["--refresh"]));
      succeeded(await project.destroy());
      assert.equal(await configuration(lab()), before);
    });

    test("clones a group under a constraint, and creates a unique clone", async (t) => {
      const before = await configuration(lab());
      const operations = await Operations.watch(lab());
      const groupOf = (...members: string[]) =>
        members.map((id) => dummy(id, `, group: "both"`)).join("") +
        `const both = new pacemaker.ResourceGroup("both", { connection, members: [${members.map((id) => `${id}.resourceId`).join(", ")}] });\n` +
        clone(`resource: both`) +
        `new pacemaker.LocationConstraint("away", { connection, resource: all, node: "node-02", score: "-INFINITY" });\n`;
      const project = await makeProject(t, lab(), { program: groupOf("one", "two") });
      succeeded(await project.up());
      assert.deepEqual(await startsOf(lab(), operations, "two"), [1, 0, 1]);
      assert.ok((await operations.tasks()).every((task) => task.startsWith("start ")));
      // The outputs date from when the clone was held for its constraint.
      assert.deepEqual((await project.outputs()).nodes, []);
      nothingChanged(await project.up(["--expect-no-changes"]));
      succeeded(await project.up(["--refresh"]));
      assert.deepEqual((await project.outputs()).nodes, ["node-01", "node-03"]);
      nothingChanged(await project.up(["--expect-no-changes"]));

      // Removing a member does not restart the other one.
      project.writeProgram(groupOf("one"));
      succeeded(await project.up());
      assert.equal((await statuses(lab())).has("two"), false);
      assert.deepEqual(await startsOf(lab(), operations, "one"), [1, 0, 1]);
      nothingChanged(await project.up(["--expect-no-changes"]));
      succeeded(await project.destroy());
      assert.equal(await configuration(lab()), before);

      // Four unique instances run on three nodes.
      const meta = `{ "clone-max": 4, "clone-node-max": 2 }`;
      project.writeProgram(dummy("each") + clone(`resource: each, unique: true, meta: ${meta}`));
      succeeded(await project.up());
      assert.deepEqual((await project.outputs()).nodes, all);
      const found = await statuses(lab());
      assert.deepEqual(
        [0, 1, 2, 3].map((number) => found.get(`each:${number}`)?.role),
        ["Started", "Started", "Started", "Started"],
      );
      nothingChanged(await project.up(["--expect-no-changes"]));
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      succeeded(await project.destroy());
      assert.equal(await configuration(lab()), before);
    });

    test("moves the constraints of a resource to its clone and back", async (t) => {
      const web = dummy("web", `, avoids: "node-03"`);
      const project = await makeProject(t, lab(), { program: web + clone("resource: web") });
      const assertConstraintOn = async (of: string, count: number) => {
        const query = ["cibadmin", "--query", "--xpath", "//rsc_location"];
        const found = await onNode(lab(), "node-01", ...query);
        assert.match(found, new RegExp(`<rsc_location[^>]* rsc="${of}"`));
        const locate = ["crm_resource", "--resource", "web", "--locate"];
        const nodes = await onNode(lab(), "node-01", ...locate, "--quiet");
        assert.equal(nodes.trim().split("\n").length, count, nodes);
        assert.ok(!nodes.includes("node-03"));
      };
      succeeded(await project.up());
      await assertConstraintOn("all", 2);
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      nothingChanged(await project.up(["--expect-no-changes"]));
      project.writeProgram(web);
      succeeded(await project.up());
      await assertConstraintOn("web", 1);
      project.writeProgram(web + clone("resource: web"));
      succeeded(await project.up());
      await assertConstraintOn("all", 2);
      succeeded(await project.destroy());
    });

    test("adopts, refuses and replaces existing clones", async (t) => {
      await pcs(lab(), "resource create web ocf:pacemaker:Dummy");
      await pcs(lab(), "resource clone web all interleave=true");
      const project = await makeProject(t, lab(), {
        program: dummy("web") + clone(`resource: web, meta: { interleave: false }`),
      });
      failedWith(await project.preview(), "its interleave is true, but the program declares false");
      const adopting = await makeProject(t, lab(), {
        program: clone(`resource: "web", meta: { interleave: false }, adopt: "update"`),
      });
      succeeded(await adopting.up());
      assert.equal(values(await byId(lab(), "all")).interleave, "false");
      await pcs(lab(), "resource meta all interleave=true");
      const version = await epoch(lab());
      project.writeProgram(dummy("web") + clone(`resource: web, meta: { interleave: true }`));
      succeeded(await project.up());
      assert.equal(await epoch(lab()), version);
      project.writeProgram(
        dummy("web") +
          clone(`resource: web, meta: { interleave: true }`) +
          `new pacemaker.Clone("twice", { connection, resource: web });\n`,
      );
      failedWith(await project.preview(), "web is part of the clone all");
      project.writeProgram(dummy("web") + clone(`resource: web, meta: { promotable: true }`));
      failedWith(await project.preview(), `use the input "promotable"`);
      // A new id replaces the clone, and the resource never runs uncloned in between.
      project.writeProgram(dummy("web") + clone(`resource: web, resourceId: "newer"`));
      const replacing = succeeded(await project.preview());
      assert.match(
        replacing.output,
        /newer: replaces the clone all: web stops on every node, and starts again in the new one\./,
      );
      const operations = await Operations.watch(lab());
      succeeded(await project.up());
      assert.deepEqual((await project.outputs()).nodes, all);
      assert.deepEqual(await startsOf(lab(), operations, "web"), [1, 1, 1]);

      // A new agent replaces the resource, which requires removing the clone first.
      const other = dummy("web", "", "ocf:pacemaker:Stateful") + clone(`resource: web, resourceId: "newer"`);
      project.writeProgram(other);
      failedWith(await project.preview(), "web is in the clone newer, and cannot be replaced while it is cloned");
      project.writeProgram(dummy("web"));
      succeeded(await project.up());
      project.writeProgram(other);
      succeeded(await project.up());
      assert.deepEqual((await project.outputs()).nodes, all);
      nothingChanged(await project.up(["--expect-no-changes"]));
      succeeded(await project.destroy());

      // Deleting the clone restores a resource that the program does not manage.
      await pcs(lab(), "resource create free ocf:pacemaker:Dummy");
      project.writeProgram(dummy("web") + clone(`resource: web, resourceId: "free"`));
      failedWith(await project.preview(), "already uses this id for a <primitive>");
      const before = await configuration(lab());
      project.writeProgram(clone(`resource: "free"`));
      succeeded(await project.up());
      assert.deepEqual((await project.outputs()).nodes, all);
      succeeded(await project.destroy());
      assert.equal(await configuration(lab()), before);
      assert.equal((await statuses(lab())).get("free")?.role, "Started");

      // If an operator disabled the clone, the resource stays stopped after the clone is deleted.
      succeeded(await project.up());
      await pcs(lab(), "resource disable all --wait");
      succeeded(await project.destroy());
      assert.deepEqual(values(await byId(lab(), "free")), { "target-role": "Stopped" });
      assert.equal((await statuses(lab())).get("free")?.role, "Stopped");
    });

    test("clones a group when the CIB has a template, which pcs 0.12 mishandles", async (t) => {
      const xml = (text: string) =>
        onNode(
          lab(),
          lab().nodes[0]!.name,
          ...["cibadmin", "--create", "--scope", "resources"],
          ...["--xml-text", text],
        );
      await xml(`<template id="kind" class="ocf" provider="pacemaker" type="Dummy"/>`);
      await xml(`<primitive id="templated" template="kind"/>`);
      for (const id of ["one", "two"])
        await pcs(lab(), `resource create ${id} ocf:pacemaker:Dummy --group both --wait`);
      const before = await configuration(lab());
      const project = await makeProject(t, lab(), { program: clone(`resource: "both"`) });
      succeeded(await project.up());
      assert.deepEqual((await project.outputs()).nodes, all);
      project.writeProgram(clone(`resource: "both", meta: { interleave: true }`));
      succeeded(await project.up());
      nothingChanged(await project.up(["--expect-no-changes"]));
      // Under another id, the group goes out of the one clone and into the other.
      project.writeProgram(clone(`resource: "both", resourceId: "newer"`));
      succeeded(await project.up());
      assert.deepEqual((await project.outputs()).nodes, all);
      succeeded(await project.destroy());
      assert.equal(await configuration(lab()), before);
      const found = await statuses(lab());
      assert.equal(found.get("one")?.role, "Started");
      assert.deepEqual(found.get("one")?.nodes, found.get("two")?.nodes);

      succeeded(await project.up());
      await pcs(lab(), "resource disable newer --wait");
      succeeded(await project.destroy());
      assert.equal(values(await byId(lab(), "both"))["target-role"], "Stopped");
      assert.equal((await statuses(lab())).get("one")?.role, "Stopped");
    });
  });
