/** Builds a CIB patch that applies to one version of the CIB only. */
import type { CibVersion } from "./cib";
import { parseXml, renderXml } from "./xml";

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
