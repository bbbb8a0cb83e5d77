/** Deletes files from every node. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { PacemakerError } from "../../common/errors";
import { isPackageFile } from "../../pacemaker/model/files";
import { inspectFilesOnAllNodes, type FilesNode } from "./inspect";
import { formatFailedCommands } from "./rollout";
import { deleteFiles } from "./script";

export interface FileDeletion {
  readonly paths: readonly string[];
  /** Folders that are removed too, if they are empty afterwards. */
  readonly folders: readonly string[];
  /** Commands that run on each node where a file was deleted. */
  readonly activate: readonly (readonly string[])[];
  /** Whether a later run deletes the files of the nodes that are not reached now. */
  readonly isRepeated?: boolean;
  /** Gets the nodes with the state of the files before any is deleted. It throws if they must stay. */
  readonly beforeDelete?: (nodes: readonly FilesNode[]) => Promise<void>;
}

/**
 * Deletes the files on every reachable node. A node that is down keeps its files, and a warning lists them.
 *
 * @throws PacemakerError if a file could not be deleted, or a command failed.
 */
export async function deleteFilesOnAllNodes(
  session: NodeClient,
  resource: string,
  { beforeDelete, ...deletion }: FileDeletion,
): Promise<void> {
  const { nodes, down, unlisted } = await inspectFilesOnAllNodes(session, resource, undefined, {
    paths: beforeDelete ? deletion.paths : [],
    texts: [],
    owners: [],
    reports: [],
  });
  await beforeDelete?.(nodes);
  for (const { target, node } of nodes) {
    const failed = await deleteFiles(target, node, { ...deletion, files: [] });
    if (failed.length > 0)
      throw new PacemakerError(
        "cluster",
        `${resource}: its files were deleted on ${node}, but then a command failed there:\n${formatFailedCommands(failed)}`,
        target.host.address,
      );
  }
  if (deletion.isRepeated) return;
  if (down.length > 0 && deletion.paths.length > 0)
    session.reporter.warn(
      resource,
      `${down.join(", ")} is down, so these files remain there: ${deletion.paths.join(", ")}. Delete them there manually.`,
    );
  if (unlisted.length > 0 && deletion.paths.some(isPackageFile))
    session.reporter.warn(
      resource,
      `${unlisted.join(", ")} is not among connection.hosts. If an earlier run has installed these files there, delete them manually: ${deletion.paths.join(", ")}.`,
    );
}
