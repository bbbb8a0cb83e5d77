/**
 * Builds a CIB patch that applies to one version of the CIB only, and finds the parts of the CIB that it depends on.
 */
import type { CibVersion, Cib } from "./cib";
import { parseXml, renderXml, child, children, type XmlElement } from "./xml";
import { clusterMarksSetId } from "../pcs/commands";
import { configurationOf } from "./settings";

/**
 * Turns the output of `crm_diff --no-version` into a patch that applies only to the given CIB version. If the CIB has
 * changed since that version, `cibadmin --patch` rejects the patch with exit code 103.
 *
 * @param raised a new `admin_epoch`, and the CIB's XML with the attributes that its root has at that version
 * @returns undefined if the diff is empty
 * @throws Error if the diff is truncated.
 */
export function versionedPatch(
  diff: string,
  version: CibVersion,
  raised?: { readonly adminEpoch: number; readonly cib: string },
): string | undefined {
  const start = diff.indexOf("<diff");
  if (start < 0) return undefined;
  const startTagEnd = diff.indexOf(">", start);
  if (startTagEnd < 0 || diff[startTagEnd - 1] === "/") return undefined;
  const { adminEpoch, epoch, numUpdates } = version;
  const target = { admin_epoch: String(raised?.adminEpoch ?? adminEpoch), epoch: String(epoch + 1), num_updates: "0" };
  const header =
    `<version>` +
    `<source admin_epoch="${adminEpoch}" epoch="${epoch}" num_updates="${numUpdates}"/>` +
    `<target admin_epoch="${target.admin_epoch}" epoch="${target.epoch}" num_updates="0"/>` +
    `</version>`;
  const end = diff.lastIndexOf("</diff>");
  if (end < 0) throw new Error("the output of crm_diff is truncated");
  const changes = diff.slice(startTagEnd + 1, end);
  return `${diff.slice(start, startTagEnd + 1)}${header}${changes}${raised ? changeOfRoot(changes, raised.cib, target) : ""}</diff>`;
}

/** Matches the first start tag of a `<cib>`. Attribute values escape ">". */
export const cibStartTag = /<cib\s[^>]*?(?=\/?>)/;

/** Pacemaker takes the new version from the root, and replaces all attributes of an element that a patch modifies. */
function changeOfRoot(changes: string, cib: string, values: Readonly<Record<string, string>>): string {
  // pcs changes the root itself when it upgrades the schema.
  const [startTag] = cibStartTag.exec(changes) ?? cibStartTag.exec(cib)!;
  const root = parseXml(`${startTag}/>`);
  const list = Object.entries(values).map(
    ([name, value]) => `<change-attr name="${name}" operation="set" value="${value}"/>`,
  );
  const result = renderXml({ ...root, attributes: { ...root.attributes, ...values } });
  return (
    `<change operation="modify" path="/cib"><change-list>${list.join("")}</change-list>` +
    `<change-result>${result}</change-result></change>`
  );
}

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
