/** Finds the location and ticket constraints on a resource through an index, without scanning all constraints. */
import { indexBy, type Lookup } from "./lookup";
import { resolveResourceIds, resolvedChildren, type Placement } from "./placement";
import { children, type XmlElement } from "./xml";

export interface SetMember {
  readonly id: string;
  readonly role?: string;
}

/** Returns the references in a resource set, each with the role of the set. */
export function setMembersOf(set: XmlElement): SetMember[] {
  const { role } = set.attributes;
  return children(set, "resource_ref").map(({ attributes }) => ({
    id: attributes.id ?? "",
    ...(role === undefined ? {} : { role }),
  }));
}

/** A location or ticket constraint. */
export interface IndexedConstraint {
  readonly constraint: XmlElement;
  /** Looks up the members of the constraint's sets by resource ID, with tags and templates resolved. */
  readonly members: Lookup<SetMember>;
}

/** The index key for constraints with an `rsc-pattern`. It is not a valid resource ID. */
const anyResource = "*";

/**
 * Returns the constraints that refer to a subject directly, by tag, by template or in a set, and all constraints with
 * an `rsc-pattern`.
 */
export function findConstraintsOn(
  placement: Placement,
  name: "rsc_location" | "rsc_ticket",
  subjects: readonly string[],
): IndexedConstraint[] {
  return placement
    .memo(
      indexConstraints,
      placement,
    )([...subjects, anyResource])
    .filter(({ constraint }) => constraint.name === name);
}

function indexConstraints(placement: Placement): Lookup<IndexedConstraint> {
  const membersIn = (constraint: XmlElement): SetMember[] =>
    resolvedChildren(placement, constraint, "resource_set").flatMap(setMembersOf);
  const resourcesOf = ({ id }: SetMember): string[] => resolveResourceIds(placement, id);
  const indexed = placement.constraints
    .filter(({ name }) => name === "rsc_location" || name === "rsc_ticket")
    .map((constraint) => ({ constraint, members: indexBy(membersIn(constraint), resourcesOf) }));
  return indexBy(indexed, ({ constraint }) => {
    const { rsc, "rsc-pattern": pattern } = constraint.attributes;
    return [
      ...(rsc === undefined ? [] : resolveResourceIds(placement, rsc)),
      ...(pattern === undefined ? [] : [anyResource]),
      ...membersIn(constraint).flatMap(resourcesOf),
    ];
  });
}

/** Whether "pcs resource ban" or "pcs resource move" created the constraint. Such constraints are often forgotten. */
export function isCliConstraint(id: string): boolean {
  return id.startsWith("cli-");
}
