/** A relay without quorum on two nodes whose log or disk hangs, whose /run is full, or whose port flaps. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { banner, eventually, freshMachines, oneSuite } from "../../../harness/cluster";
import { Operations } from "../../../harness/life/operations";
import { assertWhole, holders, macOf, routersEntry } from "../../../harness/network/stack";
import { everywhere, otherNodes, sh, waitForResults } from "../../../harness/postfix/stack";
import { addDisk } from "../../../harness/withoutQuorum/disks";
import { Faults } from "../../../harness/withoutQuorum/faults";
import { deployRelayOn } from "../../../harness/withoutQuorum/stack";
import { waitOnline } from "../../../lab";
import { Clients } from "../../../soak/mail/splits/clients";

test("sick nodes", async (t) => {
  const machines = await freshMachines(t, oneSuite("bookworm"), "installed", 2);
  for (const { name } of machines.nodes) await addDisk(machines, name);
  const { lab } = await deployRelayOn(t, machines, { hasIpv6: true });
  const faults = new Faults(lab);

  const awaitWhole = async () => {
    await waitOnline(lab);
    await waitForResults(lab, everywhere(lab, "passed"));
    return eventually("a whole cluster", () => assertWhole(lab), 120);
  };
  const awaitOnly = (node: string) =>
    eventually(`the address on ${node} alone`, async () => (await holders(lab)).join() === node || undefined, 45);

  /** Clients send mail during the work. The cluster is whole before it, and must become so again. */
  const scenario = (title: string, work: (holder: string, other: string, clients: Clients) => Promise<void>) =>
    t.test(title, async () => {
      const holder = await awaitWhole();
      const clients = new Clients(lab, "sick");
      try {
        await eventually("mail", () => clients.areServedSince(0) || undefined);
        await work(holder, otherNodes(lab, holder)[0]!, clients);
      } finally {
        await faults.undoAll();
        await clients.stop();
      }
      await awaitWhole();
    });
  const awaitMailAt = async (node: string, clients: Clients) => {
    await awaitOnly(node);
    const since = Date.now();
    await eventually("mail", () => clients.areServedSince(since) || undefined, 30);
    assert.match(await banner(lab), new RegExp(node));
  };

  await t.test("the agents of a node are one process, which systemd watches", async () => {
    await awaitWhole();
    const count = "pgrep --count --parent 1 --full '[s]mtp_agents.py'";
    const watchdog = "systemctl show --value --property WatchdogUSec pulumi-pacemaker-smtp_agents";
    assert.equal(await sh(lab, "node-01", `${count}; ${watchdog}`), "1\n10s\n");
  });

  await scenario("mail is taken while the holder's log hangs", async (holder, other, clients) => {
    await faults.cause({ kind: "stall", node: holder, service: "systemd-journal" });
    await sh(lab, holder, "timeout 2 sh -c 'yes | logger' || :");
    await awaitMailAt(other, clients);
  });

  await scenario("a freeze of 4 s moves nothing", async (holder, _, clients) => {
    const operations = await Operations.watch(lab);
    await faults.during([{ kind: "disk", node: holder }], () => sleep(4000));
    const since = Date.now();
    await eventually("mail", () => clients.areServedSince(since) || undefined);
    await awaitWhole();
    assert.deepEqual(await operations.words(), []);
  });

  await scenario("mail is taken while the holder's disk stays frozen", (holder, other, clients) =>
    faults.during([{ kind: "disk", node: holder }], () => awaitMailAt(other, clients)),
  );

  await scenario(
    "a standby whose /run is full takes over, and announces the address",
    async (holder, other, clients) => {
      await faults.cause({ kind: "full", node: other });
      await sh(lab, holder, `crm_resource --ban -r smtp_ip -N ${holder}`);
      try {
        await awaitOnly(other);
        const mac = await macOf(lab, other);
        await eventually("the router to learn", async () => (await routersEntry(lab, 4)) === mac || undefined, 10);
        await awaitMailAt(other, clients);
        assert.doesNotMatch(await sh(lab, holder, "crm_mon -1A"), /smtp_check_broken/);
      } finally {
        await sh(lab, holder, "crm_resource --clear -r smtp_ip");
      }
    },
  );

  await scenario("a port that flaps loses the address once", async (holder, other) => {
    await faults.cause({ kind: "flap", node: holder });
    await awaitOnly(other);
    const operations = await Operations.watch(lab);
    await sleep(40_000);
    assert.deepEqual(
      (await operations.words()).filter((one) => /smtp_ip\b/.test(one)),
      [],
    );
  });

  await t.test("an idle node writes nothing to the mail log for minutes", async () => {
    await awaitWhole();
    const lines = async () =>
      Number(await sh(lab, "node-01", "journalctl --facility mail --quiet | grep -vc statistics:"));
    await sh(lab, "node-01", "postsuper -d ALL");
    // The node counts as idle a minute after its last client, whose connection the kernel lists for another minute.
    await sleep(125_000);
    const before = await lines();
    await sleep(90_000);
    assert.equal(await lines(), before);
  });
});
