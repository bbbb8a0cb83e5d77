/** Clears the failures that Pacemaker has recorded for a resource. */
import { clonedPrimitives } from "../model/cib";
import { withNodeFailover, runClusterCommand } from "../nodes/nodeSet";
import { observeRecent, type ClusterReader } from "./cibReader";
import { awaitSettledUnits } from "../systemd/settledUnits";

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
  const { cib, status } = await observeRecent(session);
  const primitive = cib.primitives.get(id);
  // Without --force, cleaning up a group member cleans up the whole group, which could then move back to a node where
  // another member has failed.
  const isGroupMember = primitive?.group !== undefined && primitive.parent === undefined;
  // Without --force, `crm_resource --refresh` deletes a clone's operation history once for each instance. Pacemaker may
  // already be starting the resource when a later deletion arrives, and that start then fails.
  const isForced = isGroupMember || verb === "--refresh";
  const ids = isForced ? [id] : clonedPrimitives(cib, primitive?.group ?? id);
  await awaitSettledUnits(session, status, ({ nodes, failures }) =>
    ids
      .flatMap((one) => nodes.map(({ name }) => ({ id: one, node: name })))
      .filter((one) => node === undefined || one.node === node)
      // A cleanup leaves the history alone on a node where it has no failure.
      .filter(
        (one) =>
          verb === "--refresh" || failures.some((failure) => failure.resource === one.id && failure.node === one.node),
      ),
  );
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
