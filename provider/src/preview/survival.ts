/** Simulates the loss of nodes, starting from the current state of a shadow cluster. */
import { PacemakerError } from "../common/errors";
import { explainQuorumLoss } from "../model/votes";
import { withNodeFailover } from "../cluster/nodes/nodeSet";
import { readVotes } from "../cluster/nodes/votes";
import type { ShadowCluster } from "./shadow/cluster";

export interface NodeLoss {
  readonly nodes: readonly string[];
  /** Why the remaining nodes have no quorum. Undefined if they have quorum. */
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
  const { status } = shadow.now();
  const votingNodes = status.nodes
    // A remote node has no vote, and Pacemaker tracks it only through its connection resource.
    .filter(({ online, isRemote }) => online && !isRemote)
    .map(({ name }) => name);
  const votes = await withNodeFailover(shadow.session, async (clusterNode) => {
    const nodeVotes = await readVotes(clusterNode);
    if (nodeVotes) return nodeVotes;
    throw new PacemakerError(
      "cluster",
      `the votes could not be read from "corosync-quorumtool -s" on ${clusterNode.node}, so quorum after a node loss ` +
        `cannot be predicted. Run that command on the node as the login user, and grant that user any missing permissions.`,
      clusterNode.host.address,
    );
  });
  for (const nodes of combinations(votingNodes, maxLostNodes)) {
    const noQuorum = explainQuorumLoss(votes, nodes);
    yield {
      nodes,
      ...(noQuorum === undefined ? {} : { noQuorum }),
      shadow: await shadow.withLostNodes(nodes, noQuorum === undefined),
    };
  }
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
