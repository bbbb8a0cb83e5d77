/** What a node reports about its replica of a ReplicatedDisk, and what its disk therefore holds. */
import { createHash } from "node:crypto";
import { isIP } from "node:net";
import { parseReplicaState, type ReplicaState } from "./state";

export interface DiskFacts {
  readonly bytes: number;
  /** The types of all signatures that wipefs finds, such as "ext4" or "gpt". */
  readonly signatures: readonly string[];
  /** The devices that the kernel has built on the disk, such as "dm-0". */
  readonly holders: readonly string[];
  /** The device UUID, if the disk ends with the metadata of DRBD 8. */
  readonly mark: string | undefined;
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
  /** Undefined if the path is no block device. */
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
    disk:
      bytes === undefined
        ? undefined
        : {
            bytes: Number(bytes),
            signatures: [...new Set(all("signature"))],
            holders: all("holder"),
            mark: parseDeviceUuid(all("superblock")[0] ?? ""),
            text: output.slice(output.search(/^bytes /m)).trimEnd(),
          },
  };
}

/** Reads the device UUID from the start of DRBD's superblock, which is given in hexadecimal digits. */
function parseDeviceUuid(digits: string): string | undefined {
  const field = (offset: number, length: number): string => digits.slice(2 * offset, 2 * (offset + length));
  return magicNumbers.includes(field(60, 4)) ? field(40, 8) : undefined;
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

export function contentOf(name: string, { signatures, mark }: DiskFacts): DiskContent {
  if (mark === undefined) return signatures.length === 0 ? "blank" : "foreign";
  // The metadata is at the end of the disk, where it outlasts whatever somebody has since made at its start.
  if (signatures.some((type) => type !== "drbd" && type !== "ext4")) return "foreign";
  return (["unfinished", "replica"] as const).find((content) => diskMark(name, content) === mark) ?? "foreign";
}
