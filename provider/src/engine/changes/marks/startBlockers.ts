/** A new resource is created stopped until the constraints and the clone that the program declares for it are in the CIB. */
import { withClone } from "../../manifest/queries";
import type { Cib } from "../../../pacemaker/model/cib";
import { isAwaitedObjectPresent, idsWaitingFor } from "../../../pacemaker/marks/waiting";
import type { ClusterSession } from "../../session/clusterSession";
import { findRestorableConstraints } from "./restore";
import { observeShared } from "../../../pacemaker/cib/cibReader";
import type { Properties } from "../../manifest/inputs";
import type { TypeDescription } from "../../manifest/typeFacts";

/**
 * Returns the constraints and clones that must be written before the resources may start. They are recorded in the
 * journal, so that their diffs report a change even if their inputs are the same.
 *
 * @param createdInBatch the ids that the same transaction creates, which block nothing
 */
export function recordStartBlockers(
  session: ClusterSession,
  cib: Cib,
  ids: readonly string[],
  createdInBatch: ReadonlySet<string>,
): string[] {
  const { removed, startBlockers } = session.journal;
  const restored = findRestorableConstraints(session, cib, ids, createdInBatch).map(({ id }) => id);
  const blockers = missingConstraints(session, cib, ids).filter(
    (id) =>
      !createdInBatch.has(id) &&
      !restored.includes(id) &&
      // Pulumi may already have found such a constraint and its tag unchanged, so nothing would write it again.
      !removed.wasLostWithTag(id),
  );
  startBlockers.recordMissing(blockers);
  return blockers;
}

/** Adds the clone and the start blockers to a primitive's declaration. A member has no blockers: its group starts it. */
export function withStartBlockers<Declared extends object>(
  session: ClusterSession,
  cib: Cib,
  { resourceId, group }: { resourceId: string; group?: string },
  declared: Declared,
  createdInBatch: ReadonlySet<string>,
): Declared & { readonly awaits: readonly string[]; readonly clone?: string } {
  return {
    ...withClone(session.program, cib, resourceId, declared),
    awaits: group === undefined ? recordStartBlockers(session, cib, [resourceId], createdInBatch) : [],
  };
}

/** Returns the declared constraints and clones of the resources that the CIB lacks, or that do not name them yet. */
function missingConstraints({ program }: ClusterSession, cib: Cib, ids: readonly string[]): string[] {
  const declared = program.declaredOn(ids);
  const isOurs = (id: string): boolean => ids.includes(id) || declared.includes(id);
  const namesResource = (named: string): boolean =>
    cib.ids.get(named) === "tag"
      ? cib.references.some(({ id, resources }) => id === named && resources.some(isOurs))
      : isOurs(named);
  return declared.filter((id) => !isAwaitedObjectPresent(cib, id, namesResource));
}

// A resource that is created stopped to wait for a constraint is started when that constraint is written. If the
// constraint fails and is then removed from the program, nothing would start the resource. The state field `waits`
// lists the declared constraints so that this case can be detected.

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
