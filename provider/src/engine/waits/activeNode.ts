/** Detects that the `activeNode` output in a resource's state is out of date. */
import type { ClusterStatus } from "../../pacemaker/model/status";
import type { ClusterSession } from "../session/clusterSession";

/** The location of a resource according to its Pulumi state. */
export interface StoredLocation {
  readonly id: string;
  /** The ids of the primitives: the resource itself, or the members of a group. */
  readonly resources: readonly string[];
  readonly node: string | undefined;
}

/**
 * Returns the node that runs those of the resources that are running, or undefined unless there is exactly one such
 * node.
 */
export function findActiveNode(
  { resources: statusById }: ClusterStatus,
  resources: readonly string[],
): string | undefined {
  const nodes = new Set(resources.flatMap((id) => statusById.get(id)?.nodes ?? []));
  return nodes.size === 1 ? [...nodes][0] : undefined;
}

/**
 * Whether the last cluster status that this session read contradicts the node in the resource's state. Does not query
 * the cluster, and returns false if no status has been read yet. If the resource has not moved, its node is recorded in
 * the journal, for the warning of a transaction that finds that node offline.
 */
export function hasMoved(session: ClusterSession, location: StoredLocation): boolean {
  const status = session.cibCache.lastStatus;
  const moved = status !== undefined && isStoredNodeStale(status, location);
  session.journal.checks.recordStoredActiveNode(location.id, moved ? undefined : location.node);
  return moved;
}

/** Whether the resources run on a node other than the stored one, or the stored node is offline. */
function isStoredNodeStale(status: ClusterStatus, { node, resources }: StoredLocation): boolean {
  const activeNode = findActiveNode(status, resources);
  if (activeNode !== undefined) return activeNode !== node;
  // Resources that run on no single node may just be restarting, so they count as moved only if their node is offline.
  return status.nodes.some(({ name, online }) => name === node && !online);
}
