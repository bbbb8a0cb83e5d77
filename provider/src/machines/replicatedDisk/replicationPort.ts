/** Opens and closes DRBD's port on the nodes of a Cluster that has `openFirewall`. */
import { closeRule, findOpeningCluster, inspectFirewall, readRecordedRules } from "../setup/firewall";
import type { DiskSpec } from "../../pacemaker/model/drbd/config";
import { isListed, rulesFor, type RecordedRule } from "../model/firewall";
import type { Host } from "../../ssh/exec";

/** Returns the rules that the node lacks for its peer. They are recorded for the Cluster, whose destroy closes them too. */
export async function findMissingRules(host: Host, { port }: DiskSpec, peerAddress: string): Promise<RecordedRule[]> {
  const clusterName = await findOpeningCluster(host);
  if (clusterName === undefined) return [];
  const facts = await inspectFirewall(host, [peerAddress]);
  return rulesFor(facts, `${port}/tcp`, [peerAddress])
    .filter((rule) => !isListed(facts, rule))
    .map((rule) => ({ ...rule, clusterName }));
}

export async function closeReplicationPort(host: Host, { port }: DiskSpec): Promise<void> {
  for (const rule of await readRecordedRules(host))
    if (rule.port === `${port}/tcp`) await closeRule(host, rule, rule.clusterName);
}
