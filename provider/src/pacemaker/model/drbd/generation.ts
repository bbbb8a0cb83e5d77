/** DRBD's generation identifiers and flags, which record how the data of one replica relates to that of the other. */

export interface Generation {
  /** The identifier of the present data. */
  readonly current: string;
  /** The identifiers of the data from which it has developed. */
  readonly ancestors: readonly string[];
  /** False while a copy onto the disk is incomplete. */
  readonly isConsistent: boolean;
  /** False if the replica was told that the other one goes on without it. */
  readonly wasUpToDate: boolean;
  /** Whether the replica has gone on without the other one, which has not caught up since. */
  readonly isAhead: boolean;
}

const flagBits = { consistent: 1, wasUpToDate: 16, peerOutdated: 32 } as const;

/** @param identifiers the current one, that of the bitmap, and the two of the history, in hexadecimal digits */
export function toGeneration(identifiers: readonly string[], flags: number): Generation {
  // The lowest bit only records the role.
  const [current = "0", bitmap = "0", ...history] = identifiers.map((id) => (BigInt(`0x${id}`) & ~1n).toString(16));
  return {
    current,
    ancestors: [bitmap, ...history].filter((id) => id !== "0"),
    isConsistent: (flags & flagBits.consistent) !== 0,
    wasUpToDate: (flags & flagBits.wasUpToDate) !== 0,
    isAhead: bitmap !== "0" || (flags & flagBits.peerOutdated) !== 0,
  };
}

/** Finds the line that `drbdsetup get-gi` prints for an attached disk. */
export function parseGeneration(text: string): Generation | undefined {
  const fields = /^([0-9A-F]{16}:){4}[01](:[01]){6}$/m.exec(text)?.[0].split(":");
  if (!fields) return undefined;
  const [consistent, wasUpToDate, , , , peerOutdated] = fields.slice(4).map(Number);
  const flags =
    consistent! * flagBits.consistent + wasUpToDate! * flagBits.wasUpToDate + peerOutdated! * flagBits.peerOutdated;
  return toGeneration(fields.slice(0, 4), flags);
}
