/** Decides which of the files that a configuration names go into the program, and says why the others do not. */
import { isUtf8 } from "node:buffer";
import { posix } from "node:path";
import { debian, distributions, isAuthorityBundle } from "../../../common/distributions";
import { quoteArgv } from "../../../common/quote";
import { recoverText } from "../../../common/textEncoding";
import { normalizeMapText } from "../../../mail/configuration/model/mapText";
import { builtTablePath, isBuiltType } from "../../../mail/configuration/model/maps";
import { formatOfTableType } from "../../../mail/configuration/model/textFormats";
import { existingFolders, isSnakeoil } from "./debian";
import { commentOutEntries } from "./fileText";
import { describeJobs, explainMaintained } from "./maintainedFiles";
import { maxForeignReferences, readLimits, type NamedFile } from "./namedFiles";
import { note, type Note } from "./note";
import { sniParameter } from "./references";
import { isSecretFile } from "./secrets";
import type { ReadFile } from "./server";

/**
 * Pulumi passes a stack's whole configuration to the program in one environment variable, which Linux limits to 128
 * KiB. The rest is for the connection and for the user's own values.
 */
const maxSecretBytes = 96 * 1024;

export interface CarriedFile {
  /** The path on the server. */
  readonly path: string;
  readonly content: string;
  /** The type of the table, or undefined if the file is none that `maps` takes. */
  readonly type: string | undefined;
  readonly owner: string;
  readonly group: string;
  readonly mode: number;
  readonly isSecret: boolean;
  /** Why a rollout cannot write the file at its path, if that is so. */
  readonly whyMoved: string | undefined;
  /** Whether the table is built on the server, but must be read as text on the nodes. */
  readonly isRetyped: boolean;
  readonly namesFiles: boolean;
}

export function carryFiles(named: readonly NamedFile[]): { files: CarriedFile[]; notes: Note[] } {
  const files: CarriedFile[] = [];
  const notes: Note[] = [];
  for (const file of named) {
    const omission = explainOmission(file);
    const { found, text } = file;
    if (omission || found.state !== "read" || text === undefined) notes.push(...(omission ?? []));
    else {
      const { content, contentNotes } = prepareContent(file, found, text);
      files.push(toCarriedFile(file, found, content));
      notes.push(...contentNotes, ...describeJobs(file));
    }
    if (file.namesTooMany) notes.push(note("missing", file.path, tooManyNames));
  }
  const surplus = findSurplusSecrets(files);
  const tooLarge = ({ path }: CarriedFile): Note =>
    note(
      "missing",
      path,
      `It counts as secret, and is too large for that: the secrets of a stack hold ${maxSecretBytes / 1024} KiB in all. ${declareAdvice}`,
    );
  return {
    files: files.filter((file) => !surplus.includes(file)),
    notes: [...notes.filter(({ subject }) => !surplus.some(({ path }) => path === subject)), ...surplus.map(tooLarge)],
  };
}

const declareAdvice = "Copy it to each node, or let the program read it from a file.";

const tooManyNames =
  `The files that it names were not read: adopt follows ${maxForeignReferences} names in all out of files that ` +
  `other users than root control. Copy these files to each node.`;

/** The program keeps the path, because the server may become a node, and the others may have its distribution. */
function describeBundle(path: string): Note[] {
  const advice = distributions
    .filter(({ authorityBundles }) => !authorityBundles.includes(path))
    .map(({ name, authorityBundles }) => `For nodes with ${name}, change it to ${authorityBundles[0]}.`);
  return [
    note("package", debian.packages.authorities, `It has ${path}.`),
    ...(debian.authorityBundles.includes(path)
      ? []
      : [note("check", path, `It is not in the program, because each node updates its own. ${advice.join(" ")}`)]),
  ];
}

/** Returns the notes for a file that stays out of the program, or undefined if it goes in. */
function explainOmission({
  path,
  references,
  found,
  text,
  table,
  isOnlyBuilt,
  audit,
  jobs = [],
}: NamedFile): Note[] | undefined {
  const missing = (why: string): Note[] => [note("missing", path, why)];
  const isSearched = references.every((reference) => reference.isSearched);
  const users = [...new Set(references.map(({ parameter }) => parameter))].join(", ");
  if (isSnakeoil(path))
    return [
      note("package", debian.packages.placeholder, "It makes the self-signed certificate, which differs on each node."),
    ];
  if (isAuthorityBundle(path)) return describeBundle(path);
  if (found.state === "refused")
    return missing(
      `It was not read, because ${found.reason}. Check whether Postfix is meant to use it, and only then copy it to each node.`,
    );
  if (found.package && /^\/usr\//.test(path)) return [note("package", found.package, `It has ${path}.`)];
  // It may be binary, too large, or only built. The advice for these cases would end in a declared copy.
  const maintained = found.state === "absent" && !isOnlyBuilt ? undefined : explainMaintained({ path, jobs });
  if (maintained) return [maintained];
  const built = table && builtTablePath(table.type, path);
  const dump = `"${quoteArgv([table?.tool ?? "", "-s", `${table?.type}:${path}`])}"`;
  switch (found.state) {
    case "absent":
      if (isOnlyBuilt)
        return missing(
          `The table exists only as ${built}, without its source. Save the output of ${dump} as that source, and run adopt again.`,
        );
      return isSearched ? [] : missing(`It does not exist on the server, although ${users} needs it.`);
    case "unreadable":
      return missing(`It cannot be read: ${found.reason}. Correct that, or log in as root, and run adopt again.`);
    case "irregular":
      return path === "/dev/null" ? [] : missing("It is not a regular file. Provide it on each node.");
    case "oversized":
      return missing(
        `It is too large, with ${found.size} bytes: adopt reads ${readLimits.each / 2 ** 20} MiB of a file, and ` +
          `${readLimits.total / 2 ** 20} MiB in all. ${declareAdvice}`,
      );
    case "read":
  }
  if (text === undefined)
    return missing("It is binary, or is not UTF-8 outside of its comments. Convert it, or copy it to each node.");
  if (/[\p{Cc}\p{Surrogate}]/u.test(path) || (isSearched && findWhyMoved(path, found)))
    return missing("A rollout cannot write to this path. Copy the file to each node.");
  if (table && references.some(({ type }) => isBuiltType(type) && type !== table.type))
    return missing("It is the source of tables of several types, and a map has only one. Use one type for it.");
  if (audit?.state === "stale")
    return missing(
      `Postfix uses ${built}, which has other entries than this source. Compare it with ${dump}, correct the source or ` +
        `rebuild the table, and run adopt again.`,
    );
  if (audit?.state === "unknown")
    return missing(`It cannot be compared with ${built}, which Postfix uses. Run ${dump} as root to see the cause.`);
  return undefined;
}

/** Returns the text that a rollout accepts, and that gives the lookups of the server. */
function prepareContent(
  { path, table, audit }: NamedFile,
  found: ReadFile,
  text: string,
): { content: string; contentNotes: Note[] } {
  const findings = audit?.findings ?? [];
  // Postfix may keep a pattern or a network that it warns of. Of other tables it drops the entry.
  const dropsEntries = isBuiltType(table?.type) || table?.type === "texthash";
  const dropped = findings.filter(({ line }) => dropsEntries && line !== null);
  const refused = findings.filter((finding) => !dropped.includes(finding));
  const describe = (list: typeof findings): string =>
    [
      ...list.slice(0, 5).map(({ line, reason }) => (line === null ? reason : `line ${line} (${reason})`)),
      ...(list.length > 5 ? [`and ${list.length - 5} more`] : []),
    ].join(", ");
  const content = commentOutEntries(
    text,
    dropped.map(({ line }) => line!),
  );
  const isNormalized = table && normalizeMapText(recoverText(content).text, formatOfTableType(table.type)) !== content;
  const contentNotes = [
    !isUtf8(found.content) && note("changed", path, "Its comments are converted from Latin-1 to UTF-8."),
    dropped.length > 0 &&
      note("changed", path, `The entries that no lookup finds are now comments: ${describe(dropped)}.`),
    refused.length > 0 &&
      note("missing", path, `The preview refuses it until you correct these in the program: ${describe(refused)}.`),
    audit?.state === "unbuilt" && note("changed", path, "The table is not built on the server. A rollout builds it."),
    isNormalized &&
      note("changed", path, "A rollout corrects its spaces, line ends or byte order marks, which can change lookups."),
  ];
  return { content, contentNotes: contentNotes.filter((one) => typeof one === "object") };
}

function toCarriedFile({ path, references, table }: NamedFile, found: ReadFile, content: string): CarriedFile {
  const whyMoved = findWhyMoved(path, found);
  const isSecret = isSecretFile(references, found, content);
  const isRetyped = isBuiltType(table?.type) && references.some(({ parameter }) => parameter === sniParameter);
  // The mode must now do what the folder did. Postfix may still have to open the file.
  const isExposed = isSecret && found.isHidden && (found.mode & 0o004) !== 0;
  return {
    path,
    content,
    type: isRetyped ? "texthash" : table?.type,
    owner: found.owner,
    group: isExposed ? "postfix" : found.group,
    mode: isExposed ? (found.mode & 0o700) | 0o040 : found.mode,
    isSecret,
    whyMoved,
    isRetyped,
    namesFiles: references.some(
      ({ format, parameter }) => format !== undefined && format !== "text" && !parameter.endsWith("_password_maps"),
    ),
  };
}

function findWhyMoved(path: string, { isLinked }: ReadFile): string | undefined {
  if (isLinked) return "a rollout does not write through a symbolic link";
  const folder = posix.dirname(path);
  return existingFolders.includes(folder) ? undefined : `a new node may lack ${folder}`;
}

/** Returns the largest secret files, without which the others fit into a stack's configuration. */
function findSurplusSecrets(files: readonly CarriedFile[]): CarriedFile[] {
  // Pulumi's JSON writes "<", ">" and "&" with six characters.
  const sizeOf = ({ content }: CarriedFile): number =>
    Buffer.byteLength(JSON.stringify(content).replace(/[<>&]/g, "\\u0000"));
  let total = 0;
  return files
    .filter(({ isSecret }) => isSecret)
    .sort((a, b) => sizeOf(a) - sizeOf(b))
    .filter((file) => (total += sizeOf(file)) > maxSecretBytes);
}
