/**
 * What a node reports about its replica of a ReplicatedDisk: the device's state, the generation identifiers, and the
 * disk.
 */
import { createHash } from "node:crypto";
import { isIP } from "node:net";

/** What the superblock of DRBD 8 says. */
export interface Metadata {
  /** The device UUID. */
  readonly mark: string;
  readonly generation: Generation;
  /** The size of the replicated device, which leaves out the metadata. */
  readonly deviceBytes: number;
}

export interface DiskFacts {
  readonly bytes: number;
  /** The types of all signatures that wipefs finds, such as "ext4" or "gpt". */
  readonly signatures: readonly string[];
  /** The devices that the kernel has built on the disk, such as "dm-0". */
  readonly holders: readonly string[];
  /** Whether its first MiB has anything but zeros. */
  readonly hasData: boolean;
  readonly metadata: Metadata | undefined;
  /** Set if the disk has grown: the metadata is then at the end of this former size. */
  readonly formerBytes: number | undefined;
  /** The same facts as the node has printed them. It refuses to write metadata if they have changed. */
  readonly text: string;
}

export interface ReplicaFacts {
  readonly hostName: string;
  readonly address: string | undefined;
  readonly hasTools: boolean;
  /** The version of the kernel module. Empty if there is none. */
  readonly module: string;
  /** Undefined unless DRBD runs the device. */
  readonly state: ReplicaState | undefined;
  readonly config: string | undefined;
  readonly handler: string | undefined;
  /** The DRBD resources of others that have the same name or minor number. */
  readonly rivals: readonly string[];
  readonly isUnreadable: boolean;
  /** Undefined if the path is no block device, or cannot be read. */
  readonly disk: DiskFacts | undefined;
}

/** The magic numbers of metadata that was closed cleanly, and of metadata that is in use or was left by a crash. */
const magicNumbers: readonly string[] = ["8374026b", "8374026c"];

/** Parses the output of `replica.sh inspect`. */
export function parseReplicaFacts(output: string): ReplicaFacts {
  const lines = output.split("\n");
  const all = (name: string): string[] =>
    lines.filter((line) => line.startsWith(`${name} `)).map((line) => line.slice(name.length + 1).trim());
  const decoded = (name: string): string | undefined =>
    all(name).map((text) => Buffer.from(text, "base64").toString())[0];
  const [hostName] = all("host-name");
  if (!hostName) throw new Error(`the output is incomplete: ${JSON.stringify(output)}`);
  const [bytes] = all("bytes");
  return {
    hostName,
    address: all("address").find((address) => isIP(address) !== 0),
    hasTools: all("tools").length > 0,
    module: all("module")[0] ?? "",
    state: parseReplicaState(all("state")[0] ?? ""),
    config: decoded("config"),
    handler: decoded("handler"),
    rivals: all("rival"),
    isUnreadable: all("unreadable").length > 0,
    disk:
      bytes === undefined
        ? undefined
        : {
            bytes: Number(bytes),
            signatures: [...new Set(all("signature"))],
            holders: all("holder"),
            hasData: all("data").length > 0,
            metadata: parseSuperblock(all("superblock")[0] ?? ""),
            formerBytes: all("former-bytes").map(Number)[0],
            text: output.slice(output.search(/^bytes /m)).trimEnd(),
          },
  };
}

/** Reads the start of DRBD's superblock, which is given in hexadecimal digits. */
function parseSuperblock(digits: string): Metadata | undefined {
  const field = (offset: number, length: number): string => digits.slice(2 * offset, 2 * (offset + length));
  if (!magicNumbers.includes(field(60, 4))) return undefined;
  const identifiers = [8, 16, 24, 32].map((offset) => field(offset, 8));
  return {
    mark: field(40, 8),
    generation: toGeneration(identifiers, parseInt(field(56, 4), 16)),
    deviceBytes: 512 * parseInt(field(0, 8), 16),
  };
}

/**
 * What a disk holds:
 * - "unfinished": our metadata from a first set-up that has not ended. Nothing has used the disk, so it may be formatted.
 * - "replica": our metadata for a file system that exists. It is never formatted.
 */
export type DiskContent = "blank" | "unfinished" | "replica" | "foreign";

/** Returns the device UUID that marks DRBD's metadata as ours. It is a stored format. */
export function diskMark(name: string, content: "unfinished" | "replica"): string {
  return createHash("sha256").update(`pulumi-pacemaker ${content} ${name}`).digest("hex").slice(0, 16);
}

export function contentOf(name: string, { signatures, hasData, metadata }: DiskFacts): DiskContent {
  if (!metadata) return signatures.length === 0 && !hasData ? "blank" : "foreign";
  // The metadata is at the end of the disk, where it outlasts whatever somebody has since made at its start.
  if (signatures.some((type) => type !== "drbd" && type !== "ext4")) return "foreign";
  return (["unfinished", "replica"] as const).find((content) => diskMark(name, content) === metadata.mark) ?? "foreign";
}

// DRBD's generation identifiers and flags, which record how the data of one replica relates to that of the other.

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
function toGeneration(identifiers: readonly string[], flags: number): Generation {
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

/** Whether the node writes to the device while one of the two disks lacks data. check/alerts.py has the same rule. */
export const hasOneCopy = ({ role, disk, peerDisk }: ReplicaState): boolean =>
  role === "Primary" && (disk !== "UpToDate" || peerDisk !== "UpToDate");

/** Whether the two nodes talk to each other, which includes every stage of a copy or a verification. */
export const isConnected = ({ connection }: ReplicaState): boolean =>
  /^(Connected|Ahead|Behind)$|Sync|BitMap|Verify/.test(connection);
