/** Has each node try the fixed next hops of its Postfix. No message is sent. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import { managedIpAddress } from "../../pacemaker/model/addresses";
import { findHandicaps } from "../queues/model/drainTies";
import { nextHopsProgram, type HopTrial } from "./model/nextHops";
import { findPostfixStacks, type PostfixStack } from "../model/stacks";
import { stableNodesOf, type ClusterView } from "./intake";
import { runNodeProgram } from "../../pacemaker/nodes/runProgram";

export interface StackTrials {
  readonly service: string;
  /** Undefined for a node that could not run the trial, which needs root. */
  readonly byNode: ReadonlyMap<string, readonly HopTrial[] | undefined>;
}

/** A trial may first wait for one that the health check has begun. */
const timeoutSeconds = 70;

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
      const routes = findHandicaps(cib, service.id, undefined).filter(({ kind }) => kind === "route");
      const nodes = status.nodes
        .filter(({ online, pending, standby, unclean }) => online && !pending && !standby && !unclean)
        .map(({ name }) => name)
        .filter((node) => routes.every(({ subject }) => stableNodesOf(status, subject).includes(node)));
      const floating = addresses.map((one) => managedIpAddress(one)!);
      const byNode = await queryNodes(session, nodes, async (clusterNode) => {
        const source = nextHopsProgram(instance, floating, clusterNode.host);
        const program = { name: "the trial of the next hops", source, timeoutSeconds, shownFields: ["hop", "reason"] };
        const result = await runNodeProgram<HopTrial[] | null>(session, clusterNode, program);
        return ("output" in result && result.output) || undefined;
      });
      return { service: service.id, byNode };
    });
  return Promise.all(reads);
}
