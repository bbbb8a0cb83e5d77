/**
 * A change of the standby mode deletes a group or a clone. This moves the constraints and tags that name it to the
 * resource that takes its place, and refuses the change if that would alter their meaning.
 */
import { deferredConstraints } from "../marks/holds";
import { ownerOf, objectMark } from "../marks/owner";
import type { Cib, Constraint } from "../model/cib";
import { asTemporaryConstraint } from "../model/constraints";
import { hotStandbyCloneId } from "../model/hotStandby";
import { isFalse, parsePlacement } from "../model/placement";
import { mapResourceIds, type Reference } from "../model/references";
import { infinityScore, parseScore } from "../model/values";
import { renderXml } from "../model/xml";
import { replaceConstraint, writeTag, type PcsCommand } from "../pcs/commands";
import { assertNoProblems } from "./refusals";
import { untagCommand } from "./tag";

/** A group or clone that is deleted, and the member that takes its place. */
interface Succession {
  readonly from: string;
  readonly to: string;
  /** All members of the hot or cold standby. */
  readonly members: readonly string[];
  /** The package's own constraints between the members, which the change replaces. */
  readonly bindings: readonly Constraint[];
}

/**
 * Returns the commands that move the references from a group to its first address.
 *
 * @param singletons the members that will run on one node only
 * @throws PacemakerError (conflict) that lists the references that cannot be moved
 */
export function planCarryToAddress(cib: Cib, succession: Succession, singletons: readonly string[]): PcsCommand[] {
  const { from, to, members } = succession;
  const found = findReferences(cib, succession);
  const problems = found.constraints.flatMap(({ constraint, named }) => {
    if (named === from && isOfProgram(cib, constraint.id))
      return [describeDeclared("constraint", constraint.id, succession)];
    const reason = namesMember(cib, constraint, members) ?? findLostMeaning(cib, constraint, named, singletons);
    const advice = `make it name ${to} or ${members.at(-1)} in place of ${named}, or delete it`;
    return reason === undefined ? [] : [`the constraint ${constraint.id} ${reason}: ${advice}`];
  });
  assertNoProblems(`${from} cannot change to hot standby, which deletes the group`, [...found.problems, ...problems]);
  return moveReferences([{ from, to, ...found }]);
}

/**
 * Returns the commands that move the references from the clone of each service to that service.
 *
 * @param isDeclared whether the program declares a constraint. It names the service then, and is always moved.
 * @throws PacemakerError (conflict) that lists the references that cannot be moved
 */
export function planCarryToServices(
  cib: Cib,
  services: readonly string[],
  group: Pick<Succession, "members" | "bindings">,
  isDeclared: (id: string) => boolean,
): PcsCommand[] {
  const successions = services.map((to) => ({ ...group, from: hotStandbyCloneId(to), to }));
  const moves = successions.map((succession) => {
    const { from, to } = succession;
    const members = [...group.members, ...successions.map((one) => one.from).filter((id) => id !== from)];
    const found = findReferences(cib, succession);
    const conflicting = found.constraints.flatMap(({ constraint }) => {
      const reason = isDeclared(constraint.id) ? undefined : namesMember(cib, constraint, members);
      return reason === undefined ? [] : [{ id: constraint.id, reason }];
    });
    // One that a program has created and no longer declares goes with the clone.
    const problems = conflicting
      .filter(({ id }) => !isOfProgram(cib, id))
      .map(
        ({ id, reason }) => `the constraint ${id} ${reason}, and could contradict the order of the group: delete it`,
      );
    assertNoProblems(`${to} cannot leave the clone ${from}`, [...found.problems, ...problems]);
    const constraints = found.constraints.filter(
      ({ constraint }) => !conflicting.some(({ id }) => id === constraint.id),
    );
    return { from, to, ...found, constraints };
  });
  return moveReferences(moves);
}

/** Says what to do about a constraint or tag in which a program names the deleted group or clone. */
export const describeDeclared = (kind: string, id: string, { from, to }: Pick<Succession, "from" | "to">): string =>
  `the ${kind} ${id} belongs to a program: there, name ${to} in place of ${from} or remove the ${kind}, and run ` +
  `"pulumi up" before you make this change`;

const isOfProgram = (cib: Cib, id: string): boolean => ownerOf(cib, objectMark(id)) !== undefined;

interface Found {
  readonly tags: readonly Reference[];
  /** `named` is the group or clone, or a tag that has it. */
  readonly constraints: readonly { readonly constraint: Constraint; readonly named: string }[];
  /** One line for each reference that no change can move. */
  readonly problems: readonly string[];
}

function findReferences(cib: Cib, succession: Succession): Found {
  const { from, to, bindings } = succession;
  const naming = (kind: Reference["kind"], id: string): Reference[] =>
    cib.references.filter((one) => one.kind === kind && one.resources.includes(id));
  const tags = naming("tag", from);
  const constraints = [from, ...tags.map(({ id }) => id)]
    .flatMap((named) => {
      const ids = naming("constraint", named).map(({ id }) => id);
      return cib.constraints.filter(({ id }) => ids.includes(id)).map((constraint) => ({ constraint, named }));
    })
    .filter(
      ({ constraint }) =>
        !bindings.some(({ id }) => id === constraint.id) &&
        !deferredConstraints(cib).has(constraint.id) &&
        asTemporaryConstraint(constraint)?.by !== "provider",
    );
  // pcs finds a ban or a move by its id, which contains that of the group or clone.
  const moves = constraints.flatMap(({ constraint }) => {
    const end = constraint.id.includes(`-${from}`) ? asTemporaryConstraint(constraint)?.end : undefined;
    return end === undefined ? [] : [`the constraint ${constraint.id} is temporary: run "${end}" first`];
  });
  const problems = [
    ...moves,
    ...tags.filter(({ id }) => isOfProgram(cib, id)).map(({ id }) => describeDeclared("tag", id, succession)),
    ...naming("ACL role", from).map(
      ({ id }) => `the ACL role ${id} has a permission for ${from}: give it one for ${to} instead`,
    ),
  ];
  return { tags, constraints, problems };
}

/** A constraint may name several of the deleted clones, and is then written once. */
function moveReferences(moves: readonly (Found & Pick<Succession, "from" | "to">)[]): PcsCommand[] {
  const successors = new Map(moves.map(({ from, to }) => [from, to]));
  const constraints = moves.flatMap(({ from, constraints: found }) =>
    found.flatMap(({ constraint, named }) => (named === from ? [constraint] : [])),
  );
  return [
    ...[...new Set(constraints)].map(({ id, element }) =>
      replaceConstraint(id, renderXml(mapResourceIds(element, (name) => successors.get(name) ?? name))),
    ),
    // Add before removing, because an empty tag is invalid.
    ...moves.flatMap(({ from, to, tags }) => tags.flatMap(({ id }) => [writeTag(id, [to]), untagCommand(id, from)])),
  ];
}

/** Returns the reason if an order or a colocation would then be between two members, or between a member and itself. */
function namesMember(cib: Cib, { id, kind }: Constraint, members: readonly string[]): string | undefined {
  if (kind !== "order" && kind !== "colocation") return undefined;
  const member = cib.references.find((one) => one.id === id)?.resources.find((one) => members.includes(one));
  return member && `names ${member} too`;
}

/** Returns the reason if the constraint says something about the service that it would no longer say on the address. */
function findLostMeaning(
  cib: Cib,
  { kind, attributes, isPlain }: Constraint,
  named: string,
  singletons: readonly string[],
): string | undefined {
  switch (kind) {
    case "ticket":
      return undefined;
    case "location":
      if ((attributes["resource-discovery"] ?? "always") !== "always") return "limits where the service is probed";
      return isFalse(parsePlacement(cib.text).properties["symmetric-cluster"])
        ? "is what lets the service run, because symmetric-cluster is false"
        : undefined;
    case "colocation":
      if (!isPlain) return "has resource sets";
      return attributes.rsc === named && parseScore(attributes.score ?? "") === infinityScore
        ? `keeps the service with ${attributes["with-rsc"]}`
        : undefined;
    case "order":
      if (!isPlain) return "has resource sets";
      if (attributes.then === named) return `makes the service wait for ${attributes.first}`;
      // The address starts after the service, so whatever waits for the address waits for both.
      return (attributes["first-action"] ?? "start") === "start" && singletons.length === 1
        ? undefined
        : `makes ${attributes.then} wait for every member`;
  }
}
