/** Simulates the loss of nodes, starting from the current state of a shadow cluster. */
import { PacemakerError } from "../../common/errors";
import { hasGate } from "../../inspect/lint/rules/withoutQuorum";
import { parseCib } from "../../pacemaker/model/cib";
import { explainSurvivorQuorumLoss, type Votes } from "../../pacemaker/model/votes";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { readVotesOfEach } from "../../pacemaker/nodes/votes";
import type { ShadowCluster } from "./shadow/cluster";

export interface NodeLoss {
  readonly nodes: readonly string[];
  /** Why the remaining nodes have no quorum. Undefined if they have quorum, or do not need it. */
  readonly noQuorum?: string;
  /** The shadow cluster after the loss. */
  readonly shadow: ShadowCluster;
}

/**
 * Simulates the loss of each online node, then of each pair of nodes, and so on.
 *
 * @param maxLostNodes how many nodes may be lost at the same time
 * @throws PacemakerError if the quorum votes cannot be read, or if a simulation fails.
 */
export async function* simulateNodeLosses(shadow: ShadowCluster, maxLostNodes: number): AsyncGenerator<NodeLoss> {
  const { status, text } = shadow.now();
  // With a gate, the remaining nodes go on whatever their votes are.
  const needsQuorum = status.quorumPolicy !== "ignore" || !hasGate(parseCib(text));
  const votingNodes = status.nodes
    // A remote node has no vote, and Pacemaker tracks it only through its connection resource.
    .filter(({ online, isRemote }) => online && !isRemote)
    .map(({ name }) => name);
  const votesByNode = needsQuorum ? await readVotesForPrediction(shadow.session, votingNodes) : undefined;
  for (const nodes of combinations(votingNodes, maxLostNodes)) {
    const noQuorum = votesByNode && explainSurvivorQuorumLoss(votesByNode, nodes);
    yield {
      nodes,
      ...(noQuorum === undefined ? {} : { noQuorum }),
      shadow: await shadow.withLostNodes(nodes, noQuorum === undefined),
    };
  }
}

/**
 * Returns the votes that each node counts. Without a quorum device all members count the same, so the connection need
 * not list every node then.
 */
async function readVotesForPrediction(session: NodeClient, nodes: readonly string[]): Promise<Map<string, Votes>> {
  const answers = await readVotesOfEach(session, nodes);
  const known = [...answers.values()].filter((votes) => votes !== undefined);
  const hasDevice = known.some(({ flags, byNode }) => flags.includes("Qdevice") || byNode.has("Qdevice"));
  return new Map(
    nodes.map((node) => {
      const votes = answers.get(node) ?? (hasDevice ? undefined : known[0]);
      if (votes) return [node, votes];
      throw new PacemakerError(
        "cluster",
        `the votes could not be read from "corosync-quorumtool -s" on ${node}, so quorum after a node loss cannot be predicted. ` +
          `The node must be among the hosts of the connection. Run that command on it as the login user, and grant that user any missing permissions.`,
      );
    }),
  );
}

/** Returns all subsets of `items` with 1 to `maxSize` elements, the smallest first. */
export function combinations(items: readonly string[], maxSize: number): string[][] {
  const subsetsOfSize = (count: number, from: number): string[][] =>
    count === 0
      ? [[]]
      : items
          .slice(from)
          .flatMap((item, index) => subsetsOfSize(count - 1, from + index + 1).map((others) => [item, ...others]));
  return Array.from({ length: Math.min(maxSize, items.length) }, (_, index) => subsetsOfSize(index + 1, 0)).flat();
}
