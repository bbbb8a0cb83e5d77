/** Decides what the dependents of a replaced resource wait for, and ends holds that the program no longer calls for. */
import { transact } from "../../../pacemaker/transaction/transact";
import type { Properties } from "../../manifest/inputs";
import type { Cib } from "../../../pacemaker/model/cib";
import { deferredConstraints, holdsIn, removeHolds } from "../../../pacemaker/marks/holds";
import { directResourceIds } from "../../../pacemaker/model/references";
import { deleteByXPath } from "../../../pacemaker/pcs/commands";
import { droppedConstraints, resourceAndMemberIds } from "./startBlockers";
import type { ClusterSession } from "../../session/clusterSession";

/**
 * Records that a resource is deleted in order to be replaced, so that its dependents are held until their constraints
 * are back. Each hold waits for a constraint that this run is certain to write or delete.
 *
 * @param next the inputs of the replacement
 */
export function holdDependentsOnReplace(session: ClusterSession, state: Properties, next: Properties): void {
  const id = String(state.resourceId);
  const stored: unknown[] = Array.isArray(state.waits) ? state.waits : [];
  const isInSameGroup = next.group === state.group;
  const constraintsToAwait = (cib: Cib, dependent: string, lostId: string): string[] => {
    const constraint = cib.constraints.find((candidate) => candidate.id === lostId);
    // A constraint without sets is restored with a resource of the same id, even if the program does not declare it.
    const isRestored =
      session.journal.replacements.returnsWithSameId(id) &&
      isInSameGroup &&
      constraint !== undefined &&
      directResourceIds(constraint.element).length > 0;
    const declared = session.program.declaredOn(referableIds(cib, dependent));
    if (isRestored || declared.includes(lostId)) return [lostId];
    // With another id, the constraints made by "with" and "after" get other ids too.
    const missing = declared.filter((constraintId) => !cib.ids.has(constraintId));
    if (missing.length > 0) return missing;
    return stored.includes(lostId) || session.program.isDeclared(lostId) ? [lostId] : [];
  };
  session.journal.replacements.beginDelete(id, String(next.resourceId), { isInSameGroup, constraintsToAwait });
}

/** The ids by which the program's constraints can name an object: the CIB names a clone in place of its content. */
function referableIds(cib: Cib, id: string): string[] {
  const content = cib.clones.get(id)?.content;
  return content === undefined ? [id] : [id, content];
}

/**
 * Ends the holds on a resource for constraints that the program no longer puts on it. An interrupted run leaves such
 * holds, and the constraints whose removal it deferred, when the next program keeps the resource after all.
 */
export async function releaseDroppedHolds(
  session: ClusterSession,
  previous: Properties,
  inputs: Properties,
): Promise<void> {
  const dropped = droppedConstraints(session, previous, inputs);
  if (dropped.length === 0) return;
  const ownIds = [...resourceAndMemberIds(inputs), ...session.program.declaredOn(resourceAndMemberIds(inputs))];
  await transact(session, `release ${String(inputs.resourceId)}`, ({ cib }) => {
    const holds = holdsIn(cib).filter(
      ({ constraint, resource }) => dropped.includes(constraint) && ownIds.includes(resource),
    );
    const deferred = [...deferredConstraints(cib)].filter((id) => holds.some(({ constraint }) => constraint === id));
    return [...removeHolds(holds), ...deferred.map((id) => deleteByXPath(`//constraints/*[@id="${id}"]`))];
  });
}
