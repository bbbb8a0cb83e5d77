/** Reads and changes firewalld and ufw on a machine, with firewall.sh. */
import {
  parseFirewallFacts,
  parseRecordedRule,
  type FirewallFacts,
  type FirewallRule,
  type RecordedRule,
  type Route,
} from "../model/firewall";
import type { Host } from "../../ssh/exec";
import { execScript, outputOf } from "./scripts";

/** The file in which firewall.sh lists the rules that it has added. */
export const firewallRecordPath = "/var/lib/pulumi-pacemaker/firewall";

/** Longer than the wait for the script's lock. */
const timeoutSeconds = 180;

async function run(host: Host, step: string, args: readonly string[], reads: boolean): Promise<string> {
  return outputOf(host, step, await execScript(host, "firewall.sh", args, { reads, timeoutSeconds }));
}

const linesOf = (output: string): string[] => output.split("\n").filter(Boolean);

const wordsOf = ({ port, place, zone }: FirewallRule): string[] => [port, place, zone];

/** @param addresses the addresses and host names to which the routes are needed */
export async function inspectFirewall(host: Host, addresses: readonly string[]): Promise<FirewallFacts> {
  return parseFirewallFacts(await run(host, "inspect the firewall", ["inspect", ...new Set(addresses)], true));
}

/** Returns the routes to these addresses and host names. It does not ask the firewalls. */
export async function findRoutes(host: Host, addresses: readonly string[]): Promise<readonly Route[]> {
  return parseFirewallFacts(await run(host, "read the routes", ["routes", ...new Set(addresses)], true)).routes;
}

/** Returns the rules that were added for this cluster, or for any. It does not ask the firewalls. */
export async function readRecordedRules(host: Host, clusterName?: string): Promise<RecordedRule[]> {
  const output = await run(host, "read the list of opened ports", ["recorded"], true);
  return linesOf(output)
    .map(parseRecordedRule)
    .filter((rule) => clusterName === undefined || rule.clusterName === clusterName);
}

/** Notes on a node whether its Cluster has `openFirewall`, for the resources that need a port of their own. */
export async function noteOpenFirewall(host: Host, clusterName: string, isSet: boolean): Promise<void> {
  await run(host, "note openFirewall", ["set-opener", isSet ? clusterName : ""], false);
}

/** Returns the name of the node's Cluster if that has `openFirewall`. */
export async function findOpeningCluster(host: Host): Promise<string | undefined> {
  return linesOf(await run(host, "read whether ports are opened", ["opener"], true))[0];
}

/** Returns the UDP ports that a process has bound, such as "5405/udp". */
export async function listBoundPorts(host: Host): Promise<string[]> {
  return linesOf(await run(host, "list the bound ports", ["bound-udp"], true));
}

/** Returns the names of the clusters that are connected to corosync-qnetd on the machine. */
export async function listDeviceClusters(host: Host): Promise<string[]> {
  return linesOf(await run(host, "list the clusters of the quorum device", ["qnetd-clusters"], true));
}

export async function openRule(host: Host, rule: FirewallRule, clusterName: string): Promise<void> {
  await run(host, `open ${rule.port}`, ["open", ...wordsOf(rule), clusterName], false);
}

/** Records that a cluster uses a rule which was added for another one. */
export async function shareRule(host: Host, rule: FirewallRule, clusterName: string): Promise<void> {
  await run(host, `record ${rule.port}`, ["record", ...wordsOf(rule), clusterName], false);
}

/** Ends the cluster's use of a rule. Returns the other clusters that use it, and removes it if there are none. */
export async function closeRule(host: Host, rule: FirewallRule, clusterName: string): Promise<string[]> {
  return linesOf(await run(host, `close ${rule.port}`, ["close", ...wordsOf(rule), clusterName], false));
}
