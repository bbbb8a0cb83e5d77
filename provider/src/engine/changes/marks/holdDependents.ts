/**
 * Removing a resource from the CIB also removes the constraints that name it. This module keeps its dependents from
 * starting without it.
 */
import type { Observation } from "../../../pacemaker/cib/cibReader";
import { clonedPrimitives } from "../../../pacemaker/model/cib";
import { holdBanningAllExcept, holdsIn, type NewHold } from "../../../pacemaker/marks/holds";
import { isFalse, parsePlacement, resolveResourceIds } from "../../../pacemaker/model/placement";
import { infinityScore } from "../../../pacemaker/model/values";
import type { PcsCommand } from "../../../pacemaker/pcs/commands";
import { listColocations, listMandatoryOrders } from "../../../inspect/diagnosis/causes/dependencies";
import { objectsRemovedWith } from "./restore";
import type { ClusterSession } from "../../session/clusterSession";

/** A resource that cannot start, or cannot be promoted, without another one. */
interface Dependent {
  readonly resource: string;
  readonly role: "Promoted" | undefined;
  /** The id of the constraint that creates the dependency. */
  readonly constraint: string;
}

/**
 * Returns the commands that hold the dependents of a resource, for the transaction that removes it. Pacemaker has
 * already stopped the dependents by then, so the holds stop nothing. A dependent is held if it is about to be deleted
 * too, or if the resource is being replaced.
 *
 * @param createdInBatch the ids of the objects that the same transaction creates
 */
export function holdDependents(
  session: ClusterSession,
  observation: Observation,
  id: string,
  createdInBatch: ReadonlySet<string>,
): PcsCommand[] {
  const { cib } = observation;
  const replacement = session.journal.replacements.planFor(id);
  const deleting = new Set(
    holdsIn(cib)
      .filter(({ purpose }) => purpose === "deleting")
      .map(({ resource }) => resource),
  );
  if (!replacement && deleting.size === 0) return [];
  const removed = objectsRemovedWith(session, cib, id);
  const holds = findDependents(observation, removed).flatMap(({ resource, role, constraint }): NewHold[] => {
    const hold = { resource, role, cause: id };
    if (deleting.has(resource)) return [{ ...hold, purpose: "deleting", constraint }];
    return (replacement?.constraintsToAwait(cib, resource, constraint) ?? [])
      .filter((awaited) => !createdInBatch.has(awaited))
      .map((awaited) => ({ ...hold, purpose: "waiting", constraint: awaited }));
  });
  // Also hold the group's dependents. Pacemaker would consider the group started without the member that is being
  // replaced.
  const group = cib.primitives.get(id)?.group;
  if (replacement?.isInSameGroup && group && !removed.includes(group))
    holds.push(
      ...findDependents(observation, [group], "by name").map((dependent): NewHold => ({
        ...dependent,
        purpose: "waiting",
        cause: id,
      })),
    );
  // A colocation and an order between the same two resources can ask for the same hold.
  const unique = new Map(holds.map((hold) => [JSON.stringify(hold), hold]));
  return [...unique.values()].flatMap((hold) => holdBanningAllExcept(cib, hold));
}

/**
 * Returns the resources that depend on the removed objects through mandatory colocation or order constraints.
 *
 * @param matching "by name" leaves out the constraints that refer to an object only through a tag
 */
function findDependents(
  { cib, status }: Observation,
  removed: readonly string[],
  matching: "by name" | "by name or tag" = "by name or tag",
): Dependent[] {
  const placement = parsePlacement(cib.text);
  const isRemoved = (id: string): boolean => removed.includes(id);
  const isActive = (id: string): boolean =>
    clonedPrimitives(cib, cib.clones.get(id)?.content ?? id).some(
      (primitive) => status.resources.get(primitive)?.active === true,
    );
  return (["start", "promote"] as const).flatMap((action) =>
    [
      ...listColocations(placement, action).filter(({ score }) => score >= infinityScore),
      ...listMandatoryOrders(placement, action).map(({ id, first, then }) => ({ id, primary: first, dependent: then })),
    ]
      .filter(({ primary }) =>
        matching === "by name" ? isRemoved(primary) : resolveResourceIds(placement, primary).some(isRemoved),
      )
      .flatMap(({ id, dependent }) => {
        // An asymmetrical order lets a dependent that already runs keep running.
        const mayKeepRunning = isFalse(placement.byId.get(id)?.attributes.symmetrical);
        return resolveResourceIds(placement, dependent)
          .filter((resource) => !isRemoved(resource))
          .filter((resource) => !(mayKeepRunning && isActive(resource)))
          .map((resource): Dependent => ({
            resource,
            role: action === "promote" ? "Promoted" : undefined,
            constraint: id,
          }));
      }),
  );
}
