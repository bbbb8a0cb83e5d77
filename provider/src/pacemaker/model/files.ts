/** Describes the files that the provider distributes to the nodes, and compares them with the files found on a node. */
import { createHash } from "node:crypto";

export interface Permissions {
  readonly owner: string;
  readonly group: string;
  /** The file mode in octal digits, such as "0644". */
  readonly mode: string;
}

/** The desired state of a file on a node. */
export interface DesiredFile extends Permissions {
  readonly path: string;
  readonly content: string;
  /** The SHA-256 that the file should have. Default: that of `content`. */
  readonly digest?: string;
  /**
   * For a file that is never held as a whole: reads its text from the admin host. `content` is then empty, and `digest`
   * is set. It throws a PacemakerError if the text is not there, or no longer has that digest.
   */
  readonly pieces?: () => Iterable<string>;
  /** For a file with a secret: whether a default excludes other users from it, or they may read it. */
  readonly secrecy?: "closed" | "exposed";
}

/** A file that a command generates on each node from a source file, such as a database built by postmap. */
export interface FileBuild {
  /** The command. `{PATH}` in an argument is replaced with the path of the staged copy of the file or folder PATH. */
  readonly argv: readonly string[];
  /** The path of the source file. */
  readonly from: string;
  /** The path of the generated file. */
  readonly makes: string;
  readonly owner: string;
  readonly group: string;
  readonly mode: string;
  /**
   * Whether the generated file on the node is known to differ from what the command would generate from the source
   * file.
   */
  readonly isAltered?: boolean;
  /** Says how the file is generated, and from which content. The node records it, to spare a later comparison. */
  readonly origin?: string;
}

/** A command that must succeed on a node before any file in `paths` is replaced on that node. */
export interface FileCheck {
  /** The command. `{PATH}` in an argument is replaced with the path of the staged copy of the file or folder PATH. */
  readonly argv: readonly string[];
  readonly paths: readonly string[];
}

/**
 * The character that the provider's scripts print before a message of their own. Text from secret files is redacted in
 * a command's output, except from this character to the end of the line. Such a message must therefore never include
 * file content.
 */
export const ownWords = "\x1e";

/** The observed state of a file on a node. If `sha256` is absent, the file does not exist. */
export interface ObservedFile {
  /**
   * Whether a rollout was interrupted after it replaced the file, so that the service may not have reloaded the file
   * yet.
   */
  readonly isUnfinished: boolean;
  readonly sha256?: string;
  /** The SHA-256 that the file had when the package wrote it, according to its extended attribute. */
  readonly written?: string;
  /** The nearest folder above the file that other users may not enter. */
  readonly enclosure?: Permissions;
  readonly owner?: string;
  readonly group?: string;
  /** The numeric ids of the owner (`uid`) and the group (`gid`), as strings. */
  readonly uid?: string;
  readonly gid?: string;
  readonly mode?: string;
  /** The modification time, in seconds since the Unix epoch. */
  readonly changedAt?: number;
  /** The content of the file. Present only if the caller requested it. */
  readonly text?: string;
}

/** The observed files of one node, by path. */
export type ObservedFiles = Readonly<Record<string, ObservedFile>>;

/**
 * Returns the SHA-256 of a file's content, in hex. Messages show this digest instead of the content, which may be
 * secret.
 */
export function contentDigest(content: string): string {
  return createHash("sha256").update(encodeContent(content)).digest("hex");
}

/** Returns the SHA-256 that a file should have. */
export const digestOf = ({ digest, content }: Pick<DesiredFile, "digest" | "content">): string =>
  digest ?? contentDigest(content);

/**
 * Encodes content as the node's Python script writes it: as UTF-8, except that a lone surrogate (U+DC80 to U+DCFF)
 * stands for one byte that was not valid UTF-8 when the node read it.
 */
export function encodeContent(content: string): Buffer {
  const parts = content.split(/([\uDC80-\uDCFF])/u);
  if (parts.length === 1) return Buffer.from(content);
  return Buffer.concat(
    parts.map((part, index) =>
      index % 2 === 1 ? Buffer.from([part.charCodeAt(0) & 0xff]) : Buffer.from(part, "utf8"),
    ),
  );
}

/** Whether a file has the declared owner and group. Each may be declared by name or by numeric id. */
function hasOwnerAndGroup({ owner, group }: Pick<DesiredFile, "owner" | "group">, observed: ObservedFile): boolean {
  return [observed.owner, observed.uid].includes(owner) && [observed.group, observed.gid].includes(group);
}

/** Pads a file mode to four digits: "644" becomes "0644". */
export function padFileMode(mode: string): string {
  return mode.padStart(4, "0");
}

/**
 * Describes how a file on a node differs from its desired state, without revealing its content. Returns an empty list
 * if the file matches.
 */
export function fileDifferences(desired: DesiredFile, observed: ObservedFile | undefined): string[] {
  if (observed?.sha256 === undefined) return ["is not there"];
  const digest = digestOf(desired);
  return [
    ...(observed.sha256 === digest
      ? []
      : [`has other content (SHA-256 ${observed.sha256.slice(0, 12)}, declared ${digest.slice(0, 12)})`]),
    ...(hasOwnerAndGroup(desired, observed)
      ? []
      : [`belongs to ${observed.owner}:${observed.group} instead of ${desired.owner}:${desired.group}`]),
    ...(observed.mode === padFileMode(desired.mode)
      ? []
      : [`has the mode ${observed.mode} instead of ${padFileMode(desired.mode)}`]),
  ];
}

/**
 * Describes how a generated file on a node differs from its desired state: it is missing, is older than its source
 * file, is known to have other content, or has the wrong owner or mode.
 */
export function buildDifferences(build: FileBuild, observed: ObservedFiles): string[] {
  const generated = observed[build.makes];
  const source = observed[build.from];
  if (generated?.sha256 === undefined) return ["is not there"];
  return [
    ...((generated.changedAt ?? 0) < (source?.changedAt ?? 0) ? [`is older than ${build.from}`] : []),
    ...(build.isAltered ? [`holds other entries than ${build.from}`] : []),
    ...(hasOwnerAndGroup(build, generated)
      ? []
      : [`belongs to ${generated.owner}:${generated.group} instead of ${build.owner}:${build.group}`]),
    ...(generated.mode === padFileMode(build.mode)
      ? []
      : [`has the mode ${generated.mode} instead of ${padFileMode(build.mode)}`]),
  ];
}

/** The most bytes of a content that the program gives as text. Pulumi keeps it twice in the state, and in each process. */
export const maxContentBytes = 32 << 20;

/** Returns why a content is too large, as the rest of a sentence about it. */
export function describeOversize(content: unknown): string | undefined {
  const size = typeof content === "string" ? Buffer.byteLength(content) : 0;
  return size > maxContentBytes
    ? `has ${size} bytes, and the limit is ${maxContentBytes >> 20} MiB. Give a larger lookup table by its "path"`
    : undefined;
}

/** Whether a component of this package installs the file, such as the agent of a health check. */
export function isPackageFile(path: string): boolean {
  return /^\/(etc|usr)\/.*\bpulumi-pacemaker\b/.test(path);
}

/** The folder on each node that has the revisions of the rollouts. See pacemaker/nodes/fileRevisions.ts. */
export const revisionFolder = "/var/lib/pulumi-pacemaker-files";

export const maintainedTablesSection = "docs/postfix/configuration.md#tables-that-a-program-maintains";

/** Follows a sentence which says that an update discards the content of a file. */
export const maintainedTableHint = `If cron or a list manager maintains a table, do not declare it: see ${maintainedTablesSection}`;
