/** Removes a constraint, or a resource from a constraint, without releasing a resource that is about to be deleted. */
import { constrainedObjects, holdInPlace } from "../../operations/holdInPlace";
import type { Observation } from "../../cluster/cibReader";
import type { Cib } from "../../model/cib";
import { holdsIn, holdsWaitingFor, removeHolds } from "../../model/holds";
import type { PcsCommand } from "../../pcs/commands";
import {
  constraintResourceIds,
  planConstraintDeletion,
  type DeclaredConstraint,
} from "../../plan/constraint";
import type { Fate, Ownership } from "./ownership";
import type { ClusterSession } from "../../session/clusterSession";
import { hasLeftProgram } from "../../manifest/queries";

export interface Removal {
  readonly commands: readonly PcsCommand[];
  /** Whether the constraint stays in the CIB, to be removed together with its resources. */
  readonly isDeferred: boolean;
  /** The resources for which it stays, although it is not known whether the run deletes them. */
  readonly uncertain: readonly string[];
}

/**
 * Plans the deletion of a constraint. It stays in the CIB if every resource that it restricts is being deleted, or may
 * be. Otherwise it is removed at once. In both cases, the named resources that are being deleted are held in place.
 */
export function planRemoval(
  observation: Observation,
  constraint: DeclaredConstraint,
  fateOf: (resource: string) => Fate,
): Removal {
  const { cib } = observation;
  const { id, kind } = constraint;
  const deleted = expandTags(cib, constraintResourceIds(constraint)).filter(
    (resource) => fateOf(resource) === "deleted",
  );
  const restricted = restrictedBy(constraint).filter((one) => cib.ids.has(one));
  const removal = planConstraintDeletion(cib, kind, id);
  const isDeferred =
    removal.length > 0 &&
    // Pulumi deletes a tag before its resources, and a tag cannot be deleted while a constraint names it.
    !constraintResourceIds(constraint).some((one) => isTag(cib, one)) &&
    restricted.every((resource) => fateOf(resource) !== "kept") &&
    !hasAddedMembers(cib, constraint);
  return {
    commands: [
      ...(isDeferred ? [] : removal),
      ...removeHolds(holdsWaitingFor(cib, id)),
      ...holdInPlace(observation, id, objectsOf(cib, deleted), isDeferred),
    ],
    isDeferred,
    uncertain: isDeferred
      ? restricted.filter((resource) => fateOf(resource) === "unknown")
      : [],
  };
}

/**
 * The changes to holds that go with writing a constraint. Resources that it no longer names, and that the program no
 * longer declares, are held until Pulumi deletes them at the end of the run. Resources that it names are released from
 * the holds of an earlier run that did not get to delete them.
 */
export function planHoldsOnWrite(
  session: ClusterSession,
  observation: Observation,
  constraint: DeclaredConstraint,
  { ownResources = [] }: Ownership = {},
): PcsCommand[] {
  const { cib } = observation;
  const holds = holdsIn(cib).filter(
    (hold) => hold.purpose === "deleting" && hold.constraint === constraint.id,
  );
  if (holds.length === 0 && ownResources.length === 0) return [];
  const named = objectsOf(cib, constraintResourceIds(constraint));
  const leaving = session.pulumi.isTargeted()
    ? []
    : ownResources.filter((resource) =>
        hasLeftProgram(session.program, resource),
      );
  return [
    ...removeHolds(holds.filter(({ resource }) => named.includes(resource))),
    ...holdInPlace(
      observation,
      constraint.id,
      objectsOf(cib, leaving).filter((one) => !named.includes(one)),
      false,
    ),
  ];
}

/** The named resources whose start or placement the constraint restricts. In a set, that can be any member. */
function restrictedBy(constraint: DeclaredConstraint): string[] {
  const { rsc, then } = constraint.attributes;
  const dependent = rsc ?? then;
  return dependent === undefined
    ? constraintResourceIds(constraint)
    : [dependent];
}

/** Whether somebody has added resources to its sets. Pacemaker's tools would leave the constraint behind for those. */
function hasAddedMembers(cib: Cib, constraint: DeclaredConstraint): boolean {
  const declared = objectsOf(cib, constraintResourceIds(constraint));
  const found = cib.references.find(({ id }) => id === constraint.id);
  return objectsOf(cib, found?.resources ?? []).some(
    (one) => !declared.includes(one),
  );
}

const isTag = (cib: Cib, id: string): boolean => cib.ids.get(id) === "tag";

function expandTags(cib: Cib, ids: readonly string[]): string[] {
  return ids.flatMap((id) =>
    isTag(cib, id)
      ? (cib.references.find((one) => one.id === id)?.resources ?? [])
      : [id],
  );
}

function objectsOf(cib: Cib, ids: readonly string[]): string[] {
  return [...new Set(ids.flatMap((id) => constrainedObjects(cib, id)))];
}
