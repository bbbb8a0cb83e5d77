/**
 * A resource that is created stopped to wait for a constraint is started when that constraint is written. If the
 * constraint fails and is then removed from the program, nothing would start the resource. The state field `waits`
 * lists the declared constraints so that this case can be detected.
 */
import { observeShared } from "../../../pacemaker/cib/cibReader";
import type { Properties } from "../../manifest/inputs";
import type { TypeDescription } from "../../manifest/typeFacts";
import { idsWaitingFor } from "../../../pacemaker/marks/waiting";
import type { ClusterSession } from "../../session/clusterSession";

/** Returns the id of a resource and the ids of its members. */
export const resourceAndMemberIds = ({ resourceId, members }: Properties): string[] =>
  [resourceId, members].flat().filter((id) => typeof id === "string");

/**
 * Returns the state field `waits`, which lists the constraints and clones declared on the resource. Returns an empty
 * object if there are none.
 */
export function waitsField(session: ClusterSession, { traits }: TypeDescription, inputs: Properties): Properties {
  const waits = traits.waitsForConstraints ? session.program.declaredOn(resourceAndMemberIds(inputs)) : [];
  return waits.length > 0 ? { waits } : {};
}

/** The constraints and clones that the state lists for a resource, and that the program no longer puts on it. */
export function droppedConstraints(session: ClusterSession, { waits }: Properties, inputs: Properties): string[] {
  // A refresh also calls `diff`, but runs no program, so the declared constraints are not known.
  if (!Array.isArray(waits) || !session.program.isDeclared(String(inputs.resourceId))) return [];
  const declared = session.program.declaredOn(resourceAndMemberIds(inputs));
  return (waits as string[]).filter((id) => !declared.includes(id));
}

/**
 * Marks a resource dirty if it still waits for a constraint that the program has dropped, so that its update starts it.
 *
 * @returns whether the resource needs an update, to start it or to remove the dropped constraints from its state
 */
export async function hasDroppedConstraints(
  session: ClusterSession,
  state: Properties,
  inputs: Properties,
): Promise<boolean> {
  if (!Array.isArray(state.waits)) return false;
  const ids = resourceAndMemberIds(inputs);
  const dropped = droppedConstraints(session, state, inputs);
  if (dropped.length === 0) return false;
  // An unreachable cluster is reported by other checks.
  const observation = await observeShared(session).catch(() => undefined);
  const isWaiting = dropped.some(
    (id) => observation && idsWaitingFor(observation.cib, id).some((waitingId) => ids.includes(waitingId)),
  );
  if (isWaiting) session.journal.updates.markDirty([String(inputs.resourceId)]);
  // With the plugin for other languages, the program is only partly known, so a missing constraint alone is not a
  // change.
  return isWaiting || !session.program.isPartial();
}
