/** The votes of a cluster's nodes, as corosync counts them. */

export interface Votes {
  readonly total: number;
  /** How many make the quorum. In a cluster of two, with two_node, it is one. */
  readonly needed: number;
  /** By node. A quorum device stands among them, as "Qdevice". */
  readonly of: ReadonlyMap<string, number>;
  /** See `parseFlags`. */
  readonly flags: readonly string[];
}

/** Reads what `corosync-quorumtool -s` prints; undefined where the votes do not stand there. */
export function parseVotes(text: string): Votes | undefined {
  const number = (name: string): number =>
    Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(text)?.[1]);
  const [total, needed] = [number("Total votes"), number("Quorum")];
  if (Number.isNaN(total + needed)) return undefined;
  const rows = text.matchAll(
    /^\s+\d+\s+(\d+)\s+(?:\S+\s+)*?(\S+)(?: \(local\))?$/gm,
  );
  return {
    total,
    needed,
    of: new Map([...rows].map(([, votes, name]) => [name!, Number(votes)])),
    flags: parseFlags(text) ?? [],
  };
}

/** How corosync counts, in its own words, as the same command prints them: "2Node", "WaitForAll", ... */
export function parseFlags(text: string): string[] | undefined {
  const [, flags] = /^Flags:[ \t]*(.*)$/m.exec(text) ?? [];
  return flags?.split(/\s+/).filter((flag) => flag !== "");
}

/**
 * Why those that are left would have no quorum when these nodes are lost at once; undefined where they would.
 *
 * @param lost names; one that corosync knows by another name counts as one vote
 */
export function noQuorumWithout(
  votes: Votes | undefined,
  lost: readonly string[],
): string | undefined {
  if (!votes)
    return "what corosync-quorumtool says of the votes cannot be read";
  const { total, needed, of, flags } = votes;
  const missing = lost.reduce((sum, node) => sum + (of.get(node) ?? 1), 0);
  if (total - missing >= needed) return undefined;
  // What these two come to depends on settings, and on an order, that corosync-quorumtool does not show: votequorum(5).
  return [
    `of ${total} votes ${needed} are needed, and ${missing === 1 ? "one" : missing} would be missing`,
    ...(flags.includes("AutoTieBreaker") && 2 * missing === total
      ? [
          "auto_tie_breaker is not counted, and may keep the quorum for this half",
        ]
      : []),
    ...(flags.includes("LastManStanding") && lost.length > 1
      ? [
          "last_man_standing is not counted, and may keep the quorum if they are lost one after the other",
        ]
      : []),
  ].join("; ");
}
