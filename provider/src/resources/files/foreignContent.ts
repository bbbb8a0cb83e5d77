/** Tells the content that the package has written on a node from that of anybody else, which a rollout would discard. */
import { PacemakerError } from "../../common/errors";
import { groupEntries } from "../../common/groups";
import { copyFolder, type ForeignFiles } from "../../engine/files/copies";
import type { FilesNode } from "../../engine/files/inspect";
import {
  contentDigest,
  digestOf,
  isPackageFile,
  maintainedTableHint,
  type DesiredFile,
} from "../../pacemaker/model/files";
import type { DesiredFiles } from "../../pacemaker/plan/files";
import { withoutTemporarySettings } from "../../pacemaker/marks/temporarySettings";

/** What a resource declares. The files in `look.texts` are edited in place, so only a part of them is declared. */
interface Declaration {
  readonly wanted: (node: FilesNode) => DesiredFiles;
  readonly look: { readonly texts: readonly string[] };
}

/** Returns the files whose whole content the declaration has. */
function wholeFiles(declaration: Declaration | undefined, at: FilesNode): readonly DesiredFile[] {
  try {
    return declaration?.wanted(at).files.filter(({ path }) => !declaration.look.texts.includes(path)) ?? [];
  } catch (error) {
    // The earlier declaration may not fit a node that has joined since.
    if (error instanceof PacemakerError) return [];
    throw error;
  }
}

/**
 * Returns those of the paths whose content would be lost. Content is the package's own if the file carries its digest.
 * Earlier releases and some file systems leave no digest, so the content of the previous declaration counts too.
 *
 * @param desired the files that replace them. It is empty for a delete.
 */
export function findForeignFiles(
  at: FilesNode,
  paths: readonly string[],
  desired: DesiredFiles,
  previous: Declaration | undefined,
): ForeignFiles {
  const { files } = at.inspection;
  const before = wholeFiles(previous, at);
  const isKnown = (path: string): boolean => {
    const { sha256, written, text } = files[path] ?? {};
    if (sha256 === undefined) return false;
    const build = desired.builds.find(({ makes }) => makes === path);
    return (
      sha256 === written ||
      (text !== undefined && contentDigest(withoutTemporarySettings(text)) === written) ||
      [...desired.files, ...before].some((one) => one.path === path && sha256 === digestOf(one)) ||
      (build !== undefined && !build.isAltered && isKnown(build.from)) ||
      // A component of an earlier release may have installed this file through another resource.
      (isPackageFile(path) && written === undefined && !before.some((one) => one.path === path))
    );
  };
  return { at, paths: paths.filter((path) => files[path]?.sha256 !== undefined && !isKnown(path)) };
}

/** Returns what a preview says of the copies, if there will be any. */
export function describeCopies(nodes: readonly ForeignFiles[]): string | undefined {
  const entries = nodes
    .filter(({ paths }) => paths.length > 0)
    .map(({ at, paths }) => [paths.join(", "), at.node] as const);
  const parts = [...groupEntries(entries)].map(([paths, names]) => `${paths} on ${names.join(", ")}`);
  return parts.length === 0 ? undefined : `this change will first copy ${parts.join("; ")} to ${copyFolder}.`;
}

/** Returns the user's files that exist with other content than they should have, and the tables with other entries. */
export function findRewrittenPaths({ files, builds }: DesiredFiles, { inspection }: FilesNode): string[] {
  const found = (path: string): string | undefined => inspection.files[path]?.sha256;
  return [
    ...files.filter((file) => found(file.path) !== digestOf(file)).map(({ path }) => path),
    ...builds.filter(({ isAltered }) => isAltered).map(({ makes }) => makes),
  ].filter((path) => found(path) !== undefined && !isPackageFile(path));
}

/** Returns the sentences that follow the advice to restore the files of a node. */
export function describeRestoration(rewritten: readonly string[]): string {
  return rewritten.length === 0
    ? ""
    : ` That discards the present content of ${rewritten.join(", ")}. ${maintainedTableHint}.`;
}

/**
 * Returns the warning for a change that replaces files which are not as the last rollout has left them.
 *
 * @param nodes those that the last rollout has reached
 * @param wantedBefore the files of that rollout
 */
export function describeDiscardedContent(
  nodes: readonly { readonly target: FilesNode; readonly desired: DesiredFiles }[],
  wantedBefore: (node: FilesNode) => DesiredFiles,
): string | undefined {
  const discardedOn = ({ target, desired }: (typeof nodes)[number]): string[] => {
    const replaced = findRewrittenPaths(desired, target);
    try {
      return replaced.length === 0
        ? []
        : findRewrittenPaths(wantedBefore(target), target).filter((path) => replaced.includes(path));
    } catch (error) {
      // The earlier declaration may not fit a node that has joined since.
      if (error instanceof PacemakerError) return [];
      throw error;
    }
  };
  const nodesByPaths = groupEntries(nodes.map((one) => [discardedOn(one).join(", "), one.target.node]));
  const parts = [...nodesByPaths]
    .filter(([paths]) => paths !== "")
    .map(([paths, names]) => `${paths} on ${names.join(", ")}`);
  if (parts.length === 0) return undefined;
  return `this change discards what was changed outside of the program in ${parts.join("; ")}. ${maintainedTableHint}.`;
}
