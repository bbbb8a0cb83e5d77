/**
 * A resource that waits for a constraint starts with it. Where that could not be made, and is then taken out of the program, nobody would
 * start it: its state knows what the program had put on it.
 */
import { noteWork } from "../operations/restore";
import { clusterOf, type Cluster } from "../cluster/nodes/nodeSet";
import { observeShared } from "../cluster/cibReader";
import type { Connection } from "../common/connection";
import { waitingOn } from "../model/waitingMark";
import type { Properties } from "./boundary";
import { holdsUnknown } from "./schema";
import { declaredOn, isDeclared, isPartly } from "../manifest/manifest";
import type { ProviderName } from "../sdk/providerText";

/** The id of a resource, and those of its members. */
export const idsOf = ({ resourceId, members }: Properties): string[] =>
  [resourceId, members].flat().filter((id) => typeof id === "string");

/** Those whose check tells what the program puts on them: see `waits` of their classes. */
const told: readonly ProviderName[] = [
  ...(["floatingIp", "primitive", "resourceGroup", "systemdResource"] as const),
  "stonithDevice",
];

/** What the state keeps of it. */
export function waitsOf(
  cluster: Cluster,
  kind: ProviderName,
  inputs: Properties,
): Properties {
  const waits = told.includes(kind) ? declaredOn(cluster, idsOf(inputs)) : [];
  return waits.length > 0 ? { waits } : {};
}

/** The constraints and clones that the state lists for a resource, and that the program no longer puts on it. */
export function droppedConstraints(
  cluster: Cluster,
  { waits }: Properties,
  inputs: Properties,
): string[] {
  // A refresh asks as well, and runs no program: nobody has said what there is.
  if (!Array.isArray(waits) || !isDeclared(cluster, String(inputs.resourceId)))
    return [];
  const declared = declaredOn(cluster, idsOf(inputs));
  return (waits as string[]).filter((id) => !declared.includes(id));
}

/**
 * Notes that a resource has to be started which waits for what the program puts on it no longer.
 *
 * @returns whether the state has something that the program does not put on it any more: it is asked about once
 */
export async function noteStranded(
  state: Properties,
  inputs: Properties,
): Promise<boolean> {
  if (!Array.isArray(state.waits) || holdsUnknown(inputs)) return false;
  const cluster = clusterOf(inputs.connection as Connection);
  const ids = idsOf(inputs);
  const gone = droppedConstraints(cluster, state, inputs);
  if (gone.length === 0) return false;
  // Where nobody answers, that is said elsewhere.
  const seen = await observeShared(cluster).catch(() => undefined);
  const isWaiting = gone.some(
    (id) => seen && waitingOn(seen.cib, id).some((one) => ids.includes(one)),
  );
  if (isWaiting) noteWork(cluster, String(inputs.resourceId));
  // In other languages nobody tells what the program puts on it: that is no change.
  return isWaiting || !isPartly(cluster);
}
