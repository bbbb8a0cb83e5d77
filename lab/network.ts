/**
 * The lab has one network namespace for each node, and one for the bridge and the programs under test. The host's
 * namespace gets no address, bridge or veth interface, because the host may use the same subnet as the lab.
 */

import { existsSync, readdirSync } from "node:fs";

import { capture, run } from "./command";
import {
  clientAddress,
  containersAmong,
  kernelUser,
  namespaceOf,
  networkPrefix,
  nodeInterface,
  type LabPlan,
  type NodePlan,
} from "./plan";

export const bridge = "lab0";

export function namespacePath(namespace: string): string {
  return `/run/netns/${namespace}`;
}

export async function makeNetwork(plan: LabPlan): Promise<void> {
  const client = plan.namespace;
  await run(["ip", "netns", "add", client]);
  for (const node of plan.nodes) await run(["ip", "netns", "add", node.namespace]);
  await ipBatch(client, [
    "link set lo up",
    `link add ${bridge} type bridge forward_delay 0`,
    `link set ${bridge} up`,
    `address add ${clientAddress}/${networkPrefix} dev ${bridge}`,
    ...plan.nodes.flatMap((node) => [
      node.isVirtual
        ? `tuntap add dev ${node.name} mode tap user ${kernelUser}`
        : `link add ${node.name} type veth peer name ${nodeInterface} netns ${node.namespace}`,
      `link set ${node.name} master ${bridge} up`,
    ]),
  ]);
  for (const node of containersAmong(plan.nodes)) {
    await ipBatch(node.namespace, [
      "link set lo up",
      `address add ${node.address}/${networkPrefix} dev ${nodeInterface}`,
      `link set ${nodeInterface} up`,
    ]);
  }
}

export async function ipBatch(namespace: string, lines: readonly string[]): Promise<void> {
  await run(["ip", "-netns", namespace, "-batch", "-"], { stdin: lines.join("\n") });
}

/** Removes the floating addresses that a node had before a power cut. Its namespace would keep them. */
export async function resetAddresses(node: NodePlan): Promise<void> {
  await ipBatch(node.namespace, [
    `address flush dev ${nodeInterface} scope global`,
    `address add ${node.address}/${networkPrefix} dev ${nodeInterface}`,
  ]);
}

/** Disconnects a node from the bridge, or reconnects it. */
export async function setLink(plan: Pick<LabPlan, "namespace">, node: NodePlan, state: "up" | "down"): Promise<void> {
  // User-mode Linux stops using a tap after a failed write, so a tap is taken off the bridge and is not set down.
  const tapArgs = state === "up" ? ["master", bridge] : ["nomaster"];
  await run(["ip", "-netns", plan.namespace, "link", "set", node.name, ...(node.isVirtual ? tapArgs : [state])]);
}

/** Returns the existing network namespaces of a lab, even of a partial one. */
export function namespacesOfLab(lab: string): string[] {
  const own = namespaceOf(lab);
  if (!existsSync("/run/netns")) return [];
  return readdirSync("/run/netns").filter((name) => name === own || name.startsWith(`${own}.`));
}

export async function removeNetwork(lab: string): Promise<void> {
  for (const namespace of namespacesOfLab(lab)) {
    await capture(["ip", "netns", "delete", namespace]);
  }
}

/** The command line that runs a program in a namespace. `ip netns exec` would hide /sys/fs/cgroup from it. */
export function inNamespace(namespace: string, argv: readonly string[]): string[] {
  return ["nsenter", `--net=${namespacePath(namespace)}`, "--", ...argv];
}
