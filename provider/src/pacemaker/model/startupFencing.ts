/**
 * Which resources rely on the fencing of a node that is missing when the cluster starts. The rule exists as an XPath,
 * which a transaction applies to its own result, and as a function for a CIB that has been read. In doubt, a resource
 * needs the fencing.
 */
import type { Cib } from "./cib";
import { storageTypes } from "./earlyTakeover";
import { configurationOf } from "./settings";
import { child, children, type XmlElement } from "./xml";

/** Our own agents keep no data, and act only on their own node. */
const ownProvider = "pulumi-pacemaker";

const mountSuffixes = [".mount", ".automount"];

const requires = `nvpair[@name="requires"]`;

/** Selects the same elements as `findResourcesThatNeedFencing`. */
export const needsFencingXPath = `/cib/configuration/resources//*[self::bundle or self::primitive[${[
  "@template",
  ...storageTypes.map((type) => `@type="${type}"`),
  ...mountSuffixes.map((suffix) => `contains(@type, "${suffix}")`),
  `not(ancestor-or-self::*/meta_attributes[not(rule)]/${requires})`,
  `ancestor-or-self::*/meta_attributes[@id-ref or ${requires}[not(@value="quorum" or @value="nothing")]]`,
].join(" or ")}][not(@class="stonith" or @provider="${ownProvider}")]]`;

export function findResourcesThatNeedFencing(cib: Cib): string[] {
  const search = (element: XmlElement, inherited: readonly XmlElement[]): string[] => {
    const sets = [...inherited, ...children(element, "meta_attributes")];
    const isFound = element.name === "bundle" || (element.name === "primitive" && needsFencing(element, sets));
    return isFound ? [element.attributes.id!] : element.children.flatMap((inner) => search(inner, sets));
  };
  const resources = child(configurationOf(cib), "resources");
  return resources ? search(resources, []) : [];
}

/** @param sets the meta attributes of the primitive, its group and its clone */
function needsFencing({ attributes }: XmlElement, sets: readonly XmlElement[]): boolean {
  const { type = "", provider, template } = attributes;
  if (attributes.class === "stonith" || provider === ownProvider) return false;
  const valuesIn = (set: XmlElement): string[] =>
    children(set, "nvpair").flatMap(({ attributes: { name, value = "" } }) => (name === "requires" ? value : []));
  return (
    template !== undefined ||
    storageTypes.includes(type) ||
    mountSuffixes.some((suffix) => type.includes(suffix)) ||
    !sets.some((set) => !child(set, "rule") && valuesIn(set).length > 0) ||
    sets.some((set) => "id-ref" in set.attributes || valuesIn(set).some((one) => !["quorum", "nothing"].includes(one)))
  );
}
