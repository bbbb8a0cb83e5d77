/** Finds the content that somebody has written on a node, and that a rollout would discard. */
import { PacemakerError } from "../../common/errors";
import { groupEntries } from "../../common/groups";
import type { FilesNode } from "../../engine/files/inspect";
import { digestOf, isPackageFile, maintainedTableHint } from "../../pacemaker/model/files";
import type { DesiredFiles } from "../../pacemaker/plan/files";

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
