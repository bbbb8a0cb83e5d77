/** Builds hypothetical CIBs, so that the scheduler can show what a change of a service or of the cluster would do. */
import { movingMark, stagedMark } from "./markNames";
import { child, descendants, parseXml, renderXml, type XmlElement } from "./xml";

/** A systemd service that is about to be added to the cluster. */
export interface HypotheticalService {
  readonly id: string;
  /** The name of the systemd unit, without ".service". */
  readonly unit: string;
  readonly group?: string | undefined;
}

/**
 * Returns the XML of a CIB that includes the service, appended to its group if the service is new. The result omits the
 * obstacles that the provider itself would remove: its marks on waiting resources, and the recorded failures of the
 * service and of the other members of its group.
 *
 * @param text The output of `cibadmin --query`, including the status section.
 */
export function withHypotheticalService(text: string, service: HypotheticalService): string {
  const root = parseXml(text);
  const elements = [...descendants(root)];
  const serviceExists = elements.some(({ name, attributes }) => name === "primitive" && attributes.id === service.id);
  const group = elements.find(({ name, attributes }) => name === "group" && attributes.id === service.group);
  const groupMemberIds = (
    group ?? elements.find((element) => element.name === "group" && hasMember(element, service.id))
  )?.children.map(({ attributes }) => attributes.id ?? "");
  const failedIds = [service.id, ...(groupMemberIds ?? [])].filter((id) =>
    elements.some(({ attributes }) => isFailureAttribute(id, attributes.name)),
  );
  const transform = (element: XmlElement): XmlElement | undefined => {
    const { name, attributes } = element;
    if (failedIds.some((id) => isFailureAttribute(id, attributes.name))) return undefined;
    if (name === "lrm_resource" && failedIds.includes(attributes.id ?? "")) return undefined;
    const children = element.children.flatMap((inner) => transform(inner) ?? []);
    if (name === "meta_attributes") return withoutMarks(element, children);
    if (name === "primitive" && attributes.id === service.id)
      return {
        ...element,
        ...(attributes.template === undefined
          ? { attributes: { id: service.id, ...systemdAgentAttributes(service) } }
          : {}),
        children,
      };
    if (serviceExists) return { ...element, children };
    const newPrimitive = {
      name: "primitive",
      attributes: { id: service.id, ...systemdAgentAttributes(service) },
      children: [],
    };
    if (group && name === "group" && attributes.id === service.group)
      return { ...element, children: [...children, newPrimitive] };
    if (group || name !== "resources" || !isResourcesSection(root, element)) return { ...element, children };
    const isGroupIdFree = elements.every((other) => other.attributes.id !== service.group);
    const newResource =
      service.group !== undefined && isGroupIdFree
        ? { name: "group", attributes: { id: service.group }, children: [newPrimitive] }
        : newPrimitive;
    return { ...element, children: [...children, newResource] };
  };
  return renderXml(transform(root)!);
}

const systemdAgentAttributes = ({ unit }: HypotheticalService) => ({ class: "systemd", type: unit });

const hasMember = (group: XmlElement, id: string): boolean =>
  group.children.some(({ attributes }) => attributes.id === id);

const isResourcesSection = (root: XmlElement, element: XmlElement): boolean =>
  child(child(root, "configuration"), "resources") === element;

/**
 * Whether a node attribute is the fail count or the last failure time of a resource, such as
 * `fail-count-web_ip#start_0`.
 */
function isFailureAttribute(id: string, attribute: string | undefined): boolean {
  return ["fail-count", "last-failure"].some(
    (prefix) => attribute === `${prefix}-${id}` || attribute?.startsWith(`${prefix}-${id}#`) === true,
  );
}

/**
 * Returns a `<meta_attributes>` element without the provider's staged and moving marks, and without the `target-role`
 * that accompanies the staged mark.
 */
function withoutMarks(element: XmlElement, children: readonly XmlElement[]): XmlElement {
  const nameOf = ({ attributes }: XmlElement) => attributes.name ?? "";
  const isStaged = children.some((pair) => nameOf(pair) === stagedMark);
  const namesToRemove = [stagedMark, movingMark, ...(isStaged ? ["target-role"] : [])];
  return { ...element, children: children.filter((pair) => !namesToRemove.includes(nameOf(pair))) };
}

// Builds hypothetical CIBs, so that the scheduler can show what a change of the whole cluster would do.

function transformCib(text: string, childrenOf: (element: XmlElement) => readonly XmlElement[]): string {
  const transform = (element: XmlElement): XmlElement => ({ ...element, children: childrenOf(element).map(transform) });
  return renderXml(transform(parseXml(text)));
}

export function withNodesInStandby(text: string, nodes: readonly string[]): string {
  return transformCib(text, ({ name, attributes, children }) => {
    // A remote or guest node has no element until it gets its first permanent attribute.
    if (name === "nodes") {
      const unlisted = nodes.filter((node) => !children.some((child) => child.attributes.uname === node));
      return [
        ...children,
        ...unlisted.map((node) => ({
          name: "node",
          attributes: { id: node, uname: node, type: "remote" },
          children: [],
        })),
      ];
    }
    if (name !== "node" || !nodes.includes(attributes.uname ?? "")) return children;
    const id = `hypothetical-standby-${attributes.id}`;
    const pair = { id: `${id}-value`, name: "standby", value: "on" };
    const set: XmlElement = {
      name: "instance_attributes",
      attributes: { id, score: "INFINITY" },
      children: [{ name: "nvpair", attributes: pair, children: [] }],
    };
    return [set, ...children];
  });
}

/** Bans the resources from the nodes. Unlike a node in standby, such a node keeps its connections to remote nodes. */
export function withBans(text: string, resources: readonly string[], nodes: readonly string[]): string {
  const bans = resources.flatMap((rsc) => nodes.map((node) => ({ rsc, node, score: "-INFINITY" })));
  return transformCib(text, ({ name, children }) =>
    name === "constraints"
      ? [
          ...children,
          ...bans.map((ban, index) => ({
            name: "rsc_location",
            attributes: { id: `hypothetical-ban-${index}`, ...ban },
            children: [],
          })),
        ]
      : children,
  );
}

export function withoutMaintenanceMode(text: string): string {
  return transformCib(text, ({ name, children }) =>
    name === "cluster_property_set"
      ? children.filter(({ attributes }) => attributes.name !== "maintenance-mode")
      : children,
  );
}
