/** What a node reports about its replica of a ReplicatedDisk, and what its disk therefore holds. */
import { createHash } from "node:crypto";
import { isIP } from "node:net";
import { toGeneration, type Generation } from "./generation";
import { parseReplicaState, type ReplicaState } from "./state";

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
