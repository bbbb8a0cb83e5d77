/** The upgrade of a running cluster from each stored state. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { startNode, stopNode, waitMissed, waitOnline, type Lab } from "../../../lab";
import { effectiveConfiguration } from "../everyType/snapshot";
import {
  banner,
  cib,
  cibText,
  configuration,
  epoch,
  freshLab,
  freshMachines,
  makeProject,
  nameOf,
  nothingChanged,
  onEveryNode,
  remembered,
  statuses,
  succeeded,
  whereAre,
  type Project,
} from "../../../harness/cluster";
import { all } from "../../../harness/cluster/xml";
import { ours } from "../../../harness/commands/command";
import { underLoad } from "../../../harness/delivery/load";
import {
  addressLeaves,
  everywhere,
  freshLabForChecks,
  hangPostfix,
  masters,
  sh,
  waitForResults,
} from "../../../harness/postfix/stack";
import { hasStickiness } from "../../../provider/src/pacemaker/marks/stickiness";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { resourcesOf, stateFor } from "./golden";
import { newCredentials, type Credentials } from "./golden/credentials";
import {
  fingerprintFiles,
  replaceConfiguration,
  restoreCluster,
  restoreFiles,
  restoreFormedCluster,
  waitingMember,
  type Recording,
} from "./golden/recording";
import { byId, processOf, values } from "../../../harness/life/observe";
import { Operations } from "../../../harness/life/operations";

/** A project with the stored program, into which the stored state is imported. */
export async function importStack(
  t: TestContext,
  lab: Lab,
  stored: { name: string; program: string },
  { credentials, ownProcesses }: { credentials?: Credentials; ownProcesses?: boolean } = {},
): Promise<Project> {
  const project = await makeProject(t, lab, { program: stored.program, name: "golden", ownProcesses });
  const file = join(project.dir, "state.json");
  writeFileSync(file, stateFor(lab, stored, credentials));
  succeeded(await project.pulumi(["stack", "import", "--stack", "test", "--file", file]));
  return project;
}

const units = ["postfix", "postfix@-", "nginx", "corosync", "pacemaker"];

/** Everything that a write to the CIB, a restart or a rewritten file would change. */
async function activity(lab: Lab, recording: Recording) {
  const operations = all(await cib(lab), "node_state").flatMap((node) =>
    all(node, "lrm_rsc_op").map(
      ({ attributes }) => `${node.attributes.uname} ${attributes.id} ${attributes["call-id"]}`,
    ),
  );
  const processes = lab.nodes.flatMap(({ name }) => units.map((unit) => processOf(lab, name, unit)));
  return {
    epoch: await epoch(lab),
    operations: operations.sort(),
    processes: await Promise.all(processes),
    files: await fingerprintFiles(lab, recording),
  };
}

async function assertNothingChanges(project: Project, recording: Recording) {
  const before = await activity(project.lab, recording);
  nothingChanged(await project.preview(["--diff"]));
  nothingChanged(await project.up());
  nothingChanged(await project.refresh(["--diff", "--expect-no-changes"]));
  assert.deepEqual(await activity(project.lab, recording), before);
}

async function assertDestroysEverything(project: Project, recording: Recording) {
  const { steps } = succeeded(await project.destroy());
  // The upgrade has merged the files of the agents.
  const names = resourcesOf(recording).map(({ urn }) => nameOf(urn).replace(/_[a-z]+_agent$/, "_agents"));
  for (const name of names) assert.ok(steps.includes(`delete ${name}`), `${name} was not deleted`);
  assert.deepEqual(await project.resources(), []);
}

/** The starts and stops of all but the agents that a stack gets by default. */
const withoutNewAgents = async (operations: Operations) =>
  (await operations.words()).filter((words) => !/^start smtp_(check|drain) \S+$/.test(words));

/** Asserts that the stack has the defaults: both tests of the health check, a stickiness, and in cold standby the drain. */
async function assertHasDefaults(lab: Lab, { program }: Recording) {
  const text = await cibText(lab);
  assert.match(text, /name="OCF_CHECK_LEVEL" value="1[12]"/);
  assert.ok(hasStickiness(parseCib(text), "smtp_ip"));
  assert.equal((await statuses(lab)).has("smtp_drain"), !program.includes(`standby: "hot"`));
}

/** @param results what the new agent has to publish */
async function assertScriptsAreReplaced(
  project: Project,
  recording: Recording,
  updates: string[],
  results: Record<string, string>,
) {
  const { lab } = project;
  const before = await activity(lab, recording);
  const operations = await Operations.watch(lab);
  const { steps } = succeeded(await project.up(["--refresh"]));
  assert.deepEqual(
    [...new Set(steps.filter((step) => !/^(same|refresh) /.test(step)))].sort(),
    [
      "create smtp-smtp_agents",
      "create smtp-smtp_check-preferred",
      "delete smtp-smtp_check_agent",
      "update smtp-smtp_check",
      "update smtp_ip",
      "update smtp_postfix",
      ...(recording.program.includes(`standby: "hot"`)
        ? []
        : ["create smtp-smtp_drain", "create smtp-smtp_drain-clone"]),
      ...updates,
    ].sort(),
  );
  await onEveryNode(lab, "grep -q on_fail_of_report /etc/systemd/system/postfix*.d/pulumi-pacemaker-smtp_service.sh");
  await sh(lab, "node-01", "crm_resource --wait; attrd_updater --name smtp_check --delete");
  await waitForResults(lab, results);
  await assertHasDefaults(lab, recording);
  assert.deepEqual(await withoutNewAgents(operations), []);
  assert.deepEqual((await activity(lab, recording)).processes, before.processes);
}

/** For a stack with required services, in hot or cold standby. */
async function upgradeRequires(t: TestContext, recording: Recording) {
  const lab = await freshLab(t, recording.cluster.suite);
  await restoreCluster(t, lab, recording);
  const project = await importStack(t, lab, recording);
  const results = recording.program.includes(`standby: "hot"`) ? everywhere(lab, "passed") : { "node-01": "passed" };
  const updates = ["smtp_dovecot", "smtp_opendkim", "smtp_service"].map((name) => `update ${name}`);

  await t.test("the agent and the scripts of the crash reports are replaced, and nothing restarts", () =>
    assertScriptsAreReplaced(project, recording, updates, results),
  );
  await t.test("after that, preview, up and refresh change nothing", () => assertNothingChanges(project, recording));
  await t.test("destroy removes everything", () => assertDestroysEverything(project, recording));
}

/** Runs an upgrade of the agents while clients send mail, and asserts that only the new files are left. */
async function assertUnnoticed(lab: Lab, upgrade: () => Promise<void>) {
  const stack = () => sh(lab, "node-01", "pgrep -x master; journalctl -b | grep -c 'stop operation for smtp_ip' || :");
  const before = await stack();
  const { errors } = await underLoad(lab, { recipient: "root@localhost" }, upgrade);
  assert.deepEqual(errors, []);
  assert.equal(await stack(), before);
  assert.equal(await whereAre(lab, ["smtp_ip"]), "node-01");
  assert.deepEqual(
    await onEveryNode(
      lab,
      "cd /usr/lib/ocf; ls -A lib/pulumi-pacemaker; grep -l smtp_agents.py resource.d/pulumi-pacemaker/* | wc -l",
    ),
    everywhere(lab, "smtp_agents.grace.sh\nsmtp_agents.py\n5\n"),
  );
}

export async function upgradeAgentsWithNodeOff(t: TestContext, recording: Recording) {
  const lab = await freshLabForChecks(t, recording.cluster.suite);
  await restoreCluster(t, lab, recording);
  const project = await importStack(t, lab, recording);
  // The state was recorded on other machines, and a delete is refused there until a refresh.
  succeeded(await project.refresh());
  await stopNode(lab, "node-03");
  await waitMissed(lab, "node-03");
  await assertUnnoticed(lab, async () => {
    assert.doesNotMatch(succeeded(await project.up()).output, /manually/);
    await startNode(lab, "node-03");
    await waitOnline(lab);
    assert.ok(succeeded(await project.up()).steps.includes("update smtp-smtp_agents"));
  });

  await t.test("the state has no source code, and a refresh finds a changed and a missing file", async () => {
    assert.doesNotMatch(await project.exportText(true), /import subprocess/);
    await sh(lab, "node-02", "echo >>/usr/lib/ocf/lib/pulumi-pacemaker/smtp_agents.py");
    await sh(lab, "node-03", "rm /usr/lib/ocf/lib/pulumi-pacemaker/smtp_agents.py");
    const { output } = succeeded(await project.refresh());
    assert.match(output, /on node-02: \S+smtp_agents\.py has other content/);
    assert.match(output, /on node-03: \S+smtp_agents\.py is not there/);
  });
}

/** For a stack with a health check, a grace period and the automatic drain. */
async function upgradeAgents(t: TestContext, recording: Recording) {
  const lab = await freshLabForChecks(t, recording.cluster.suite);
  await restoreCluster(t, lab, recording);
  await waitForResults(lab, { "node-01": "passed" });
  const project = await importStack(t, lab, recording);
  // The state was recorded on other machines, and a delete is refused there until a refresh.
  succeeded(await project.refresh());
  const assertAdoptable = async () => {
    const { stdout, stderr } = await ours(lab, ["adopt"]);
    assert.match(stdout, /gracePeriod: "10s"/, stdout + stderr);
    assert.doesNotMatch(stdout, /(healthCheck|acceptsMail|autoDrain): false/);
  };

  await t.test("adopt recognizes the released agents", assertAdoptable);

  await t.test("a plain up replaces the agents, and neither restarts nor moves Postfix or the address", async () => {
    const before = await activity(lab, recording);
    const operations = await Operations.watch(lab);
    await assertUnnoticed(lab, async () => void succeeded(await project.up()));
    await sh(lab, "node-01", "crm_resource --wait; attrd_updater --name smtp_check --delete");
    await waitForResults(lab, { "node-01": "passed" });
    assert.deepEqual(await operations.words(), []);
    assert.deepEqual((await activity(lab, recording)).processes, before.processes);
    assert.equal(await whereAre(lab, ["smtp_ip", "smtp_service"]), "node-01");
    await assertHasDefaults(lab, recording);
  });

  await t.test("adopt recognizes the new agents", assertAdoptable);
  await t.test("after that, preview, up and refresh change nothing", () => assertNothingChanges(project, recording));
  if (recording.name === "format-7")
    await t.test("a failover works to a node with the released agents, and away from it", async () => {
      const { files } = recording.cluster.nodes["node-02"]!;
      await restoreFiles(
        lab,
        "node-02",
        files.filter(({ path }) => path.startsWith("/usr/lib/ocf/")),
      );
      for (const [from, to] of [
        ["node-01", "node-02"],
        ["node-02", "node-03"],
      ] as const) {
        await sh(lab, from, `crm_attribute -N node-03 -n standby -v ${to !== "node-03"}; crm_resource --wait`);
        await hangPostfix(lab, from);
        assert.equal(await addressLeaves(lab, from), to);
        await waitForResults(lab, { "node-01": "banned", [from]: "banned", [to]: "passed" });
      }
      succeeded(await project.up(["--refresh"]));
    });
  await t.test("destroy removes everything", async () => {
    await assertDestroysEverything(project, recording);
    assert.deepEqual(await onEveryNode(lab, "find /usr/lib/ocf -path '*pulumi-pacemaker/*'"), everywhere(lab, ""));
  });
}

/** For a stack with a node that has missed a change, and a fencing device that lacks the plug of another node. */
async function upgradeMarks(t: TestContext, recording: Recording) {
  const lab = await freshLabForChecks(t, recording.cluster.suite);
  await restoreCluster(t, lab, recording);
  await waitForResults(lab, { "node-01": "passed" });
  const project = await importStack(t, lab, recording);
  // The state was recorded on other machines, and a delete is refused there until a refresh.
  succeeded(await project.refresh());
  const marks = async () => new Set((await effectiveConfiguration(lab)).match(/pulumi-(outdated|current|unfenced)/g));

  await t.test("the check reads both marks", async () => {
    assert.equal((await marks()).size, 3);
    const { stdout } = await ours(lab, ["explain"]);
    assert.match(stdout, /node-03 lacks the current files of smtp_postfix/);
    assert.match(stdout, /power.*node-02|node-02.*power/);
  });

  await t.test("a plain up gives the outdated node its files, and nothing restarts", async () => {
    const before = await activity(lab, recording);
    const operations = await Operations.watch(lab);
    await assertUnnoticed(lab, async () => void succeeded(await project.up()));
    assert.deepEqual(await operations.words(), []);
    assert.deepEqual((await activity(lab, recording)).processes, before.processes);
    assert.equal(await sh(lab, "node-03", "postconf -h smtpd_banner"), "$myhostname recorded\n");
    assert.deepEqual(await marks(), new Set(["pulumi-unfenced"]));
  });

  await t.test("destroy removes everything", async () => {
    await assertDestroysEverything(project, recording);
    assert.deepEqual(await marks(), new Set());
  });
}

/** For a hot standby with `waitForFencing: false` and `verifySync: false`. */
async function upgradeInputMarks(t: TestContext, recording: Recording) {
  const lab = await freshLabForChecks(t, recording.cluster.suite);
  await restoreCluster(t, lab, recording);
  await waitForResults(lab, everywhere(lab, "passed"));
  const project = await importStack(t, lab, recording);
  // The state was recorded on other machines, and a delete is refused there until a refresh.
  succeeded(await project.refresh());
  const marks = async () => new Set((await cibText(lab)).match(/pulumi-(no-wait|may-differ)/g));
  const assertAdoptable = async () => {
    const { stdout, stderr } = await ours(lab, ["adopt"]);
    assert.match(stdout, /new pacemaker\.SmtpStack\([^]*waitForFencing: false/, stdout + stderr);
  };

  await t.test("adopt recognizes the released mark", assertAdoptable);

  await t.test("a plain up replaces the agents, keeps the marks, and restarts nothing", async () => {
    const before = await activity(lab, recording);
    const operations = await Operations.watch(lab);
    await assertUnnoticed(lab, async () => {
      assert.ok(succeeded(await project.up()).steps.includes("update smtp-smtp_agents"));
    });
    assert.deepEqual(await operations.words(), []);
    assert.deepEqual((await activity(lab, recording)).processes, before.processes);
    assert.equal((await marks()).size, 2);
    await assertAdoptable();
  });

  await t.test("after that, preview, up and refresh change nothing", () => assertNothingChanges(project, recording));

  await t.test("destroy leaves no mark", async () => {
    await assertDestroysEverything(project, recording);
    assert.doesNotMatch(await configuration(lab), /pulumi-/);
  });
}

/** For a program that was deployed on an existing cluster. */
async function upgrade(t: TestContext, recording: Recording, configurationBefore: string) {
  const lab = await freshLabForChecks(t, recording.cluster.suite);
  await replaceConfiguration(lab, configurationBefore);
  const original = await effectiveConfiguration(lab);
  await restoreCluster(t, lab, recording);
  await whereAre(lab, ["smtp_ip", "smtp_service"]);
  await whereAre(lab, ["web_ip", "web_service"]);
  const project = await importStack(t, lab, recording);

  await t.test("the preview names the defaults, and up adds them without a restart", async () => {
    const before = await masters(lab);
    const operations = await Operations.watch(lab);
    const { steps } = succeeded(await project.preview());
    assert.deepEqual(steps.filter((step) => !step.startsWith("same ")).sort(), [
      "create smtp-smtp_agents",
      "create smtp-smtp_check",
      "create smtp-smtp_check-banned",
      "create smtp-smtp_check-clone",
      "create smtp-smtp_check-preferred",
      "create smtp-smtp_drain",
      "create smtp-smtp_drain-clone",
      "update smtp_ip",
      "update smtp_postfix",
      "update smtp_service",
    ]);
    succeeded(await project.up());
    await waitForResults(lab, { [await whereAre(lab, ["smtp_ip"])]: "passed" });
    await assertHasDefaults(lab, recording);
    assert.deepEqual(await withoutNewAgents(operations), []);
    assert.deepEqual(await masters(lab), before);
  });

  await t.test("after that, preview, up and refresh change nothing", () => assertNothingChanges(project, recording));

  await t.test("a new group starts the member that has our mark", async () => {
    const { id, group } = waitingMember;
    assert.deepEqual(values(await byId(lab, id)), { "pulumi-staged": group, "target-role": "Stopped" });
    project.writeProgram(
      `${recording.program}
new pacemaker.ResourceGroup("${group}", { connection, members: [${id}.resourceId] });`,
    );
    succeeded(await project.up());
    await whereAre(lab, [id]);
    assert.deepEqual(values(await byId(lab, id)), {});
  });

  await t.test("destroy restores the earlier configuration", async () => {
    await assertDestroysEverything(project, recording);
    assert.equal(await effectiveConfiguration(lab), original);
    assert.deepEqual(await remembered(lab), []);
  });
}

/** For a program with a Cluster. The provider has a process of its own, which the stored `__provider` text must find. */
async function upgradeFormedCluster(t: TestContext, recording: Recording) {
  const { suite, nodes } = recording.cluster;
  const lab = await freshMachines(t, suite, "installed", Object.keys(nodes).length);
  const credentials = newCredentials();
  await restoreFormedCluster(lab, recording, credentials);
  assert.equal(await whereAre(lab, ["smtp_ip", "smtp_service"]), "node-01");
  assert.equal((await statuses(lab)).get("smtp_check")?.role, "Started");
  assert.equal(await banner(lab), "220 node-01.lab.example recorded");
  const project = await importStack(t, lab, recording, { credentials, ownProcesses: true });

  await t.test("adopt recognizes the released health check", async () => {
    const { stdout, stderr } = await ours(lab, ["adopt"]);
    assert.match(stdout, /healthCheck: \{ acceptsMail: false, network: false \}/, stderr);
  });

  await t.test("the agent and the script of the crash report are replaced, and nothing restarts", async () => {
    const updates = ["update smtp_service", "update mail"];
    await assertScriptsAreReplaced(project, recording, updates, { "node-01": "passed" });
    await onEveryNode(lab, "nft list table inet pulumi_pacemaker_ports");
  });

  await t.test("after that, preview, up and refresh change nothing", async () => {
    await assertNothingChanges(project, recording);
    // A refresh records differences of a Cluster in its outputs, which Pulumi does not count as a change.
    const cluster = (await project.resources(true)).find(({ type }) => type.endsWith(":Cluster"))!;
    assert.equal(cluster.outputs!.drift, undefined);
    assert.deepEqual((await project.outputs()).credentials, credentials);
  });

  await t.test("destroy removes the health check's agent and takes the cluster down", async () => {
    await assertDestroysEverything(project, recording);
    const left = await onEveryNode(
      lab,
      `pidof corosync pacemakerd || true
      find /etc/corosync /usr/lib/ocf /var/lib -name corosync.conf -o -name authkey -o -name smtp_check -o -name pulumi-pacemaker`,
    );
    assert.deepEqual(left, { "node-01": "", "node-02": "" });
  });
}

/** For a relay without quorum on a Cluster, whose state has a password of main.cf in plain text. */
async function upgradeRelay(t: TestContext, recording: Recording) {
  const { suite, nodes } = recording.cluster;
  const lab = await freshMachines(t, suite, "installed", Object.keys(nodes).length);
  const credentials = newCredentials();
  await restoreFormedCluster(lab, recording, credentials);
  assert.equal(await whereAre(lab, ["smtp_ip"]), "node-01");
  const project = await importStack(t, lab, recording, { credentials, ownProcesses: true });
  assert.match(await project.exportText(false), /recorded-password/);

  await t.test("one up encrypts the password and closes the ports, and nothing restarts", async () => {
    const before = await activity(lab, recording);
    const operations = await Operations.watch(lab);
    succeeded(await project.up(["--refresh"]));
    assert.deepEqual(await operations.words(), []);
    assert.deepEqual((await activity(lab, recording)).processes, before.processes);
    assert.doesNotMatch(await project.exportText(false), /recorded-password/);
    await onEveryNode(lab, "nft list table inet pulumi_pacemaker_ports");
    assert.equal(await sh(lab, "node-02", "postmap -q info@example.org /etc/postfix/virtual"), "root@localhost\n");
  });

  await t.test("after that, preview, up and refresh change nothing", () => assertNothingChanges(project, recording));
  await t.test("destroy removes everything", () => assertDestroysEverything(project, recording));
}

/** The formats that `.ci/run` upgrades. `otherFormats.test.ts` has the rest. */
export const standardFormats = ["format-2", "format-10"];

export function upgradeFrom(t: TestContext, recording: Recording) {
  const { program, configurationBefore } = recording;
  if (program.includes("waitForQuorum:")) return upgradeRelay(t, recording);
  if (configurationBefore === undefined) return upgradeFormedCluster(t, recording);
  if (recording.configuration.includes("pulumi-outdated-")) return upgradeMarks(t, recording);
  if (program.includes("waitForFencing:")) return upgradeInputMarks(t, recording);
  if (program.includes("autoDrain:")) return upgradeAgents(t, recording);
  if (program.includes("requires:")) return upgradeRequires(t, recording);
  return upgrade(t, recording, configurationBefore);
}
