/**
 * A resource that waits for a constraint starts with it. Where that could not be made, and is then taken out of the program, nobody would
 * start it: its state knows what the program had put on it.
 */
import { observeShared } from "../cluster/cibReader";
import { idsWaitingFor } from "../model/waitingMark";
import type { ClusterSession } from "../session/clusterSession";
import type { Properties, ResourceType } from "./resourceType";
import { declaredOn, isDeclared } from "../manifest/queries";

/** The id of a resource, and those of its members. */
export const idsOf = ({ resourceId, members }: Properties): string[] =>
  [resourceId, members].flat().filter((id) => typeof id === "string");

/** What the state keeps of it. */
export function waitsOf(
  session: ClusterSession,
  { traits }: ResourceType,
  inputs: Properties,
): Properties {
  const waits = traits.waitsForConstraints
    ? declaredOn(session.program, idsOf(inputs))
    : [];
  return waits.length > 0 ? { waits } : {};
}

/** The constraints and clones that the state lists for a resource, and that the program no longer puts on it. */
export function droppedConstraints(
  session: ClusterSession,
  { waits }: Properties,
  inputs: Properties,
): string[] {
  // A refresh asks as well, and runs no program: nobody has said what there is.
  if (
    !Array.isArray(waits) ||
    !isDeclared(session.program, String(inputs.resourceId))
  )
    return [];
  const declared = declaredOn(session.program, idsOf(inputs));
  return (waits as string[]).filter((id) => !declared.includes(id));
}

/**
 * Notes that a resource has to be started which waits for what the program puts on it no longer.
 *
 * @returns whether the state has something that the program does not put on it any more: it is asked about once
 */
export async function hasDroppedConstraints(
  session: ClusterSession,
  state: Properties,
  inputs: Properties,
): Promise<boolean> {
  if (!Array.isArray(state.waits)) return false;
  const ids = idsOf(inputs);
  const gone = droppedConstraints(session, state, inputs);
  if (gone.length === 0) return false;
  // Where nobody answers, that is said elsewhere.
  const seen = await observeShared(session).catch(() => undefined);
  const isWaiting = gone.some(
    (id) =>
      seen && idsWaitingFor(seen.cib, id).some((one) => ids.includes(one)),
  );
  if (isWaiting) session.journal.reconcile.dirty.add(String(inputs.resourceId));
  // In other languages nobody tells what the program puts on it: that is no change.
  return isWaiting || !session.program.isPartial;
}
