/** Finds the parts of a CIB that must be unchanged for a staged diff to be pushed again after another writer's change. */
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
 * The property set `pulumi-cluster-marks` counts as a section of its own, although it is in `crm_config`. Each create
 * writes an owner mark there, and would otherwise conflict with every change of a cluster property.
 */
export function sectionsRelevantToDiff(cib: Cib, diff: string): string {
  return ["resources", "constraints", "tags", ...settingsSections.filter((section) => touchesSection(diff, section))]
    .map((section) =>
      section === "crm_config" && touchesOnlyMarksInCrmConfig(diff) ? marksAndSetIds(cib) : sectionText(cib, section),
    )
    .join("\n");
}

/** Whether a diff changes a CIB section. The section is in the path of a change, or is an element that it creates. */
function touchesSection(diff: string, section: string): boolean {
  return new RegExp(`/configuration/${section}\\b|<${section}[\\s/>]`).test(diff);
}

function sectionText({ text }: Cib, section: string): string {
  return new RegExp(`<${section}(\\s[^>]*)?(/>|>[\\s\\S]*</${section}>)`).exec(text)?.[0] ?? "";
}

/** Whether all changes that a diff makes in `crm_config` are in the property set `pulumi-cluster-marks`. */
function touchesOnlyMarksInCrmConfig(diff: string): boolean {
  const xml = /<diff[\s\S]*<\/diff>/.exec(diff)![0];
  return children(parseXml(xml), "change").every(
    (change) => isChangeOfMarks(change) || !touchesSection(renderXml(change), "crm_config"),
  );
}

function isChangeOfMarks(change: XmlElement): boolean {
  const { operation, path = "" } = change.attributes;
  const createsSet =
    operation === "create" && child(change, "cluster_property_set")?.attributes.id === clusterMarksSetId;
  return path.startsWith(marksPath) || (path === propertiesPath && createsSet);
}

/**
 * Returns the XML of the property set `pulumi-cluster-marks`, and only the ids of the other property sets. A diff inserts
 * a set by position, so it depends on which sets exist, but not on their values.
 */
function marksAndSetIds(cib: Cib): string {
  return children(child(configurationOf(cib), "crm_config"), "cluster_property_set")
    .map((set) => (set.attributes.id === clusterMarksSetId ? renderXml(set) : set.attributes.id))
    .join("\n");
}
