/** Repeats a query that has failed on one node, as on a full disk, on the other nodes of its partition. */
import { PacemakerError } from "../../common/errors";
import type { ClusterNode } from "./clusterNode";
import { connectToAllHosts, readPartitionStatus, type HostAttempt, type NodeClient } from "./nodeSet";

/**
 * Runs a read-only query on the node, and if it fails there, on the nodes that count that node as a member. A node on
 * another side of a split is never asked. The node that answers takes the failed one's place for the later commands.
 *
 * @throws the error of the first node, if no other one answers.
 */
export async function askPartitionOf<Result>(
  session: NodeClient,
  first: ClusterNode,
  query: (clusterNode: ClusterNode) => Promise<Result>,
): Promise<Result> {
  try {
    return await query(first);
  } catch (error) {
    if (!(error instanceof PacemakerError) || error.kind !== "cluster") throw error;
    const askOther = async (connecting: Promise<HostAttempt>) => {
      const attempt = await connecting;
      if (!("clusterNode" in attempt) || attempt.clusterNode.node === first.node) throw error;
      const { clusterNode } = attempt;
      const status = await readPartitionStatus(clusterNode);
      const members = status.nodes.filter(({ online, pending }) => online && !pending).map(({ name }) => name);
      if (!members.includes(first.node) || !members.includes(clusterNode.node)) throw error;
      return { clusterNode, status, result: await query(clusterNode) };
    };
    const { result, ...chosen } = await Promise.any(connectToAllHosts(session).map(askOther)).catch(() => {
      throw error;
    });
    const { nodes } = session;
    nodes.deprioritizedHosts.add(first.host.address);
    if (nodes.clusterNode?.node === first.node && chosen.status.quorate) {
      nodes.clusterNode = chosen.clusterNode;
      nodes.chosen = Promise.resolve(chosen);
    }
    return result;
  }
}
