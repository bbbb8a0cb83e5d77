/** The set-up of docs/relay/setup.md, made by the guide's own commands. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { Bmcs } from "../../../harness/fencing/bmcs";
import { startRelay, type Relay } from "../../../harness/mail/relay";
import { Guide, monitoringHost, nodes, prepareMachines, runOn } from "../../../harness/production/guide";
import { startPebble } from "../../../harness/production/pebble";
import type { Lab, Log } from "../../../lab";

export interface Site {
  readonly lab: Lab;
  readonly guide: Guide;
  readonly bmcs: Bmcs;
  readonly say: Log;
  relay: Relay;
  /** The messages that an earlier relay has received, and those that were queued on a disk that has been destroyed. */
  readonly accounted: Set<string>;
}

export async function setUpSite(t: TestContext, lab: Lab, say: Log): Promise<Site> {
  await prepareMachines(lab);
  const guide = new Guide(lab);
  const bmcs = await Bmcs.start(lab, nodes);
  const site: Site = { lab, guide, bmcs, say, relay: await startRelay(lab), accounted: new Set() };
  t.after(() => Promise.all([bmcs.stop(), site.relay.stop()]));
  await guide.makeProject();
  await guide.trustHostKeys();
  await guide.run(guide.configuration());
  assert.match(await guide.run(guide.section("Deploy").join("")), /^PACEMAKER OK/m);
  say("the relay is deployed");
  const [install = "", request = ""] = guide.section("Certificates");
  await guide.run(install);
  await startPebble(lab);
  await guide.run(request);
  await guide.run(guide.section("Alerts").join(""), monitoringHost);
  return site;
}

/** Runs a script on the first node that has quorum. */
export async function onCluster({ lab }: Site, script: string): Promise<string> {
  for (const node of nodes) {
    const quorum = await runOn(lab, node, "timeout 10 crm_node --quorum").catch(() => "");
    if (quorum.trim() === "1") return runOn(lab, node, script);
  }
  throw new Error("No node has quorum.");
}

/** Until its fencing ends, Pacemaker also has the address on a lost node. Such a node is left out. */
export async function activeNode(site: Site, lost?: string): Promise<string> {
  const holders = (await onCluster(site, "crm_resource --quiet --locate --resource smtp_ip")).trim().split("\n");
  const unclean = await onCluster(site, "crm_mon -1 --exclude=all --include=nodes | grep UNCLEAN || :");
  const node = holders.filter((one) => one !== lost && !unclean.includes(one)).join();
  assert.ok(nodes.includes(node), node);
  return node;
}
