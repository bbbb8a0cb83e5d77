/** Checks replacements by --replace, taint and replaceWith, and recovery from targeted runs. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  eventually,
  makeProject,
  nothingChanged,
  oneSuite,
  onFileCluster,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import { urnOf, urnsOf } from "./resourceUrns";
import { membersOf } from "../../../harness/life/observe";
import { misordered, Operations } from "../../../harness/life/operations";
import { address, group, makeUnit, programOf, service } from "../../../harness/life/programs";

// Pulumi does not call diff for a forced replacement. It deletes and creates, and the group's inputs do not change.
onFileCluster(oneSuite("bookworm"), "a forced replacement", (lab) => {
  test("applies changed inputs, and also works with taint and replaceWith", async (t) => {
    for (const unit of ["life-one", "life-two"]) await makeUnit(t, lab(), unit);
    const stack = (interval: string, more = ""): string =>
      `
const address = new pacemaker.FloatingIp("a", { connection, ip: "192.0.2.31", cidrNetmask: 24, group: "web", monitorInterval: "${interval}" });
const service = new pacemaker.SystemdResource("b", { connection, unit: "life-one", group: "web", monitorInterval: "${interval}" }, { ${more} });
new pacemaker.ResourceGroup("web", { connection, members: [address.resourceId, service.resourceId] });
new pacemaker.SystemdResource("f", { connection, unit: "life-two", monitorInterval: "${interval}" });
`;
    const project = await makeProject(t, lab(), { program: stack("30s") });
    succeeded(await project.up());
    const interval = async (id: string): Promise<string> =>
      /<op id="[^"]*" interval="(\d+s)" name="monitor">/.exec(
        (await configuration(lab())).split(/(?=<primitive )/).find((text) => text.includes(` id="${id}"`)) ?? "",
      )?.[1] ?? "";
    const assertRunning = async (what: string): Promise<void> => {
      await whereAre(lab(), ["a", "b"]);
      await eventually(what, () => whereAre(lab(), ["f"]));
      assert.deepEqual(await membersOf(lab(), "web"), ["a", "b"]);
    };

    for (const [names, seconds] of [
      [["b"], 31],
      [["a", "b", "web", "f"], 32],
    ] as const) {
      project.writeProgram(stack(`${seconds}s`));
      const urns = await urnsOf(project, names);
      const args = urns.flatMap((urn) => ["--replace", urn]);
      const outcome = succeeded(await project.up(args));
      assert.equal(outcome.changes.replace, names.length, outcome.output);
      for (const id of ["a", "b", "f"]) assert.equal(await interval(id), `${seconds}s`, id);
      await assertRunning(names.join(", "));
    }

    for (const name of ["a", "b", "web", "f"])
      succeeded(await project.pulumi(["state", "taint", await urnOf(project, name), "--yes", "--stack", "test"]));
    const tainted = succeeded(await project.up());
    assert.equal(tainted.changes.replace, 4, tainted.output);
    await assertRunning("all of them tainted");

    const withAddress = stack("50s", "replaceWith: [address]");
    project.writeProgram(withAddress);
    succeeded(await project.up());
    const urn = await urnOf(project, "a");
    const both = succeeded(await project.up(["--replace", urn]));
    assert.equal(both.changes.replace, 2, both.output);
    await assertRunning("replaceWith");
    nothingChanged(await project.up(["--expect-no-changes"]));
  });

  test("is not needed after a targeted destroy of a member: the next full run starts it", async (t) => {
    const ip = (id: string, last: number) =>
      `new pacemaker.FloatingIp("${id}", { connection, ip: "192.0.2.${last}", cidrNetmask: 24, group: "web" });\n`;
    // Members given as strings create no dependencies in Pulumi.
    const members = `new pacemaker.ResourceGroup("web", { connection, members: ["a", "b"] });\n`;
    const program = ip("a", 31) + ip("b", 32) + members;
    const project = await makeProject(t, lab(), { program });
    succeeded(await project.up());
    const alone = ["--target", await urnOf(project, "b")];
    succeeded(await project.destroy(alone));
    const again = succeeded(await project.up());
    assert.equal(again.changes.create, 1, again.output);
    await whereAre(lab(), ["a", "b"]);
    succeeded(await project.destroy(alone));
    const without = succeeded(await project.up(alone));
    assert.match(without.output, /its group web is not among the targets/);
    succeeded(await project.up());
    await whereAre(lab(), ["a", "b"]);
    assert.deepEqual(await membersOf(lab(), "web"), ["a", "b"]);
  });

  test("is not needed after a targeted update removes a member from its group: the next full run starts it", async (t) => {
    const program = (...members: string[]) =>
      programOf(address("a", 31), address("b", 32), group("web", members, { adopt: "update" }));
    const project = await makeProject(t, lab(), { program: program("a", "b") });
    succeeded(await project.up());
    project.writeProgram(program("a"));
    const alone = succeeded(await project.up(["--target", "**::web"]));
    assert.match(alone.output, /has left the group web and is stopped/);
    // Restore the original program, which the cluster no longer matches.
    project.writeProgram(program("a", "b"));
    succeeded(await project.up());
    await whereAre(lab(), ["a", "b"]);
    project.writeProgram(program("a"));
    succeeded(await project.up(["--target", "**::web"]));
    succeeded(await project.up());
    await whereAre(lab(), ["b"]);
    assert.deepEqual(await membersOf(lab(), "web"), ["a"]);
    nothingChanged(await project.up());
  });

  test("restores each member's position, a group's only member, and ungrouped resources", async (t) => {
    const before = await configuration(lab());
    for (const unit of ["life-one", "life-two"]) await makeUnit(t, lab(), unit);
    const web = { group: "web" };
    const project = await makeProject(t, lab(), {
      program: programOf(
        address("a", 31, web),
        service("b", "life-one", web),
        address("c", 33, web),
        group("web", ["a", "b", "c"], { meta: { priority: 3 } }),
        address("d", 34, { group: "one" }),
        group("one", ["d"], { meta: { priority: 5 } }),
        address("e", 35),
        service("f", "life-two"),
      ),
    });
    const operations = await Operations.watch(lab());
    succeeded(await project.up());
    const made = await configuration(lab());
    for (const names of [["b"], ["a", "c", "d", "e", "f"]]) {
      const urns = await urnsOf(project, names);
      const outcome = succeeded(await project.up(urns.flatMap((urn) => ["--replace", urn])));
      assert.equal(outcome.changes.replace, names.length, outcome.output);
      // pcs appends ungrouped resources, so the order of the lines changes.
      assert.deepEqual((await configuration(lab())).split("\n").toSorted(), made.split("\n").toSorted());
      await whereAre(lab(), ["a", "b", "c"]);
      // Pacemaker may move these resources to balance the nodes.
      for (const alone of ["d", "e", "f"]) await eventually(alone, () => whereAre(lab(), [alone]));
    }
    assert.deepEqual(misordered(await operations.all(), "a", "b"), []);
    assert.deepEqual(await membersOf(lab(), "web"), ["a", "b", "c"]);
    nothingChanged(await project.up(["--expect-no-changes"]));
    succeeded(await project.destroy());
    assert.equal(await configuration(lab()), before);
  });
});
