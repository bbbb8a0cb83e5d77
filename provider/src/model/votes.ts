/** Parses corosync's quorum votes, and determines whether the cluster keeps quorum when nodes are lost. */

export interface Votes {
  readonly total: number;
  /** The number of votes that quorum requires. It is 1 in a two-node cluster with `two_node` set. */
  readonly needed: number;
  /** The votes of each node, by node name. A quorum device is listed as "Qdevice". */
  readonly byNode: ReadonlyMap<string, number>;
  /** The votequorum flags, such as "2Node" and "WaitForAll". */
  readonly flags: readonly string[];
}

/** Parses the output of `corosync-quorumtool -s`. Returns undefined if the output has no vote counts. */
export function parseVotes(text: string): Votes | undefined {
  const readCount = (name: string): number => Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(text)?.[1]);
  const [total, needed] = [readCount("Total votes"), readCount("Quorum")];
  if (Number.isNaN(total + needed)) return undefined;
  const rows = text.matchAll(/^\s+\d+\s+(\d+)\s+(?:\S+\s+)*?(\S+)(?: \(local\))?$/gm);
  return {
    total,
    needed,
    byNode: new Map([...rows].map(([, votes, name]) => [name!, Number(votes)])),
    flags: parseQuorumFlags(text) ?? [],
  };
}

/** Returns the votequorum flags, such as "2Node" and "WaitForAll", from the output of `corosync-quorumtool -s`. */
export function parseQuorumFlags(text: string): string[] | undefined {
  const [, flags] = /^Flags:[ \t]*(.*)$/m.exec(text) ?? [];
  return flags?.split(/\s+/).filter((flag) => flag !== "");
}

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
