/** Reasons to update a resource that its inputs do not show. `diff` and `update` must agree on them. */
import { hasMoved } from "../waits/activeNode";
import type { Inputs } from "../manifest/inputs";
import type { ClusterSession } from "../session/clusterSession";
import { referenceNames, type ResourceType } from "../lifecycle/resourceType";

/** Whether another change in this run has damaged the object, or has left a stopped resource that waits for it. */
export function needsReconcile(session: ClusterSession, type: ResourceType, inputs: Inputs): boolean {
  return (
    session.journal.updates.isDirty(referenceNames(type, inputs)) || type.blocksStart?.({ session, inputs }) === true
  );
}

/** Whether this run has seen the resource on another node than its `activeNode` output. It does not query the cluster. */
export function hasStaleActiveNode(session: ClusterSession, type: ResourceType, state: Inputs): boolean {
  const resources = type.placedResources(state);
  const node = state.activeNode as string | undefined;
  return resources.length > 0 && hasMoved(session, { id: state.resourceId, resources, node });
}
