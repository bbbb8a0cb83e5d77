/** Finds the reason to refuse a drill in the votes that each node counts. */
import { isGated, type JointView } from "../../pacemaker/model/jointView";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { explainSurvivorQuorumLoss } from "../../pacemaker/model/survivorVotes";
import type { Votes } from "../../pacemaker/model/votes";
import type { DrillKind } from "./report";

/** Returns why the other nodes might have no quorum without the node, or why it would go on alone after a cut. */
export function findQuorumRefusal(
  { votesByNode }: JointView,
  status: ClusterStatus,
  kind: DrillKind,
  node: string,
): string | undefined {
  if (isGated(status))
    return kind === "cut"
      ? `the stack has "waitForQuorum: false", so ${node} would keep the address and go on serving, and no failover could be ` +
          `measured. Use the drill "stop-node" to make another node take over`
      : undefined;
  const takesVoteAway = kind === "stop-node" || kind === "cut" || kind === "fence";
  if (!takesVoteAway && !status.fencing) return undefined;
  // A remote node has no vote.
  const loss = explainSurvivorQuorumLoss(votesByNode, votesByNode.has(node) ? [node] : []);
  if (loss !== undefined)
    return `${takesVoteAway ? `without ${node},` : `Pacemaker fences ${node} if a stop fails there, and then`} ${loss}`;
  if (kind === "cut" && [...votesByNode.values()].some((votes) => keepsRunningWhenIsolated(status, votes, node)))
    return (
      `${node} would keep running its resources while isolated, so the stack would run twice: one vote is a quorum in a two-node cluster, and ` +
      `no-quorum-policy can have the same effect. Use the drill "stop-node" to make the other nodes take over`
    );
  return undefined;
}

/**
 * Whether a node that is cut off from the others keeps running its resources, because no-quorum-policy allows it or
 * because the node may still have quorum.
 */
function keepsRunningWhenIsolated(
  { quorumPolicy = "stop" }: ClusterStatus,
  votes: Votes | undefined,
  node: string,
): boolean {
  if (["ignore", "freeze"].includes(quorumPolicy)) return true;
  if (votes === undefined) return false;
  const nodeVotes = votes.byNode.get(node) ?? 1;
  const deviceVotes = votes.byNode.get("Qdevice") ?? 0;
  // The cut separates only the nodes, so the quorum device stays reachable. It votes for one partition, and may choose
  // either of two equal ones.
  const mayGetDeviceVotes = 2 * nodeVotes >= votes.total - deviceVotes;
  return nodeVotes + (mayGetDeviceVotes ? deviceVotes : 0) >= votes.needed;
}
