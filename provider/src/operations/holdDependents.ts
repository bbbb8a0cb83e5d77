/**
 * Removing a resource from the CIB also removes the constraints that name it. This module keeps its dependents from
 * starting without it.
 */
import { clonedPrimitives } from "../model/cib";
import { holdBanningAllExcept, holdsIn, type NewHold } from "../model/holds";
import {
  isFalse,
  parsePlacement,
  resolveResourceIds,
} from "../model/placement";
import { infinityScore } from "../model/score";
import type { PcsCommand } from "../pcs/commands";
import {
  listColocations,
  listMandatoryOrders,
} from "../diagnosis/causes/dependencies";
import type { Observation } from "../cluster/cibReader";
import { removedWith } from "./restore";
import type { ClusterSession } from "../session/clusterSession";

/** A resource that cannot start, or cannot be promoted, without another one. */
interface Dependent {
  readonly resource: string;
  readonly role: "Promoted" | undefined;
  /** The constraint that says so. */
  readonly constraint: string;
}

/**
 * The holds to add in the transaction that removes a resource. Pacemaker has already stopped the dependents by then, so
 * the holds stop nothing. A dependent is held if it is about to be deleted too, or if the resource is being replaced.
 *
 * @param coming the ids of the objects that the same transaction writes
 */
export function holdDependents(
  session: ClusterSession,
  observation: Observation,
  id: string,
  coming: ReadonlySet<string>,
): PcsCommand[] {
  const { cib } = observation;
  const replacement = session.journal.replacements.plans.get(id);
  const deleting = new Set(
    holdsIn(cib)
      .filter(({ purpose }) => purpose === "deleting")
      .map(({ resource }) => resource),
  );
  if (!replacement && deleting.size === 0) return [];
  const removed = removedWith(session, cib, id);
  const holds = dependentsOf(observation, removed).flatMap(
    ({ resource, role, constraint }): NewHold[] => {
      const hold = { resource, role, cause: id };
      if (deleting.has(resource))
        return [{ ...hold, purpose: "deleting", constraint }];
      return (replacement?.constraintsToAwait(cib, resource, constraint) ?? [])
        .filter((awaited) => !coming.has(awaited))
        .map((awaited) => ({
          ...hold,
          purpose: "waiting",
          constraint: awaited,
        }));
    },
  );
  // Without its last member, the rest of a group would count as started.
  const group = cib.primitives.get(id)?.group;
  if (replacement?.isInSameGroup && group && !removed.includes(group))
    holds.push(
      ...dependentsOf(observation, [group], "by name").map(
        (dependent): NewHold => ({
          ...dependent,
          purpose: "waiting",
          cause: id,
        }),
      ),
    );
  // A colocation and an order between the same two resources can ask for the same hold.
  const unique = new Map(holds.map((hold) => [JSON.stringify(hold), hold]));
  return [...unique.values()].flatMap((hold) =>
    holdBanningAllExcept(cib, hold),
  );
}

/**
 * The dependents of the removed objects by mandatory colocations and orders.
 *
 * @param how "by name" leaves out the constraints that reach an object through a tag
 */
function dependentsOf(
  { cib, status }: Observation,
  removed: readonly string[],
  how: "by name" | "by name or tag" = "by name or tag",
): Dependent[] {
  const placement = parsePlacement(cib.text);
  const isRemoved = (id: string): boolean => removed.includes(id);
  const isActive = (id: string): boolean =>
    clonedPrimitives(cib, cib.clones.get(id)?.content ?? id).some(
      (primitive) => status.resources.get(primitive)?.active === true,
    );
  return (["start", "promote"] as const).flatMap((aim) =>
    [
      ...listColocations(placement, aim).filter(
        ({ score }) => score >= infinityScore,
      ),
      ...listMandatoryOrders(placement, aim).map(({ id, first, then }) => ({
        id,
        primary: first,
        dependent: then,
      })),
    ]
      .filter(({ primary }) =>
        how === "by name"
          ? isRemoved(primary)
          : resolveResourceIds(placement, primary).some(isRemoved),
      )
      .flatMap(({ id, dependent }) => {
        // An asymmetrical order lets a dependent that already runs keep running.
        const mayKeepRunning = isFalse(
          placement.byId.get(id)?.attributes.symmetrical,
        );
        return resolveResourceIds(placement, dependent)
          .filter((resource) => !isRemoved(resource))
          .filter((resource) => !(mayKeepRunning && isActive(resource)))
          .map((resource): Dependent => ({
            resource,
            role: aim === "promote" ? "Promoted" : undefined,
            constraint: id,
          }));
      }),
  );
}
