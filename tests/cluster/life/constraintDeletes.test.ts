/** Checks in Pacemaker's log that constraints stay in effect while their resources are deleted. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { labConnection, makeProject, nothingChanged, onLab, statuses, succeeded, suitesOr } from "../harness";
import { oursIn } from "../postfix/command";
import { constraint, constraintIds, dummy } from "./constraintPrograms";
import { foreseen, type Effects } from "./happened";
import { Operations } from "./operations";

/** Each of these resources would start, move or be promoted as soon as its constraint is gone. */
const restricted =
  dummy("db") +
  constraint("Ticket", "needs-ticket", `ticket: "siteA", resource: db`) +
  dummy("batch") +
  constraint("Location", "not-yet", `resource: batch, rule: "date lt 2100-01-01", score: "-INFINITY"`) +
  dummy("report", `after: batch`) +
  `const data = new pacemaker.Primitive("data", { connection, agent: "ocf:pacemaker:Stateful" });
  const replicas = new pacemaker.Clone("replicas", { connection, resource: data, promotable: true, avoids: "node-03" });\n` +
  constraint("Ticket", "primary-site", `ticket: "siteA", resource: replicas, role: "Promoted"`) +
  dummy("mount") +
  constraint("Colocation", "on-primary", `resource: mount, withResource: replicas, withResourceRole: "Promoted"`) +
  dummy("fs", `prefers: { node: "node-01", score: 50 }`) +
  dummy("site", `with: fs, after: fs, prefers: { node: "node-02", score: 200 }`) +
  `const other = new pacemaker.Primitive("other", { connection, agent: "ocf:pacemaker:Stateful" });
  const remote = new pacemaker.Clone("remote", { connection, resource: other, promotable: true });\n` +
  constraint("Ticket", "remote-site", `ticket: "siteA", resource: remote`) +
  dummy("client", `after: { resource: remote, action: "promote" }`) +
  dummy("tagged") +
  `const tag = new pacemaker.Tag("tag", { connection, resources: [tagged] });\n` +
  constraint("Ticket", "tag-ticket", `ticket: "siteA", resource: tag`);

for (const suite of suitesOr("bookworm"))
  onLab(suite, "constraints during deletes", (lab) => {
    const watchStarts = () => Operations.watch(lab(), ["start", "promote"]);

    test("destroy does not start, move or promote any resource, and stops the resources that its preview predicts", async (t) => {
      const project = await makeProject(t, lab(), { program: restricted });
      const { output } = succeeded(await project.up());
      assert.match(
        output,
        /batch: stays stopped for now\. Pacemaker starts it when its constraints allow that:[^]*date lt 2100-01-01/,
      );
      assert.match(output, /report: stays stopped for now/);
      assert.match(output, /client: stays stopped for now/);
      nothingChanged(await project.up());

      const plan = await project.pulumi("destroy --preview-only --json --stack test".split(" "));
      writeFileSync(join(project.dir, "plan.json"), succeeded(plan).stdout);
      writeFileSync(join(project.dir, "connection.json"), JSON.stringify(labConnection(lab())));
      const preview = await oursIn(project, "preview --json --plan plan.json --connection connection.json".split(" "));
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
  });
