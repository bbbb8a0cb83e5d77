/** Reads from Pacemaker's log when the address has left a node, and whether the check had banned that node. */
import type { Lab } from "../../../lab";
import { onEveryNode } from "../../../harness/cluster";

export interface Move {
  readonly from: string;
  /** The time of the ban, or else of the stop of the address, as of `Date.now()`. */
  readonly at: number;
  readonly isBanned: boolean;
}

/**
 * A stop of the address is no move if its next start is on the same node without a ban.
 *
 * @param journal lines in the format short-unix, of all nodes and in any order
 */
export function movesIn(journal: string): Move[] {
  const bans = new Map<string, number>();
  const moves: Move[] = [];
  for (const line of journal.split("\n").sort()) {
    const at = parseFloat(line) * 1000;
    const [, host, value] = /Setting smtp_check\[(\S+)\].* -> (\S+)/.exec(line) ?? [];
    if (host && value !== "banned") bans.delete(host);
    else if (host && !bans.has(host)) bans.set(host, at);
    const [, task, node] = /Result of (start|stop) operation for smtp_ip on (\S+):/.exec(line) ?? [];
    if (!node) continue;
    const last = moves.at(-1);
    if (task === "stop") moves.push({ from: node, at: bans.get(node) ?? at, isBanned: bans.has(node) });
    else if (last?.from === node && !last.isBanned) moves.pop();
  }
  return moves;
}

export async function movesSince(lab: Lab, since: number): Promise<Move[]> {
  const journal = `journalctl -q -o short-unix --since @${(since / 1000).toFixed(3)} -t pacemaker-attrd -t pacemaker-controld`;
  return movesIn(Object.values(await onEveryNode(lab, journal)).join("\n"));
}
