/** Validation of node names, rules and agent options, with the real Pulumi CLI and pcs. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { invalidRules, validRules } from "../../model/ruleCases";
import {
  configuration,
  epoch,
  failedWith,
  makeProject,
  nothingChanged,
  onFileCluster,
  onNode,
  succeeded,
  suitesOr,
} from "../harness";

const job = (more: string) =>
  `const job = new pacemaker.Primitive("job", { connection, agent: "ocf:pacemaker:Dummy", ${more} });\n`;

const night = (rule: string) =>
  `new pacemaker.LocationConstraint("night", { connection, resource: job, rule: "${rule}", score: 5 });\n`;

for (const suite of suitesOr("trixie"))
  onFileCluster(suite, "wrong inputs", (lab) => {
    const run = (...argv: string[]) => onNode(lab(), lab().nodes[0]!.name, ...argv);

    test("refuses a new unknown node or invalid rule, and only warns if the cluster already has it", async (t) => {
      const before = await configuration(lab());
      const wrong = job(`options: { fake: "false" }, avoids: "node-1"`) + night("date-spec hours=22-6");
      const project = await makeProject(t, lab(), { program: job(`avoids: "node-1"`) });
      failedWith(await project.preview(), "the cluster has no node node-1: it has node-01, node-02, node-03");
      project.writeProgram(job("") + night("date-spec hours=22-6"));
      failedWith(await project.preview(), "hours=22-6 must go from the lower number to the higher one");

      await run("pcs", "resource", "create", "job", "ocf:pacemaker:Dummy", "fake=false");
      for (const xml of [
        `<rsc_location id="location-job-node-1--INFINITY" rsc="job" node="node-1" score="-INFINITY"/>`,
        `<rsc_location id="night" rsc="job"><rule id="r" score="5"><date_expression id="e" operation="date_spec">` +
          `<date_spec id="s" hours="22-6"/></date_expression></rule></rsc_location>`,
      ])
        await run("cibadmin", "--create", "--scope", "constraints", "--xml-text", xml);
      const version = await epoch(lab());
      project.writeProgram(wrong);
      succeeded(await project.up());
      const { output } = nothingChanged(await project.preview());
      assert.match(output, /names node-1, but the cluster's nodes are node-01, node-02, node-03/);
      assert.match(output, /the rule "date-spec hours=22-6" stays in the cluster/);
      assert.equal(await epoch(lab()), version);

      project.writeProgram(
        job(`options: { fake: "no" }, avoids: "node-1"`) + night("date-spec hours=22-23 OR #uname EQ node-01"),
      );
      succeeded(await project.up());
      const corrected = await configuration(lab());
      for (const part of [/name="fake" value="no"/, /boolean-op="or"/, /operation="eq"/]) assert.match(corrected, part);
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      succeeded(await project.destroy());
      assert.equal(await configuration(lab()), before);
    });

    test("accepts a remote node in a constraint and sets its utilization", async (t) => {
      await run(
        "pcs",
        "resource",
        "create",
        "remote-01",
        "ocf:pacemaker:remote",
        "server=127.0.0.1",
        "--disabled",
        "--force",
      );
      const project = await makeProject(t, lab(), {
        program:
          job(`avoids: "remote-01"`) +
          `new pacemaker.NodeAttributes("remote", { connection, node: "remote-01", utilization: { cpu: 2 } });\n`,
      });
      succeeded(await project.up());
      assert.match(await configuration(lab()), /name="cpu" value="2"/);
      succeeded(await project.destroy());
      assert.doesNotMatch(await configuration(lab()), /name="cpu"/);
    });

    // pcs 0.11 has an older parser for location rules, which knows fewer of them and checks less.
    if (suite === "trixie")
      test("pcs 0.12 accepts and refuses the same rules as the provider", async () => {
        const file = "/tmp/rules.xml";
        await run("pcs", "-f", file, "resource", "create", "job", "ocf:pacemaker:Dummy");
        const script = `cp ${file} ${file}.new; pcs -f ${file}.new constraint location job rule "$1" >/dev/null 2>&1; echo $?`;
        const accepted = [];
        for (const rule of [...validRules, ...Object.keys(invalidRules)])
          if ((await run("sh", "-c", script, "sh", rule)).trim() === "0") accepted.push(rule);
        assert.deepEqual(accepted, validRules);
      });
  });
