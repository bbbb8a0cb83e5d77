/** Sets the ports of the lab's two switches, and filters corosync's packets. It needs no process of a node. */
import { basePath, inNamespace, type Lab } from "../../lab";
import { run } from "../../lab/command";
import { bridge as clusterBridge, ipBatch } from "../../lab/network";
import type { NodePlan } from "../../lab/plan";
import { switchBridge, switchNamespace } from "../../lab/serviceNetwork";

/** Corosync, ssh and the next relay are on the cluster network. The floating addresses are on the service network. */
export const networks = ["cluster", "service"] as const;
export type Network = (typeof networks)[number];

/** At a dead port the node keeps its carrier. */
export type PortState = "up" | "dead" | "down";

const corosyncPorts = "5405-5412";
const table = "inet lab_heartbeats";

export function setPorts(lab: Lab, network: Network, states: ReadonlyMap<string, PortState>): Promise<void> {
  const [namespace, bridge] =
    network === "cluster" ? [lab.namespace, clusterBridge] : [switchNamespace(lab), switchBridge];
  // Off the bridge, a port would itself answer ARP for the addresses of its namespace.
  const settings = { up: `master ${bridge} arp on up`, dead: "nomaster arp off up", down: "down" };
  return ipBatch(
    namespace,
    [...states].map(([port, state]) => `link set ${port} ${settings[state]}`),
  );
}

/** The host may lack nft, so this runs that of the base image. */
function nft(lab: Lab, node: NodePlan, command: string): Promise<string> {
  return run(inNamespace(node.namespace, ["chroot", basePath(lab.suite), "/usr/sbin/nft", command]));
}

/** Makes a node drop corosync's packets from these nodes, and from no others. */
export async function dropHeartbeats(lab: Lab, node: NodePlan, from: readonly NodePlan[]): Promise<void> {
  const commands = [`add table ${table}`, `delete table ${table}`];
  if (from.length > 0)
    commands.push(
      `add table ${table}`,
      `add chain ${table} in { type filter hook input priority -10; }`,
      ...from.map(({ address }) => `add rule ${table} in ip saddr ${address} udp dport ${corosyncPorts} drop`),
    );
  await nft(lab, node, commands.join("; "));
}

/** The namespace of a container outlives a power cut, and would keep the tables that its programs have made. */
export async function forgetTables(lab: Lab, node: NodePlan): Promise<void> {
  const tables = (await nft(lab, node, "list tables")).split("\n").filter((line) => line && line !== `table ${table}`);
  if (tables.length > 0) await nft(lab, node, tables.map((line) => `delete ${line}`).join("; "));
}
