/** Has each node try the fixed next hops of its Postfix. No message is sent. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { managedIpAddress } from "../../pacemaker/model/addresses";
import { nextHopsProgram, type HopTrial } from "./model/nextHops";
import { findPostfixStacks, type PostfixStack } from "../model/stacks";
import { stableNodesOf, type ClusterView } from "./intake";
import { callNodes } from "../../pacemaker/nodes/runProgram";
import { findDrainLimits } from "../queues/model/drainTies";

export interface StackTrials {
  readonly service: string;
  /** Undefined for a node that could not run the trial, which needs root. */
  readonly byNode: ReadonlyMap<string, readonly HopTrial[] | undefined>;
}

/** Asks the nodes that could run the stack. Never throws. */
export function tryNextHops(
  session: NodeClient,
  { cib, status }: ClusterView,
  isWanted: (stack: PostfixStack) => boolean,
): Promise<StackTrials[]> {
  const reads = findPostfixStacks(cib)
    .filter(isWanted)
    .map(async ({ service, instance, addresses }) => {
      // A node that lacks the stack's route or source address would get other answers than after a failover.
      const routes = findDrainLimits(cib, service.id, undefined).filter(({ kind }) => kind === "route");
      const nodes = status.nodes
        .filter(({ online, pending, standby, unclean }) => online && !pending && !standby && !unclean)
        .map(({ name }) => name)
        .filter((node) => routes.every(({ subject }) => stableNodesOf(status, subject).includes(node)));
      const floating = addresses.map((one) => managedIpAddress(one)!);
      return { service: service.id, byNode: await callNodes(session, nodes, nextHopsProgram, { instance, floating }) };
    });
  return Promise.all(reads);
}
