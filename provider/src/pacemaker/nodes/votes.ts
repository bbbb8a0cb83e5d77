/** Reads the quorum votes from Corosync. */
import { parseVotes, type Votes } from "../model/votes";
import type { ClusterNode } from "./clusterNode";
import type { NodeClient } from "./nodeSet";
import { queryNodes } from "./onEach";

/** Runs corosync-quorumtool on a node and returns the votes, or undefined if the output does not contain them. */
export async function readVotes(clusterNode: ClusterNode): Promise<Votes | undefined> {
  const { stdout } = await clusterNode.host.exec(["/usr/sbin/corosync-quorumtool", "-s"], {
    rights: "cluster",
    reads: true,
  });
  return parseVotes(stdout);
}

/** Returns the votes that each of the nodes counts itself. They are undefined for a node that does not show them. */
export async function readVotesOfEach(
  session: NodeClient,
  nodes: readonly string[],
): Promise<Map<string, Votes | undefined>> {
  const answers = await queryNodes(session, nodes, readVotes);
  return new Map(nodes.map((node) => [node, answers.get(node)]));
}
