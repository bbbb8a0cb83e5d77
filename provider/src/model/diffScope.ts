/** Finds the parts of a CIB that a diff depends on, so that a change of any other part does not invalidate the diff. */
import { clusterMarksSetId } from "../pcs/commands";
import type { Cib } from "./cib";
import { configurationOf } from "./settings";
import { child, children, parseXml, renderXml, type XmlElement } from "./xml";

/** The configuration sections that hold cluster settings, as opposed to resources, constraints and tags. */
const settingsSections = ["crm_config", "nodes", "rsc_defaults", "op_defaults", "fencing-topology", "acls", "alerts"];

const propertiesPath = "/cib/configuration/crm_config";
const marksPath = `${propertiesPath}/cluster_property_set[@id='${clusterMarksSetId}']`;

/**
 * Returns the XML of the CIB sections that a diff depends on: resources, constraints, tags, and each settings section
 * that the diff touches. Changes are planned from these sections, and a diff addresses elements by position. So if this
 * text is the same in two CIBs, the plan and the diff are valid for both.
 *
 * Our marks count as a section of their own. They are in `crm_config`, and each create writes one, but that does not
 * make it depend on the cluster properties, which operators and resource agents write.
 */
export function sectionsRelevantToDiff(cib: Cib, diff: string): string {
  return ["resources", "constraints", "tags", ...settingsSections.filter((section) => touches(diff, section))]
    .map((section) =>
      section === "crm_config" && leavesProperties(diff) ? marksAmongSets(cib) : sectionText(cib, section),
    )
    .join("\n");
}

/** If the diff creates the section, the section appears as an element in the diff and not in a path. */
function touches(diff: string, section: string): boolean {
  return new RegExp(`/configuration/${section}\\b|<${section}[\\s/>]`).test(diff);
}

function sectionText({ text }: Cib, section: string): string {
  return new RegExp(`<${section}(\\s[^>]*)?(/>|>[\\s\\S]*</${section}>)`).exec(text)?.[0] ?? "";
}

/** Whether the diff changes nothing in `crm_config` but our marks. */
function leavesProperties(diff: string): boolean {
  const xml = /<diff[\s\S]*<\/diff>/.exec(diff)![0];
  return children(parseXml(xml), "change").every(
    (change) => changesMarks(change) || !touches(renderXml(change), "crm_config"),
  );
}

function changesMarks(change: XmlElement): boolean {
  const { operation, path = "" } = change.attributes;
  const createsSet =
    operation === "create" && child(change, "cluster_property_set")?.attributes.id === clusterMarksSetId;
  return path.startsWith(marksPath) || (path === propertiesPath && createsSet);
}

/** Returns the XML of our marks, and the ids of the other property sets, which determine the position of the marks. */
function marksAmongSets(cib: Cib): string {
  return children(child(configurationOf(cib), "crm_config"), "cluster_property_set")
    .map((set) => (set.attributes.id === clusterMarksSetId ? renderXml(set) : set.attributes.id))
    .join("\n");
}
