/** The part that files and systemd units have in adding a node to a Cluster. See pacemaker/model/nodeSetup.ts. */
import { observeRecent, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { findNodeByName } from "../../pacemaker/nodes/nodeSet";
import { transact } from "../../pacemaker/transaction/transact";
import type { ClusterWriter } from "../../pacemaker/transaction/writer";
import { joiningBans, registerSetup, removeBans, unregisterSetup } from "../../pacemaker/model/nodeSetup";

/** Only a connection that comes from a Cluster takes part, so other programs leave no marks. */
const takesPart = ({ connection, isShadow }: ClusterReader): boolean =>
  connection.membershipId !== undefined && !isShadow;

/**
 * Registers a resource that has been applied, and removes its bans from the nodes that it has reached.
 *
 * @param resource the name of its type, a dash, and its id
 * @param pendingNodes the nodes that it has not set up
 */
export async function confirmNodeSetup(
  session: ClusterWriter,
  resource: string,
  pendingNodes: readonly string[],
): Promise<void> {
  if (!takesPart(session)) return;
  const waiting = joiningBans((await observeRecent(session)).cib).filter(
    ({ awaited, node }) => awaited === resource && !pendingNodes.includes(node),
  );
  // The connection of another stack may not list the new node yet.
  const reached = await Promise.all(waiting.map(({ node }) => findNodeByName(session, node)));
  await transact(session, resource, ({ cib }) => [
    ...registerSetup(cib, resource),
    ...removeBans(waiting.filter(({ id }, index) => reached[index] && cib.ids.has(id))),
  ]);
}

/** Unregisters a deleted resource, so that no node waits for it. */
export async function withdrawNodeSetup(session: ClusterWriter, resource: string): Promise<void> {
  if (!takesPart(session)) return;
  await transact(session, `delete ${resource}`, ({ cib }) => [
    ...unregisterSetup(cib, resource),
    ...removeBans(joiningBans(cib).filter(({ awaited }) => awaited === resource)),
  ]);
}
