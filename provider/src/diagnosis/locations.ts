/** Determines where a primitive really runs, and whether it is healthy. */
import { hostsOf, listed } from "./causes/evidence";
import type { Situation } from "./inspectCluster";
import { isClone } from "../model/inherited";
import { chainOf } from "../model/placement";
import { isUnderWay, type ResourceStatus } from "../model/status";
import type { Diagnostic } from "./diagnostic";

/** Returns the online nodes on which a primitive is active. A bundle's container counts as its host node. */
export function placesOf(
  { evidence, status }: Situation,
  id: string,
): string[] {
  const isOnline = (name: string): boolean =>
    evidence.simulated.nodes.some((node) => node.name === name && node.online);
  const nodes = status.resources.get(id)?.nodes ?? [];
  const hosts = nodes.flatMap((node) => hostsOf(evidence, node));
  return [...new Set(hosts)].filter(isOnline).sort();
}

/** Diagnoses a primitive that is active only on offline nodes. Pacemaker counts it as active until they are fenced. */
export function lostWith(
  inspection: Situation,
  id: string,
): Diagnostic | undefined {
  const nodes = inspection.status.resources.get(id)?.nodes ?? [];
  if (nodes.length === 0 || placesOf(inspection, id).length > 0)
    return undefined;
  return {
    code: "on-offline-node",
    subject: id,
    nodes,
    text: `${id} counts as active on ${listed(nodes)}, which ${nodes.length > 1 ? "are" : "is"} offline`,
  };
}

/** Whether a primitive is active on an online node, and is not failed, blocked or wrongly active on several nodes. */
export function isUp(inspection: Situation, id: string): boolean {
  const resource = inspection.status.resources.get(id);
  return (
    resource?.active === true &&
    !resource.failed &&
    !resource.blocked &&
    lostWith(inspection, id) === undefined &&
    !isDoubled(inspection, resource)
  );
}

/**
 * Whether a primitive is active on several nodes although it must run on only one, which endangers its address or data.
 * Clones, fencing devices and resources with an operation in progress do not count.
 */
export function isDoubled(
  inspection: Situation,
  resource: ResourceStatus,
): boolean {
  return (
    placesOf(inspection, resource.id).length > 1 &&
    !isUnderWay(resource) &&
    !resource.agent.startsWith("stonith:") &&
    !chainOf(inspection.evidence.placement, resource.id).some(isClone)
  );
}
