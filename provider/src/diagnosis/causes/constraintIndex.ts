/** Finds the constraints that name a resource, without a scan of all constraints. */
import { indexBy, type Lookup } from "../../model/lookup";
import { resolve, type Placement } from "../../model/placement";
import { children, type XmlElement } from "../../model/xml";

export interface SetMember {
  readonly id: string;
  readonly role?: string;
}

/** The resource sets of a constraint, with `id-ref` resolved. */
export function setsOf(
  { byId }: Placement,
  constraint: XmlElement,
): XmlElement[] {
  return children(constraint, "resource_set").flatMap((set) => {
    const reference = set.attributes["id-ref"];
    return reference === undefined ? [set] : (byId.get(reference) ?? []);
  });
}

export function membersOf(set: XmlElement): SetMember[] {
  const { role } = set.attributes;
  return children(set, "resource_ref").map(({ attributes }) => ({
    id: attributes.id ?? "",
    ...(role === undefined ? {} : { role }),
  }));
}

/** A location or ticket constraint. */
export interface IndexedConstraint {
  readonly constraint: XmlElement;
  /** Finds the members of its sets by the resources that they stand for. */
  readonly members: Lookup<SetMember>;
}

/** No resource has this id. */
const anyResource = "*";

/** The constraints that name a subject directly, by a tag, by a template or in a set, and all that have a pattern. */
export function constraintsOn(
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
    setsOf(placement, constraint).flatMap(membersOf);
  const resourcesOf = ({ id }: SetMember): string[] => resolve(placement, id);
  const indexed = placement.constraints
    .filter(({ name }) => name === "rsc_location" || name === "rsc_ticket")
    .map((constraint) => ({
      constraint,
      members: indexBy(membersIn(constraint), resourcesOf),
    }));
  return indexBy(indexed, ({ constraint }) => {
    const { rsc, "rsc-pattern": pattern } = constraint.attributes;
    return [
      ...(rsc === undefined ? [] : resolve(placement, rsc)),
      ...(pattern === undefined ? [] : [anyResource]),
      ...membersIn(constraint).flatMap(resourcesOf),
    ];
  });
}

/** Whether "pcs resource ban" or "pcs resource move" created the constraint. Such constraints are often forgotten. */
export function isCliConstraint(id: string): boolean {
  return id.startsWith("cli-");
}
