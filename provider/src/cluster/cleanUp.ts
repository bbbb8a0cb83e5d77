/** Clears the failures that Pacemaker has recorded for a resource. */
import { withNodeFailover, runClusterCommand } from "./nodes/nodeSet";
import { observeRecent, type ClusterReader } from "./cibReader";

export const crmResource = "/usr/sbin/crm_resource";

/** Clears the failures of a resource (`crm_resource --cleanup`) on one node or on all nodes. It is safe to repeat. */
export function cleanUpResource(session: ClusterReader, id: string, node?: string): Promise<void> {
  return clearHistory(session, "--cleanup", id, node);
}

/** Like `cleanUpResource`, but Pacemaker probes the resource even if it knows of no failure. */
export function reprobeResource(session: ClusterReader, id: string, node?: string): Promise<void> {
  return clearHistory(session, "--refresh", id, node);
}

async function clearHistory(
  session: ClusterReader,
  verb: "--cleanup" | "--refresh",
  id: string,
  node: string | undefined,
): Promise<void> {
  const { cib } = await observeRecent(session);
  const primitive = cib.primitives.get(id);
  // Without --force, cleaning up a group member cleans up the whole group, which could then move back to a node where
  // another member has failed.
  const isGroupMember = primitive?.group !== undefined && primitive.parent === undefined;
  // Without --force, `crm_resource --refresh` deletes a clone's operation history once for each instance. Pacemaker may
  // already be starting the resource when a later deletion arrives, and that start then fails.
  const isForced = isGroupMember || verb === "--refresh";
  await withNodeFailover(session, (clusterNode) =>
    runClusterCommand(
      clusterNode,
      [
        crmResource,
        verb,
        "--resource",
        id,
        ...(node === undefined ? [] : ["--node", node]),
        ...(isForced ? ["--force"] : []),
      ],
      { reads: false },
    ),
  ).finally(() => session.cibCache.invalidate());
}
