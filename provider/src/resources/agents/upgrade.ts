/** What `SynchronizedFiles` does differently for the files of our agents. */
import { systemctl } from "../../pacemaker/systemd/inspect";
import { deleteFilesOnAllNodes } from "../../engine/files/delete";
import { inspectFilesOnAllNodes } from "../../engine/files/inspect";
import type { NodeRollout } from "../../engine/files/nodeRollout";
import { agentFolders, formerLibraryOf, isLauncher, launcherPath, packageOfLauncher, reprobeCommand } from "./files";
import type { ClusterSession } from "../../engine/session/clusterSession";

/**
 * Returns the command that probes those agents again that the cluster has, and whose launcher a node has just got. systemd
 * must learn of a new drop-in only if the stack runs already, because Pacemaker reloads it before a first start.
 */
export function reprobesOn({ at, paths }: NodeRollout, ids: readonly string[]): string[][] {
  const isNew = (path: string): boolean => paths.includes(path) || at.inspection.files[path]?.isUnfinished === true;
  const due = ids.filter((id) => at.resources.some((one) => one.id === id) && isNew(launcherPath(id)));
  const hasNewDropIn = paths.some((path) => path.startsWith("/etc/systemd/"));
  const isInUse = at.resources.some((one) => ids.includes(one.id));
  return [
    ...(hasNewDropIn && isInUse ? [[systemctl, "daemon-reload"]] : []),
    ...(due.length > 0 ? [reprobeCommand(due)] : []),
  ];
}

/**
 * Returns the launchers that a later resource has taken over, in an upgrade or for a new id. Pulumi creates that resource
 * before it deletes this one.
 */
export async function findInheritedLaunchers(
  session: ClusterSession,
  resource: string,
  files: Readonly<Record<string, { content: string }>>,
): Promise<string[]> {
  const paths = Object.keys(files).filter(isLauncher);
  if (paths.length === 0) return [];
  const request = { folders: agentFolders, paths, texts: paths, owners: [], reports: [] };
  const { nodes } = await inspectFilesOnAllNodes(session, resource, undefined, request);
  return paths.filter((path) =>
    nodes
      .map(({ inspection }) => packageOfLauncher(inspection.files[path]?.text))
      .some((found) => found !== undefined && found !== packageOfLauncher(files[path]!.content)),
  );
}

/** Removes the modules of release 0.3.0 and earlier. A node that is down loses them when it gets the new files. */
export function removeFormerLibraries(
  session: ClusterSession,
  resource: string,
  launchers: readonly string[],
): Promise<void> {
  const folders = launchers.map(formerLibraryOf);
  const paths = folders.map((folder) => `${folder}/__main__.py`);
  return deleteFilesOnAllNodes(session, resource, {
    paths,
    folders: [],
    activate: [["/bin/rm", "-rf", "--", ...folders]],
    isRepeated: true,
  });
}
