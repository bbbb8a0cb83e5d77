/**
 * Finds the errors that a change adds, by comparing what `crm_verify -V` prints for three CIBs.
 *
 * crm_verify has the same exit code for errors and for warnings, and its messages differ between versions. So no message is
 * recognized by its text. The node's own crm_verify checks a reference CIB whose only error is known, and that shows how this
 * version reports an error, and how it reports a missing fencing device.
 */

/** The exit code and the output of one run of crm_verify. */
export interface CrmVerifyResult {
  readonly code: number;
  readonly output: string;
}

/** The results of crm_verify for the CIB before the change, the CIB after it, and the reference CIB. */
export interface CrmVerifyResults {
  readonly old: CrmVerifyResult;
  readonly changed: CrmVerifyResult;
  /** The result for the CIB that `referenceCib` returns. */
  readonly reference: CrmVerifyResult;
}

/** CRM_EX_CONFIG: crm_verify has checked the CIB, and found errors or warnings. */
const exitConfig = 78;

/** Returns a CIB with the schema and the nodes of the given CIB, fencing enabled, and no fencing device. */
export function referenceCib(cib: string): string {
  const [root = "<cib"] = /<cib\b[^>]*?(?=\/?>)/.exec(cib) ?? [];
  const nodes = cib.match(/<node\s[^>]*?(?=\/?>)/g) ?? [];
  return (
    `${root}><configuration><crm_config><cluster_property_set id="reference">` +
    `<nvpair id="reference-fencing" name="stonith-enabled" value="true"/></cluster_property_set></crm_config>` +
    `<nodes>${nodes.map((node) => `${node}/>`).join("")}</nodes><resources/><constraints/></configuration><status/></cib>`
  );
}

/**
 * Returns the messages that crm_verify prints for the changed CIB but not for the old one, or undefined if the change
 * adds no error.
 *
 * @param mayLackDevice whether the change may leave fencing enabled without a device
 */
export function findAddedErrors(
  { old, changed, reference }: CrmVerifyResults,
  mayLackDevice: boolean,
): string | undefined {
  if (changed.code === 0) return undefined;
  // crm_verify crashed or could not read the CIB, so the CIB was not checked.
  if (changed.code !== exitConfig && changed.code !== old.code) return changed.output;
  const lines = linesOf(changed);
  const referenceLines = linesOf(reference);
  // The last line is the summary. It is the only sign of an error in Pacemaker 2.1.7, which prints no severities.
  const hasErrors =
    lines.some((line) => ["error", "crit"].includes(severityOf(line))) || lines.at(-1) === referenceLines.at(-1);
  if (!hasErrors) return undefined;
  const oldLines = new Set(linesOf(old));
  const added = [...new Set(lines)].filter((line) => !oldLines.has(line) && severityOf(line) !== "warning");
  const isAllowed = (line: string): boolean => mayLackDevice && referenceLines.includes(line);
  return added.every(isAllowed) ? undefined : added.join("\n");
}

function linesOf({ output }: CrmVerifyResult): string[] {
  return output.split("\n").filter((line) => line.trim() !== "");
}

/**
 * Returns the severity of a line of crm_verify output, or "" if it has none, as with schema errors. Up to Pacemaker
 * 2.1.6, the name of the logging function precedes the severity.
 */
function severityOf(line: string): string {
  return /^(?:\(\S+\)\s+)?(crit|error|warning): /.exec(line)?.[1] ?? "";
}
