/** Decides what the dependents of a replaced resource wait for, and ends holds that the program no longer calls for. */
import { transact } from "../cluster/transaction/transact";
import type { Cib } from "../model/cib";
import { deferredConstraints, holdsIn, removeHolds } from "../model/holds";
import { directResourceIds } from "../model/references";
import { deleteByXPath } from "../pcs/commands";
import { droppedConstraints, idsOf } from "./orphanedWaits";
import type { ClusterSession } from "../session/clusterSession";
import type { Properties } from "./resourceType";
import { declaredOn, isDeclared } from "../manifest/queries";

/**
 * Records that a resource is deleted in order to be replaced, so that its dependents are held until their constraints
 * are back. Each hold waits for a constraint that this run is certain to write or delete.
 *
 * @param next the inputs of the replacement
 */
export function holdDependentsOnReplace(
  session: ClusterSession,
  state: Properties,
  next: Properties,
): void {
  const id = String(state.resourceId);
  const stored: unknown[] = Array.isArray(state.waits) ? state.waits : [];
  const isInSameGroup = next.group === state.group;
  const constraintsToAwait = (
    cib: Cib,
    dependent: string,
    lost: string,
  ): string[] => {
    const found = cib.constraints.find((one) => one.id === lost);
    // A constraint without sets is restored with a resource of the same id, even if the program does not declare it.
    const isRestored =
      session.journal.replacements.sameId.has(id) &&
      isInSameGroup &&
      found !== undefined &&
      directResourceIds(found.element).length > 0;
    const declared = declaredOn(session.program, namesOf(cib, dependent));
    if (isRestored || declared.includes(lost)) return [lost];
    // With another id, the constraints made by "with" and "after" get other ids too.
    const missing = declared.filter((one) => !cib.ids.has(one));
    if (missing.length > 0) return missing;
    return stored.includes(lost) || isDeclared(session.program, lost)
      ? [lost]
      : [];
  };
  // A rollback removes the replacement again.
  for (const one of [id, String(next.resourceId)])
    session.journal.replacements.plans.set(one, {
      isInSameGroup,
      constraintsToAwait,
    });
}

/** The ids by which the program's constraints can name an object: the CIB names a clone in place of its content. */
function namesOf(cib: Cib, id: string): string[] {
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
  const own = [...idsOf(inputs), ...declaredOn(session.program, idsOf(inputs))];
  await transact(session, `release ${String(inputs.resourceId)}`, ({ cib }) => {
    const holds = holdsIn(cib).filter(
      ({ constraint, resource }) =>
        dropped.includes(constraint) && own.includes(resource),
    );
    const deferred = [...deferredConstraints(cib)].filter((id) =>
      holds.some(({ constraint }) => constraint === id),
    );
    return [
      ...removeHolds(holds),
      ...deferred.map((id) => deleteByXPath(`//constraints/*[@id="${id}"]`)),
    ];
  });
}
