/**
 * Finds the objects that are removed together with a resource: those that refer to it, and a group that it leaves
 * empty.
 */
import { PacemakerError } from "../../common/errors";
import type { Cib, Constraint } from "../../pacemaker/model/cib";
import { formatRedactedPairs } from "../../pacemaker/model/secrets";
import { isHold } from "../../pacemaker/model/constraints";
import { deferredConstraints } from "../../pacemaker/marks/holds";
import { directResourceIds } from "../../pacemaker/model/references";
import type { PcsCommand } from "../../pacemaker/pcs/commands";
import { removeFromTagsCommands, tagsEmptiedBy } from "../../pacemaker/model/removal";
import { isDisabled } from "../../pacemaker/marks/staged";
import type { ClusterSession } from "../session/clusterSession";

/**
 * Returns the constraints that pcs deletes together with the resources. Constraints with resource sets are not
 * included, because pcs only removes the resources from the sets.
 */
export const constraintsRemovedWith = (cib: Cib, ids: readonly string[]): Constraint[] =>
  cib.constraints.filter(({ element }) => {
    const hasSets = element.children.some(({ name }) => name === "resource_set");
    return !hasSets && directResourceIds(element).some((id) => ids.includes(id));
  });

/**
 * Returns a predicate for the constraints that are meant to be removed with their resources: our holds, and constraints
 * that Pulumi has deleted but whose removal was deferred.
 */
export function expectedRemovalPredicate(session: ClusterSession, cib: Cib): (constraint: string) => boolean {
  const deferred = deferredConstraints(cib);
  return (id) => isHold(id) || deferred.has(id) || session.journal.removed.isDeferred(id);
}

/**
 * Warns about the constraints, tags and ACL roles that refer to a resource that is about to be removed. Those
 * references are removed with it, because the CIB would otherwise be invalid.
 */
export function warnAboutLostReferences(session: ClusterSession, cib: Cib, id: string): void {
  const removedIds = [id, ...tagsEmptiedBy(cib, id)];
  const isExpectedRemoval = expectedRemovalPredicate(session, cib);
  const restoredLater = session.journal.replacements.returnsWithSameId(id) ? constraintsRemovedWith(cib, [id]) : [];
  const references = cib.references.filter(
    (reference) =>
      reference.resources.some((resource) => removedIds.includes(resource)) &&
      !isExpectedRemoval(reference.id) &&
      !restoredLater.some((constraint) => constraint.id === reference.id),
  );
  if (references.length > 0)
    session.reporter.warn(
      id,
      `is referenced by ${references.map((reference) => `the ${reference.kind} ${reference.id}`).join(", ")}: ` +
        `its constraints and ACL permissions are removed with it, and it is removed from tags.`,
    );
}

/**
 * Returns the group that becomes empty when the members leave, if any. pcs then deletes the group and its constraints.
 */
export function findEmptiedGroup(cib: Cib, leaving: readonly string[]) {
  const group = cib.groups.get(cib.primitives.get(leaving[0]!)?.group ?? "");
  return group?.members.every((member) => leaving.includes(member)) ? group : undefined;
}

/**
 * Warns if a group is removed with its last member, and lists the references and meta attributes that are lost with it.
 */
export function warnAboutEmptiedGroup(session: ClusterSession, cib: Cib, leaving: readonly string[]): void {
  const group = findEmptiedGroup(cib, leaving);
  if (!group) return;
  warnAboutLostReferences(session, cib, group.id);
  const meta = Object.entries(group.meta).map(([name, value]) => formatRedactedPairs({ [name]: value }));
  session.reporter.warn(
    group.id,
    `is removed together with its last member ${leaving.join(", ")}` +
      `${meta.length > 0 ? `. Its meta attributes (${meta.join(", ")}) are lost, except for those that a program declares` : ""}.`,
  );
}

/**
 * Throws if a disabled group would be removed with its last member. A new group with the same id would start the
 * resources that an operator has stopped.
 */
export function assertNoDisabledGroupEmptied(cib: Cib, leaving: readonly string[]): void {
  const group = findEmptiedGroup(cib, leaving);
  if (group && isDisabled(group))
    throw new PacemakerError(
      "conflict",
      `${group.id} is disabled by an operator (target-role=Stopped), and that setting would be lost when the group is removed with its last member ` +
        `${leaving.join(", ")}. Nothing was changed. Run "pcs resource enable ${group.id}" to enable the group, or disable the member ` +
        `that replaces it.`,
    );
}

/** Returns the commands that remove a group from its tags, if the leaving members are its last ones. */
export function untagEmptiedGroupCommands(cib: Cib, leaving: readonly string[]): PcsCommand[] {
  const group = findEmptiedGroup(cib, leaving);
  return group ? removeFromTagsCommands(cib, group.id) : [];
}
