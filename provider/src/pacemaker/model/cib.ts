/** Parses the configuration section of the CIB into primitives, groups, clones and constraints. */
import {
  effectiveValues,
  readAttributeSets,
  indexConfiguration,
  findSharedParts,
  type AttributeSet,
  type AttributeSetName,
  type ConfigurationIndex,
} from "./attributes";
import { parseConstraints, type Constraint } from "./constraints";
import { createMemo, type Memo } from "./lookup";
import { parseReferences, type Reference } from "./references";
import { normalizeRole } from "./values";
import { child, children, parseXml, type XmlElement } from "./xml";

export { type Constraint } from "./constraints";
export { type Reference } from "./references";

/** The CIB's version. A configuration change increments `epoch`, and a status update increments `numUpdates`. */
export interface CibVersion {
  readonly adminEpoch: number;
  readonly epoch: number;
  readonly numUpdates: number;
}

/** An operation (`<op>`) that is configured for a primitive. */
export interface ConfiguredOperation {
  readonly id: string;
  readonly name: string;
  readonly interval: string;
  /** All attributes but `id`, `name` and `interval`, such as `timeout`. */
  readonly attributes: Readonly<Record<string, string>>;
  /** The child elements of the `<op>`, such as agent options that apply only to this operation. */
  readonly nested?: readonly XmlElement[];
  /** Whether the operation is defined in the primitive's template or in another resource (`id-ref`). */
  readonly isForeign?: true;
}

/** The clone or bundle that contains a resource. */
export interface ParentResource {
  readonly kind: "clone" | "bundle";
  readonly id: string;
}

/** The fields that primitives, groups and clones have in common. */
interface ResourceObject {
  readonly id: string;
  /**
   * The effective meta attributes, including those from the template and from referenced sets. Sets with a rule are
   * skipped.
   */
  readonly meta: Readonly<Record<string, string>>;
  /** The clone or bundle that contains the resource, directly or through its group. */
  readonly parent?: ParentResource;
  /**
   * The XML that the resource was parsed from. If absent, the resource is treated as having only simple attribute sets.
   */
  readonly source?: ResourceSource;
}

/** The XML definition of a resource. */
export interface ResourceSource {
  readonly element: XmlElement;
  /** The `<template>` element that the primitive is based on. */
  readonly template?: XmlElement;
  /** The sets from which `meta` is computed, highest precedence first. */
  readonly metaSets: readonly AttributeSet[];
  /** The sets from which a primitive's `options` are computed, highest precedence first. */
  readonly optionSets: readonly AttributeSet[];
  /**
   * The objects inside the resource (`part`) that other objects (`by`) refer to. Deleting the resource would break
   * these references.
   */
  readonly sharedParts: readonly { readonly part: string; readonly by: readonly string[] }[];
}

/** A primitive of the CIB. */
export interface Primitive extends ResourceObject {
  readonly kind: "primitive";
  /**
   * The resource agent in pcs notation, such as `ocf:heartbeat:IPaddr2` or `systemd:postfix`. A primitive that is based
   * on a template has the template's agent.
   */
  readonly agent: string;
  /** The id of the template that the primitive is based on. */
  readonly template?: string;
  /**
   * The effective instance attributes, including those from the template and from referenced sets. Sets with a rule are
   * skipped.
   */
  readonly options: Readonly<Record<string, string>>;
  readonly operations: readonly ConfiguredOperation[];
  /** The id of the group that the primitive is a member of. */
  readonly group?: string;
  /** Whether the primitive is a top-level resource, outside any group, clone or bundle. */
  readonly isAlone: boolean;
}

export interface Group extends ResourceObject {
  readonly kind: "group";
  readonly members: readonly string[];
}

/** A clone of any type: anonymous, globally unique or promotable. */
export interface Clone extends ResourceObject {
  readonly kind: "clone";
  /** The id of the cloned primitive or group. */
  readonly content: string;
}

/** A parsed CIB, without its status section. */
export interface Cib {
  /**
   * The CIB's XML with an empty status section. The status is most of a large CIB, and configuration changes do not
   * need it.
   */
  readonly text: string;
  readonly version: CibVersion;
  readonly nodes: readonly string[];
  readonly primitives: ReadonlyMap<string, Primitive>;
  readonly groups: ReadonlyMap<string, Group>;
  readonly clones: ReadonlyMap<string, Clone>;
  readonly constraints: readonly Constraint[];
  readonly references: readonly Reference[];
  /**
   * Whether any primitive is based on a template. If so, some pcs 0.12.0 commands fail, and cibadmin is used instead.
   */
  readonly hasTemplates?: boolean;
  /** Maps each id in the configuration to the name of its XML element. Ids are unique across all element types. */
  readonly ids: ReadonlyMap<string, string>;
  /** Caches the indexes that are computed from this CIB. */
  readonly memo: Memo;
}

/**
 * Returns the name of a resource's XML element. It differs from `kind` for `<master>`, the promotable clone of old
 * schemas.
 */
export const elementNameOf = ({ kind, source }: Primitive | Group | Clone): string => source?.element.name ?? kind;

/**
 * Parses the output of `cibadmin --query`.
 *
 * @throws Error if the text is not a CIB.
 */
export function parseCib(output: string): Cib {
  const text = withoutStatus(output);
  const root = parseXml(text);
  const configuration = child(root, "configuration");
  if (root.name !== "cib" || !configuration)
    throw new Error(`expected a <cib> with a <configuration>, found <${root.name}>`);
  const primitives = new Map<string, Primitive>();
  const groups = new Map<string, Group>();
  const clones = new Map<string, Clone>();
  const index = indexConfiguration(configuration);
  collectResources(child(configuration, "resources"), {}, { primitives, groups, clones, index });
  return {
    text,
    version: versionOf(root),
    nodes: children(child(configuration, "nodes"), "node").map(
      (node) => node.attributes.uname ?? node.attributes.id ?? "",
    ),
    primitives,
    groups,
    clones,
    constraints: parseConstraints(configuration),
    references: parseReferences(configuration),
    hasTemplates: [...primitives.values()].some(({ template }) => template !== undefined),
    ids: new Map([...index.elements].map(([id, { name }]) => [id, name])),
    memo: createMemo(),
  };
}

function versionOf({ attributes }: XmlElement): CibVersion {
  return {
    adminEpoch: Number(attributes.admin_epoch),
    epoch: Number(attributes.epoch),
    numUpdates: Number(attributes.num_updates),
  };
}

/**
 * Parses the output of `cibadmin --query --no-children`, which is the `<cib>` element alone.
 *
 * @throws Error if the root element is not `<cib>`.
 */
export function parseCibHeader(text: string): { version: CibVersion; quorate: boolean } {
  const root = parseXml(text);
  if (root.name !== "cib") throw new Error(`expected a <cib>, found <${root.name}>`);
  return { version: versionOf(root), quorate: root.attributes["have-quorum"] !== "0" };
}

/**
 * Empties the status section without parsing the XML. A text search is safe, because attribute values escape "<" as
 * "&lt;".
 */
function withoutStatus(text: string): string {
  const start = text.lastIndexOf("<status>");
  const end = text.lastIndexOf("</status>");
  if (start < 0 || end < start) return text;
  return `${text.slice(0, start)}<status/>${text.slice(end + "</status>".length)}`;
}

interface ResourceCollector {
  readonly primitives: Map<string, Primitive>;
  readonly groups: Map<string, Group>;
  readonly clones: Map<string, Clone>;
  readonly index: ConfigurationIndex;
}

/** Parses the resources below `parent` recursively, and adds them to the maps in `collector`. */
function collectResources(
  parent: XmlElement | undefined,
  ancestors: { readonly group?: string; readonly parent?: ParentResource },
  collector: ResourceCollector,
): void {
  const { index } = collector;
  for (const element of parent?.children ?? []) {
    const { id = "" } = element.attributes;
    const { template: templateId } = element.attributes;
    const template = templateId === undefined ? templateId : index.elements.get(templateId);
    const readSets = (name: AttributeSetName) => readAttributeSets(element, name, index, template);
    const source: ResourceSource = {
      element,
      ...(template ? { template } : {}),
      metaSets: readSets("meta_attributes"),
      optionSets: readSets("instance_attributes"),
      sharedParts: findSharedParts(element, index),
    };
    const common = {
      id,
      meta: effectiveValues(source.metaSets),
      ...(ancestors.parent ? { parent: ancestors.parent } : {}),
      source,
    };
    if (element.name === "primitive") {
      collector.primitives.set(id, {
        kind: "primitive",
        ...common,
        agent: agentOf(template ?? element),
        ...(templateId === undefined ? {} : { template: templateId }),
        options: effectiveValues(source.optionSets),
        operations: effectiveOperations(element, index, template),
        ...(ancestors.group === undefined ? {} : { group: ancestors.group }),
        isAlone: parent?.name === "resources",
      });
    } else if (element.name === "group") {
      collector.groups.set(id, {
        kind: "group",
        ...common,
        members: children(element, "primitive").map((member) => member.attributes.id ?? ""),
      });
      collectResources(element, { ...ancestors, group: id }, collector);
    } else if (["clone", "master", "bundle"].includes(element.name)) {
      const kind = element.name === "bundle" ? "bundle" : "clone";
      if (kind === "clone")
        collector.clones.set(id, {
          kind,
          ...common,
          // A `<master>` element is always promotable, regardless of its meta attributes.
          ...(element.name === "master" ? { meta: { ...common.meta, promotable: "true" } } : {}),
          content: element.children.find(({ name }) => ["primitive", "group"].includes(name))?.attributes.id ?? "",
        });
      collectResources(element, { ...ancestors, parent: { kind, id } }, collector);
    }
  }
}

export function agentOf(primitive: XmlElement): string {
  const { class: standard, provider, type } = primitive.attributes;
  return [standard, provider, type].filter(Boolean).join(":");
}

/** Whether the primitive exists and is a fencing device. */
export function isFencingDevice(primitive: Primitive | undefined): boolean {
  return primitive?.agent.startsWith("stonith:") === true;
}

/**
 * Returns the key by which a primitive's operation overrides one of its template: the name and the role, with
 * Unpromoted treated as Started. This follows Pacemaker's `template_op_key`.
 */
function templateOperationKey({ name, attributes }: ConfiguredOperation): string {
  const role = normalizeRole(attributes.role ?? "Started");
  return `${name} ${role === "unpromoted" ? "started" : role}`;
}

/**
 * Returns a primitive's own operations and those that it inherits from its template. An own operation overrides the
 * template's operations with the same name and role, regardless of their intervals.
 */
function effectiveOperations(
  primitive: XmlElement,
  index: ConfigurationIndex,
  template: XmlElement | undefined,
): ConfiguredOperation[] {
  const own = parseOperations(primitive, index);
  const inherited = template ? parseOperations(template, index) : [];
  return [
    ...own,
    ...inherited
      .filter(
        (operation) =>
          !own.some((ownOperation) => templateOperationKey(ownOperation) === templateOperationKey(operation)),
      )
      .map((operation) => ({ ...operation, isForeign: true as const })),
  ];
}

/** Parses the operations of a primitive or template, and resolves an `id-ref` on the list or on an operation. */
function parseOperations(element: XmlElement, { elements }: ConfigurationIndex): ConfiguredOperation[] {
  return children(element, "operations").flatMap((listElement) => {
    const listReference = listElement.attributes["id-ref"];
    const list = (listReference && elements.get(listReference)) || listElement;
    return children(list, "op").map((opElement) => {
      const opReference = opElement.attributes["id-ref"];
      const operation = (opReference && elements.get(opReference)) || opElement;
      const { id, name, interval, ...attributes } = operation.attributes;
      return {
        id: id ?? "",
        name: name ?? "",
        interval: interval ?? "0",
        attributes,
        ...(operation.children.length > 0 ? { nested: operation.children } : {}),
        ...(listReference !== undefined || opReference !== undefined ? { isForeign: true as const } : {}),
      };
    });
  });
}

/**
 * Returns the id of a resource and, if it is a group member, the ids of the later members, which can run only while it
 * runs.
 */
export function withLaterGroupMembers(cib: Cib, id: string): readonly string[] {
  const group = cib.primitives.get(id)?.group;
  const members = group ? cib.groups.get(group)?.members : undefined;
  return members ? members.slice(members.indexOf(id)) : [id];
}

/**
 * Whether a constraint, tag, ACL permission or other element may refer to the object `id`. Any second attribute with
 * that value counts, so false positives are possible. A `value` does not: the mark of a stop has the resource's own id.
 */
export function mayBeReferenced({ text }: Cib, id: string): boolean {
  return text.split(`="${id}"`).length - text.split(` value="${id}"`).length > 1;
}

/** Compares two versions of one cluster's CIB. The result is negative if `a` is older than `b`. */
export function compareVersions(a: CibVersion, b: CibVersion): number {
  return a.adminEpoch - b.adminEpoch || a.epoch - b.epoch || a.numUpdates - b.numUpdates;
}

/**
 * Returns the members of the group `content`, or `content` itself if it is a primitive. These are the primitives that a
 * clone of it runs. The result is empty if the id is neither.
 */
export function clonedPrimitives(cib: Cib, content: string): readonly string[] {
  return cib.groups.get(content)?.members ?? (cib.primitives.has(content) ? [content] : []);
}
