/** Checks that a dependent resource stays stopped while its dependency is replaced. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { makeProject, nothingChanged, onFileCluster, succeeded, suitesOr } from "../harness";
import { constraint, constraintIds, dummy } from "../life/constraintPrograms";
import { Operations } from "../life/operations";

const agents = ["ocf:pacemaker:Dummy", "ocf:heartbeat:Dummy"] as const;

const dependency = (agent: string, id = "fs") =>
  `const fs = new pacemaker.Primitive("fs", { connection, agent: "${agent}", resourceId: "${id}" });\n`;

const explicit =
  dummy("site") +
  constraint("Colocation", "with", `resource: site, withResource: fs`) +
  constraint("Order", "after", `first: fs, then: site`);

const group = (id: string, agent: string) =>
  `const member = new pacemaker.Primitive("member", { connection, agent: "${agent}", group: "${id}" });
  const fs = new pacemaker.ResourceGroup("fs", { connection, resourceId: "${id}", members: [member.resourceId] });\n`;

const lastMember = (agent: string, id: string) =>
  dummy("head", `group: "g"`) +
  `const last = new pacemaker.Primitive("last", { connection, agent: "${agent}", resourceId: "${id}", group: "g" });
  const fs = new pacemaker.ResourceGroup("g", { connection, members: [head.resourceId, last.resourceId] });\n`;

const cloned = (id: string) =>
  dummy("content") +
  `const fs = new pacemaker.Clone("clone", { connection, resourceId: "${id}", resource: content, meta: { "clone-max": 1 } });\n`;

const inline = dummy("site", "with: fs, after: fs");

const inSets = (agent: string) =>
  dependency(agent) +
  dummy("site") +
  constraint("Order", "chain", `sets: [{ resources: [fs, site] }]`) +
  dummy("idle") +
  dummy("spare").replace(agents[0], agent) +
  constraint("Ticket", "needs", `ticket: "siteA", sets: [{ resources: [idle, spare] }]`);

/** Each case lists programs in turn, with the id of the primitive that the dependent needs in each. */
const cases: Record<string, [program: string, needed: string][]> = {
  "with and after, with another agent and then another id": [
    [dependency(agents[0]) + inline, "fs"],
    [dependency(agents[1]) + inline, "fs"],
    [dependency(agents[1], "fs2") + inline, "fs2"],
  ],
  "explicit constraints, with another id": [
    [dependency(agents[0]) + explicit, "fs"],
    [dependency(agents[0], "fs2") + explicit, "fs2"],
  ],
  "the only member of a group, and then the group": [
    [group("g", agents[0]) + inline, "member"],
    [group("g", agents[1]) + inline, "member"],
    [group("g2", agents[1]) + inline, "member"],
  ],
  "the last member of a group, with another agent and then another id": [
    [lastMember(agents[0], "last") + inline, "last"],
    [lastMember(agents[1], "last") + inline, "last"],
    [lastMember(agents[1], "last2") + inline, "last2"],
  ],
  "a clone, with another id": [
    [cloned("one") + inline, "content"],
    [cloned("two") + inline, "content"],
  ],
  "sets, where a replaced member also needs a ticket": [
    [inSets(agents[0]), "fs"],
    [inSets(agents[1]), "fs"],
  ],
};

for (const suite of suitesOr("trixie"))
  onFileCluster(suite, "constraints during replacements", (lab) => {
    for (const [title, [first, ...later]] of Object.entries(cases))
      test(`stops the dependent first and starts it last: ${title}`, async (t) => {
        const project = await makeProject(t, lab(), { program: first![0] });
        succeeded(await project.up());
        let [, before] = first!;
        for (const [program, needed] of later) {
          const operations = await Operations.watch(lab());
          project.writeProgram(program);
          succeeded(await project.up());
          assert.deepEqual(await operations.tasks(), ["stop site", `stop ${before}`, `start ${needed}`, "start site"]);
          const ids = await constraintIds(lab());
          assert.deepEqual(
            ids.filter((id) => id.startsWith("pulumi-")),
            [],
          );
          before = needed;
        }
        nothingChanged(await project.up());
        succeeded(await project.destroy());
      });

    test("a replaced member does not start ahead of a new predecessor", async (t) => {
      const program = (agent: string, members: string[]) =>
        members.map((id) => dummy(id, `group: "g"`).replace(agents[0], id === "db" ? agent : agents[0])).join("") +
        `new pacemaker.ResourceGroup("g", { connection, members: [${members.map((id) => `${id}.resourceId`).join(", ")}] });\n`;
      const project = await makeProject(t, lab(), { program: program(agents[0], ["db", "site"]) });
      succeeded(await project.up());
      const operations = await Operations.watch(lab());
      project.writeProgram(program(agents[1], ["disk", "db", "site"]));
      succeeded(await project.up());
      assert.deepEqual(await operations.tasks(), [
        ...["stop site", "stop db"],
        ...["start disk", "start db", "start site"],
      ]);
      succeeded(await project.destroy());
    });

    test("a clone that has never run is replaced while a set names it", async (t) => {
      const program = (id: string) =>
        dummy("content") +
        `const clone = new pacemaker.Clone("clone", { connection, resourceId: "${id}", resource: content });\n` +
        constraint("Ticket", "needs", `ticket: "siteA", sets: [{ resources: [clone] }]`);
      const project = await makeProject(t, lab(), { program: program("one") });
      const operations = await Operations.watch(lab());
      succeeded(await project.up());
      project.writeProgram(program("two"));
      succeeded(await project.up());
      succeeded(await project.destroy());
      assert.deepEqual(await operations.tasks(), []);
    });
  });
