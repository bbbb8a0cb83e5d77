/** Determines where a primitive really runs, and whether it is healthy. */
import { hostNodesOf, joinWithAnd } from "./causes/evidence";
import type { ClusterInspection } from "./inspectCluster";
import { isCloneOrBundle } from "../../pacemaker/model/inherited";
import { resourceAndAncestors } from "../../pacemaker/model/placement";
import { hasOperationInProgress, type ResourceStatus } from "../../pacemaker/model/status";
import type { Diagnostic } from "./diagnostic";

/** Returns the online nodes on which a primitive is active. A bundle's container counts as its host node. */
export function onlineLocationsOf({ evidence, status }: ClusterInspection, id: string): string[] {
  const isOnline = (name: string): boolean =>
    evidence.simulated.nodes.some((node) => node.name === name && node.online);
  const nodes = status.resources.get(id)?.nodes ?? [];
  const hosts = nodes.flatMap((node) => hostNodesOf(evidence, node));
  return [...new Set(hosts)].filter(isOnline).sort();
}

/** Diagnoses a primitive that is active only on offline nodes. Pacemaker counts it as active until they are fenced. */
export function diagnoseOnOfflineNode(inspection: ClusterInspection, id: string): Diagnostic | undefined {
  const nodes = inspection.status.resources.get(id)?.nodes ?? [];
  if (nodes.length === 0 || onlineLocationsOf(inspection, id).length > 0) return undefined;
  return {
    code: "on-offline-node",
    subject: id,
    nodes,
    text: `${id} is still considered active on ${joinWithAnd(nodes)}, which ${nodes.length > 1 ? "are" : "is"} offline`,
  };
}

/** Whether a primitive is active on an online node, and is not failed, blocked or wrongly active on several nodes. */
export function isRunningCorrectly(inspection: ClusterInspection, id: string): boolean {
  const resource = inspection.status.resources.get(id);
  return (
    resource?.active === true &&
    !resource.failed &&
    !resource.blocked &&
    diagnoseOnOfflineNode(inspection, id) === undefined &&
    !isMultipleActive(inspection, resource)
  );
}

/**
 * Whether a primitive is active on several nodes although it must run on only one, which endangers its address or data.
 * Clones, fencing devices and resources with an operation in progress do not count.
 */
export function isMultipleActive(inspection: ClusterInspection, resource: ResourceStatus): boolean {
  return (
    onlineLocationsOf(inspection, resource.id).length > 1 &&
    !hasOperationInProgress(resource) &&
    !resource.agent.startsWith("stonith:") &&
    !resourceAndAncestors(inspection.evidence.placement, resource.id).some(isCloneOrBundle)
  );
}
