/** What goes with a resource: what names it, and the group that it leaves empty. */
import { PacemakerError } from "../common/errors";
import type { Cib, Constraint } from "../model/cib";
import { isHold } from "../model/constraints";
import { deferredConstraints } from "../model/holds";
import { directResourceIds } from "../model/references";
import type { PcsCommand } from "../pcs/commands";
import { removeFromTagsCommands, tagsEmptiedBy } from "../model/removal";
import { isDisabled } from "../model/staging";
import type { ClusterSession } from "../session/clusterSession";

/** The constraints that pcs takes away with what they name; of one with sets, it takes that out of the set alone. */
export const goingWith = (cib: Cib, ids: readonly string[]): Constraint[] =>
  cib.constraints.filter(({ element }) => {
    const hasSets = element.children.some(
      ({ name }) => name === "resource_set",
    );
    return (
      !hasSets && directResourceIds(element).some((one) => ids.includes(one))
    );
  });

/** A test for the constraints that are meant to be removed with their resources: holds, and those that Pulumi has deleted. */
export function leftToResources(
  session: ClusterSession,
  cib: Cib,
): (constraint: string) => boolean {
  const deferred = deferredConstraints(cib);
  return (id) =>
    isHold(id) ||
    deferred.has(id) ||
    session.journal.removed.deferredConstraints.has(id);
}

/**
 * Says which constraints, tags and ACL roles name a resource that is about to go. The configuration would be invalid with them, so
 * they go with it: pcs removes constraints, `leaveTags` the rest.
 */
export function warnOfReferences(
  session: ClusterSession,
  cib: Cib,
  id: string,
): void {
  const going = [id, ...tagsEmptiedBy(cib, id)];
  const isLeft = leftToResources(session, cib);
  const back = session.journal.replacements.sameId.has(id)
    ? goingWith(cib, [id])
    : [];
  const named = cib.references.filter(
    (one) =>
      one.resources.some((each) => going.includes(each)) &&
      !isLeft(one.id) &&
      !back.some((constraint) => constraint.id === one.id),
  );
  if (named.length > 0)
    session.reporter.warn(
      id,
      `is named by ${named.map((one) => `the ${one.kind} ${one.id}`).join(", ")}: ` +
        `constraints on it and permissions for it are removed with it, and tags no longer name it.`,
    );
}

/** The group that loses its last member. pcs takes it away then, and all that was said about it. */
export function emptiedGroup(cib: Cib, leaving: readonly string[]) {
  const group = cib.groups.get(cib.primitives.get(leaving[0]!)?.group ?? "");
  return group?.members.every((member) => leaving.includes(member))
    ? group
    : undefined;
}

export function warnOfEmptied(
  session: ClusterSession,
  cib: Cib,
  leaving: readonly string[],
): void {
  const group = emptiedGroup(cib, leaving);
  if (!group) return;
  warnOfReferences(session, cib, group.id);
  const meta = Object.entries(group.meta).map(
    ([name, value]) => `${name}=${value}`,
  );
  session.reporter.warn(
    group.id,
    `goes with its last member ${leaving.join(", ")}` +
      `${meta.length > 0 ? `, and so do its meta attributes (${meta.join(", ")}), but for those that a program declares` : ""}.`,
  );
}

/** A new group of the same name would start what an operator has stopped. */
export function refuseEmptied(cib: Cib, leaving: readonly string[]): void {
  const group = emptiedGroup(cib, leaving);
  if (group && isDisabled(group))
    throw new PacemakerError(
      "conflict",
      `${group.id} is disabled by an operator (target-role=Stopped), and would be lost with its last member ` +
        `${leaving.join(", ")}. Nothing was changed. "pcs resource enable ${group.id}" ends it; or disable the member ` +
        `that takes its place.`,
    );
}

export function emptyGroup(cib: Cib, leaving: readonly string[]): PcsCommand[] {
  const group = emptiedGroup(cib, leaving);
  return group ? removeFromTagsCommands(cib, group.id) : [];
}
