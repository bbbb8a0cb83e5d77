/** Where something is active, as somebody on call means it. */
import { hostsOf, listed } from "./causes/evidence";
import type { Situation } from "./inspectCluster";
import { isClone } from "../model/inherited";
import { chainOf } from "../model/placement";
import { isUnderWay, type ResourceStatus } from "../model/status";
import type { Diagnostic } from "./diagnostic";

/** The nodes on which a primitive is active, without those that are offline. */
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
  situation: Situation,
  id: string,
): Diagnostic | undefined {
  const nodes = situation.status.resources.get(id)?.nodes ?? [];
  if (nodes.length === 0 || placesOf(situation, id).length > 0)
    return undefined;
  return {
    code: "on-offline-node",
    subject: id,
    nodes,
    text: `${id} counts as active on ${listed(nodes)}, which ${nodes.length > 1 ? "are" : "is"} offline`,
  };
}

/** Whether a primitive runs as it should. */
export function isUp(situation: Situation, id: string): boolean {
  const found = situation.status.resources.get(id);
  return (
    found?.active === true &&
    !found.failed &&
    !found.blocked &&
    lostWith(situation, id) === undefined &&
    !isDoubled(situation, found)
  );
}

/** Whether it is active on several nodes, and is to be on one: an address, or data, would suffer. */
export function isDoubled(
  situation: Situation,
  found: ResourceStatus,
): boolean {
  return (
    placesOf(situation, found.id).length > 1 &&
    !isUnderWay(found) &&
    !found.agent.startsWith("stonith:") &&
    !chainOf(situation.evidence.placement, found.id).some(isClone)
  );
}
