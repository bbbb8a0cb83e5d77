/**
 * Reads the `instance_attributes` and `meta_attributes` sets of resources, and resolves `id-ref` references and
 * templates.
 */
import { sortByPrecedence, parseScore } from "./values";
import { child, children, descendants, type XmlElement } from "./xml";

/** A set of name-value pairs of a resource: its agent options (instance attributes) or its meta attributes. */
export interface AttributeSet {
  /** The id of the set. If the resource has only an `id-ref`, this is the id of the referenced set. */
  readonly id: string;
  /**
   * - `own`: defined in the resource itself, and applies unconditionally
   * - `rule`: applies only while its rule is true
   * - `foreign`: defined in another resource (`id-ref`) or in the resource's template
   */
  readonly kind: "own" | "rule" | "foreign";
  /** Whether an `id-ref` points to the set or to one of its pairs, so that a change would also affect other objects. */
  readonly isShared: boolean;
  readonly score: number;
  readonly values: Readonly<Record<string, string>>;
  /** The id of each `<nvpair>`, by attribute name. */
  readonly ids: Readonly<Record<string, string>>;
}

export type AttributeSetName = "instance_attributes" | "meta_attributes";

/** An index of a CIB's configuration section, used to resolve `id-ref` references. */
export interface ConfigurationIndex {
  /** The elements of the configuration, by id. */
  readonly elements: ReadonlyMap<string, XmlElement>;
  /**
   * Maps each id that an `id-ref` points to, to the ids of the objects (usually resources) that contain such a
   * reference.
   */
  readonly referrers: ReadonlyMap<string, readonly string[]>;
}

/**
 * The elements whose `id` attribute does not define a CIB id, but names another object or a user account on the nodes.
 */
const referenceElementNames = new Set(["obj_ref", "resource_ref", "role", "acl_target"]);

/** Indexes the elements of a CIB's `<configuration>` by id, and records which objects refer to each id. */
export function indexConfiguration(configuration: XmlElement): ConfigurationIndex {
  const elements = new Map<string, XmlElement>();
  const referrers = new Map<string, string[]>();
  const visit = (element: XmlElement, owner: string): void => {
    const { id, "id-ref": reference } = element.attributes;
    if (id !== undefined && !referenceElementNames.has(element.name)) elements.set(id, element);
    if (reference !== undefined) {
      const owners = referrers.get(reference) ?? [];
      owners.push(owner);
      referrers.set(reference, owners);
    }
    // Attribute a reference to the enclosing resource, because users know its id better than the id of a nested set or
    // operation.
    const resourceElementNames = ["primitive", "group", "clone", "master", "bundle"];
    const innerOwner = id !== undefined && resourceElementNames.includes(element.name) ? id : owner;
    for (const inner of element.children) visit(inner, innerOwner || (id ?? ""));
  };
  for (const section of configuration.children) visit(section, "");
  return { elements, referrers };
}

/**
 * Returns the attribute sets of a resource and of its template, highest precedence first. At equal scores, the
 * resource's own sets override the template's.
 */
export function readAttributeSets(
  element: XmlElement,
  setName: AttributeSetName,
  index: ConfigurationIndex,
  template?: XmlElement,
): AttributeSet[] {
  const sets = [
    ...children(template, setName).map((set) => readSet(set, index, true)),
    ...children(element, setName).map((set) => readSet(set, index, false)),
  ];
  return sortByPrecedence(sets, ({ score }) => score);
}

/** Parses one attribute set, and resolves an `id-ref` on the set or on its pairs. */
function readSet(
  setElement: XmlElement,
  { elements, referrers }: ConfigurationIndex,
  isForeign: boolean,
): AttributeSet {
  const reference = setElement.attributes["id-ref"];
  const set = (reference && elements.get(reference)) || setElement;
  const id = reference ?? setElement.attributes.id ?? "";
  const values: Record<string, string> = {};
  const ids: Record<string, string> = {};
  for (const pair of children(set, "nvpair")) {
    const target = pair.attributes["id-ref"];
    const { name, value } = { ...(target && elements.get(target)?.attributes), ...pair.attributes } as Record<
      string,
      string
    >;
    if (name === undefined || name in values) continue;
    values[name] = value ?? "";
    ids[name] = pair.attributes.id ?? "";
  }
  return {
    id,
    kind: child(set, "rule") ? "rule" : isForeign || reference !== undefined ? "foreign" : "own",
    isShared: referrers.has(id) || children(set, "nvpair").some(({ attributes }) => referrers.has(attributes.id ?? "")),
    score: parseScore(set.attributes.score),
    values,
    ids,
  };
}

/**
 * Merges attribute sets, given highest precedence first, into the values that apply unconditionally. Sets with a rule
 * are skipped.
 */
export function effectiveValues(sets: readonly AttributeSet[]): Record<string, string> {
  const values: Record<string, string> = {};
  for (const { kind, values: setValues } of sets)
    if (kind !== "rule")
      for (const [name, value] of Object.entries(setValues)) if (!(name in values)) values[name] = value;
  return values;
}

/**
 * Returns the objects inside a resource element that other objects refer to by `id-ref`: each one's id (`part`) and the
 * ids of the referrers (`by`). Deleting the resource would break these references.
 */
export function findSharedParts(
  element: XmlElement,
  { referrers }: ConfigurationIndex,
): { readonly part: string; readonly by: readonly string[] }[] {
  const resourceId = element.attributes.id ?? "";
  // Skip the members of a group, because they stay in the CIB when the group is removed.
  const parts = element.children.filter(({ name }) => element.name !== "group" || name !== "primitive");
  const elements = parts.flatMap((part) => [part, ...descendants(part)]);
  return elements.flatMap(({ attributes }) => {
    const by = (referrers.get(attributes.id ?? "") ?? []).filter((referrer) => referrer !== resourceId);
    return by.length > 0 ? [{ part: attributes.id ?? "", by }] : [];
  });
}
