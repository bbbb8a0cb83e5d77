/** Builds hypothetical CIBs, so that the scheduler can show what a change of the whole cluster would do. */
import { parseXml, renderXml, type XmlElement } from "./xml";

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
