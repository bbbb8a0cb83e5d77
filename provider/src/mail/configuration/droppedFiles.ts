/** Deletes the tables and files that have left a Postfix configuration with `undoRemoved`. */
import { copyFolder, keepCopies } from "../../engine/files/copies";
import { deleteFilesOnAllNodes } from "../../engine/files/delete";
import type { FilesNode } from "../../engine/files/inspect";
import { postfixFilePaths } from "./model/desiredFiles";
import { findDroppedFiles } from "./model/formerSettings";
import { builtTableExtensions } from "./model/maps";
import { findTableUses } from "./model/tableUses";
import { findForeignFiles } from "../../resources/files/foreignContent";
import type { DeclaredFiles } from "../../resources/files/rolloutPlan";

/** @param nodes as they were before the rollout */
export async function deleteDroppedFiles(
  { session, resource, wanted }: Pick<DeclaredFiles, "session" | "resource" | "wanted">,
  folder: string,
  nodes: readonly FilesNode[],
): Promise<void> {
  const { main, master } = postfixFilePaths(folder);
  const ofOthers = session.program.checkedResources().flatMap(({ type, inputs }) => type.providedFiles?.(inputs) ?? []);
  const dropped = nodes.flatMap((at) => {
    const { files } = wanted(at);
    const textOf = (wantedPath: string): string => files.find(({ path }) => path === wantedPath)!.content;
    const uses = findTableUses(textOf(main), textOf(master), { config_directory: folder });
    return findDroppedFiles(at.inspection.files[main]!.text!, textOf(main))
      .filter(({ path }) => !ofOthers.includes(path))
      .map(({ path, wasPresent }) => ({ path, stays: wasPresent || uses.some((use) => use.path === path) }));
  });
  const kept = new Set(dropped.filter(({ stays }) => stays).map(({ path }) => path));
  const sources = [...new Set(dropped.map(({ path }) => path))].filter((path) => !kept.has(path));
  if (kept.size > 0)
    session.reporter.warn(
      resource,
      `These files stay as the program last declared them, because a setting names them or a node had them before: ` +
        `${[...kept].join(", ")}. ${copyFolder} has what they have replaced.`,
    );
  if (sources.length === 0) return;
  const declared = wanted(nodes[0]!);
  const inUse = [...declared.files.map(({ path }) => path), ...declared.builds.map(({ makes }) => makes)];
  await deleteFilesOnAllNodes(session, resource, {
    paths: sources
      .flatMap((path) => [path, ...builtTableExtensions.map((extension) => path + extension)])
      .filter((path) => !inUse.includes(path)),
    folders: [],
    activate: [],
    // A node that is down keeps its records until its own rollout.
    isRepeated: true,
    beforeDelete(found) {
      const foreign = found.map((at) => findForeignFiles(at, sources, { files: [], builds: [] }, undefined));
      return keepCopies(session.reporter, resource, foreign);
    },
  });
}
