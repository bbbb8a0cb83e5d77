/** Clears the failures that Pacemaker has recorded for a resource. */
import { withNodeFailover, runClusterCommand } from "./nodes/nodeSet";
import type { ClusterSession } from "../session/clusterSession";
import { observeRecent } from "./cibReader";

const crmResource = "/usr/sbin/crm_resource";

/** Clears the failures of a resource (`crm_resource --cleanup`) on one node or on all nodes. It is safe to repeat. */
export async function cleanUpResource(session: ClusterSession, id: string, node?: string): Promise<void> {
  const { cib } = await observeRecent(session);
  const primitive = cib.primitives.get(id);
  // Without --force, cleaning up a group member cleans up the whole group, which could then move back to a node where
  // another member has failed.
  const isGroupMember = primitive?.group !== undefined && primitive.parent === undefined;
  await withNodeFailover(session, (member) =>
    runClusterCommand(
      member,
      [
        ...[crmResource, "--cleanup", "--resource", id],
        ...(node === undefined ? [] : ["--node", node]),
        ...(isGroupMember ? ["--force"] : []),
      ],
      { reads: false },
    ),
  ).finally(() => session.cibCache.invalidate());
}
