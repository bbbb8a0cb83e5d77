/** A cluster that was made with pcs is adopted, gets a quorum device, and outlives a destroy. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { startNode, stopNode, waitBooted, type Lab } from "../../../lab";
import { adoptInto, configure, newProject } from "../../../harness/commands/adoptedProject";
import {
  banner,
  eventually,
  failedWith,
  freshMachines,
  onEveryNode,
  oneSuite,
  succeeded,
  whereAre,
  withOnly,
} from "../../../harness/cluster";
import { oursIn } from "../../../harness/commands/command";
import { removeDefaultClusters, startEmptyCluster } from "../../../harness/formation/byHand";
import {
  assertNodes,
  clusterProgram,
  corosyncConf,
  hostsOf,
  long,
  namesOf,
  projectOf,
  shell,
  votes,
  withoutMissedGreeting,
} from "../../../harness/formation/support";

async function setUpWithPcs(lab: Lab): Promise<void> {
  await removeDefaultClusters(lab);
  await onEveryNode(lab, "echo hacluster:by-hand | chpasswd; systemctl disable corosync pacemaker");
  const nodes = "node-01 addr=192.0.2.11 node-02 addr=192.0.2.12";
  await shell(lab, "node-01", `pcs host auth ${nodes} -u hacluster -p by-hand`);
  await shell(lab, "node-01", `pcs cluster setup mail ${nodes} totem token=4000`);
  await startEmptyCluster(lab);
  await onEveryNode(lab, "systemctl disable --now cron");
  await shell(lab, "node-01", "pcs property set stonith-enabled=false; pcs resource create job systemd:cron --wait");
}

const waitForVotes = (lab: Lab, node: string, count: number) =>
  eventually(
    `${count} votes and quorum on ${node}`,
    async () => new RegExp(`Quorate:\\s+Yes[^]*Total votes:\\s+${count}`).test(await votes(lab, node)) || undefined,
    90,
  );

const device = `quorumDevice: { connection: { ...login, hosts: ["192.0.2.13"] } }`;

/** The adopted cluster with a mail service that has no stickiness of its own. */
const programOf = (numbers: number[], inputs: string, token = 4000): string =>
  clusterProgram(
    hostsOf(...numbers),
    `adopt: "update", totem: { token: ${token} }, ${inputs}`,
    `new pacemaker.SmtpStack("smtp", { ...${JSON.stringify(withOnly())}, connection: cluster.connection, ip, cidrNetmask });`,
  );

const suite = oneSuite("trixie");

test(`a cluster that was made with pcs (${suite})`, async (t) => {
  const machines = await freshMachines(t, suite, "installed", 3);
  const lab = { ...machines, nodes: machines.nodes.slice(0, 2), hosts: hostsOf(1, 2) };
  await setUpWithPcs(lab);
  const project = await projectOf(t, lab, "");
  const daemons = () =>
    onEveryNode(lab, "pidof corosync pacemakerd; md5sum /etc/corosync/*.conf /etc/corosync/authkey /etc/shadow");
  const before = await daemons();

  await t.test("is refused if it differs from the declaration", async () => {
    project.writeProgram(clusterProgram(hostsOf(1, 2), "totem: { token: 5000 }"));
    failedWith(await project.up(), "totem.token is 4000 instead of 5000", "pacemaker does not start at boot");
    project.writeProgram(clusterProgram(hostsOf(1), 'adopt: "update"'));
    failedWith(await project.up(), "also has the node node-02");
  });

  await t.test("is adopted without a restart by the program that `adopt --cluster` writes", async (t) => {
    const generated = await newProject(t, lab);
    const { program, stderr } = await adoptInto(generated, ["--cluster"]);
    assert.doesNotMatch(stderr, /refused/);
    assert.match(program, /new pacemaker.Cluster\("mail", \{[^]*token: 4000[^]*startOnBoot: false/);
    assert.match(program, /SystemdResource\("job", \{\s+connection: cluster.connection/);
    await configure(generated, program);
    succeeded(await generated.up());
    assert.deepEqual(await daemons(), before);
    const { stdout, stderr: lintErrors } = await oursIn(generated, ["lint"]);
    assert.doesNotMatch(stdout + lintErrors, /pulumi-setup|pulumi-cluster-marks|Error|could not/);
  });

  await t.test("gets a quorum device", async () => {
    project.writeProgram(programOf([1, 2], device));
    assert.match(succeeded(await project.preview()).output, /will take over the existing cluster/);
    succeeded(await project.up([], long));
    await assertNodes(lab, namesOf(1, 2));
    assert.doesNotMatch(await corosyncConf(lab), /two_node/);
    assert.match(await votes(lab), /Total votes:\s+3[^]*Qdevice/);
    assert.ok(!(await project.exportText()).includes("PRIVATE KEY"));
  });

  await t.test("survives the loss of the active node, which gets a missed change when it is back", async () => {
    const lost = await whereAre(lab, ["smtp_ip", "smtp_service"]);
    const left = namesOf(1, 2).find((name) => name !== lost)!;
    // Without stickiness, the service could move back when the node returns.
    await shell(lab, left, "crm_attribute --type rsc_defaults --name resource-stickiness --update 100");
    await stopNode(lab, lost);
    const { namespace } = lab.nodes.find(({ name }) => name === lost)!;
    const addresses = execFileSync("ip", ["-netns", namespace, "-brief", "address"], { encoding: "utf8" });
    assert.ok(!addresses.includes(`${lab.floatingAddress}/`), `${lost} is off and still has the floating address`);
    await waitForVotes(lab, left, 2);
    assert.match(await banner(lab, 60), new RegExp(`^220 ${left}`));

    project.writeProgram(programOf([1, 2], device, 3000));
    assert.match(succeeded(await project.up([], long)).output, /is down and may lack this change/);
    await startNode(lab, lost);
    await waitBooted(lab, lab.nodes);
    for (const node of namesOf(1, 2)) await waitForVotes(lab, node, 3);
    const bothOnline = async () => (await shell(lab, left, "crm_mon -1")).includes("Online: [ node-01 node-02 ]");
    await eventually("both nodes", async () => (await bothOnline()) || undefined, 60);
    succeeded(await project.up([], long));
    await assertNodes(lab, namesOf(1, 2));
    assert.match(await corosyncConf(lab, lost), /token: 3000/);
  });

  await t.test("gives the quorum device up without a missed greeting", async () => {
    project.writeProgram(programOf([1, 2], "", 3000));
    await withoutMissedGreeting(lab, async () => succeeded(await project.up([], long)));
    await assertNodes(lab, namesOf(1, 2));
    assert.match(await votes(lab), /Total votes:\s+2/);
    assert.match(await corosyncConf(lab), /two_node/);
  });

  await t.test("warns of a new node without stickiness, and outlives a destroy", async () => {
    await shell(lab, "node-01", "crm_attribute --type rsc_defaults --name resource-stickiness --delete");
    project.writeProgram(programOf([1, 2, 3], "", 3000));
    assert.match(succeeded(await project.preview()).output, /no resource-stickiness is set/);
    assert.match(succeeded(await project.destroy()).output, /this resource did not create it/);
    await assertNodes(lab, namesOf(1, 2));
  });
});
