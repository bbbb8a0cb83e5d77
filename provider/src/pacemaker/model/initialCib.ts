/** The CIB with which a new cluster starts. */
import { bootstrapPropertySetId } from "./settings";
import { parseXml, renderXml, type XmlElement } from "./xml";

/**
 * How long a starting node waits for a DC to show itself, by default 20 s. A new cluster has none, so the first start
 * shortens it. It is deleted afterwards.
 */
export const startupProperty = "dc-deadtime";

const setWith = (
  name: string,
  attributes: { id: string; score?: string },
  pair: { name: string; value: string },
): XmlElement => ({
  name,
  attributes,
  children: [{ name: "nvpair", attributes: { id: `${attributes.id}-${pair.name}`, ...pair }, children: [] }],
});

/**
 * Adds `startupProperty`, and a stickiness of 1, as RHEL 9 has it. Without stickiness, Pacemaker moves running resources
 * to a node that joins. The set has the lowest score, so that any other set of defaults overrides it.
 *
 * @param emptyCib the output of `cibadmin --empty`
 */
export function withInitialSettings(emptyCib: string): string {
  const properties = setWith(
    "cluster_property_set",
    { id: bootstrapPropertySetId },
    { name: startupProperty, value: "1s" },
  );
  const defaults = setWith(
    "meta_attributes",
    { id: "build-resource-defaults", score: "-INFINITY" },
    { name: "resource-stickiness", value: "1" },
  );
  const transform = (element: XmlElement): XmlElement => {
    if (element.name === "crm_config") return { ...element, children: [properties] };
    const children = element.children.filter(({ name }) => name !== "rsc_defaults").map(transform);
    if (element.name === "configuration") children.push({ name: "rsc_defaults", attributes: {}, children: [defaults] });
    return { ...element, children };
  };
  return renderXml(transform(parseXml(emptyCib)));
}
