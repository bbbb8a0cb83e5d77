import assert from "node:assert/strict";
import { test } from "node:test";
import {
  banner,
  failedWith,
  fenceAgent,
  freshMachines,
  installFenceAgent,
  linesInLogs,
  nothingChanged,
  onEveryNode,
  succeeded,
  suitesOr,
} from "../harness";
import {
  assertNodes,
  clusterProgram,
  corosyncConf,
  hostsOf,
  namesOf,
  noFencing,
  projectOf,
  shell,
  smtpAfterFencing,
  votes,
} from "./support";

for (const suite of suitesOr("bookworm"))
  test(`a Cluster replaces Debian's default clusters, serves mail, and is destroyed (${suite})`, async (t) => {
    const lab = await freshMachines(t, suite, "installed", 2);
    assert.match(await corosyncConf(lab), /cluster_name: debian/);
    const program = clusterProgram(hostsOf(1, 2), "", noFencing + smtpAfterFencing());
    const project = await projectOf(t, lab, program);

    await installFenceAgent(lab);
    const { output } = succeeded(await project.up());
    assert.match(output, /fencing is enabled and there is no fencing device/);
    assert.match(await banner(lab), /^220 node-0/);
    await assertNodes(lab, namesOf(1, 2));
    assert.match(await votes(lab), /2Node/);
    const pcsd = await shell(lab, "node-02", "pcs status pcsd; ! cibadmin -Q | grep dc-deadtime");
    assert.equal(pcsd.match(/Online/g)?.length, 2);

    const outputs = (await project.outputs()) as {
      nodes: { name: string; id: number; addresses: string[]; versions: { pcs: string } }[];
      credentials: Record<string, string>;
      connection: { hostKeys: object };
    };
    assert.deepEqual(
      outputs.nodes.map(({ name, id, addresses, versions }) => [name, id, addresses, versions.pcs]),
      [1, 2].map((id) => [`node-0${id}`, id, hostsOf(id), lab.versions.pcs]),
    );
    assert.deepEqual(outputs.connection.hostKeys, lab.hostKeys);
    const { corosyncKey } = outputs.credentials;
    assert.equal(await shell(lab, "node-02", "base64 -w0 /etc/corosync/authkey"), corosyncKey);
    const secrets = Object.values(outputs.credentials);
    assert.deepEqual(await linesInLogs(lab, secrets), { "node-01": [], "node-02": [] });

    nothingChanged(await project.up(["--refresh"]));
    const state = await project.exportText();
    for (const secret of [...secrets, "PRIVATE KEY"]) assert.ok(!state.includes(secret));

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
      'test -z "$(pidof corosync pacemakerd; ls /etc/corosync/authkey /etc/corosync/corosync.conf* /var/lib/pulumi-pacemaker/cluster 2>/dev/null)"',
    );
  });
