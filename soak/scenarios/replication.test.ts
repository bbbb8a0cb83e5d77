/**
 * The failures and the repairs of a replicated spool, on two virtual machines and a quorum device. Each test begins and
 * ends with a healthy cluster, so any of them can run alone.
 */
import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { growSecondDisk, rebuildMachine, replaceSecondDisk, resetsOf, startNode, stopNode, type Lab } from "../../lab";
import { run } from "../../lab/command";
import { virtualPaths } from "../../lab/virtual/paths";
import { failedWith, oneSuite, succeeded, type Project } from "../../harness/cluster";
import { testLabName } from "../../harness/cluster/labs";
import { ours } from "../../harness/commands/command";
import { cutReplication } from "../machines/faults";
import { deliver, sendMessages, useRelay } from "../../harness/machines/mail";
import {
  clusterNodes,
  deviceNode,
  otherNode,
  query,
  waitOn,
  waitRedundant,
  waitSettled,
} from "../../harness/machines/observe";
import { shortTimeouts, sourceOf } from "../../harness/machines/program";
import { acceptLoss, deploy, install, openMachines, update } from "../../harness/machines/project";

const suite = oneSuite("bookworm");

describe(`a replicated spool (${suite})`, () => {
  let project: Project;
  let lab: Lab;
  before(async () => {
    project = await deploy(await openMachines({ name: testLabName("replicated"), suite }, console.log), sourceOf());
    lab = project.lab;
  });

  const repair = () => update(project, ["--refresh"]);
  const waitForState = (node: string, state: string) => waitOn(lab, node, state, `grep -q '${state}' /proc/drbd`);
  async function ask(...args: string[]) {
    const { code, stdout, stderr } = await ours({ ...lab, hosts: lab.hosts.slice(0, 2) }, args);
    return `${code}: ${stdout}${stderr}`.replace(/\s+/g, " ");
  }

  /** The mail that is queued before and by `send` must be delivered afterwards, and no node may have been reset. */
  function keepsMail(
    title: string,
    act: (active: string, passive: string, send: () => Promise<void>) => Promise<void>,
  ) {
    test(title, async () => {
      const active = await waitRedundant(lab);
      const resets = (): number[][] => clusterNodes.map((node) => resetsOf(lab, node));
      const resetsBefore = resets();
      const accepted: string[] = [];
      const send = async () => void accepted.push(...(await sendMessages(lab, 3)));
      await send();
      await act(active, otherNode(active), send);
      assert.deepEqual(await deliver(lab, await waitRedundant(lab), accepted), []);
      assert.deepEqual(resets(), resetsBefore);
    });
  }

  keepsMail("an old replica is copied only after the user has accepted the loss", async (active, passive) => {
    await query(lab, passive, "crm_standby --update on");
    await waitForState(active, "ds:UpToDate/Outdated");
    await sendMessages(lab, 3);
    await stopNode(lab, active);
    replaceSecondDisk(lab.name, active);
    await startNode(lab, active);
    await query(lab, passive, "crm_standby --delete");
    await waitSettled(lab);
    assert.match(await ask("explain"), /did not start \(failed to attach\)/);
    await acceptLoss(
      lab,
      failedWith(await repair(), `only the replica on ${passive} would be left, and it is out of date`),
    );
    succeeded(await repair());
  });

  keepsMail("a banned replica is copied only after the user has accepted the loss", async (active, passive) => {
    const heal = await cutReplication(lab);
    await waitForState(active, "ds:UpToDate/Outdated");
    await sendMessages(lab, 3);
    await stopNode(lab, active);
    replaceSecondDisk(lab.name, active);
    await Promise.all([heal(), startNode(lab, active)]);
    await waitSettled(lab);
    await acceptLoss(
      lab,
      failedWith(await repair(), `only the replica on ${passive} would be left, and it is out of date`),
    );
    succeeded(await repair());
  });

  keepsMail("a disconnect is reported, and is drift that up repairs", async (active, _, send) => {
    await query(lab, active, "drbdadm disconnect smtp_spool_disk");
    await send();
    assert.match(await ask("explain", "--check"), /^1: .*behind/);
    assert.match(succeeded(await repair()).output, /will connect the replica again/);
  });

  keepsMail("a dead quorum device is reported", async () => {
    assert.match(await ask("explain", "--check"), /^0: /);
    await stopNode(lab, deviceNode);
    try {
      await waitOn(lab, "node-01", "the loss of the vote", "corosync-quorumtool -s | grep -q '^Total votes: *2'");
      assert.match(await ask("explain", "--check"), /^1: .*quorum device gives no vote/);
      assert.match(await ask("lint"), /quorum device gives no vote/);
    } finally {
      await startNode(lab, deviceNode);
    }
  });

  keepsMail(
    "a cut of the replication stops no mail, and a split brain waits for the user",
    async (active, passive, send) => {
      const heal = await cutReplication(lab);
      await waitForState(active, "ds:UpToDate/Outdated");
      await send();
      // The passive node writes nothing, so it notices the cut later.
      await waitForState(passive, "cs:WFConnection");
      await query(
        lab,
        passive,
        "for step in outdate 'primary --force' secondary; do drbdadm $step smtp_spool_disk; done",
      );
      await heal();
      assert.match(await ask("explain"), /have a split brain/);
      assert.match(await ask("explain", "--check"), /^1: [^;]*split brain/);
      const { output } = failedWith(await repair(), "have a split brain");
      const [, discard, connect] = /run "([^"]+)" there, and then "([^"]+)"/.exec(output)!;
      await query(lab, passive, discard!);
      await query(lab, active, connect!);
    },
  );

  keepsMail("both lose power, and come back 40 s apart with disks that have grown", async (active, passive) => {
    const mebibytes = async (node: string) =>
      Number(await query(lab, node, "df -m --output=size /var/spool/postfix | tail -1"));
    const size = await mebibytes(active);
    // DRBD moves its metadata by itself where it has noted the former size.
    await query(lab, active, "rm -f /var/lib/drbd/*.lkbd; sync");
    await Promise.all(clusterNodes.map((node) => stopNode(lab, node)));
    for (const node of clusterNodes) growSecondDisk(lab.name, node, 64 * 2 ** 20);
    await startNode(lab, passive);
    await sleep(40_000);
    await startNode(lab, active);
    await waitSettled(lab);
    const [, resize] = /run "(resize2fs [^"]+)"/.exec(succeeded(await repair()).output)!;
    const now = await waitRedundant(lab);
    await query(lab, now, resize!);
    assert.ok((await mebibytes(now)) > size + 50);
  });

  keepsMail(
    "after the active disk has failed and both have lost power, the other replica serves",
    async (active, passive, send) => {
      // The host refuses each write to an immutable file, which the guest sees as an I/O error.
      const { secondDisk } = virtualPaths(lab.name, active);
      await run(["chattr", "+i", secondDisk]);
      await send().finally(() => run(["chattr", "-i", secondDisk]));
      await waitForState(passive, "ro:Primary/Unknown ds:UpToDate/Outdated");
      await send();
      await Promise.all(clusterNodes.map((node) => stopNode(lab, node)));
      replaceSecondDisk(lab.name, active);
      for (const node of clusterNodes) await startNode(lab, node);
      await send();
      await waitSettled(lab);
      succeeded(await repair());
    },
  );

  keepsMail("the writes go on after drbdadm has given the fence handler up", async (active, passive, send) => {
    const file = "/etc/drbd.d/global_common.conf";
    await query(lab, active, `sed -i 's/^global {/& cmd-timeout-long 2;/' ${file}; dmesg --clear`);
    await stopNode(lab, passive);
    await send();
    assert.match(
      await query(lab, active, `sed -i 's/ cmd-timeout-long 2;//' ${file}; dmesg`),
      /fence-peer helper broken/,
    );
    await startNode(lab, passive);
  });

  keepsMail("a required service moves with the spool, and rsyslog goes on logging", async (active, passive, send) => {
    await install(lab, [active], "rsyslog");
    await install(lab, clusterNodes, "postgrey");
    await deploy(project, sourceOf({ stack: { requires: ["postgrey"], timeouts: { stop: "120s" } } }));
    for (const id of ["smtp_spool", "smtp_ip"])
      await query(
        lab,
        active,
        `cibadmin --query --xpath "//primitive[@id='${id}']//op[@name='stop'][@timeout='120s']"`,
      );
    const syslog = await query(lab, active, "systemctl restart rsyslog; pidof rsyslogd");
    await query(lab, active, "crm_standby --update on");
    await waitOn(lab, passive, "postgrey and Postfix", "systemctl is-active --quiet postgrey && pidof master");
    await send();
    assert.equal(await query(lab, active, "logger after the move; crm_standby --delete >&2; pidof rsyslogd"), syslog);
    await waitOn(lab, active, "the line in the log", "grep -q 'after the move' /var/log/syslog");
    await deploy(project, sourceOf());
  });

  keepsMail("the quorum device is set up anew without two_node", async (active) => {
    const postfix = await query(lab, active, "pidof master");
    for (const algorithm of ["lms", "ffsplit"]) {
      await deploy(project, sourceOf({ device: { ...shortTimeouts, algorithm } }));
      assert.doesNotMatch(await query(lab, active, "cat /etc/corosync/corosync.conf.pulumi-old"), /two_node|device/);
    }
    assert.equal(await query(lab, active, "pidof master"), postfix);
  });

  test("the spool and the watchdog are removed, and come back on the same file system", async () => {
    const active = await waitRedundant(lab);
    const fileSystem = (node: string) => query(lab, node, "blkid --probe --match-tag UUID /dev/drbd7788");
    const former = await fileSystem(active);
    await deploy(project, sourceOf({ stack: false }));
    await deploy(project, sourceOf({ stack: false, cluster: { watchdog: undefined } }));
    await query(lab, active, "! systemctl is-active sbd");
    await deploy(project, sourceOf());
    assert.equal(await fileSystem(await waitRedundant(lab)), former);
  });

  keepsMail("a whole node is replaced, once its ids for postfix agree", async (active, passive, send) => {
    const uid = (await query(lab, active, "id -u postfix")).trim();
    await rebuildMachine(lab, passive);
    await useRelay(lab, passive);
    await query(lab, passive, "systemctl stop 'postfix*'; sed -i 's/^postfix:x:[0-9]*/postfix:x:777/' /etc/passwd");
    await send();
    const host = lab.nodes.find(({ name }) => name === passive)!.address;
    project.writeProgram(sourceOf({ cluster: { nodes: [{ host, machineId: String(Date.now()) }] } }));
    failedWith(await update(project), "different ids", `${passive} has user postfix 777`);
    await query(lab, passive, `sed -i 's/^postfix:x:777/postfix:x:${uid}/' /etc/passwd`);
    succeeded(await update(project));
    await waitRedundant(lab);
    await query(lab, active, "crm_standby --update on");
    await waitOn(lab, passive, "Postfix", "pidof master");
    await query(lab, active, "crm_standby --delete");
  });
});
