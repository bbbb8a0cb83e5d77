/** Constraints hold while their resources are deleted. Pacemaker's log is the evidence. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  labConnection,
  makeProject,
  nothingChanged,
  onLab,
  onNode,
  statuses,
  succeeded,
  suitesOr,
} from "../harness";
import { oursIn } from "../postfix/command";
import { constraint, constraintIds, dummy } from "./constraintPrograms";
import { foreseen, type Effects } from "./happened";
import { Operations } from "./operations";

/** Each of these resources would start, move or be promoted as soon as its constraint is gone. */
const restricted =
  dummy("db") +
  constraint("Ticket", "needs-ticket", `ticket: "siteA", resource: db`) +
  dummy("batch") +
  constraint(
    "Location",
    "not-yet",
    `resource: batch, rule: "date lt 2100-01-01", score: "-INFINITY"`,
  ) +
  dummy("report", `after: batch`) +
  `const data = new pacemaker.Primitive("data", { connection, agent: "ocf:pacemaker:Stateful" });
  const replicas = new pacemaker.Clone("replicas", { connection, resource: data, promotable: true, avoids: "node-03" });\n` +
  constraint(
    "Ticket",
    "primary-site",
    `ticket: "siteA", resource: replicas, role: "Promoted"`,
  ) +
  dummy("mount") +
  constraint(
    "Colocation",
    "on-primary",
    `resource: mount, withResource: replicas, withResourceRole: "Promoted"`,
  ) +
  dummy("fs", `prefers: { node: "node-01", score: 50 }`) +
  dummy(
    "site",
    `with: fs, after: fs, prefers: { node: "node-02", score: 200 }`,
  ) +
  `const other = new pacemaker.Primitive("other", { connection, agent: "ocf:pacemaker:Stateful" });
  const remote = new pacemaker.Clone("remote", { connection, resource: other, promotable: true });\n` +
  constraint("Ticket", "remote-site", `ticket: "siteA", resource: remote`) +
  dummy("client", `after: { resource: remote, action: "promote" }`) +
  dummy("tagged") +
  `const tag = new pacemaker.Tag("tag", { connection, resources: [tagged] });\n` +
  constraint("Ticket", "tag-ticket", `ticket: "siteA", resource: tag`);

const ticketSet = (...ids: string[]) =>
  ids.map((id) => dummy(id)).join("") +
  constraint(
    "Ticket",
    "all",
    `ticket: "siteA", sets: [{ resources: [${ids.join(", ")}] }]`,
  );

for (const suite of suitesOr("bookworm"))
  onLab(suite, "constraints during deletes", (lab) => {
    const watchStarts = () => Operations.watch(lab(), ["start", "promote"]);
    const pcs = (...words: string[]) =>
      onNode(lab(), "node-01", "pcs", ...words);
    const running = async () =>
      [...(await statuses(lab()))]
        .filter(([, { nodes }]) => nodes.length > 0)
        .map(([id]) => id)
        .sort();

    test("a destroy starts, moves and promotes nothing, as its preview says", async (t) => {
      const project = await makeProject(t, lab(), { program: restricted });
      const { output } = succeeded(await project.up());
      assert.match(
        output,
        /batch: stays stopped for now\. Pacemaker starts it when its constraints allow that:[^]*date lt 2100-01-01/,
      );
      assert.match(output, /report: stays stopped for now/);
      assert.match(output, /client: stays stopped for now/);
      nothingChanged(await project.up());

      const plan = await project.pulumi(
        "destroy --preview-only --json --stack test".split(" "),
      );
      writeFileSync(join(project.dir, "plan.json"), succeeded(plan).stdout);
      writeFileSync(
        join(project.dir, "connection.json"),
        JSON.stringify(labConnection(lab())),
      );
      const preview = await oursIn(
        project,
        "preview --json --plan plan.json --connection connection.json".split(
          " ",
        ),
      );
      assert.equal(preview.code, 0, preview.stdout + preview.stderr);

      const stops = await Operations.watch(lab(), ["stop"]);
      const starts = await watchStarts();
      const destroy = succeeded(await project.destroy());
      assert.deepEqual(await starts.words(), []);
      assert.doesNotMatch(destroy.output, /warning/);
      assert.deepEqual((await stops.words()).sort(), [
        "stop data node-01",
        "stop data node-02",
        "stop fs node-02",
        "stop site node-02",
      ]);
      assert.deepEqual(foreseen(JSON.parse(preview.stdout) as Effects), [
        "data stops on node-01,node-02",
        "fs stops on node-02",
        "site stops on node-02",
      ]);
      assert.deepEqual([...(await statuses(lab())).keys()], []);
      assert.deepEqual(await constraintIds(lab()), []);
    });

    test("a resource that leaves the program stays stopped, and one that loses its constraint starts", async (t) => {
      const project = await makeProject(t, lab(), {
        program: ticketSet("a", "b", "c"),
      });
      succeeded(await project.up());
      const starts = await watchStarts();

      project.writeProgram(ticketSet("a", "b"));
      succeeded(await project.up());
      assert.deepEqual(await starts.tasks(), []);
      assert.deepEqual(await constraintIds(lab()), ["all"]);

      project.writeProgram(dummy("a"));
      succeeded(await project.up());
      assert.deepEqual(await starts.tasks(), ["start a"]);
      assert.deepEqual(await constraintIds(lab()), []);
      succeeded(await project.destroy());
    });

    test("a constraint is removed if its resource is targeted out, retained or not declared", async (t) => {
      await pcs("resource", "create", "theirs", "ocf:pacemaker:Dummy");
      const ticket = (resource: string, id: string) =>
        constraint("Ticket", id, `ticket: "siteA", resource: ${resource}`);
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
      for (const id of ["retained", "theirs"])
        await pcs("resource", "delete", id);
    });

    test("after a destroy that fails, the constraints still hold and the next up ends the holds", async (t) => {
      const program = (avoids: string) => dummy("web", avoids);
      const project = await makeProject(t, lab(), {
        program: program(`avoids: ["node-01", "node-02"]`),
      });
      succeeded(await project.up());
      const starts = await watchStarts();
      // The provider refuses to delete a member of a group that the program does not declare.
      await pcs("resource", "group", "add", "other", "web");
      assert.notEqual((await project.destroy()).code, 0);
      assert.deepEqual(await starts.words(), []);
      await pcs("resource", "ungroup", "other");

      project.writeProgram(program(`avoids: "node-01"`));
      succeeded(await project.up());
      assert.deepEqual(await constraintIds(lab()), [
        "location-web-node-01--INFINITY",
      ]);
      succeeded(await project.destroy(["--run-program"]));
      assert.deepEqual(await constraintIds(lab()), []);
    });
  });
