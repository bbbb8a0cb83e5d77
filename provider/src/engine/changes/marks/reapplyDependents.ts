/**
 * Reapplies groups, clones and constraints that Pulumi skips because their inputs are unchanged. If they name a
 * resource by a plain string, Pulumi may diff them before it recreates that missing resource. The recreated resource
 * waits for them in the stopped state, and nothing else would start it.
 */
import { observeRecent } from "../../../pacemaker/cib/cibReader";
import type { Cib } from "../../../pacemaker/model/cib";
import { hasStagedMark } from "../../../pacemaker/marks/staged";
import { stagedMark } from "../../../pacemaker/model/markNames";
import type { ClusterSession } from "../../session/clusterSession";

/**
 * Reapplies the unchanged dependents that a stopped resource waits for, if all objects that they refer to exist.
 *
 * @returns true if that ended the wait. Otherwise a later operation of this run has to start the resource.
 */
export async function reapplyDependents(
  session: ClusterSession,
  { resourceId, group }: { readonly resourceId: string; readonly group?: string },
): Promise<boolean> {
  const { updates, removed } = session.journal;
  // Without unchanged dependents, as in a first deployment, the CIB need not be read.
  if (!updates.mayWaitForUnchanged(group)) return false;
  const { cib } = await observeRecent(session);
  const waitsFor = group === undefined ? awaitedIds(cib, resourceId) : [group];
  const ready = waitsFor.flatMap((id) => {
    const dependent = updates.unchangedDependent(id);
    const isReady =
      dependent?.referencedIds.some(
        (referencedId) => referencedId === resourceId || cib.ids.get(referencedId) === "tag",
      ) === true &&
      dependent.referencedIds.every((referencedId) => cib.ids.has(referencedId) && !removed.isDeleting(referencedId));
    return isReady ? [dependent] : [];
  });
  for (const dependent of ready) await dependent.reapply();
  return ready.length > 0 && awaitedIds((await observeRecent(session)).cib, resourceId).length === 0;
}

/**
 * Returns the ids in the `pulumi-staged` mark of a resource, or of a group's members. These are the objects that it
 * waits for.
 */
function awaitedIds(cib: Cib, id: string): string[] {
  const members = cib.groups.get(id)?.members ?? [id];
  const marks = members.flatMap((member) => {
    const primitive = cib.primitives.get(member);
    return primitive && hasStagedMark(primitive) ? primitive.meta[stagedMark]!.split(",") : [];
  });
  return [...new Set(marks)];
}
