/** Tells the content that the package has written on a node from that of anybody else. */
import { PacemakerError } from "../../common/errors";
import { groupEntries } from "../../common/groups";
import { copyFolder, type ForeignFiles } from "../../engine/files/copies";
import type { FilesNode } from "../../engine/files/inspect";
import { contentDigest, digestOf, isPackageFile, type DesiredFile } from "../../pacemaker/model/files";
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
