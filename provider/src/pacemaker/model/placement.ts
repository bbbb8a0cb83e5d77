/** Parses the parts of a CIB that determine where Pacemaker may run each resource. */
import { withoutOverriddenProperties } from "./propertyNames";
import { child, children, parseXml, type XmlElement } from "./xml";
import { indexConfiguration } from "./attributes";
import { readOperationHistory, readUnsettledUnits, type PastOperation, type UnsettledUnit } from "./history";
import { createMemo, indexBy, type Lookup, type Memo } from "./lookup";
import { sortByPrecedence, parseScore, parseBoolean, infinityScore } from "./values";

/**
 * OCF_ERR_CONFIGURED, the only exit code after which Pacemaker starts the resource on no node. Other exit codes, such
 * as "not installed", exclude only the node that reported them.
 */
export const notConfiguredExitCode = 6;

/** A primitive in the CIB, or a group, clone or bundle that contains primitives. */
export interface PlacedObject {
  readonly id: string;
  /** The name of the XML element: "primitive", "group", "clone", "master" or "bundle". */
  readonly kind: string;
  readonly element: XmlElement;
  /** The id of the group, clone or bundle that contains this object. */
  readonly parent?: string;
  readonly children: readonly string[];
}

/** The properties of a node that rules and utilization limits depend on. */
export interface NodeFacts {
  readonly name: string;
  readonly id: string;
  /**
   * The value of the built-in node attribute `#kind` in rules: "cluster" or "remote". Guest nodes are "remote" here,
   * although Pacemaker calls them "container".
   */
  readonly kind: string;
  /** The permanent and transient node attributes. A transient attribute overrides a permanent one of the same name. */
  readonly attributes: ReadonlyMap<string, NodeAttribute>;
  readonly utilization: Readonly<Record<string, string>>;
}

export interface NodeAttribute {
  readonly value: string;
  /** Whether the attribute is cleared when the node restarts (`crm_attribute --lifetime reboot`). */
  readonly isTransient: boolean;
}

export interface Ticket {
  readonly granted: boolean;
  readonly standby: boolean;
}

/** The data from a CIB's configuration and status sections that determines where Pacemaker may run each resource. */
export interface Placement {
  /** The cluster properties. Use `findProperty` to look up a property that has both an old and a new name. */
  readonly properties: Readonly<Record<string, string>>;
  readonly nodes: readonly NodeFacts[];
  readonly objects: ReadonlyMap<string, PlacedObject>;
  /** The child elements of `<constraints>`. */
  readonly constraints: readonly XmlElement[];
  readonly tickets: ReadonlyMap<string, Ticket>;
  /**
   * The ids of the resources whose agent returned "not configured" on any node. Pacemaker starts these resources
   * nowhere until the failure is cleaned up.
   */
  readonly misconfigured: ReadonlySet<string>;
  /** The last failed operation of each resource on each node. */
  readonly failures: readonly PastOperation[];
  readonly unsettledUnits: readonly UnsettledUnit[];
  /** The elements of the configuration by id, used to resolve `id-ref` attributes and templates. */
  readonly byId: ReadonlyMap<string, XmlElement>;
  /** Maps the id of each tag to the ids that the tag lists. */
  readonly tags: ReadonlyMap<string, readonly string[]>;
  /** The `<meta_attributes>` sets of `<rsc_defaults>`, highest precedence first. */
  readonly defaults: readonly XmlElement[];
  /** Caches the indexes that are derived from this CIB and from the status that was read with it. */
  readonly memo: Memo;
}

/**
 * Parses the output of `cibadmin --query`, including the status section.
 *
 * @throws Error if the text is not a CIB.
 */
export function parsePlacement(text: string): Placement {
  const root = parseXml(text);
  const configuration = child(root, "configuration");
  if (root.name !== "cib" || !configuration)
    throw new Error(`expected a <cib> with a <configuration>, found <${root.name}>`);
  const status = child(root, "status");
  const history = readOperationHistory(root);
  const objects = new Map<string, PlacedObject>();
  collectObjects(child(configuration, "resources"), undefined, objects);
  return {
    properties: withoutOverriddenProperties(parseClusterProperties(child(configuration, "crm_config")), text),
    nodes: parseNodes(configuration, status),
    objects,
    constraints: child(configuration, "constraints")?.children ?? [],
    tickets: new Map(
      children(child(status, "tickets"), "ticket_state").map(({ attributes }) => [
        attributes.id ?? "",
        { granted: isTrue(attributes.granted), standby: isTrue(attributes.standby) },
      ]),
    ),
    byId: indexConfiguration(configuration).elements,
    misconfigured: new Set(
      history.filter(({ exitCode }) => exitCode === notConfiguredExitCode).map(({ resource }) => resource),
    ),
    failures: history.filter(({ isFailure }) => isFailure),
    unsettledUnits: readUnsettledUnits(root),
    tags: new Map(
      children(child(configuration, "tags"), "tag").map((tag) => [
        tag.attributes.id ?? "",
        children(tag, "obj_ref").map(({ attributes }) => attributes.id ?? ""),
      ]),
    ),
    defaults: sortSetsByPrecedence(children(child(configuration, "rsc_defaults"), "meta_attributes")),
    memo: createMemo(),
  };
}

/** Whether Pacemaker interprets the value as boolean true. */
export function isTrue(value: string | undefined): boolean {
  return parseBoolean(value ?? "") === true;
}

/** Whether Pacemaker interprets the value as boolean false. A missing or invalid value is neither true nor false. */
export function isFalse(value: string | undefined): boolean {
  return parseBoolean(value ?? "") === false;
}

const containerElementNames = ["group", "clone", "master", "bundle"];

/** Adds all primitives, groups, clones and bundles below `parent` to `objects`, recursively. */
function collectObjects(
  parent: XmlElement | undefined,
  parentId: string | undefined,
  objects: Map<string, PlacedObject>,
): void {
  for (const element of parent?.children ?? []) {
    if (element.name !== "primitive" && !containerElementNames.includes(element.name)) continue;
    const id = element.attributes.id ?? "";
    objects.set(id, {
      id,
      kind: element.name,
      element,
      ...(parentId === undefined ? {} : { parent: parentId }),
      children: element.children
        .filter(({ name }) => name === "primitive" || name === "group")
        .map(({ attributes }) => attributes.id ?? ""),
    });
    collectObjects(element, id, objects);
  }
}

/** Returns every node that the configuration or the status section lists, with its attributes and utilization. */
function parseNodes(configuration: XmlElement, status: XmlElement | undefined): NodeFacts[] {
  const states = children(status, "node_state");
  const listed = children(child(configuration, "nodes"), "node");
  // Guest nodes, and remote nodes without permanent attributes, appear only in the status section.
  const unlisted = states.filter(
    ({ attributes }) =>
      attributes.uname !== undefined && !listed.some((node) => node.attributes.uname === attributes.uname),
  );
  return [...listed, ...unlisted].map((node) => {
    const { id = "", uname } = node.attributes;
    const name = uname ?? id;
    const state = states.find(({ attributes }) =>
      attributes.uname === undefined ? attributes.id === id : attributes.uname === name,
    );
    const isRemote =
      node.attributes.type === "remote" || isTrue(state?.attributes.remote_node) || unlisted.includes(node);
    const attributes = new Map<string, NodeAttribute>();
    const addAttributes = (parent: XmlElement | undefined, isTransient: boolean) => {
      const values = mergeSets(children(parent, "instance_attributes"));
      for (const [key, value] of Object.entries(values)) attributes.set(key, { value, isTransient });
    };
    addAttributes(node, false);
    addAttributes(child(state, "transient_attributes"), true);
    return {
      name,
      id,
      kind: isRemote ? "remote" : "cluster",
      attributes,
      utilization: mergeSets(children(node, "utilization")),
    };
  });
}

/**
 * Returns the cluster properties. Pacemaker gives the set `cib-bootstrap-options` precedence over all other sets,
 * regardless of their scores.
 */
function parseClusterProperties(element: XmlElement | undefined): Record<string, string> {
  const sets = children(element, "cluster_property_set");
  const bootstrapSets = sets.filter(({ attributes }) => attributes.id === "cib-bootstrap-options");
  return { ...mergeSets(sets), ...mergeSets(bootstrapSets) };
}

/**
 * Merges attribute sets, skipping sets that have a rule. If several sets define a name, the set with the highest
 * precedence wins.
 */
function mergeSets(sets: readonly XmlElement[]): Record<string, string> {
  const values: Record<string, string> = {};
  for (const set of sortSetsByPrecedence(sets)) {
    if (child(set, "rule")) continue;
    for (const { attributes } of children(set, "nvpair")) {
      const { name, value } = attributes;
      if (name !== undefined && !(name in values)) values[name] = value ?? "";
    }
  }
  return values;
}

/** Returns attribute sets in Pacemaker's order of precedence, highest score first. */
export function sortSetsByPrecedence(sets: readonly XmlElement[]): XmlElement[] {
  return sortByPrecedence(sets, ({ attributes }) => parseScore(attributes.score));
}

/** Returns the resource followed by the group, clone or bundle that contains it, from innermost to outermost. */
export function resourceAndAncestors({ objects }: Placement, id: string): PlacedObject[] {
  const object = objects.get(id);
  if (!object) return [];
  const parentId = object.parent === undefined ? undefined : object.parent;
  return [object, ...(parentId === undefined ? [] : resourceAndAncestors({ objects } as Placement, parentId))];
}

/** Returns the ids of the primitives in a group, clone or bundle. For a primitive, returns its own id. */
export function primitivesIn(placement: Placement, id: string): string[] {
  const object = placement.objects.get(id);
  if (!object) return [];
  return object.kind === "primitive" ? [id] : object.children.flatMap((childId) => primitivesIn(placement, childId));
}

/**
 * Returns the ids of the resources that a constraint refers to with this id: the resource itself, the resources that a
 * tag lists, or the resources that use a template.
 */
export function resolveResourceIds(placement: Placement, id: string): string[] {
  if (placement.objects.has(id)) return [id];
  const tagged = placement.tags.get(id);
  if (tagged) return tagged.flatMap((taggedId) => resolveResourceIds(placement, taggedId));
  const usersOfTemplate = placement.memo(indexByTemplate, placement.objects);
  return usersOfTemplate([id]).map((object) => object.id);
}

function indexByTemplate(objects: Placement["objects"]): Lookup<PlacedObject> {
  return indexBy([...objects.values()], ({ element: { attributes } }) =>
    attributes.template === undefined ? [] : [attributes.template],
  );
}

/** Returns the children with this name. One with an `id-ref` is replaced by the element that it refers to. */
export function resolvedChildren({ byId }: Placement, parent: XmlElement, name: string): XmlElement[] {
  return children(parent, name).flatMap((element) => {
    const reference = element.attributes["id-ref"];
    return reference === undefined ? [element] : (byId.get(reference) ?? []);
  });
}

/**
 * Returns the fail count of a resource on a node. It is the sum of the per-operation counts, such as
 * `fail-count-web_ip#start_0`, capped at INFINITY.
 */
export function failCount(placement: Placement, node: NodeFacts, id: string): number {
  const count = placement
    .memo(
      indexFailCounts,
      node,
    )([id])
    .reduce((sum, [, { value }]) => sum + parseScore(value), 0);
  return Math.min(count, infinityScore);
}

function indexFailCounts(node: NodeFacts): Lookup<[string, NodeAttribute]> {
  return indexBy([...node.attributes], ([name]) => /^fail-count-([^#:]+)/.exec(name)?.slice(1) ?? []);
}
