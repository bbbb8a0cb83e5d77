/** Finds the constraints, tags, ACL roles and fencing levels in a CIB that refer to resources by id. */
import { child, children, descendants, type XmlElement } from "./xml";

/**
 * A CIB object that refers to resources by id. A match by pattern does not count as a reference, because the pattern
 * stays valid when the resource is deleted.
 */
export interface Reference {
  readonly kind: "constraint" | "tag" | "ACL role" | "fencing level";
  readonly id: string;
  /** The ids of the primitives, groups, clones and tags that the object refers to. */
  readonly resources: readonly string[];
  /** For a location constraint with the score -INFINITY, the node from which it bans the resources. */
  readonly bannedFrom?: string;
  /**
   * For a fencing level, a name for messages, such as "level 1 of node-01". The level's id is generated, so users
   * seldom know it.
   */
  readonly displayName?: string;
}

/**
 * Returns all constraints, tags, ACL roles and fencing levels, each with the resources that it refers to.
 *
 * @param configuration the CIB's `<configuration>` element
 */
export function parseReferences(configuration: XmlElement): Reference[] {
  const sets = new Map(
    [...descendants(configuration)]
      .filter(({ name }) => name === "resource_set")
      .map((set) => [set.attributes.id ?? "", set]),
  );
  return [
    ...(child(configuration, "constraints")?.children ?? []).map((element) => constraintReference(element, sets)),
    ...children(child(configuration, "tags"), "tag").map(tagReference),
    ...children(child(configuration, "acls"), "acl_role").map(aclRoleReference),
    ...children(child(configuration, "fencing-topology"), "fencing-level").map(fencingLevelReference),
  ];
}

/** Returns the resource ids in the attributes of a constraint. Ids in its resource sets are not included. */
export function directResourceIds({ attributes }: Pick<XmlElement, "attributes">): string[] {
  return ["rsc", "with-rsc", "first", "then"].flatMap((name) => attributes[name] ?? []);
}

/**
 * Returns a copy of a constraint in which every resource id, including those in resource sets, is replaced by
 * `mapId(id)`.
 */
export function mapResourceIds(element: XmlElement, mapId: (id: string) => string): XmlElement {
  const idAttributes = element.name === "resource_ref" ? ["id"] : ["rsc", "with-rsc", "first", "then"];
  return {
    ...element,
    attributes: Object.fromEntries(
      Object.entries(element.attributes).map(([name, value]) => [
        name,
        idAttributes.includes(name) ? mapId(value) : value,
      ]),
    ),
    children: element.children.map((element) => mapResourceIds(element, mapId)),
  };
}

/** Converts a constraint to a `Reference`. `sets` has all resource sets by id, to resolve `id-ref` attributes. */
function constraintReference(element: XmlElement, sets: ReadonlyMap<string, XmlElement>): Reference {
  const { id = "", node, score } = element.attributes;
  const setMembers = children(element, "resource_set").flatMap((set) => {
    const reference = set.attributes["id-ref"];
    return childIds((reference && sets.get(reference)) || set, "resource_ref");
  });
  return {
    kind: "constraint",
    id,
    resources: [...new Set([...directResourceIds(element), ...setMembers])],
    ...(node !== undefined && /^-INFINITY$/i.test(score ?? "") ? { bannedFrom: node } : {}),
  };
}

function childIds(element: XmlElement, name: string): string[] {
  return children(element, name).flatMap(({ attributes }) => attributes.id ?? []);
}

function tagReference(element: XmlElement): Reference {
  return { kind: "tag", id: element.attributes.id ?? "", resources: childIds(element, "obj_ref") };
}

/**
 * Converts an ACL role to a `Reference`. Only permissions for a specific id count: they are deleted with that object,
 * whereas permissions with an XPath remain.
 */
function aclRoleReference(element: XmlElement): Reference {
  return {
    kind: "ACL role",
    id: element.attributes.id ?? "",
    resources: children(element, "acl_permission").flatMap(({ attributes }) => attributes.reference ?? []),
  };
}

/**
 * Returns the name of a fencing level for messages, such as "level 1 of node-01".
 *
 * @param nodes the level's target: a node name, a pattern for node names, or "attribute=value"
 */
export const formatFencingLevel = (index: string | number, nodes: string): string => `level ${index} of ${nodes}`;

function fencingLevelReference(element: XmlElement): Reference {
  const { attributes } = element;
  const { id = "", devices = "", index = "", target } = attributes;
  const nodes =
    target ?? attributes["target-pattern"] ?? `${attributes["target-attribute"]}=${attributes["target-value"]}`;
  return { kind: "fencing level", id, resources: devices.split(","), displayName: formatFencingLevel(index, nodes) };
}

/** Whether the `rsc-pattern` of a location constraint matches an id. An invalid pattern matches nothing. */
export function matchesResourcePattern(pattern: string, id: string): boolean {
  const isInverted = pattern.startsWith("!");
  try {
    return new RegExp(isInverted ? pattern.slice(1) : pattern).test(id) !== isInverted;
  } catch {
    return false;
  }
}
