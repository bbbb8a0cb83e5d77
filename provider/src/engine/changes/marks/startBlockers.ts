/** A new resource is created stopped until the constraints and the clone that the program declares for it are in the CIB. */
import { withClone } from "../../manifest/queries";
import type { Cib } from "../../../pacemaker/model/cib";
import { isAwaitedObjectPresent } from "../../../pacemaker/marks/waiting";
import type { ClusterSession } from "../../session/clusterSession";
import { findRestorableConstraints } from "./restore";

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
