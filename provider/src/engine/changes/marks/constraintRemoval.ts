/** Removes a constraint, or a resource from a constraint, without releasing a resource that is about to be deleted. */
import type { Observation } from "../../../pacemaker/cib/cibReader";
import { clonedPrimitives, type Cib } from "../../../pacemaker/model/cib";
import {
  holdsIn,
  holdsWaitingFor,
  removeHolds,
  holdBanningAllExcept,
  holdOnNode,
  type NewHold,
} from "../../../pacemaker/marks/holds";
import type { PcsCommand } from "../../../pacemaker/pcs/commands";
import {
  constraintResourceIds,
  planConstraintDeletion,
  type DeclaredConstraint,
} from "../../../pacemaker/plan/constraint";
import type { ClusterSession } from "../../session/clusterSession";
import { indexById } from "../../../pacemaker/model/lookup";
import type { Reference } from "../../../pacemaker/model/references";
import { isTrue } from "../../../pacemaker/model/placement";
import { findCloneInstances } from "../../waits/clone";

/** What the current run does with a resource. */
export type ResourceFate = "deleted" | "kept" | "unknown";

export interface ConstraintRemoval {
  readonly commands: readonly PcsCommand[];
  /** Whether the constraint stays in the CIB, to be removed together with its resources. */
  readonly isDeferred: boolean;
  /**
   * The resources for which the constraint stays in the CIB, although it is not known whether this run deletes them.
   */
  readonly uncertain: readonly string[];
}

/**
 * Plans the deletion of a constraint. It stays in the CIB if every resource that it restricts is being deleted, or may
 * be. Otherwise it is removed at once. In both cases, the named resources that are being deleted are held in place.
 */
export function planConstraintRemoval(
  observation: Observation,
  constraint: DeclaredConstraint,
  fateOf: (resource: string) => ResourceFate,
): ConstraintRemoval {
  const { cib } = observation;
  const { id, kind } = constraint;
  const deleted = expandTags(cib, constraintResourceIds(constraint)).filter(
    (resource) => fateOf(resource) === "deleted",
  );
  const restricted = restrictedResources(constraint).filter((resource) => cib.ids.has(resource));
  const deleteCommands = planConstraintDeletion(cib, kind, id);
  const isDeferred =
    deleteCommands.length > 0 &&
    // A constraint on a tag is deleted at once and never deferred. Pulumi deletes the tag before its resources, and
    // that fails while a constraint names the tag.
    !constraintResourceIds(constraint).some((resource) => isTag(cib, resource)) &&
    restricted.every((resource) => fateOf(resource) !== "kept") &&
    !hasAddedMembers(cib, constraint);
  return {
    commands: [
      ...(isDeferred ? [] : deleteCommands),
      ...removeHolds(holdsWaitingFor(cib, id)),
      ...holdInPlace(observation, id, allConstrainedObjects(cib, deleted), isDeferred),
    ],
    isDeferred,
    uncertain: isDeferred ? restricted.filter((resource) => fateOf(resource) === "unknown") : [],
  };
}

/**
 * Returns the changes to holds that accompany creating or updating a constraint. Resources that it no longer names, and
 * that the program no longer declares, are held in place until Pulumi deletes them at the end of the run. Resources
 * that it names are released from the holds of an earlier run that ended before it deleted them.
 */
export function planHoldsOnWrite(
  session: ClusterSession,
  observation: Observation,
  constraint: DeclaredConstraint,
  { ownResources = [] }: { readonly ownResources?: readonly string[] } = {},
): PcsCommand[] {
  const { cib } = observation;
  const holds = holdsIn(cib).filter((hold) => hold.purpose === "deleting" && hold.constraint === constraint.id);
  if (holds.length === 0 && ownResources.length === 0) return [];
  const referenced = allConstrainedObjects(cib, constraintResourceIds(constraint));
  const removedFromProgram = session.pulumi.isTargeted()
    ? []
    : ownResources.filter((resource) => session.program.hasDropped(resource));
  return [
    ...removeHolds(holds.filter(({ resource }) => referenced.includes(resource))),
    ...holdInPlace(
      observation,
      constraint.id,
      allConstrainedObjects(cib, removedFromProgram).filter((resource) => !referenced.includes(resource)),
      false,
    ),
  ];
}

/**
 * Returns the resources whose start or placement the constraint restricts. In a resource set, that can be any member.
 */
function restrictedResources(constraint: DeclaredConstraint): string[] {
  const { rsc, then } = constraint.attributes;
  const dependent = rsc ?? then;
  return dependent === undefined ? constraintResourceIds(constraint) : [dependent];
}

/**
 * Whether the constraint has resources in the CIB that the program did not declare. Pacemaker's tools would keep the
 * constraint for those resources when the declared resources are deleted.
 */
function hasAddedMembers(cib: Cib, constraint: DeclaredConstraint): boolean {
  const declared = allConstrainedObjects(cib, constraintResourceIds(constraint));
  const existing = cib.references.find(({ id }) => id === constraint.id);
  return allConstrainedObjects(cib, existing?.resources ?? []).some((resource) => !declared.includes(resource));
}

const isTag = (cib: Cib, id: string): boolean => cib.ids.get(id) === "tag";

function expandTags(cib: Cib, ids: readonly string[]): string[] {
  return ids.flatMap((id) =>
    isTag(cib, id) ? (cib.references.find((reference) => reference.id === id)?.resources ?? []) : [id],
  );
}

/** Returns the CIB objects that a constraint on these ids applies to, without duplicates. */
function allConstrainedObjects(cib: Cib, ids: readonly string[]): string[] {
  return [...new Set(ids.flatMap((id) => constrainedObjects(cib, id)))];
}

/**
 * Returns the commands that keep resources in their current state. A running resource gets a preference for its current
 * node, and a stopped one is banned from all nodes. The same applies to the promoted role of a clone.
 *
 * @param constraint the id of the constraint that Pulumi deletes, or that no longer names the resources
 * @param isConstraintKept whether that constraint stays in the CIB. If not, a clone gets no preference, which would not
 *   keep further instances from starting, and is banned from the nodes that have no instance instead.
 */
function holdInPlace(
  { cib, status }: Observation,
  constraint: string,
  resources: readonly string[],
  isConstraintKept: boolean,
): PcsCommand[] {
  return resources.flatMap((resource) => {
    const clone = cib.clones.get(resource);
    const primitives = clonedPrimitives(cib, clone?.content ?? resource);
    if (primitives.length === 0) return [];
    const keepOn = (hold: NewHold, nodes: readonly string[]): PcsCommand[] =>
      nodes.length === 0 || (clone && !isConstraintKept)
        ? holdBanningAllExcept(cib, hold, nodes)
        : nodes.flatMap((node) => holdOnNode(cib, hold, node));
    const hold: NewHold = { purpose: "deleting", constraint, resource };
    const activeNodes = primitives.flatMap((id) => status.resources.get(id)?.nodes ?? []);
    const { promotedNodes } = findCloneInstances(status, primitives);
    return [
      ...keepOn(hold, [...new Set(activeNodes)]),
      ...(isTrue(clone?.meta.promotable) ? keepOn({ ...hold, role: "Promoted" }, promotedNodes) : []),
    ];
  });
}

/**
 * Returns the objects that a constraint on this id applies to. A tag resolves to its resources, and a cloned resource
 * to its clone.
 */
function constrainedObjects(cib: Cib, id: string): string[] {
  const [tag] = cib.memo(indexById<Reference>, cib.references)([id]);
  if (tag?.kind === "tag") return tag.resources.flatMap((resource) => constrainedObjects(cib, resource));
  const { parent } = cib.primitives.get(id) ?? cib.groups.get(id) ?? {};
  const clone = cib.clones.get(parent?.id ?? "");
  return [clone?.content === id ? clone.id : id];
}
