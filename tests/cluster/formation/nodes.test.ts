/** Nodes join and leave a cluster that has fencing and serves mail. Each subtest continues from the one before it. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { rebuildMachine, stopNode, type Lab } from "../../../lab";
import {
  banner,
  cibText,
  eventually,
  failedWith,
  fenceAgent,
  fenceAgentText,
  freshMachines,
  oneSuite,
  statuses,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import { oursIn } from "../../../harness/commands/command";
import {
  assertNodes,
  clusterProgram,
  hostsOf,
  long,
  namesOf,
  projectOf,
  shell,
  smtpAfterFencing,
  withoutMissedGreeting,
} from "../../../harness/formation/support";
import { labConnection } from "../../../harness/cluster/project";

const members = ["smtp_ip", "smtp_service"];

/** A fencing device whose agent is a file of the program. */
const withFencing = (numbers: number[]): string => `
const agent = new pacemaker.SynchronizedFiles("agent", {
  connection: cluster.connection,
  files: {
    "/usr/sbin/${fenceAgent.name}": { content: ${JSON.stringify(fenceAgentText)}, mode: "0755" },
    "/root/fence_lab.key": { content: connection.privateKey, mode: "0600" },
  },
});
const fencing = new pacemaker.StonithDevice("power", {
  connection: cluster.connection,
  agent: "${fenceAgent.name}",
  options: { switch: "lab", password: "${fenceAgent.password}" },
  hosts: ${JSON.stringify(Object.fromEntries(numbers.map((n) => [`node-0${n}`, hostsOf(n)[0]])))},
}, { dependsOn: agent });`;

const mail = `healthCheck: {}, postfix: { main: { smtpd_banner: "$myhostname declared" } }`;

/** A node that has /etc/refuse cannot be set up. */
const notes = `
new pacemaker.SynchronizedFiles("notes", {
  connection: cluster.connection,
  files: { "/etc/notes": { content: "text" } },
  check: ["/bin/sh", "-c", "test ! -e /etc/refuse"],
});
exports.pcs = cluster.nodes[0].versions.apply(({ pcs }) => pcs);`;

const waitUntilOffline = (lab: Lab, asked: string, node: string) =>
  eventually(
    `${node} to be offline`,
    async () => new RegExp(`OFFLINE: .*${node}`).test(await shell(lab, asked, "crm_mon -1")) || undefined,
  );

const programOf = (numbers: number[], inputs = ""): string =>
  clusterProgram(hostsOf(...numbers), inputs, withFencing(numbers) + notes + smtpAfterFencing(mail));

// Before Pacemaker 2.1.7, a controller can remember a removed node, and a new node with the same id then never joins.
const suite = oneSuite("bookworm");

test(`the nodes of a Cluster change (${suite})`, async (t) => {
  const lab = await freshMachines(t, suite, "installed", 4);
  const project = await projectOf(t, lab, "");
  const change = async (numbers: number[], inputs = ""): Promise<string> => {
    project.writeProgram(programOf(numbers, inputs));
    const { output } = await withoutMissedGreeting(lab, async () => succeeded(await project.up([], long)));
    await assertNodes(lab, namesOf(...numbers));
    assert.doesNotMatch(await cibText(lab), /pulumi-(joining|outdated|current)|fail-count/);
    return output;
  };

  await t.test("a preview does not check the resources against Debian's default clusters", async () => {
    // With known keys, it could reach them.
    const knownKeys = `connection: { ...login, hosts: ["${hostsOf(1)[0]}"], hostKeys: { "${hostsOf(1)[0]}": "${lab.hostKeys[hostsOf(1)[0]!]}" } }`;
    project.writeProgram(programOf([1], `${knownKeys}, trustOnFirstUse: false, nodes: [{ host: "${hostsOf(1)[0]}" }]`));
    assert.doesNotMatch(succeeded(await project.preview()).output, /could not check/);
  });

  // The service starts on the only node, and stays there until that node leaves.
  project.writeProgram(programOf([1]));
  succeeded(await project.up([], long));

  await t.test("new nodes cost no greeting, and run nothing until their files are there", async () => {
    await shell(lab, "node-03", "touch /etc/refuse");
    project.writeProgram(programOf([1, 2, 3]));
    assert.match(succeeded(await project.preview()).output, /will add node-03 to the cluster/);
    await withoutMissedGreeting(lab, async () => {
      failedWith(await project.up(["--continue-on-error"], long), "notes");
      await shell(lab, "node-01", "crm_resource --wait");
      await assertNodes(lab, namesOf(1, 2, 3));
      assert.doesNotMatch(await cibText(lab), /on_node="node-03"/);
      assert.match(succeeded(await project.refresh()).output, /node-03 runs nothing until synchronizedFiles-notes/);
    });
    await shell(lab, "node-03", "rm /etc/refuse");
    await change([1, 2, 3]);
    assert.equal(await shell(lab, "node-03", "postconf -h smtpd_banner"), "$myhostname declared\n");
    assert.equal(await shell(lab, "node-03", "systemctl is-enabled postfix || true"), "disabled\n");
    assert.equal((await shell(lab, "node-03", "pcs status pcsd")).match(/Online/g)?.length, 3);
  });

  await t.test("a dead node is replaced, and a change that would lose quorum is refused", async () => {
    await shell(lab, "node-01", "crm_resource --wait");
    await stopNode(lab, "node-03");
    await waitUntilOffline(lab, "node-01", "node-03");
    project.writeProgram(programOf([1, 2, 3]).replace("main: {", "main: { smtpd_recipient_limit: 500,"));
    succeeded(await project.up([], long));
    assert.match(await cibText(lab), /pulumi-current-smtp_ip/);
    project.writeProgram(programOf([1, 3]));
    failedWith(await project.preview(), "removing node-02 would lose quorum");
    assert.match(await change([1, 2, 4]), /cannot be cleaned up/);
    assert.doesNotMatch(await shell(lab, "node-04", "stonith_admin --history '*'"), /node-04 (success|fail)/);
  });

  const rebuilt = `nodes: [{ host: "${hostsOf(4)[0]}", machineId: "second" }]`;

  await t.test("a changed host key is refused until the machine is declared as rebuilt", async () => {
    await shell(lab, "node-01", "crm_resource --wait");
    // The fence agent would otherwise switch the new machine off, if it boots before the old one is missed.
    await stopNode(lab, "node-04");
    await waitUntilOffline(lab, "node-01", "node-04");
    const key = await rebuildMachine(lab, "node-04");
    await eventually("Debian's default cluster", () => shell(lab, "node-04", "crm_mon -1 | grep 'with quorum'"), 120);
    const file = join(project.dir, "connection.json");
    const hosts = hostsOf(4, 1, 2);
    const hostKeys = Object.fromEntries(hosts.map((host, index) => [host, index === 0 ? key : lab.hostKeys[host]]));
    writeFileSync(file, JSON.stringify({ ...labConnection(lab), hosts, hostKeys }));
    const { stdout } = await oursIn(project, ["explain", "--check", "smtp_ip", "--connection", file]);
    assert.match(stdout, /WARNING - .*192\.0\.2\.14 is among connection.hosts, but runs a cluster of its own/);
    project.writeProgram(programOf([1, 2, 4], "totem: { token: 4000 }"));
    failedWith(await project.up(), "[trust]", "not the one that was recorded", "machineId");
    await change([1, 2, 4], rebuilt);
    const { connection } = (await project.outputs()) as { connection: { hostKeys: Record<string, string> } };
    assert.equal(connection.hostKeys[hostsOf(4)[0]!], key);
  });

  await t.test("a node leaves without a missed greeting", async () => {
    await change([1, 4], rebuilt);
    await shell(lab, "node-02", "test ! -e /etc/corosync/corosync.conf; test ! -e /var/lib/pulumi-pacemaker/ports");
    assert.doesNotMatch(await shell(lab, "node-02", "pcs status pcsd node-01 2>&1 || :"), /Online/);
  });

  await t.test("the active node leaves only without queued mail, and if its resources can move", async () => {
    assert.equal(await whereAre(lab, members), "node-01");
    await shell(
      lab,
      "node-01",
      'echo text | sendmail someone@elsewhere.example; until [ -n "$(find /var/spool/postfix/deferred -type f)" ]; do sleep 0.1; done',
    );
    project.writeProgram(programOf([4], rebuilt));
    failedWith(await project.preview(), "queued mail would be left", "node-01 has");
    // Only the state of the Cluster has the host keys.
    assert.match((await oursIn(project, ["queues"])).stdout, /^node-01 +runs +0 +[1-9]/m);

    await shell(
      lab,
      "node-01",
      `pcs resource create pinned ocf:pacemaker:Dummy; pcs constraint location pinned avoids node-04
      pcs resource create db ocf:pacemaker:Stateful promotable
      cibadmin --create --scope constraints --xml-text '<rsc_location id="replica" rsc="db-clone" role="Promoted" node="node-04" score="-INFINITY"/>'
      until crm_mon -1 | grep -q 'Promoted: . node-01'; do sleep 0.2; done; crm_resource --wait`,
    );
    project.writeProgram(programOf([4], `${rebuilt}, strandedMail: "leave"`));
    failedWith(await project.up(), /(pinned, db|db, pinned) cannot move from node-01/);
    await shell(lab, "node-01", "pcs resource delete pinned; pcs constraint delete replica");
    succeeded(await project.up([], long));
    await assertNodes(lab, namesOf(4));
    assert.equal(await banner(lab), "220 node-04.lab.example declared");
    assert.equal((await statuses(lab, "node-04")).get("db")?.role, "Promoted");
  });
});
