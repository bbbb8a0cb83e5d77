/** Checks that the preview, `lint`, `adopt` and `explain` know the services that Postfix requires. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import { parseInspection, type ClusterInspection } from "../../../provider/src/inspect/diagnosis/inspectCluster";
import { parseStatus } from "../../../provider/src/pacemaker/model/status";
import { explainAsJson } from "../../inspect/onCall/situations";
import { takenOverWhole } from "../../../harness/commands/adoptedProject";
import {
  makeProject,
  onEveryNode,
  oneSuite,
  onFileCluster,
  succeeded,
  whereAre,
  withOnly,
} from "../../../harness/cluster";
import { ours } from "../../../harness/commands/command";
import { program as stackProgram, sh } from "../../../harness/postfix/stack";
import { deploy, previewOf } from "./helpers";

/** Returns the findings, except those that every stack on the file-backed cluster has. */
async function lint(lab: Lab): Promise<string[]> {
  const ignored = ["no-fencing", "no-stickiness", "address-elsewhere"].flatMap((name) => ["--ignore", name]);
  const { stdout, stderr } = await ours(lab, ["lint", "--json", ...ignored]);
  assert.equal(stderr, "");
  const { findings } = JSON.parse(stdout) as { findings: { name: string; object: string }[] };
  return findings.map(({ name, object }) => `${name} ${object}`);
}

/** Returns a copy of the cluster in which the milter cannot start on these nodes. */
async function withFailedMilter(lab: Lab, nodes: readonly string[]): Promise<ClusterInspection> {
  const failures = nodes.map((node) => `--op-inject smtp_opendkim_start_0@${node}=1`).join(" ");
  const script = `copy=$(mktemp); cibadmin --query >"$copy"; export CIB_file="$copy"
    crm_simulate --xml-file "$copy" --simulate ${failures} --save-output "$copy" >/dev/null
    sed -i 's/\\(name="fail-count-[^"]*" value=\\)"[^"]*"/\\1"INFINITY"/' "$copy"
    for _ in 1 2; do crm_simulate --xml-file "$copy" --simulate --save-output "$copy" >/dev/null; done
    crm_mon --inactive --output-as=xml; echo ---; cat "$copy"; echo ---
    crm_simulate --xml-file "$copy" --run --show-scores --output-as=xml; rm "$copy"`;
  const [status = "", cib = "", scores = ""] = (await sh(lab, "node-01", script)).split("---\n");
  return parseInspection("node-01", parseStatus(status), cib, scores);
}

onFileCluster(oneSuite("bookworm"), "the services that Postfix uses", (lab) => {
  test("a member behind Postfix is reported only if Postfix uses it", async (t) => {
    const stack = (inputs = "") => `
      const members = ["opendkim", "nginx"].map((unit) =>
        new pacemaker.SystemdResource(unit, { connection, unit, group: "smtp-stack" }).resourceId);
      new pacemaker.SmtpStack("smtp", { ...${JSON.stringify(withOnly())}, connection, ip, cidrNetmask, members, listeningPorts: [], ${inputs} });`;
    const reported = (output: string) => [
      ...new Set([...output.matchAll(/lint: (\S+): .*requires: .*\(after-postfix\)/g)].map(([, id]) => id)),
    ];
    const project = await makeProject(t, lab(), { program: "" });
    const milter = `postfix: { trial: false, main: { smtpd_milters: ["inet:127.0.0.1:8891"] } }`;
    assert.deepEqual(reported(await previewOf(project, stack(milter))), ["opendkim"]);
    assert.deepEqual(reported((await deploy(project, stack())).output), []);

    // Only the socket shows which member is the server here, and only the nodes have the setting.
    t.after(() => onEveryNode(lab(), "postconf -X smtpd_milters; systemctl stop nginx"));
    await onEveryNode(lab(), "postconf -e smtpd_milters=inet:127.0.0.1:80");
    await sh(lab(), (await whereAre(lab(), ["smtp_service"]))!, "systemctl start nginx");
    assert.deepEqual(await lint(lab()), ["after-postfix nginx"]);
    assert.deepEqual(reported(await previewOf(project, stack())), ["nginx"]);
  });

  test("lint, adopt and explain know everyNode", async (t) => {
    const requires = [{ unit: "opendkim", everyNode: true }, "dovecot"];
    const project = await makeProject(t, lab(), { program: stackProgram({ requires, listeningPorts: [] }) });
    succeeded(await project.up());
    const failed = await withFailedMilter(
      lab(),
      lab().nodes.map(({ name }) => name),
    );
    assert.deepEqual(await lint(lab()), []);
    const { program } = await takenOverWhole(t, lab());
    assert.match(program, /requires: \[\{ unit: "opendkim", everyNode: true \}, "dovecot"\]/);
    assert.doesNotMatch(program, /SystemdResource|Clone|Constraint/);
    for (const { id, causes } of explainAsJson(failed, ["smtp_service", "smtp_ip"]).answers)
      assert.match(causes[0]!.why, /^smtp_opendkim failed to start on /, id);
  });

  for (const standby of ["cold", "hot"])
    test(`lint, adopt and explain know requires in ${standby} standby`, async (t) => {
      const requires = ["opendkim", { unit: "dovecot", monitorInterval: "10s" }];
      const project = await makeProject(t, lab(), { program: stackProgram({ standby, requires, listeningPorts: [] }) });
      succeeded(await project.up());
      const [everywhere, once] = [
        await withFailedMilter(
          lab(),
          lab().nodes.map(({ name }) => name),
        ),
        await withFailedMilter(lab(), ["node-02"]),
      ];
      assert.deepEqual(await lint(lab()), []);

      const { program } = await takenOverWhole(t, lab());
      assert.match(program, /requires: \["opendkim", \{ unit: "dovecot", monitorInterval: "10s" \}\]/);
      assert.doesNotMatch(program, /SystemdResource|Clone|Constraint/);

      for (const { id, causes } of explainAsJson(everywhere, [
        "smtp_service",
        ...(standby === "hot" ? ["smtp_ip"] : []),
      ]).answers)
        assert.match(causes[0]!.why, /^smtp_opendkim failed to start on .*journalctl -u opendkim/, id);
      const { why } = explainAsJson(once, ["smtp_ip"]).answers[0]!.elsewhere.find(({ node }) => node === "node-02")!;
      assert.deepEqual(
        why.flatMap(({ commands }) => commands),
        ["pcs resource cleanup smtp_opendkim"],
      );
    });
});
