/** Constraints stay in effect while their resources are created, replaced and deleted. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  makeProject,
  nothingChanged,
  oneSuite,
  onFileCluster,
  statuses,
  succeeded,
} from "../../../harness/cluster";
import { constraintIds } from "../life/constraintPrograms";
import { Operations } from "../../../harness/life/operations";
import { constraint, createDummies, declare, deploy, dummies, dummy, groupOf, primitive, shell } from "./helpers";

const ticketSet = (...ids: string[]) =>
  dummies(...ids) + constraint("Ticket", "all", `ticket: "siteA", sets: [{ resources: [${ids.join(", ")}] }]`);

/** The agents of a primitive before and after its replacement. */
const agents = ["ocf:pacemaker:Dummy", "ocf:heartbeat:Dummy"] as const;

/**
 * Independent cases of a replacement, each with its own prefix. The revisions 1 and 2 replace what PREFIX_site depends
 * on: first by another agent, then by another id.
 */
function replacements(revision: 0 | 1 | 2): string {
  const agent = agents[revision === 0 ? 0 : 1];
  const idOf = (name: string) => (revision === 2 ? `${name}2` : name);
  const id = (name: string) => `resourceId: "${idOf(name)}"`;
  const site = (prefix: string, needed: string) => dummy(`${prefix}_site`, `with: ${needed}, after: ${needed}`);
  const members = revision === 0 ? [] : ["insert_disk"];
  return [
    // Placement inputs.
    primitive("inline_fs", agent, id("inline_fs")),
    site("inline", "inline_fs"),
    // Explicit constraints.
    dummy("explicit_fs", id("explicit_fs")),
    dummy("explicit_site"),
    constraint("Colocation", "with", "resource: explicit_site, withResource: explicit_fs"),
    constraint("Order", "after", "first: explicit_fs, then: explicit_site"),
    // The only member of a group, and then the group.
    primitive("only_fs", agent, `group: "${idOf("only_group")}"`),
    groupOf("only_group", ["only_fs"], id("only_group")),
    site("only", "only_group"),
    // The last member of a group.
    dummy("last_head", `group: "last_group"`),
    primitive("last_fs", agent, `${id("last_fs")}, group: "last_group"`),
    groupOf("last_group", ["last_head", "last_fs"]),
    site("last", "last_group"),
    // A clone.
    dummy("clone_fs"),
    declare("Clone", "clone_all", `${id("clone_all")}, resource: clone_fs, meta: { "clone-max": 1 }`),
    site("clone", "clone_all"),
    // Sets, where another replaced member needs a ticket that is not granted.
    primitive("sets_fs", agent),
    dummies("sets_site", "sets_idle"),
    constraint("Order", "chain", "sets: [{ resources: [sets_fs, sets_site] }]"),
    primitive("sets_spare", agent),
    constraint("Ticket", "needs", `ticket: "siteA", sets: [{ resources: [sets_idle, sets_spare] }]`),
    // A member that gets a new predecessor in the same run.
    ...members.map((name) => dummy(name, `group: "insert_group"`)),
    primitive("insert_fs", agent, `group: "insert_group"`),
    dummy("insert_site", `group: "insert_group"`),
    groupOf("insert_group", [...members, "insert_fs", "insert_site"]),
    // A clone that a set names, and that has never run.
    dummy("never_fs"),
    declare("Clone", "never_all", `${id("never_all")}, resource: never_fs`),
    constraint("Ticket", "never", `ticket: "siteA", sets: [{ resources: [never_all] }]`),
  ].join("");
}

/** Groups the tasks by the prefix of their resource: { inline: ["stop site", "stop fs"] }. */
function byPrefix(tasks: readonly string[]): Record<string, string[]> {
  const groups: Record<string, string[]> = {};
  for (const task of tasks) {
    const [verb, prefix = "", ...rest] = task.split(/[ _]/);
    (groups[prefix] ??= []).push([verb, ...rest].join(" "));
  }
  return groups;
}

const restart = (...started: string[]) => ["stop site", "stop fs", ...started.map((id) => `start ${id}`), "start site"];

onFileCluster(oneSuite("trixie"), "constraints of changing resources", (lab) => {
  const watchStarts = () => Operations.watch(lab(), ["start", "promote"]);
  const running = async () =>
    [...(await statuses(lab()))]
      .filter(([, { nodes }]) => nodes.length > 0)
      .map(([id]) => id)
      .sort();

  test("a dependent stops first and starts last when its dependency is replaced", async (t) => {
    // Without stickiness, Pacemaker would move the resources of other cases to balance the nodes.
    await shell(lab(), "crm_attribute --type rsc_defaults --name resource-stickiness --update 100");
    const project = await makeProject(t, lab(), { program: "" });
    const run = async (revision: 0 | 1 | 2) => {
      const operations = await Operations.watch(lab());
      await deploy(project, replacements(revision));
      assert.doesNotMatch((await constraintIds(lab())).join(" "), /pulumi-/);
      return byPrefix(await operations.tasks());
    };
    assert.equal((await run(0)).never, undefined);
    const same = restart("fs");
    assert.deepEqual(await run(1), { inline: same, only: same, last: same, sets: same, insert: restart("disk", "fs") });
    const renamed = restart("fs2");
    assert.deepEqual(await run(2), { inline: renamed, explicit: renamed, only: same, last: renamed, clone: same });
    nothingChanged(await project.up());
  });

  test("a resource removed from the program is deleted without starting, and one whose constraint is removed starts", async (t) => {
    const project = await makeProject(t, lab(), { program: ticketSet("a", "b", "c") });
    succeeded(await project.up());
    const starts = await watchStarts();

    await deploy(project, ticketSet("a", "b"));
    assert.deepEqual(await starts.tasks(), []);
    assert.deepEqual(await constraintIds(lab()), ["all"]);

    await deploy(project, dummy("a"));
    assert.deepEqual(await starts.tasks(), ["start a"]);
    assert.deepEqual(await constraintIds(lab()), []);
  });

  test("destroy removes a constraint whose resource is not targeted, is retained or is not declared", async (t) => {
    await shell(lab(), createDummies("theirs"));
    const ticket = (resource: string, id: string) => constraint("Ticket", id, `ticket: "siteA", resource: ${resource}`);
    const project = await makeProject(t, lab(), {
      program:
        dummy("own") +
        dummy("retained", "", "{ retainOnDelete: true }") +
        ticket("own", "on-own") +
        ticket("retained", "on-retained") +
        ticket(`"theirs"`, "on-theirs"),
    });
    succeeded(await project.up());
    assert.deepEqual(await running(), []);

    succeeded(await project.destroy(["--target", "**::on-own"]));
    assert.deepEqual(await running(), ["own"]);

    succeeded(await project.destroy());
    assert.deepEqual(await running(), ["retained", "theirs"]);
    assert.deepEqual(await constraintIds(lab()), []);
  });

  test("after a failed destroy, the resource does not start or move, and the next up leaves only the declared constraints", async (t) => {
    const program = (avoids: string) => dummy("web", avoids);
    const project = await makeProject(t, lab(), { program: program(`avoids: ["node-01", "node-02"]`) });
    succeeded(await project.up());
    const starts = await watchStarts();
    // The provider refuses to delete a member of a group that the program does not declare.
    await shell(lab(), "pcs resource group add other web");
    assert.notEqual((await project.destroy()).code, 0);
    assert.deepEqual(await starts.words(), []);
    await shell(lab(), "pcs resource ungroup other");

    await deploy(project, program(`avoids: "node-01"`));
    assert.deepEqual(await constraintIds(lab()), ["location-web-node-01--INFINITY"]);
    succeeded(await project.destroy(["--run-program"]));
    assert.deepEqual(await constraintIds(lab()), []);
  });

  test("starts a replaced resource whose tag was deleted with it", async (t) => {
    const away = `resource: night, node: "node-03", score: "-INFINITY"`;
    const project = await makeProject(t, lab(), {
      program: dummies("a") + declare("Tag", "night", "resources: [a]") + constraint("Location", "away", away),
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
    await shell(lab(), "pcs resource delete a --force");
    assert.doesNotMatch(await configuration(lab()), /"night"/);
    succeeded(await project.up(["--replace", "**::a"]));
    assert.equal((await statuses(lab())).get("a")?.role, "Started");
    assert.equal(await configuration(lab()), made);
    nothingChanged(await project.up());
  });

  test("starts a held resource when its constraint is removed from the program", async (t) => {
    const away = constraint("Location", "away", `resource: a, node: "node-03", score: "-INFINITY"`);
    const project = await makeProject(t, lab(), { program: dummies("a") + away });
    const targets = ["--target", "**a"];
    succeeded(await project.up(targets));
    assert.match(await configuration(lab()), /name="pulumi-staged" value="away"/);
    project.writeProgram(dummies("a"));
    succeeded(await project.up(["--refresh"]));
    assert.deepEqual(await running(), ["a"]);
  });
});
