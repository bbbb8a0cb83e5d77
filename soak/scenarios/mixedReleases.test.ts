/** A relay without quorum whose nodes run the Pacemakers of Debian 12 and 13, and lose each other's heartbeats. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { banner, eventually, freshMachines, onNode } from "../../harness/cluster";
import { offerRelease } from "../../harness/cluster/packages";
import { assertWhole, holders } from "../../harness/network/stack";
import { everywhere, otherNodes, sh, waitForResults } from "../../harness/postfix/stack";
import { runOn } from "../../harness/production/guide";
import { Faults } from "../../harness/withoutQuorum/faults";
import { deployRelayOn } from "../../harness/withoutQuorum/stack";
import { waitOnline } from "../../lab";

const upgradePacemaker = `pcs cluster stop --force; sed -i s/bookworm/trixie/ /etc/apt/sources.list; apt-get update
  DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends -o Dpkg::Options::=--force-confold python3 pacemaker pcs
  systemctl start corosync pacemaker`;

test("Pacemaker 2 and 3 join again after a split, and the address moves", async (t) => {
  const machines = await freshMachines(t, "bookworm", "bare", 2);
  for (const { name } of machines.nodes) await runOn(machines, name, "apt-get update; apt-get install --yes postfix");
  const { lab } = await deployRelayOn(t, machines, { hasIpv6: true });
  await offerRelease(lab, "node-02", "trixie");
  await runOn(lab, "node-02", upgradePacemaker);
  assert.match(await onNode(lab, "node-02", "pacemakerd", "--version"), /^Pacemaker 3\./);
  await waitOnline(lab);
  await waitForResults(lab, everywhere(lab, "passed"));

  await new Faults(lab).during([{ kind: "heartbeats", sides: [["node-01"], ["node-02"]] }], () =>
    eventually(
      "node-02 to be a DC",
      async () => /DC: node-02/.test(await sh(lab, "node-02", "crm_mon -1")) || undefined,
    ),
  );
  await waitOnline(lab);
  const holder = await eventually("a whole cluster", () => assertWhole(lab), 120);
  const other = otherNodes(lab, holder)[0]!;
  await sh(lab, holder, `crm_resource --ban -r smtp_ip -N ${holder}`);
  await eventually(`the address on ${other}`, async () => (await holders(lab)).join() === other || undefined);
  assert.match(await banner(lab), new RegExp(other));
});
