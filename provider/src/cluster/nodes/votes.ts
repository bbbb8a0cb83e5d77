/** Reads the quorum votes from Corosync. */
import { parseVotes, type Votes } from "../../model/votes";
import type { ClusterNode } from "./clusterNode";

/** Runs corosync-quorumtool on a node and returns the votes, or undefined if the output does not contain them. */
export async function readVotes(clusterNode: ClusterNode): Promise<Votes | undefined> {
  const { stdout } = await clusterNode.host.exec(["/usr/sbin/corosync-quorumtool", "-s"], {
    rights: "cluster",
    reads: true,
  });
  return parseVotes(stdout);
}
