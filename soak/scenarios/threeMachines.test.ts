/** Three virtual machines whose sbd was set up by hand. The tests build on each other. */
import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { resetsOf, secondDiskDevice, stopNode, type Lab } from "../../lab";
import { startEmptyCluster } from "../../harness/formation/byHand";
import { failedWith, oneSuite, onEveryNode, type Project } from "../../harness/cluster";
import { testLabName } from "../../harness/cluster/labs";
import { ours } from "../../harness/commands/command";
import { deliver, sendMessages } from "../../harness/machines/mail";
import { clusterNodes, otherNode, query, waitOn, waitRedundant, waitSettled } from "../../harness/machines/observe";
import { sourceOf } from "../../harness/machines/program";
import { deploy, install, openMachines, update } from "../../harness/machines/project";

const suite = oneSuite("trixie");
const all = [...clusterNodes, "node-03"];

const program = (stack: object | false) => sourceOf({ nodes: [1, 2, 3], device: false, stack });
const replicatedOn = (nodes: readonly string[]) => program({ spool: { replicate: secondDiskDevice, nodes } });

describe(`three machines (${suite})`, () => {
  let project: Project;
  let lab: Lab;
  before(async () => {
    project = await openMachines({ name: testLabName("three"), suite, virtual: 3 }, console.log);
    lab = project.lab;
  });

  test("an sbd that runs is adopted without a restart", async () => {
    await install(lab, all, "sbd");
    const nodes = lab.nodes.map(({ name, address }) => `${name} addr=${address}`).join(" ");
    await onEveryNode(
      lab,
      `pcs cluster setup mail ${nodes} --no-cluster-uuid --overwrite --corosync_conf /etc/corosync/corosync.conf
      seq 200 >/etc/corosync/authkey
      echo softdog >>/etc/modules; modprobe softdog
      echo SBD_WATCHDOG_TIMEOUT=15 >>/etc/default/sbd
      SYSTEMCTL_SKIP_SYSV=1 systemctl enable corosync pacemaker sbd`,
    );
    await startEmptyCluster(lab);
    await query(lab, "node-01", "crm_attribute --name stonith-watchdog-timeout --update 30");
    const { stdout } = await ours(lab, ["adopt", "--cluster"]);
    assert.match(stdout, /watchdog: \{\s*device: "\/dev\/watchdog",\s*timeout: "15s",\s*softdog: true/);
    const processes = await onEveryNode(lab, "pidof corosync");
    await deploy(project, program(false));
    assert.deepEqual(await onEveryNode(lab, "pidof corosync"), processes);
  });

  test("a disk with data but no signature is refused, until the printed command has cleared it", async () => {
    await query(lab, "node-02", `tar -cf ${secondDiskDevice} -C / etc/postfix; sync`);
    project.writeProgram(replicatedOn(clusterNodes));
    const { output } = failedWith(await update(project), "data in its first MiB");
    assert.equal(
      await query(lab, "node-02", `tar -tf ${secondDiskDevice} etc/postfix/main.cf`),
      "etc/postfix/main.cf\n",
    );
    await query(lab, "node-02", /"(wipefs [^"]+)" makes it blank/.exec(output)![1]!);
    assert.equal(await query(lab, "node-02", `head -c 1M ${secondDiskDevice} | tr -d '\\0' | wc -c`), "0\n");
  });

  test("a spool on two of them moves to another pair with its mail", async () => {
    await deploy(project, replicatedOn(clusterNodes));
    const active = await waitRedundant(lab);
    const accepted = await sendMessages(lab, 3);
    await deploy(project, replicatedOn([active, "node-03"]));
    await waitRedundant(lab, [active, "node-03"]);
    assert.doesNotMatch(await query(lab, otherNode(active), "cat /proc/drbd"), /ds:/);
    await query(lab, active, "crm_standby --update on");
    await waitOn(lab, "node-03", "Postfix", "pidof master");
    assert.deepEqual(await deliver(lab, "node-03", accepted), []);
    await query(lab, active, "crm_standby --delete");
    await waitSettled(lab);
    await deploy(project, program(false));
  });

  test("a spool on NFS is delivered after a power cut", async () => {
    await Promise.all([install(lab, clusterNodes, "nfs-common"), install(lab, ["node-03"], "nfs-kernel-server")]);
    await query(
      lab,
      "node-03",
      `crm_standby --update on; mkdir -p /srv/spool
      echo '/srv/spool 192.0.2.0/24(rw,sync,no_root_squash,no_subtree_check)' >/etc/exports; exportfs -r`,
    );
    await deploy(project, program({ spool: { device: "192.0.2.13:/srv/spool", fstype: "nfs4", options: "hard" } }));
    const active = (await query(lab, "node-03", "crm_resource --locate --quiet --resource smtp_service")).trim();
    const accepted = await sendMessages(lab, 3);
    await stopNode(lab, active);
    accepted.push(...(await sendMessages(lab, 1)));
    assert.deepEqual(await deliver(lab, otherNode(active), accepted), []);
    assert.deepEqual(
      all.flatMap((node) => resetsOf(lab, node)),
      [],
    );
  });
});
