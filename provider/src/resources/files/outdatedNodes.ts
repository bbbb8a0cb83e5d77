/** What the handlers of files record outside of the state: the marks in the CIB, and the revisions on the nodes. */
import { observeShared } from "../../pacemaker/cib/cibReader";
import {
  findOldRevisions,
  readRevisions,
  revisionPath,
  writeRevisionCommand,
} from "../../pacemaker/nodes/fileRevisions";
import { errorMessage } from "../../common/errors";
import { deleteFilesOnAllNodes } from "../../engine/files/delete";
import type { ClusterFileInspection, FilesNode } from "../../engine/files/inspect";
import { markOutdatedNodes, outdatedNodesOf } from "../../engine/files/marks";
import { runCensored } from "../../engine/files/script";
import { resourceIdOf, type FileSet } from "../../pacemaker/marks/outdated";
import { revisionFolder } from "../../pacemaker/model/files";
import { isClusterUnreachableError } from "../../inspect/preflight/preflight";
import type { ClusterSession } from "../../engine/session/clusterSession";

export interface RecordedFiles {
  readonly session: ClusterSession;
  readonly fileSet: FileSet;
  /** The package's own files get no revision, and only a node that is down is marked for them. */
  readonly isFromUser: boolean;
  /** For a Postfix configuration: the names of its `perNode` parameters. */
  readonly perNode?: readonly string[];
}

/** Returns the nodes outside of `connection.hosts`. Files without a known reader may be meant for the listed nodes only. */
export function findUnlistedNodes(
  { fileSet }: RecordedFiles,
  { nodes, down, status }: ClusterFileInspection,
): string[] {
  if (fileSet.readers.length === 0) return [];
  const listed = [...nodes.map(({ node }) => node), ...down];
  return (status?.nodes ?? []).flatMap(({ name, isRemote }) => (isRemote || listed.includes(name) ? [] : name));
}

/** Returns the marked nodes, or undefined if the cluster has no quorum. */
export async function readMarkedNodes(
  { session, fileSet }: RecordedFiles,
  { status }: ClusterFileInspection,
): Promise<string[] | undefined> {
  if (!status?.quorate) return undefined;
  return [...outdatedNodesOf((await observeShared(session)).cib, fileSet.key).keys()];
}

/** A node on which this fails keeps its earlier revision, for which `explain` and a refresh report it. */
export async function writeRevisions(
  { fileSet, isFromUser, perNode }: RecordedFiles,
  nodes: readonly FilesNode[],
): Promise<void> {
  if (!isFromUser) return;
  const argv = writeRevisionCommand(fileSet, Date.now(), perNode);
  await Promise.allSettled(nodes.map(({ target, node }) => runCensored(target, node, { files: [], argv })));
}

/** Returns the nodes that count as outdated by their mark or their revision, whatever files they have. */
export async function findNodesOnRecord(files: RecordedFiles, inspection: ClusterFileInspection): Promise<string[]> {
  const [marked = [], ...revisions] = await Promise.all([
    readMarkedNodes(files, inspection),
    ...(files.isFromUser ? inspection.nodes : []).map(({ target, node }) => readRevisions(target.host, node)),
  ]);
  const old = findOldRevisions(revisions.flat()).filter(({ key }) => key === files.fileSet.key);
  return [...marked, ...old.map(({ node }) => node)];
}

/** Removes the marks and the revisions of a deleted resource. A cluster that does not answer does not block the delete. */
export async function forgetFiles({ session, fileSet, isFromUser }: RecordedFiles): Promise<void> {
  const resource = resourceIdOf(fileSet);
  await markOutdatedNodes(session, fileSet, new Map()).catch((error: unknown) => {
    if (!isClusterUnreachableError(error)) throw error;
    session.reporter.warn(resource, `any marks of nodes without its files stay in the CIB: ${errorMessage(error)}`);
  });
  if (!isFromUser) return;
  const deletion = { paths: [revisionPath(fileSet.key)], folders: [revisionFolder], activate: [], isRepeated: true };
  await deleteFilesOnAllNodes(session, resource, deletion).catch((error: unknown) =>
    session.reporter.warn(resource, `${revisionPath(fileSet.key)} may stay on the nodes: ${errorMessage(error)}`),
  );
}
