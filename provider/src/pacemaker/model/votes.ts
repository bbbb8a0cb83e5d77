/** Parses corosync's quorum votes, and determines whether the cluster keeps quorum when nodes are lost. */

export interface Votes {
  readonly total: number;
  /** The number of votes that quorum requires. It is 1 in a two-node cluster with `two_node` set. */
  readonly needed: number;
  /** The votes of each node, by node name. A quorum device is listed as "Qdevice". */
  readonly byNode: ReadonlyMap<string, number>;
  /** The votequorum flags, such as "2Node" and "WaitForAll". */
  readonly flags: readonly string[];
  /** Set if the cluster has a quorum device, but the node that printed these votes does not get the device's vote. */
  readonly lacksDeviceVote?: true;
  /** How many of the expected votes are not present. Undefined if all are. */
  readonly absent?: number;
}

/** Parses the output of `corosync-quorumtool -s`. Returns undefined if the output has no vote counts. */
export function parseVotes(text: string): Votes | undefined {
  const readCount = (name: string): number => Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(text)?.[1]);
  const [total, needed] = [readCount("Total votes"), readCount("Quorum")];
  if (Number.isNaN(total + needed)) return undefined;
  const rows = text.matchAll(/^\s+\d+\s+(\d+)\s+(?:\S+\s+)*?(\S+)(?: \((?:local|votes \d+)\))?$/gm);
  const [, localName = ""] = /(\S+) \(local\)$/m.exec(text) ?? [];
  const absent = readCount("Expected votes") - total;
  return {
    total,
    needed,
    byNode: new Map([...rows].map(([, votes, name]) => [name!, Number(votes)])),
    flags: parseQuorumFlags(text) ?? [],
    ...(findNodesWithoutDeviceVote(text).includes(localName) && { lacksDeviceVote: true }),
    ...(absent > 0 && { absent }),
  };
}

/** Returns the votequorum flags, such as "2Node" and "WaitForAll", from the output of `corosync-quorumtool -s`. */
export function parseQuorumFlags(text: string): string[] | undefined {
  const [, flags] = /^Flags:[ \t]*(.*)$/m.exec(text) ?? [];
  return flags?.split(/\s+/).filter((flag) => flag !== "");
}

/** Returns the nodes to which a configured quorum device gives no vote, from the output of `corosync-quorumtool -s`. */
export function findNodesWithoutDeviceVote(text: string): string[] {
  // After a device has been removed, corosync still lists it, without any votes to give.
  if (/Qdevice \(votes 0\)/.test(text)) return [];
  // The states are "not registered", or "alive", "votes" and "master wins", each with an N if it does not hold.
  const rows = [...text.matchAll(/^\s+\d+\s+\d+\s+(NR|N?A,N?V,N?MW)\s+(\S+)/gm)];
  return rows.filter(([, state]) => !state!.startsWith("A,V,")).map(([, , name]) => name!);
}

export const missingVoteRemedy = `Start corosync-qnetd on its host and corosync-qdevice on the nodes, and see "pcs quorum device status". If that host was rebuilt, run "pulumi up --refresh"`;

/**
 * Explains why the remaining nodes would have no quorum if the given nodes were lost at the same time. Returns
 * undefined if they would keep quorum.
 *
 * @param lostNodes node names. A node that corosync knows by a different name is assumed to have one vote.
 */
export function explainQuorumLoss(votes: Votes | undefined, lostNodes: readonly string[]): string | undefined {
  if (!votes) return "the votes cannot be read from the output of corosync-quorumtool";
  const { total, needed, byNode: of, flags } = votes;
  const missing = lostNodes.reduce((sum, node) => sum + (of.get(node) ?? 1), 0);
  if (total - missing >= needed) return undefined;
  if (missing === 0) return `quorum needs ${needed} votes, and only ${total} would be present`;
  // The effect of auto_tie_breaker and last_man_standing depends on settings that corosync-quorumtool does not show,
  // and on the order in which nodes are lost. See votequorum(5).
  return [
    `quorum needs ${needed} of ${total} votes, and ${missing === 1 ? "one" : missing} would be lost`,
    ...(flags.includes("AutoTieBreaker") && 2 * missing === total
      ? ["auto_tie_breaker is not taken into account, and may keep quorum for the remaining half"]
      : []),
    ...(flags.includes("LastManStanding") && lostNodes.length > 1
      ? ["last_man_standing is not taken into account, and may keep quorum if the nodes are lost one at a time"]
      : []),
  ].join("; ");
}

// Determines whether each node that remains would keep quorum when others are lost. The nodes can count differently,
// because each of them gets the vote of a quorum device through its own corosync-qdevice.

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
