import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually, failedWith, freshMachines, onEveryNode, succeeded, suitesOr } from "../harness";
import { assertNodes, clusterProgram, corosyncConf, hostsOf, projectOf, shell } from "./support";

const dropInput = (match: string): string =>
  `nft add table inet test; nft 'add chain inet test input { type filter hook input priority 0; }'; nft add rule inet test input ${match} drop`;

for (const suite of suitesOr("trixie"))
  test(`machines that cannot form a cluster are refused before anything is touched (${suite})`, async (t) => {
    const lab = await freshMachines(t, suite, "installed", 3);
    const project = await projectOf(t, lab, "");
    const untouched = () =>
      onEveryNode(lab, "pidof corosync; md5sum /etc/corosync/corosync.conf; ls /var/lib/pulumi-pacemaker 2>&1 || true");
    const refuses = async (program: string, ...words: string[]): Promise<void> => {
      const before = await untouched();
      project.writeProgram(program);
      failedWith(await project.up(), ...words);
      assert.deepEqual(await untouched(), before);
      assert.ok(!(await project.resources()).some(({ type }) => type.endsWith(":Cluster")));
    };
    const withNode = (settings: string): string =>
      clusterProgram(hostsOf(1, 2), `nodes: [{ host: "192.0.2.12", ${settings} }]`);
    const plain = clusterProgram(hostsOf(1, 2));

    await refuses(clusterProgram(hostsOf(1, 2), "trustOnFirstUse: false"), "[trust]", "the host key is unknown");
    await refuses(withNode('name: "node-01"'), "would both be the node node-01");
    await refuses(
      withNode('addresses: ["192.0.2.99"]'),
      "192.0.2.99 is on none of its interfaces",
      "the machine has 192.0.2.12",
    );
    await refuses(withNode('addresses: ["node-02"]'), "node-02 is the loopback address 127.0.1.1");

    await shell(lab, "node-02", dropInput("udp dport 5405 ip saddr 192.0.2.11"));
    await shell(lab, "node-01", dropInput("tcp dport 2224"));
    await refuses(
      plain,
      "node-01 cannot reach node-02 (192.0.2.12) on UDP port 5405",
      "node-02 cannot reach node-01 (192.0.2.11) on TCP port 2224",
    );
    failedWith(await project.preview(), "UDP port 5405");
    await onEveryNode(lab, "nft flush ruleset");

    // Containers share one clock, so this machine's `date` is replaced.
    await shell(
      lab,
      "node-02",
      `printf '#!/bin/sh\\nexec /bin/date -d "+1 hour" "$@"\\n' >/usr/local/bin/date; chmod +x /usr/local/bin/date`,
    );
    await refuses(plain, "the clock of 192.0.2.12 is at least 35");
    await shell(lab, "node-02", "rm /usr/local/bin/date");

    await eventually("the default cluster", () =>
      shell(lab, "node-03", "pcs resource create precious ocf:pacemaker:Dummy"),
    );
    await refuses(clusterProgram(hostsOf(1, 3)), "192.0.2.13: it belongs to another cluster", "precious");
    await shell(lab, "node-03", "sed -i 's/cluster_name: debian/cluster_name: other/' /etc/corosync/corosync.conf");
    await refuses(clusterProgram(hostsOf(1, 3), 'adopt: "update"'), 'names the cluster "other"');

    // A user with sudo forms a cluster, with names and ports of its own. The refusals also hold for a later node.
    const named = `connection: { ...login, user: "deploy", hosts: HOSTS }, clusterName: "mx", transport: { links: [{ mcastport: 6000 }] }`;
    const withHosts = (inputs: string, ...numbers: number[]): string =>
      clusterProgram([], inputs.replace("HOSTS", JSON.stringify(hostsOf(...numbers))));
    project.writeProgram(withHosts(named, 1, 2));
    succeeded(await project.up());
    await assertNodes(lab, ["node-01", "node-02"]);
    const conf = await corosyncConf(lab);
    assert.match(conf, /cluster_name: mx[^]*mcastport: 6000/);
    project.writeProgram(withHosts(named, 1, 2, 3));
    failedWith(await project.preview(), "it belongs to another cluster");
    project.writeProgram(withHosts(named.replace('"mx"', '"my"'), 1, 2));
    failedWith(await project.up(), "a cluster cannot be renamed");
    project.writeProgram(withHosts(`${named}, totem: { token: 1 }`, 1, 2));
    failedWith(await project.preview(), "token timeout");
    assert.equal(await corosyncConf(lab), conf);
  });
