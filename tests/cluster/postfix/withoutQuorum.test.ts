/** `waitForQuorum: false` on two nodes with an IPv4 and an IPv6 address. The soak draws the combinations of faults. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { banner, eventually, freshMachines, oneSuite, succeeded } from "../../../harness/cluster";
import { underLoad } from "../../../harness/delivery/load";
import { recipient } from "../../../harness/delivery/stack";
import { Operations } from "../../../harness/life/operations";
import { startRelay } from "../../../harness/mail/relay";
import { setProxyArp } from "../../../harness/network/faults";
import { assertWhole, holders, macOf } from "../../../harness/network/stack";
import { addressNode, everywhere, otherNodes, sh, waitForResults } from "../../../harness/postfix/stack";
import { Faults, type Fault } from "../../../harness/withoutQuorum/faults";
import { deployRelayOn, relayProgram } from "../../../harness/withoutQuorum/stack";
import type { Lab } from "../../../lab";
import { families, onServiceNetwork, serviceFloatingAddress } from "../../../lab/serviceNetwork";
import { assertClosedToLocalUsers, watchLocalUsers } from "./localUsers";

const gateOf = async (lab: Lab, node: string) =>
  (await sh(lab, node, `crm_attribute -q -l reboot -N ${node} -n smtp_check_gate -G 2>/dev/null || :`)).trim();

const awaitGate = (lab: Lab, node: string, value: string) =>
  eventually(`the gate of ${node} to be "${value}"`, async () => (await gateOf(lab, node)) === value || undefined, 60);

const awaitHolders = (lab: Lab, ...nodes: string[]) =>
  eventually(
    `both addresses on ${nodes.join(" and ")}`,
    async () => {
      for (const family of families) assert.deepEqual(await holders(lab, family), nodes.toSorted());
      return true;
    },
    60,
  );

async function awaitWhole(lab: Lab): Promise<string> {
  const look = async () => {
    // A node that has taken over keeps its score for a while, which would decide the next scenario.
    for (const { name } of lab.nodes) assert.equal(await gateOf(lab, name), "");
    return assertWhole(lab);
  };
  return eventually("a whole cluster", look, 120);
}

const ofAddresses = async (operations: Operations) => (await operations.words()).filter((one) => /smtp_ip/.test(one));

/** The node has no free smtpd for as long as this process lives, and so greets nobody. */
const occupy = `python3 -c '
import os, socket, time
open("/run/occupier", "w").write(str(os.getpid()))
held = [socket.create_connection(("127.0.0.1", 25)) for _ in range(120)]
time.sleep(120)' </dev/null >/dev/null 2>&1 &`;

/** Drops the frames by which two nodes find each other at the address, but not those of the router. */
const deafTo = (mac: string) =>
  `nft 'add table netdev deaf; add chain netdev deaf in { type filter hook ingress device eth1 priority 0; }; add rule netdev deaf in ether saddr ${mac} drop'`;

test("a relay without quorum", async (t) => {
  const machines = await freshMachines(t, oneSuite("bookworm"), "installed", 2);
  await watchLocalUsers(machines);
  const { lab, project } = await deployRelayOn(t, machines, { hasIpv6: true });
  await t.test("nothing that the deployment and the commands make can be written or locked by another user", () =>
    assertClosedToLocalUsers(project, () => awaitWhole(lab)),
  );
  const relay = await startRelay(lab);
  t.after(() => relay.stop());
  const faults = new Faults(lab);
  const split = (): Fault => ({ kind: "heartbeats", sides: lab.nodes.map(({ name }) => [name]) });

  /** The cluster is whole before the work, and must become so again once its faults have ended. */
  const scenario = (title: string, work: (holder: string, other: string) => Promise<void>) =>
    t.test(title, async () => {
      const holder = await awaitWhole(lab);
      try {
        await work(holder, otherNodes(lab, holder)[0]!);
      } finally {
        await faults.undoAll();
      }
      await awaitWhole(lab);
    });

  /** Nothing moves, and no client notices. */
  const assertUnnoticed = async (work: () => Promise<unknown>) => {
    const operations = await Operations.watch(lab);
    const { errors } = await underLoad(lab, { recipient }, async () => {
      await work();
      await faults.undoAll();
      await awaitWhole(lab);
    });
    assert.deepEqual({ errors, moves: await ofAddresses(operations) }, { errors: [], moves: [] });
  };

  await scenario("a lost heartbeat moves nothing", (_, other) =>
    assertUnnoticed(async () => {
      await faults.cause(split());
      await awaitGate(lab, other, "served");
    }),
  );

  await scenario("an update on the side without the address names the side that has it", async () => {
    await sh(
      lab,
      "node-01",
      "crm_resource --ban -r smtp_ip -N node-01; crm_resource --wait; crm_resource --clear -r smtp_ip",
    );
    await awaitHolders(lab, "node-02");
    await awaitWhole(lab);
    await faults.cause(split());
    await awaitGate(lab, "node-01", "served");
    const { output } = succeeded(await project.up());
    assert.match(output, /its address smtp_ip is on node-02, with which Pacemaker on node-01 has no contact/);
    assert.doesNotMatch(output, /no mail is accepted/);
  });

  await scenario("a router that answers for a dead holder does not close the gate", async (holder, other) => {
    const since = (await sh(lab, other, "date +%s.%6N")).trim();
    await setProxyArp(lab, true);
    try {
      await faults.cause({ kind: "power", node: holder });
      await awaitHolders(lab, other);
      assert.match(await banner(lab), new RegExp(other));
    } finally {
      await setProxyArp(lab, false);
    }
    const log = await sh(lab, other, `journalctl --sync; journalctl -t smtp_check --since @${since}`);
    assert.match(log, /is admitted .*other machine NONE/);
    assert.doesNotMatch(log, /is closed/);
  });

  await scenario("a stalled corosync moves nothing", (holder, other) =>
    assertUnnoticed(async () => {
      await faults.cause({ kind: "stall", node: holder, service: "corosync" });
      await awaitGate(lab, other, "served");
    }),
  );

  await scenario(
    "a holder without Pacemaker keeps the address while it is busy, and loses it when it hangs",
    async (holder, other) => {
      await faults.cause({ kind: "deadPacemaker", node: holder });
      await awaitGate(lab, other, "served");
      await sh(lab, holder, occupy);
      // A holder without a gatekeeper would get 7 s.
      await assert.rejects(banner(lab, 14));
      assert.deepEqual([await gateOf(lab, other), await holders(lab)], ["served", [holder]]);
      await sh(lab, holder, "kill $(cat /run/occupier)");

      await faults.cause({ kind: "stall", node: holder, service: "postfix" });
      await awaitHolders(lab, holder, other);
      assert.match(await banner(lab), new RegExp(other));
    },
  );

  await scenario(
    "a frozen holder that answers ARP does not keep clients out, and takes nothing back",
    async (holder, other) => {
      await faults.cause({ kind: "freeze", node: holder, isSilent: false });
      await awaitHolders(lab, holder, other);
      assert.match(await banner(lab), new RegExp(other));
      await faults.undoAll();
      assert.equal(await awaitWhole(lab), other);
    },
  );

  await scenario("a hung Pacemaker does not keep the address on a node without a link", async (holder, other) => {
    await faults.cause({ kind: "stall", node: holder, service: "pacemaker" });
    await faults.cause({ kind: "link", node: holder, network: "service", keepsCarrier: false });
    await eventually(
      "the address on the other node",
      async () => (await holders(lab)).includes(other) || undefined,
      60,
    );
    assert.match(await banner(lab), new RegExp(other));
  });

  await scenario("nothing moves while the switch is away", async (holder, other) => {
    const operations = await Operations.watch(lab);
    await faults.cause({ kind: "switch", keepsCarrier: true });
    await awaitGate(lab, other, "cut-off");
    await faults.undoAll();
    assert.equal(await awaitWhole(lab), holder);
    assert.deepEqual(await ofAddresses(operations), []);
  });

  await scenario(
    "of two holders that hear each other, one gives way and the other is not restarted",
    async (holder, other) => {
      await faults.cause(split());
      await sh(lab, other, deafTo(await macOf(lab, holder)));
      await sh(lab, holder, deafTo(await macOf(lab, other)));
      await awaitHolders(lab, holder, other);
      await awaitGate(lab, other, "taken");
      // An address is on its interface before Pacemaker logs its start.
      await sh(lab, other, "crm_resource --wait --timeout 60s");
      const operations = await Operations.watch(lab);
      await Promise.all([holder, other].map((node) => sh(lab, node, "nft delete table netdev deaf")));
      const kept = await eventually("one holder", async () => {
        const found = await holders(lab);
        return found.length === 1 ? found[0] : undefined;
      });
      await faults.undoAll();
      assert.equal(await awaitWhole(lab), kept);
      const [left] = otherNodes(lab, kept);
      assert.deepEqual((await ofAddresses(operations)).sort(), [`stop smtp_ip ${left}`, `stop smtp_ip6 ${left}`]);
    },
  );

  await scenario("a holder that returns to the cluster takes nothing away", async (holder, other) => {
    await faults.cause({ kind: "freeze", node: holder, isSilent: true });
    await awaitHolders(lab, holder, other);
    const { errors } = await underLoad(lab, { recipient }, async () => {
      await faults.undoAll();
      assert.equal(await awaitWhole(lab), other);
    });
    assert.deepEqual(errors, []);
    assert.doesNotMatch(await sh(lab, holder, "journalctl -b -t smtp_grace"), /grace period/);
  });

  await scenario("a node that boots alone serves, and one that returns takes nothing away", async (holder, other) => {
    const [first, second] = [holder, other].map((node): Fault => ({ kind: "power", node }));
    await faults.cause(first!, second!);
    await faults.undo(second!);
    await awaitHolders(lab, other);
    const { errors } = await underLoad(lab, { recipient }, async () => {
      await faults.undoAll();
      assert.equal(await awaitWhole(lab), other);
    });
    assert.deepEqual(errors, []);
  });

  await scenario("a broken agent lets the address start", async (holder, other) => {
    const agents = "/usr/lib/ocf/lib/pulumi-pacemaker/smtp_agents.py";
    await faults.cause(split());
    await awaitGate(lab, other, "served");
    await sh(lab, other, `cp -p ${agents} /root/agents; echo 'raise SystemExit(1)' >${agents}`);
    try {
      await sh(lab, other, "systemctl kill --signal KILL pulumi-pacemaker-smtp_agents || :");
      await faults.cause({ kind: "power", node: holder });
      await awaitHolders(lab, other);
      assert.match(await banner(lab), new RegExp(other));
    } finally {
      await sh(lab, other, `cp -p /root/agents ${agents}`);
    }
  });

  await scenario("turning it off and on restarts nothing", () =>
    assertUnnoticed(async () => {
      const properties = { "stonith-enabled": false };
      project.writeProgram(relayProgram({ hasIpv6: true, inputs: { waitForQuorum: true }, properties }));
      succeeded(await project.up());
      for (const { name } of lab.nodes)
        await eventually(`the settings without a gate on ${name}`, () =>
          sh(lab, name, "grep -x OCF_CHECK_LEVEL=11 /run/resource-agents/smtp_agents/smtp_check.settings"),
        );
      project.writeProgram(relayProgram({ hasIpv6: true, properties }));
      succeeded(await project.up());
    }),
  );
});

test("the first address of a relay without quorum", async (t) => {
  const machines = await freshMachines(t, oneSuite("trixie"), "installed", 2);
  const ipv6 = { ip: serviceFloatingAddress(6), cidrNetmask: 64 };
  const { project } = await deployRelayOn(t, machines, { inputs: ipv6 });
  const faults = new Faults(machines);
  const awaitRest = async () => {
    await waitForResults(machines, everywhere(machines, "passed"), 180);
    for (const { name } of machines.nodes) await awaitGate(machines, name, "");
    const holder = await addressNode(machines);
    return [holder, otherNodes(machines, holder)[0]!] as const;
  };
  const awaitGreeting = (lab: Lab, node: string) =>
    eventually(`a greeting of ${node}`, async () => (await banner(lab)).includes(node) || undefined, 60);

  await t.test("may be IPv6: it stays in a split, and leaves a holder that hangs", async () => {
    const [holder, other] = await awaitRest();
    await faults.cause({ kind: "deadPacemaker", node: holder });
    await awaitGate(machines, other, "served");
    await awaitGreeting(onServiceNetwork(machines, 6), holder);
    await faults.during([{ kind: "stall", node: holder, service: "postfix" }], () =>
      awaitGreeting(onServiceNetwork(machines, 6), other),
    );
    assert.match(await sh(machines, other, "journalctl -b -t smtp_check"), /is admitted .*FAILS/);
    await faults.undoAll();
  });

  await t.test("may be on a segment without a gateway, where a dead port differs from a dead peer", async () => {
    await awaitRest();
    project.writeProgram(relayProgram({ inputs: { ip: machines.floatingAddress, cidrNetmask: machines.cidrNetmask } }));
    succeeded(await project.up());
    const [holder, other] = await awaitRest();
    await faults.during([{ kind: "link", node: other, network: "cluster", keepsCarrier: true }], () =>
      awaitGate(machines, other, "cut-off"),
    );
    assert.deepEqual(await awaitRest(), [holder, other]);
    await faults.cause({ kind: "power", node: holder });
    await awaitGreeting(machines, other);
  });
});
