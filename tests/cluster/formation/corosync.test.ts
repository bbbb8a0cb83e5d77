/** Changes of corosync that could leave a cluster down. Each subtest continues from the one before it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  cibText,
  eventually,
  failedWith,
  freshMachines,
  onEveryNode,
  oneSuite,
  succeeded,
} from "../../../harness/cluster";
import {
  assertNodes,
  clusterProgram,
  corosyncConf,
  hostsOf,
  long,
  namesOf,
  noFencing,
  projectOf,
  shell,
  smtpAfterFencing,
  votes,
  withoutMissedGreeting,
} from "../../../harness/formation/support";

const file = "/etc/corosync/corosync.conf";
const claim = "/var/lib/pulumi-pacemaker/qnetd/mail";
const device = `quorumDevice: { connection: { ...login, hosts: ${JSON.stringify(hostsOf(5))} } }`;

const programOf = (numbers: number[], inputs: string): string =>
  clusterProgram(hostsOf(...numbers), inputs, noFencing + smtpAfterFencing());

const addToQuorum = (...settings: string[]): string =>
  `sed -i 's/^quorum {/&${settings.map((setting) => `\\n    ${setting}`).join("")}/' ${file}`;

const suite = oneSuite("bookworm");

test(`changes of corosync (${suite})`, async (t) => {
  const lab = await freshMachines(t, suite, "installed", 5);
  const first = (count: number) => ({ ...lab, nodes: lab.nodes.slice(0, count) });
  const project = await projectOf(t, lab, programOf([1, 2], `${device}, quorum: { wait_for_all: true }`));

  await t.test("a cluster with a quorum device and wait_for_all forms", async () => {
    succeeded(await project.up([], long));
    assert.match(await votes(lab), /Total votes:\s+3[^]*Quorate WaitForAll Qdevice/);
  });

  await t.test("a second cluster of that name on the device, and cloned machines, are refused", async (t) => {
    const second = await projectOf(t, lab, clusterProgram(hostsOf(3, 4), device));
    // Both projects have the same URN, so only the connected nodes tell the clusters apart.
    failedWith(await second.up(), "another cluster named mail", /connected from .*192\.0\.2\.11/);
    await shell(lab, "node-04", "hostname node-03");
    second.writeProgram(clusterProgram(hostsOf(3, 4), `nodes: [{ host: "${hostsOf(4)[0]}", name: "clone" }]`));
    failedWith(await second.up(), "corosync would run there as the node node-03");
    await shell(lab, "node-04", "hostname node-04");
    for (const node of namesOf(3, 4)) assert.match(await corosyncConf(lab, node), /cluster_name: debian/);
  });

  await t.test("the device is released, and knet's timers follow the token timeout of three nodes", async () => {
    await shell(lab, "node-05", `test -s ${claim}`);
    project.writeProgram(programOf([1, 2, 3], "totem: { token: 5000 }"));
    await withoutMissedGreeting(lab, async () => succeeded(await project.up([], long)));
    await shell(lab, "node-05", `test ! -e ${claim}`);
    for (const node of namesOf(1, 2, 3)) {
      const running = await shell(lab, node, "corosync-cmapctl runtime.config");
      assert.match(running, /knet_ping_timeout \(u32\) = 2825\n[^]*totem.token \(u32\) = 5650\n/);
    }
  });

  await t.test("a restart after which corosync does not start on one node is undone", async () => {
    const conf = await corosyncConf(lab);
    const folder = "/run/systemd/system/corosync.service.d";
    await shell(
      lab,
      "node-02",
      `mkdir -p ${folder}
      printf '[Service]\\nExecStartPre=/bin/sh -c "! grep wait_for_all ${file}"\\n' >${folder}/test.conf; systemctl daemon-reload`,
    );
    project.writeProgram(programOf([1, 2, 3], "totem: { token: 5000 }, quorum: { wait_for_all: true }"));
    await withoutMissedGreeting(lab, async () =>
      failedWith(await project.up([], long), "the previous corosync.conf was restored"),
    );
    await assertNodes(lab, namesOf(1, 2, 3));
    assert.equal(await corosyncConf(lab), conf);
    assert.doesNotMatch(await cibText(lab), /maintenance/);
  });

  await t.test("a cluster that was left down with a bad file is repaired, and expected_votes follows", async () => {
    await shell(
      lab,
      "node-01",
      `crm_attribute --set-name pulumi-cluster-marks --id pulumi-maintenance --name pulumi-maintenance --update true
      pcs property set maintenance-mode=true; crm_resource --wait`,
    );
    await onEveryNode(first(3), "systemctl stop pacemaker");
    await onEveryNode(
      first(3),
      `${addToQuorum("expected_votes: 3")}; cp ${file} ${file}.pulumi-old
      ${addToQuorum("auto_tie_breaker: 1", "last_man_standing: 1")}
      echo restart >/var/lib/pulumi-pacemaker/cluster/pending
      corosync -t; ! systemctl restart corosync`,
    );
    project.writeProgram(programOf([1, 2], "totem: { token: 5000 }"));
    await withoutMissedGreeting(lab, async () => succeeded(await project.up([], long)));
    await assertNodes(lab, namesOf(1, 2));
    assert.doesNotMatch(await cibText(lab), /maintenance/);

    await onEveryNode(first(2), "systemctl stop pacemaker");
    await onEveryNode(first(2), "systemctl stop corosync");
    await onEveryNode(first(2), "systemctl start corosync");
    await eventually("quorum", async () => /Quorate:\s+Yes[^]*Expected votes:\s+2/.test(await votes(lab)) || undefined);
  });
});
