/** A Cluster on machines that have the packages: what is refused, its formation, a change of options, and its end. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import {
  banner,
  eventually,
  failedWith,
  fenceAgent,
  freshMachines,
  installFenceAgent,
  linesInLogs,
  nothingChanged,
  onEveryNode,
  oneSuite,
  succeeded,
  type Project,
} from "../../../harness/cluster";
import {
  assertNodes,
  clusterProgram,
  corosyncConf,
  corosyncPid,
  hostsOf,
  namesOf,
  noFencing,
  projectOf,
  shell,
  smtpAfterFencing,
  votes,
  withoutMissedGreeting,
} from "../../../harness/formation/support";

const dropInput = (match: string): string =>
  `nft add table inet test; nft 'add chain inet test input { type filter hook input priority 0; }'; nft add rule inet test input ${match} drop`;

/** The inputs of a cluster with a name and a port of its own, which a user with sudo forms. */
const named = (numbers: number[], name = "mx"): string =>
  `connection: { ...login, user: "deploy", hosts: ${JSON.stringify(hostsOf(...numbers))} }, clusterName: "${name}"`;
const ownPort = "links: [{ mcastport: 6000 }]";

const programOf = (inputs = `transport: { ${ownPort} }`, identity = named([1, 2])): string =>
  clusterProgram([], `${identity}, ${inputs}`, noFencing + smtpAfterFencing());

/** These are the refusals that depend on what the scripts on the machines report. tests/machines/formation has the others. */
async function assertUnfitMachinesAreRefused(lab: Lab, project: Project): Promise<void> {
  const machineState = () =>
    onEveryNode(lab, "pidof corosync; md5sum /etc/corosync/corosync.conf; ls /var/lib/pulumi-pacemaker 2>&1 || true");
  const refuses = async (program: string, ...words: string[]): Promise<void> => {
    const before = await machineState();
    project.writeProgram(program);
    failedWith(await project.up(), ...words);
    assert.deepEqual(await machineState(), before);
  };
  const withNode = (settings: string): string =>
    clusterProgram(hostsOf(1, 2), `nodes: [{ host: "192.0.2.12", ${settings} }]`);
  const plain = clusterProgram(hostsOf(1, 2));

  await refuses(clusterProgram(hostsOf(1, 2), "trustOnFirstUse: false"), "[trust]", "the host key is unknown");
  await refuses(withNode('name: "node-01"'), "would both be the node node-01");
  await refuses(withNode('addresses: ["node-02"]'), "node-02 is the loopback address 127.0.1.1");

  await shell(lab, "node-02", dropInput("udp dport 5405 ip saddr 192.0.2.11"));
  await shell(lab, "node-01", dropInput("tcp dport 2224"));
  await refuses(
    plain,
    "node-01 cannot reach node-02 (192.0.2.12) on UDP port 5405",
    "node-02 cannot reach node-01 (192.0.2.11) on TCP port 2224",
  );
  await onEveryNode(lab, "nft flush ruleset");

  // Containers share one clock, so this machine's `date` is replaced.
  await shell(
    lab,
    "node-02",
    `printf '#!/bin/sh\\nexec /bin/date -d "+1 hour" "$@"\\n' >/usr/local/bin/date; chmod +x /usr/local/bin/date`,
  );
  await refuses(plain, "the clock of 192.0.2.12 is at least 35");
  await shell(lab, "node-02", "rm /usr/local/bin/date");

  await eventually("the default cluster", () => shell(lab, "node-03", createDummy("precious")));
  await refuses(clusterProgram(hostsOf(1, 3)), "192.0.2.13: it belongs to another cluster", "precious");
  await shell(lab, "node-03", "sed -i 's/cluster_name: debian/cluster_name: other/' /etc/corosync/corosync.conf");
  await refuses(clusterProgram(hostsOf(1, 3), 'adopt: "update"'), 'names the cluster "other"');
  assert.ok(!(await project.resources()).some(({ type }) => type.endsWith(":Cluster")));
}

const createDummy = (id: string): string =>
  `cibadmin --create --scope resources --xml-text '<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"/>'`;

interface Outputs {
  nodes: { name: string; id: number; addresses: string[]; versions: { pcs: string } }[];
  credentials: Record<string, string>;
  connection: { hostKeys: object };
}

const suite = oneSuite("bookworm");

test(`the life of a Cluster (${suite})`, async (t) => {
  const machines = await freshMachines(t, suite, "installed", 3);
  // The third machine keeps a cluster of its own.
  const lab = { ...machines, nodes: machines.nodes.slice(0, 2) };
  assert.match(await corosyncConf(lab), /cluster_name: debian/);
  const project = await projectOf(t, machines, "");

  await t.test("machines that cannot form a cluster are refused before anything is touched", () =>
    assertUnfitMachinesAreRefused(machines, project),
  );

  await t.test("it replaces Debian's default clusters, and serves mail", async () => {
    project.writeProgram(programOf());
    assert.match(succeeded(await project.up()).output, /fencing is enabled and there is no fencing device/);
    assert.match(await banner(lab), /^220 node-0/);
    await assertNodes(lab, namesOf(1, 2));
    assert.match(await corosyncConf(lab), /cluster_name: mx[^]*mcastport: 6000/);
    assert.match(await votes(lab), /2Node/);
    const pcsd = await shell(lab, "node-02", "pcs status pcsd; ! cibadmin -Q | grep dc-deadtime");
    assert.equal(pcsd.match(/Online/g)?.length, 2);
    assert.match(await shell(lab, "node-02", "nft list ruleset"), /\{ 6000 \}[^]*\{ 192.0.2.11, 192.0.2.12 \}[^]*drop/);
  });

  await t.test("its outputs describe the nodes, and its secrets are neither logged nor stored as text", async () => {
    const { nodes, connection, credentials } = (await project.outputs()) as unknown as Outputs;
    assert.deepEqual(
      nodes.map(({ name, id, addresses, versions }) => [name, id, addresses, versions.pcs]),
      [1, 2].map((id) => [`node-0${id}`, id, hostsOf(id), lab.versions.pcs]),
    );
    assert.deepEqual(connection.hostKeys, Object.fromEntries(hostsOf(1, 2).map((host) => [host, lab.hostKeys[host]])));
    assert.equal(await shell(lab, "node-02", "base64 -w0 /etc/corosync/authkey"), credentials.corosyncKey);
    const secrets = Object.values(credentials);
    assert.deepEqual(await linesInLogs(lab, secrets), { "node-01": [], "node-02": [] });
    const state = await project.exportText();
    for (const secret of [...secrets, "PRIVATE KEY"]) assert.ok(!state.includes(secret));
  });

  await t.test("a node of another cluster, a new name and an option that corosync rejects are refused", async () => {
    const conf = await corosyncConf(lab);
    project.writeProgram(programOf(undefined, named([1, 2, 3])));
    failedWith(await project.preview(), "it belongs to another cluster");
    project.writeProgram(programOf(undefined, named([1, 2], "my")));
    failedWith(await project.up(), "a cluster cannot be renamed");
    project.writeProgram(programOf(`transport: { ${ownPort} }, totem: { token: 1 }`));
    failedWith(await project.preview(), "token timeout");
    assert.equal(await corosyncConf(lab), conf);
  });

  await t.test("options change without a restart, and a refresh shows drift", async () => {
    const runningToken = () => shell(lab, "node-02", "corosync-cmapctl -g runtime.config.totem.token");
    const pid = await corosyncPid(lab);
    await withoutMissedGreeting(lab, async () => {
      const transport = `transport: { ${ownPort}, crypto: { cipher: "aes128" }, compression: { model: "zlib" } }`;
      project.writeProgram(programOf(`totem: { token: 5000 }, ${transport}, startOnBoot: false`));
      assert.match(succeeded(await project.preview()).output, /will set totem.token to 5000, .* without a restart/);
      succeeded(await project.up());
      assert.match(await runningToken(), /= 5000/);
      await shell(lab, "node-02", "! systemctl is-enabled pacemaker");

      await shell(lab, "node-01", "pcs cluster config update totem token=7000 join=60");
      const { output } = succeeded(await project.refresh());
      assert.match(output, /node-02: totem.token is 7000 instead of 5000/);
      assert.match(output, /does not declare: totem.join=60/);
      succeeded(await project.up());
      assert.match(await runningToken(), /= 5000/);
      assert.match(await corosyncConf(lab), /join: 60/);
      nothingChanged(await project.up(["--refresh"]));
    });
    assert.equal(await corosyncPid(lab), pid);
    await assertNodes(lab, namesOf(1, 2));
  });

  await t.test("destroy refuses while the cluster has an undeclared resource, and then takes it down", async () => {
    // The destroy enables fencing again, and Pacemaker then accepts no resource without a fencing device.
    await installFenceAgent(lab);
    await shell(
      lab,
      "node-01",
      `pcs stonith create other ${fenceAgent.name} switch=lab password=${fenceAgent.password}`,
    );
    failedWith(await project.destroy(), "it still has the resources other");
    await assertNodes(lab, namesOf(1, 2));
    await shell(lab, "node-01", "pcs stonith delete other");
    succeeded(await project.destroy());
    await onEveryNode(
      lab,
      'test -z "$(pidof corosync pacemakerd; ls /etc/corosync/authkey /etc/corosync/corosync.conf* /var/lib/pulumi-pacemaker 2>/dev/null; nft list tables)"',
    );
  });
});
