/** Checks which resources stop and start when the members of a group change. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  epoch,
  makeProject,
  nothingChanged,
  oneSuite,
  onFileCluster,
  statuses,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import { byId, membersOf } from "../../../harness/life/observe";
import { Operations } from "../../../harness/life/operations";
import { address, group, programOf, type Declaration } from "../../../harness/life/programs";

onFileCluster(oneSuite("bookworm"), "a group whose members change", (lab) => {
  test("stops and starts only the affected members, in order", async (t) => {
    const before = await configuration(lab());
    const project = await makeProject(t, lab(), { program: "" });
    const run = async (...resources: Declaration[]) => {
      const operations = await Operations.watch(lab());
      project.writeProgram(programOf(...resources));
      const outcome = succeeded(await project.up());
      return { outcome, tasks: await operations.tasks(), words: await operations.words() };
    };
    const web = { group: "web" };
    const [a, b, c, d, e] = ["a", "b", "c", "d", "e"].map((name, index) => address(name, 31 + index, web)) as [
      Declaration,
      Declaration,
      Declaration,
      Declaration,
      Declaration,
    ];
    const x = address("x", 41, { group: "other" });
    const other = group("other", ["x"]);

    const created = await run(a, b, c, group("web", ["a", "b", "c"]), x, other);
    assert.deepEqual(
      created.tasks.filter((task) => !task.endsWith("x")),
      ["start a", "start b", "start c"],
    );
    const node = await whereAre(lab(), ["a", "b", "c"]);
    const otherNode = await whereAre(lab(), ["x"]);
    assert.notEqual(otherNode, node);

    // Insert one member and append another. The members after the inserted one restart, with a warning.
    const five = ["a", "d", "b", "c", "e"];
    const inserted = await run(a, b, c, d, e, group("web", five), x, other);
    assert.deepEqual(inserted.tasks, ["stop c", "stop b", "start d", "start b", "start c", "start e"]);
    assert.deepEqual(await membersOf(lab(), "web"), five);
    assert.match(inserted.outcome.output, /web: d is inserted before b, c: Pacemaker restarts the members after it/);

    // A new order takes effect at the next start.
    const shuffled = ["a", "c", "d", "b", "e"];
    const sorted = await run(a, b, c, d, e, group("web", shuffled), x, other);
    assert.deepEqual(sorted.tasks, []);
    assert.deepEqual(await membersOf(lab(), "web"), shuffled);

    // Delete one member and move another to the other group. Only these two stop.
    const moving = address("e", 35, { group: "other" });
    const both = group("other", ["x", "e"]);
    const left = await run(a, b, c, moving, group("web", ["a", "c", "b"]), x, both);
    assert.deepEqual(left.words.toSorted(), [`stop d ${node}`, `stop e ${node}`, `start e ${otherNode}`].toSorted());
    assert.deepEqual(await membersOf(lab(), "web"), ["a", "c", "b"]);
    assert.deepEqual(await membersOf(lab(), "other"), ["x", "e"]);
    assert.equal(await byId(lab(), "d"), undefined);
    const version = await epoch(lab());
    nothingChanged(await project.up(["--expect-no-changes"]));
    assert.equal(await epoch(lab()), version);

    // Change the id of a member in the middle, and then the id of the group.
    const renamed = address("c", 33, { ...web, resourceId: "c2" });
    const replaced = await run(a, b, renamed, moving, group("web", ["a", "c", "b"]), x, both);
    assert.deepEqual(replaced.tasks, ["stop b", "stop c", "start c2", "start b"]);
    assert.deepEqual(await membersOf(lab(), "web"), ["a", "c2", "b"]);
    const moved = { group: "web2" };
    const regrouped = await run(
      address("a", 31, moved),
      address("b", 32, moved),
      address("c", 33, { ...moved, resourceId: "c2" }),
      group("web", ["a", "c", "b"], { resourceId: "web2" }),
      moving,
      x,
      both,
    );
    assert.deepEqual(regrouped.tasks, ["stop b", "stop c2", "stop a", "start a", "start c2", "start b"]);
    assert.equal(await byId(lab(), "web"), undefined);
    assert.deepEqual(await membersOf(lab(), "web2"), ["a", "c2", "b"]);

    // Delete the group. Its members run as separate resources.
    await run(address("a", 31), address("b", 32), address("c", 33, { resourceId: "c2" }), moving, x, both);
    assert.equal(await byId(lab(), "web2"), undefined);
    for (const [id, status] of await statuses(lab())) assert.equal(status.role, "Started", id);

    const duringDestroy = await Operations.watch(lab());
    succeeded(await project.destroy());
    const stops = (await duringDestroy.tasks()).filter((task) => task.startsWith("stop"));
    assert.ok(stops.indexOf("stop e") < stops.indexOf("stop x"));
    assert.equal(await configuration(lab()), before);
  });
});
