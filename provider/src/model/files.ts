import { createHash } from "node:crypto";

/** A file as it shall be on a node. */
export interface WantedFile {
  readonly path: string;
  readonly content: string;
  readonly owner: string;
  readonly group: string;
  /** In octal digits, such as "0644". */
  readonly mode: string;
}

/** A file that a command makes on each node from another one, such as a database by postmap. */
export interface Build {
  /** `{PATH}` in it stands for the copy of PATH that it works on. */
  readonly argv: readonly string[];
  readonly from: string;
  readonly makes: string;
  readonly owner: string;
  readonly group: string;
  readonly mode: string;
  /** Whether what was made there is known not to be what the command makes of `from`. */
  readonly isAltered?: boolean;
}

/** A command that has to succeed on a node before one of the paths is replaced there. */
export interface FileCheck {
  /** `{PATH}` in it stands for the copy of PATH that it works on. */
  readonly argv: readonly string[];
  readonly paths: readonly string[];
}

/**
 * A script of ours prints this character before a message of its own. Words of secret files are hidden in the output of a command,
 * except from this character to the end of the line, so no content of a file may stand there.
 */
export const ownWords = "\x1e";

/** A file as it was found. Without `sha256` there is none. */
export interface SeenFile {
  /** Whether a rollout that replaced it was broken off: what reads it may not know of it yet. */
  readonly isUnfinished: boolean;
  readonly sha256?: string;
  readonly owner?: string;
  readonly group?: string;
  /** The numbers of both, as texts. */
  readonly uid?: string;
  readonly gid?: string;
  readonly mode?: string;
  /** In seconds since 1970. */
  readonly changedAt?: number;
  /** Where it was asked for. */
  readonly text?: string;
}

export type SeenFiles = Readonly<Record<string, SeenFile>>;

/** What may be shown of a content: it tells two apart, and gives neither away. */
export function digestOf(content: string): string {
  return createHash("sha256").update(bytesOf(content)).digest("hex");
}

/** As a node writes it: a byte that is no UTF-8 has come from there as half a surrogate pair. */
function bytesOf(content: string): Buffer {
  const parts = content.split(/([\uDC80-\uDCFF])/u);
  return Buffer.concat(
    parts.map((part, index) =>
      index % 2 === 1
        ? Buffer.from([part.charCodeAt(0) & 0xff])
        : Buffer.from(part, "utf8"),
    ),
  );
}

/** An owner and a group may be declared by their names or by their numbers. */
function isOwned(
  { owner, group }: Pick<WantedFile, "owner" | "group">,
  seen: SeenFile,
): boolean {
  return (
    [seen.owner, seen.uid].includes(owner) &&
    [seen.group, seen.gid].includes(group)
  );
}

/** "0644" for "644". */
export function fullMode(mode: string): string {
  return mode.padStart(4, "0");
}

/** What of a file is not as it shall be, in words without its content. Empty where it is. */
export function differences(
  wanted: WantedFile,
  seen: SeenFile | undefined,
): string[] {
  if (seen?.sha256 === undefined) return ["is not there"];
  const digest = digestOf(wanted.content);
  return [
    ...(seen.sha256 === digest
      ? []
      : [
          `has other content (SHA-256 ${seen.sha256.slice(0, 12)}, declared ${digest.slice(0, 12)})`,
        ]),
    ...(isOwned(wanted, seen)
      ? []
      : [
          `belongs to ${seen.owner}:${seen.group} instead of ${wanted.owner}:${wanted.group}`,
        ]),
    ...(seen.mode === fullMode(wanted.mode)
      ? []
      : [`has the mode ${seen.mode} instead of ${fullMode(wanted.mode)}`]),
  ];
}

/** The same of a file that is built: it must not be older than its source, nor known to be of another content. */
export function buildDifferences(build: Build, seen: SeenFiles): string[] {
  const made = seen[build.makes];
  const source = seen[build.from];
  if (made?.sha256 === undefined) return ["is not there"];
  return [
    ...((made.changedAt ?? 0) < (source?.changedAt ?? 0)
      ? [`is older than ${build.from}`]
      : []),
    ...(build.isAltered ? [`holds other entries than ${build.from}`] : []),
    ...(isOwned(build, made)
      ? []
      : [
          `belongs to ${made.owner}:${made.group} instead of ${build.owner}:${build.group}`,
        ]),
    ...(made.mode === fullMode(build.mode)
      ? []
      : [`has the mode ${made.mode} instead of ${fullMode(build.mode)}`]),
  ];
}
