/**
 * Determines whether each node that remains would keep quorum when others are lost. The nodes can count differently,
 * because each of them gets the vote of a quorum device through its own corosync-qdevice.
 */
import { explainQuorumLoss, missingVoteRemedy, type Votes } from "./votes";

/**
 * Explains which of the remaining nodes would have no quorum if the given nodes were lost at the same time, and how to
 * repair that. Returns undefined only if the votes of each remaining node show that it keeps quorum. The text has no
 * final period, and does not depend on the order of the map.
 *
 * @param votesByNode what each running node counts itself, or undefined for one whose votes could not be read. The
 *   entries of the lost nodes are ignored.
 */
export function explainSurvivorQuorumLoss(
  votesByNode: ReadonlyMap<string, Votes | undefined>,
  lostNodes: readonly string[],
): string | undefined {
  const survivors = [...votesByNode.keys()].filter((node) => !lostNodes.includes(node)).sort();
  if (survivors.length === 0) return "no node would remain";
  const unread: string[] = [];
  const nodesByCause = new Map<string, string[]>();
  for (const node of survivors) {
    const votes = votesByNode.get(node);
    const cause = votes && explainQuorumLoss(votes, lostNodes);
    if (!votes) unread.push(node);
    else if (cause !== undefined) {
      const text = `${cause}${describeRepair(votes)}`;
      nodesByCause.set(text, [...(nodesByCause.get(text) ?? []), node]);
    }
  }
  const reasons = [
    ...[...nodesByCause].map(([text, nodes]) => `${nodes.join(", ")} would lose quorum: ${text}`),
    ...(unread.length > 0 ? [describeUnreadVotes(unread)] : []),
  ];
  return reasons.length > 0 ? reasons.join("; ") : undefined;
}

/** Returns the sentences that say how a node gets its absent votes back, or nothing if it has all of them. */
function describeRepair({ lacksDeviceVote, absent }: Votes): string {
  if (lacksDeviceVote) return `. The quorum device gives no vote there. ${missingVoteRemedy}`;
  if (absent === undefined) return "";
  return (
    `. ${absent === 1 ? "One expected vote is" : `${absent} expected votes are`} absent there. ` +
    `Start corosync on each node that is offline, and corosync-qdevice if the cluster has a quorum device`
  );
}

const describeUnreadVotes = (nodes: readonly string[]): string =>
  `the votes of ${nodes.join(", ")} cannot be read, so it is not known whether quorum would remain there. ` +
  `Each node must be among the hosts of the connection, answer over ssh, and show its votes with "corosync-quorumtool -s"`;
