/** The guide's program on three virtual machines, whose active node is lost under numbered mail. The tests build on each other. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { bothSuites, onEveryNode, succeeded } from "../../harness/cluster";
import { testLabName } from "../../harness/cluster/labs";
import { oursIn, remarksOn } from "../../harness/commands/command";
import { sendMessages, startTraffic } from "../../harness/machines/mail";
import { query, waitOn, waitSettled } from "../../harness/machines/observe";
import { update } from "../../harness/machines/project";
import { missingAfter, startRelay } from "../../harness/mail/relay";
import { tls } from "../../harness/postfix/stack";
import {
  activeNode,
  awaitStandbys,
  isUnclean,
  placeAddress,
  rejoin,
  survivorsOf,
  waitFenced,
} from "../../harness/production/cluster";
import { addBmcs, guideProject, relaySettings } from "../../harness/production/example";
import { nodes } from "../../harness/production/guide";
import { inNamespace, labDown, labUp, prepareLabs, resetsOf, type Lab } from "../../lab";
import { unifiedCgroup } from "../../lab/cgroups";
import { run } from "../../lab/command";
import { waitUntil } from "../../lab/wait";

/** Pacemaker reads the load from this file. With such a value, it would run one action at a time. */
const pretendLoad = "echo '30.00 30.00 30.00 1/100 1' >/run/loadavg; mount --bind /run/loadavg /proc/loadavg";

const cutCorosync = `nft 'add table inet cut; add chain inet cut in { type filter hook input priority 0; };
  add chain inet cut out { type filter hook output priority 0; };
  add rule inet cut in udp dport 5405 drop; add rule inet cut out udp dport 5405 drop'`;

const neighbour = (lab: Lab, ...words: string[]) => run(inNamespace(lab.namespace, ["ip", "neighbour", ...words]));
const macOf = async (lab: Lab, node: string) => (await query(lab, node, "cat /sys/class/net/eth0/address")).trim();
const pause = (lab: Lab, node: string, isPaused: boolean) =>
  writeFileSync(join(unifiedCgroup(lab.name, node), "cgroup.freeze"), isPaused ? "1" : "0");

/** Waits until a survivor has the address, and returns that node. */
async function awaitSuccessor(lab: Lab, lost: string): Promise<string> {
  let successor = "";
  const look = async () => {
    const answers = await Promise.all(survivorsOf(lost).map((node) => query(lab, node, "ip -4 -oneline address")));
    successor = survivorsOf(lost)[answers.findIndex((text) => text.includes(` ${lab.floatingAddress}/`))] ?? "";
    return successor ? undefined : "none has it";
  };
  await waitUntil("a survivor to have the address", look, { timeoutMs: 300_000, intervalMs: 2000 });
  return successor;
}

for (const suite of bothSuites("bookworm"))
  test(`the guide's program loses its active node (${suite})`, async (t) => {
    const name = testLabName("lost");
    await labDown(name);
    t.after(() => labDown(name));
    await prepareLabs([suite], console.log);
    const lab = await labUp({ name, suite, stage: "bare", nodes: 3, virtual: 3 }, console.log);
    const relay = await startRelay(lab);
    t.after(() => relay.stop());
    const project = await guideProject(t, lab, relaySettings);
    await project.configure({}, { "tls.key": tls.key, "tls.cert": tls.cert });
    const check = async () => (await oursIn(project, ["explain", "--check", "--connect"])).stdout;
    const processes = () => onEveryNode(lab, "pidof corosync master; ip -4 -oneline address");

    async function assertHealthy(): Promise<void> {
      await awaitStandbys(lab);
      assert.deepEqual(await remarksOn(project), []);
      assert.match(await check(), /^PACEMAKER OK/);
    }

    /**
     * Loses the active node, and asserts that another one takes mail before the fencing has ended.
     *
     * @param whileUnclean runs after that, and `afterFencing` when the node counts as offline
     */
    async function lose(
      lost: string,
      fault: () => unknown,
      steps: { whileUnclean?: (successor: string) => unknown; afterFencing?: () => unknown },
    ): Promise<void> {
      const began = Date.now();
      const traffic = startTraffic(lab, 500);
      try {
        await sendMessages(lab, 3);
        await fault();
        const successor = await awaitSuccessor(lab, lost);
        const before = traffic.accepted.length;
        const look = async () => (traffic.accepted.length > before + 1 ? undefined : "none was accepted");
        await waitUntil("further messages", look, { timeoutMs: 60_000 });
        assert.ok(await isUnclean(lab, lost), "the takeover has waited for the fencing");
        await steps.whileUnclean?.(successor);
        await waitFenced(lab, lost);
        assert.match(await neighbour(lab, "show", lab.floatingAddress), new RegExp(await macOf(lab, successor)));
        await steps.afterFencing?.();
        await rejoin(lab, lost);
        await query(lab, lost, pretendLoad);
        await waitSettled(lab, nodes);
        // In cold standby, autoDrain delivers the mail of that node.
        await query(lab, lost, "postqueue -f || :");
        assert.equal(await activeNode(lab, successor), successor);
      } finally {
        await traffic.stop();
      }
      assert.deepEqual(await missingAfter(relay, traffic.accepted, 300_000), []);
      for (const node of survivorsOf(lost))
        assert.ok(
          resetsOf(lab, node).every((at) => at < began),
          `${node} was reset`,
        );
      console.log(`${traffic.accepted.length} messages were accepted, and have arrived`);
    }

    succeeded(await update(project));
    await onEveryNode(lab, pretendLoad);
    await t.test("with the watchdog alone, lint and the check are content", assertHealthy);

    await t.test("the DC is cut off from corosync only", async () => {
      const lost = await placeAddress(lab, true);
      await lose(lost, () => query(lab, lost, cutCorosync), {});
    });

    await t.test("a node is frozen and answers for the address, and the client has taken that answer", async () => {
      const lost = await placeAddress(lab, false);
      const mac = await macOf(lab, lost);
      await lose(lost, () => query(lab, lost, "kill -STOP $(pidof corosync)"), {
        whileUnclean: () =>
          neighbour(lab, "replace", lab.floatingAddress, "lladdr", mac, "dev", "lab0", "nud", "reachable"),
      });
    });

    await t.test("a node is paused, and resumes after the takeover", async () => {
      const lost = await placeAddress(lab, false);
      await lose(lost, () => pause(lab, lost, true), { whileUnclean: () => pause(lab, lost, false) }).finally(() =>
        pause(lab, lost, false),
      );
    });

    await awaitStandbys(lab);
    const bmcs = await addBmcs(t, project, "redfish");
    await t.test("BMCs are added and the wait is turned on and off, and nothing restarts", async () => {
      const before = await processes();
      for (const waitForFencing of ["true", "false"]) {
        await project.configure({ waitForFencing });
        succeeded(await update(project));
        const marks = await query(lab, nodes[0]!, "cibadmin --query | grep -cE 'load-threshold|\"requires\"' || :");
        assert.equal(Number(marks), waitForFencing === "true" ? 0 : 4);
      }
      assert.deepEqual(await processes(), before);
      assert.deepEqual(await remarksOn(project), []);
    });

    await t.test("the drill has a node fenced by its BMC", async () => {
      const node = survivorsOf(await awaitStandbys(lab))[0]!;
      const { code, stdout, stderr } = await oursIn(project, ["drill", "--kind", "fence", "--node", node]);
      assert.equal(code, 0, stdout + stderr);
      assert.deepEqual(bmcs.power.switchedOff, [node]);
      await query(lab, node, pretendLoad);
    });

    const attempts = async (lost: string, since: number) => {
      const log = `journalctl -t pacemaker-fenced --since @${Math.floor(since / 1000)} | grep -E 'Requesting|Waiting' || :`;
      return (await Promise.all(survivorsOf(lost).map((node) => query(lab, node, log)))).join("");
    };

    /** The device is tried once, by one node, so that further nodes would not make the fencing longer. */
    async function loseWithBmc(lost: string, fault: () => unknown): Promise<void> {
      const began = Date.now();
      await lose(lost, fault, {
        async whileUnclean(successor) {
          assert.match(await check(), new RegExp(`^PACEMAKER WARNING - .*${lost}`));
          assert.match((await oursIn(project, ["status"])).stdout, new RegExp(successor));
        },
        async afterFencing() {
          const log = await attempts(lost, began);
          assert.equal(log.match(/Requesting peer fencing/g)?.length, 1, log);
          assert.equal(log.match(new RegExp(`using bmc-${lost}`, "g"))?.length, 1, log);
          assert.match(log, new RegExp(`Waiting \\S+ for ${lost} to self-fence`));
          await bmcs.repair(lost);
          await bmcs.power.on(lost);
          await query(lab, survivorsOf(lost)[0]!, `crm_resource --cleanup --resource bmc-${lost}`);
        },
      });
    }

    await t.test("the DC dies, and the packets to its BMC vanish", async () => {
      const lost = await placeAddress(lab, true);
      await loseWithBmc(lost, () => Promise.all([bmcs.vanish(lost), bmcs.power.off(lost)]));
    });

    await t.test("in cold standby, a BMC hangs first, its device stays stopped, and then its node dies", async () => {
      const lost = await awaitStandbys(lab);
      await project.configure({ standby: "cold" });
      succeeded(await update(project));
      bmcs.hang(lost);
      await waitOn(lab, lost, "the device to stop", `crm_mon -1r | grep -q 'bmc-${lost}.*Stopped'`);
      const plan = await query(
        lab,
        lost,
        "crm_resource --wait; crm_simulate --live-check --run --set-datetime 2099-01-01",
      );
      assert.doesNotMatch(plan, /Start +bmc-/);
      await loseWithBmc(lost, () => bmcs.power.off(lost));
    });
  });
