/** Builds a CIB patch that applies to one version of the CIB only. */
import type { CibVersion } from "./cib";

/**
 * Turns the output of `crm_diff --no-version` into a patch that applies only to the given CIB version. If the CIB has
 * changed since that version, `cibadmin --patch` rejects the patch with exit code 103.
 *
 * @returns undefined if the diff is empty
 * @throws Error if the diff is truncated.
 */
export function versionedPatch(diff: string, version: CibVersion): string | undefined {
  const start = diff.indexOf("<diff");
  if (start < 0) return undefined;
  const startTagEnd = diff.indexOf(">", start);
  if (startTagEnd < 0 || diff[startTagEnd - 1] === "/") return undefined;
  const { adminEpoch, epoch, numUpdates } = version;
  const header =
    `<version>` +
    `<source admin_epoch="${adminEpoch}" epoch="${epoch}" num_updates="${numUpdates}"/>` +
    `<target admin_epoch="${adminEpoch}" epoch="${epoch + 1}" num_updates="0"/>` +
    `</version>`;
  const end = diff.lastIndexOf("</diff>");
  if (end < 0) throw new Error("the output of crm_diff is truncated");
  return `${diff.slice(start, startTagEnd + 1)}${header}${diff.slice(startTagEnd + 1, end)}</diff>`;
}
