/** The lifecycle of anonymous, unique and promotable clones, of a primitive and of a group. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import {
  configuration,
  epoch,
  failedWith,
  makeProject,
  nothingChanged,
  oneSuite,
  onFileCluster,
  onNode,
  statuses,
  succeeded,
} from "../../../harness/cluster";
import { byId, values } from "../../../harness/life/observe";
import { Operations } from "../../../harness/life/operations";
import { assertUpToDate, createDummies, createXml, declare, deploy, dummy, groupOf, primitive, shell } from "./helpers";
import { database, monitors } from "./promotableHelpers";

const all = ["node-01", "node-02", "node-03"];

const clone = (inputs: string): string => `${declare("Clone", "all", inputs)}exports.nodes = all.nodes;\n`;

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

onFileCluster(oneSuite("trixie"), "Clone", (lab) => {
  test("creates, updates, repairs and deletes a clone of a primitive", async (t) => {
    const operations = await Operations.watch(lab());
    const program = (meta: string, more = "") => dummy("web", more) + clone(`resource: web, meta: ${meta}`);
    const project = await makeProject(t, lab(), { program: program("{ interleave: true }") });
    const up = succeeded(await project.up());
    assert.deepEqual((await project.outputs()).nodes, all, up.output);
    // It started once on each node, and never outside the clone.
    assert.deepEqual(await startsOf(lab(), operations, "web"), [1, 1, 1]);
    assert.doesNotMatch(await configuration(lab()), /pulumi-/);

    // Drift in declared values is repaired. Values that an operator added are kept.
    await shell(lab(), "pcs resource meta all interleave=false priority=3");
    succeeded(await project.up(["--refresh"]));
    const meta = values(await byId(lab(), "all"));
    assert.equal(meta.interleave, "true");
    assert.equal(meta.priority, "3");

    // The cloned resource is updated in place, and the preview names the instance that stops.
    project.writeProgram(program(`{ interleave: true, "clone-max": 2 }`, `meta: { "migration-threshold": 3 }`));
    const preview = succeeded(await project.preview());
    assert.match(preview.output, /expected: web: is changed, and stops on node-0\d/);
    succeeded(await project.up());
    assert.equal(((await project.outputs()).nodes as string[]).length, 2);
    assert.deepEqual(await startsOf(lab(), operations, "web"), [1, 1, 1]);

    // Removing the clone leaves a plain primitive.
    await deploy(project, dummy("web", `meta: { "migration-threshold": 3 }`));
    const alone = await configuration(lab());
    assert.doesNotMatch(alone, /<clone|pulumi-/);
    assert.equal((await statuses(lab())).get("web")?.role, "Started");
  });

  test("clones a group under a constraint, and creates a unique clone", async (t) => {
    const before = await configuration(lab());
    const operations = await Operations.watch(lab());
    const program = (...members: string[]) =>
      members.map((id) => dummy(id, `group: "both"`)).join("") +
      groupOf("both", members) +
      clone(`resource: both`) +
      `new pacemaker.LocationConstraint("away", { connection, resource: all, node: "node-02", score: "-INFINITY" });\n`;
    const project = await makeProject(t, lab(), { program: program("one", "two") });
    succeeded(await project.up());
    assert.deepEqual(await startsOf(lab(), operations, "two"), [1, 0, 1]);
    assert.ok((await operations.tasks()).every((task) => task.startsWith("start ")));
    // The outputs date from when the clone was held for its constraint.
    assert.deepEqual((await project.outputs()).nodes, []);
    succeeded(await project.up(["--refresh"]));
    assert.deepEqual((await project.outputs()).nodes, ["node-01", "node-03"]);

    // Removing a member does not restart the other one.
    await deploy(project, program("one"));
    assert.equal((await statuses(lab())).has("two"), false);
    assert.deepEqual(await startsOf(lab(), operations, "one"), [1, 0, 1]);
    succeeded(await project.destroy());
    assert.equal(await configuration(lab()), before);

    // Four unique instances run on three nodes.
    const meta = `{ "clone-max": 4, "clone-node-max": 2 }`;
    await deploy(project, dummy("each") + clone(`resource: each, unique: true, meta: ${meta}`));
    assert.deepEqual((await project.outputs()).nodes, all);
    const found = await statuses(lab());
    assert.deepEqual(
      [0, 1, 2, 3].map((number) => found.get(`each:${number}`)?.role),
      ["Started", "Started", "Started", "Started"],
    );
    await assertUpToDate(project);
    succeeded(await project.destroy());
    assert.equal(await configuration(lab()), before);
  });

  test("moves the constraints of a resource to its clone and back", async (t) => {
    const web = dummy("web", `avoids: "node-03"`);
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
    await assertUpToDate(project);
    await deploy(project, web);
    await assertConstraintOn("web", 1);
    await deploy(project, web + clone("resource: web"));
    await assertConstraintOn("all", 2);
  });

  test("adopts, refuses and replaces existing clones", async (t) => {
    await shell(lab(), "pcs resource create web ocf:pacemaker:Dummy");
    await shell(lab(), "pcs resource clone web all interleave=true");
    const project = await makeProject(t, lab(), {
      program: dummy("web") + clone(`resource: web, meta: { interleave: false }`),
    });
    failedWith(await project.preview(), "its interleave is true, but the program declares false");
    const adopting = await makeProject(t, lab(), {
      program: clone(`resource: "web", meta: { interleave: false }, adopt: "update"`),
    });
    succeeded(await adopting.up());
    assert.equal(values(await byId(lab(), "all")).interleave, "false");
    const version = await epoch(lab());
    succeeded(await project.up());
    assert.equal(await epoch(lab()), version);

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
    const other = primitive("web", "ocf:pacemaker:Stateful") + clone(`resource: web, resourceId: "newer"`);
    project.writeProgram(other);
    failedWith(await project.preview(), "web is in the clone newer, and cannot be replaced while it is cloned");
  });

  test("restores a resource that the program does not manage when its clone is deleted", async (t) => {
    const project = await makeProject(t, lab(), { program: clone(`resource: "free"`) });
    await shell(lab(), createDummies("free"));
    const before = await configuration(lab());
    succeeded(await project.up());
    assert.deepEqual((await project.outputs()).nodes, all);
    succeeded(await project.destroy());
    assert.equal(await configuration(lab()), before);
    assert.equal((await statuses(lab())).get("free")?.role, "Started");

    // If an operator disabled the clone, the resource stays stopped after the clone is deleted.
    succeeded(await project.up());
    await shell(lab(), "pcs resource disable all --wait");
    succeeded(await project.destroy());
    assert.deepEqual(values(await byId(lab(), "free")), { "target-role": "Stopped" });
    assert.equal((await statuses(lab())).get("free")?.role, "Stopped");
  });

  test("clones a group when the CIB has a template, which pcs 0.12 mishandles", async (t) => {
    const template = `<template id="kind" class="ocf" provider="pacemaker" type="Dummy"/>`;
    await shell(
      lab(),
      `${createXml("resources", template)}
       ${createXml("resources", `<primitive id="templated" template="kind"/>`)}
       ${createDummies("one", "two")}
       pcs resource group add both one two`,
    );
    const before = await configuration(lab());
    const project = await makeProject(t, lab(), { program: clone(`resource: "both"`) });
    succeeded(await project.up());
    assert.deepEqual((await project.outputs()).nodes, all);
    await deploy(project, clone(`resource: "both", meta: { interleave: true }`));
    // Under another id, the group goes out of the one clone and into the other.
    await deploy(project, clone(`resource: "both", resourceId: "newer"`));
    assert.deepEqual((await project.outputs()).nodes, all);
    succeeded(await project.destroy());
    assert.equal(await configuration(lab()), before);
    const found = await statuses(lab());
    assert.equal(found.get("one")?.role, "Started");
    assert.deepEqual(found.get("one")?.nodes, found.get("two")?.nodes);

    succeeded(await project.up());
    await shell(lab(), "pcs resource disable newer --wait");
    succeeded(await project.destroy());
    assert.equal(values(await byId(lab(), "both"))["target-role"], "Stopped");
    assert.equal((await statuses(lab())).get("one")?.role, "Stopped");
  });

  test("changes, adds and deletes the monitors per role of a promotable resource, and refuses one without a role", async (t) => {
    await shell(
      lab(),
      `pcs resource create db ocf:pacemaker:Stateful op monitor interval=15s timeout=10s role=Promoted \\
          op monitor interval=16s timeout=10s role=Unpromoted
        pcs resource promotable db`,
    );
    const project = await makeProject(t, lab(), { program: database() });
    succeeded(await project.up());
    const version = await epoch(lab());
    project.writeProgram(database(`{ timeout: "30s" }`));
    const refusal = /db has a monitor per role in the cluster.*monitor: \[\{ role: "Promoted"/;
    failedWith(await project.up(), refusal);
    assert.equal(await epoch(lab()), version);

    const both = `{ role: "Promoted", timeout: "30s" }, { role: "Unpromoted", timeout: "30s" }`;
    await deploy(project, database(`[${both}, { role: "Stopped", timeout: "5s" }]`));
    assert.deepEqual(await monitors(lab()), ["Promoted 15s 30s", "Stopped 60s 5s", "Unpromoted 16s 30s"]);
    nothingChanged(await project.refresh(["--expect-no-changes"]));
    await deploy(project, database(`[${both}]`));
    assert.deepEqual(await monitors(lab()), ["Promoted 15s 30s", "Unpromoted 16s 30s"]);
  });
});
