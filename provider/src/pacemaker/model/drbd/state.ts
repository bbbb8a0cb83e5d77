/** The state of a running DRBD 8.4 device, as /proc/drbd shows it. */

/** One node's view. The property names are part of the JSON output of `status`. */
export interface ReplicaState {
  /** Such as "Connected", "SyncTarget", "WFConnection" or "StandAlone". */
  readonly connection: string;
  /** "Primary" or "Secondary". */
  readonly role: string;
  /** The state of this node's disk, such as "UpToDate", "Inconsistent", "Outdated" or "Diskless". */
  readonly disk: string;
  /** The state of the other node's disk. "DUnknown" if this node does not know it. */
  readonly peerDisk: string;
  /** How much this node knows to differ between the two disks. */
  readonly outOfSyncKiB: number;
}

/** Parses the lines of one device. Returns undefined if the device is not up. */
export function parseReplicaState(text: string): ReplicaState | undefined {
  const [, connection, role, disk, peerDisk] = /cs:(\w+) ro:(\w+)\/\w+ ds:(\w+)\/(\w+)/.exec(text) ?? [];
  if (!connection || !role || !disk || !peerDisk) return undefined;
  return { connection, role, disk, peerDisk, outOfSyncKiB: Number(/ oos:(\d+)/.exec(text)?.[1] ?? 0) };
}

/** Whether the node writes to the device while one of the two disks lacks data. check/replicas.py has the same rule. */
export const hasOneCopy = ({ role, disk, peerDisk }: ReplicaState): boolean =>
  role === "Primary" && (disk !== "UpToDate" || peerDisk !== "UpToDate");

/** Whether the two nodes talk to each other, which includes every stage of a copy or a verification. */
export const isConnected = ({ connection }: ReplicaState): boolean =>
  /^(Connected|Ahead|Behind)$|Sync|BitMap|Verify/.test(connection);
