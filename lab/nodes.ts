/** Operations on a single node of a lab. */

import { leaderOf } from "./cgroups";
import { type CommandOptions, type CommandResult } from "./command";
import { boot, captureOnNode, powerOff } from "./containers";
import { viewFrom, waitHealthy } from "./health";
import type { Lab } from "./lab";
import { resetAddresses, setLink } from "./network";
import type { NodePlan } from "./plan";
import { dropServiceFloatingAddresses } from "./serviceNetwork";
import { captureOverSsh } from "./ssh";
import { isPoweredOn, powerOn } from "./virtual/power";
import { waitUntil } from "./wait";

function planOf(lab: Lab, node: string): NodePlan {
  const found = lab.nodes.find(({ name }) => name === node);
  if (!found) throw new Error(`Lab ${lab.name} has no ${node}.`);
  return found;
}

/** Runs a program on a node, as root, whatever its exit code. Only a virtual machine is reached by ssh. */
export function execOnNode(
  lab: Lab,
  node: string,
  argv: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  if (planOf(lab, node).isVirtual) return captureOverSsh(lab, node, argv, options);
  return captureOnNode(lab.name, node, argv, options);
}

/** Kills the node without a shutdown, and keeps its disk. */
export async function stopNode(lab: Lab, node: string): Promise<void> {
  const plan = planOf(lab, node);
  await powerOff(lab.name, plan.name);
  // The namespace of a container outlives it, and would still answer ARP requests for a floating address.
  if (!plan.isVirtual) await resetAddresses(plan);
  await dropServiceFloatingAddresses(lab, plan);
}

/** Boots a node that is off. Does not wait: see waitOnline. */
export async function startNode(lab: Lab, node: string): Promise<void> {
  const plan = planOf(lab, node);
  if (plan.isVirtual) {
    if (!isPoweredOn(lab.name, node)) await powerOn(lab.name, plan);
    return;
  }
  if (leaderOf(lab.name, node) !== undefined) return;
  await resetAddresses(plan);
  await boot(lab.name, plan);
}

/** Waits until the given nodes, by default all, see each other online in a partition with quorum. */
export async function waitOnline(
  lab: Lab,
  nodes: readonly string[] = lab.nodes.map(({ name }) => name),
  timeoutMs = 60_000,
): Promise<void> {
  const plans = nodes.map((node) => planOf(lab, node));
  await waitHealthy(lab.name, plans, { timeoutMs }, [22]);
}

/** Waits until no other running node reports the node as online. That takes corosync's token timeout. */
export async function waitMissed(lab: Lab, node: string): Promise<void> {
  const others = lab.nodes.filter(({ name }) => name !== node);
  await waitUntil(
    `the other nodes to report ${node} as offline`,
    async () => {
      for (const { name } of others) {
        if (leaderOf(lab.name, name) === undefined) continue;
        const view = await viewFrom(lab.name, name);
        if (!view) return `Pacemaker does not answer on ${name}`;
        if (view.online.includes(node)) return `${node} is online for ${name}`;
      }
      return undefined;
    },
    { intervalMs: 150, timeoutMs: 60_000 },
  );
}

/** Disconnects the node from the network. */
export async function cutNode(lab: Lab, node: string): Promise<void> {
  await setLink(lab, planOf(lab, node), "down");
}

/** Reconnects the node to the network. */
export async function healNode(lab: Lab, node: string): Promise<void> {
  await setLink(lab, planOf(lab, node), "up");
}
