/**
 * Reads the name-value sets of a CIB that do not belong to a resource, such as cluster properties and node attributes.
 */
import { clusterMarksSetId } from "../pcs/commands";
import type { Cib } from "./cib";
import { child, children, parseXml, type XmlElement } from "./xml";
import { sortSetsByPrecedence } from "./placement";

const configurations = new WeakMap<Cib, XmlElement>();

/** Returns the CIB's `<configuration>` element. The result is cached for each `Cib` object. */
export function configurationOf(cib: Cib): XmlElement {
  const cached = configurations.get(cib);
  if (cached) return cached;
  const configuration = child(parseXml(cib.text), "configuration")!;
  configurations.set(cib, configuration);
  return configuration;
}

/** A set of `<nvpair>` elements, such as a `<cluster_property_set>` or `<instance_attributes>`. */
export interface SettingSet {
  readonly id: string;
  readonly element: XmlElement;
  /** Whether the set has a rule, and so applies only while that rule is satisfied. */
  readonly isRuled: boolean;
  readonly values: Readonly<Record<string, string>>;
  /** Maps each name to the id of its `<nvpair>`. */
  readonly ids: Readonly<Record<string, string>>;
}

/** Parses a set of `<nvpair>` elements. If a name occurs twice, the first value wins. */
export function parseSettingSet(element: XmlElement): SettingSet {
  const values: Record<string, string> = {};
  const ids: Record<string, string> = {};
  for (const { attributes } of children(element, "nvpair")) {
    const { id = "", name = "", value = "" } = attributes;
    if (name in values) continue;
    values[name] = value;
    ids[name] = id;
  }
  return { id: element.attributes.id ?? "", element, isRuled: child(element, "rule") !== undefined, values, ids };
}

/**
 * The id of the cluster property set that Pacemaker creates itself. It takes precedence over all other sets, regardless
 * of their scores.
 */
export const bootstrapPropertySetId = "cib-bootstrap-options";

const propertySetElements = (cib: Cib): XmlElement[] =>
  children(child(configurationOf(cib), "crm_config"), "cluster_property_set");

/** Returns our marks for the whole cluster, by name. */
export function clusterMarks(cib: Cib): Readonly<Record<string, string>> {
  const set = propertySetElements(cib).find(({ attributes }) => attributes.id === clusterMarksSetId);
  return set ? parseSettingSet(set).values : {};
}

/** Returns the cluster property sets without the set of our marks, highest precedence first. */
export function propertySets(cib: Cib): SettingSet[] {
  const sets = propertySetElements(cib).filter(({ attributes }) => attributes.id !== clusterMarksSetId);
  const isBootstrapSet = ({ attributes }: XmlElement) => attributes.id === bootstrapPropertySetId;
  return [...sets.filter(isBootstrapSet), ...sortSetsByPrecedence(sets.filter((set) => !isBootstrapSet(set)))].map(
    parseSettingSet,
  );
}

/** Returns the values that always apply: sets with a rule are skipped, and the first set that defines a name wins. */
export function unconditionalValues(sets: readonly SettingSet[]): Record<string, string> {
  const values: Record<string, string> = {};
  for (const set of sets)
    if (!set.isRuled)
      for (const [name, value] of Object.entries(set.values)) if (!(name in values)) values[name] = value;
  return values;
}

/** The permanent attributes and the utilization of a node in the CIB. */
export interface NodeSettings {
  readonly id: string;
  /** The sets of node attributes, highest precedence first. */
  readonly attributes: readonly SettingSet[];
  /** The sets of utilization attributes (the node's capacity), highest precedence first. */
  readonly utilization: readonly SettingSet[];
}

/** Returns the settings of the node with this name, or undefined if `<nodes>` has no such node. */
export function nodeSettings(cib: Cib, name: string): NodeSettings | undefined {
  const node = children(child(configurationOf(cib), "nodes"), "node").find(
    ({ attributes }) => (attributes.uname ?? attributes.id) === name,
  );
  if (!node) return undefined;
  const readSets = (setName: string) => sortSetsByPrecedence(children(node, setName)).map(parseSettingSet);
  return {
    id: node.attributes.id ?? "",
    attributes: readSets("instance_attributes"),
    utilization: readSets("utilization"),
  };
}
