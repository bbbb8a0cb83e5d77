/** Formats the preview report as Markdown, for a comment on a pull request. */
import { indent } from "../../common/reporter";
import {
  formatOutcome,
  arrangeResults,
  listSections,
  summarizeReport,
  survivalMessage,
  describeEffectsOn,
  describeFilesOf,
  type DryRunReport,
} from "./report";

export function formatPreviewMarkdown(report: DryRunReport, helperUrns?: ReadonlySet<string>): string {
  const { hosts, pending } = report;
  const { listed, helpers } = arrangeResults(report, helperUrns);
  const rows = listed.map((result) => {
    const { resourceId, kind, outcome, why } = result;
    const details = [...describeEffectsOn(report, result), ...(why ? [why] : [])];
    return `| \`${resourceId}\` | ${kind} | ${formatOutcome(outcome)} | ${escapeInline(details.join("; "))} |`;
  });
  if (helpers !== "") rows.push(`| helpers of this package | | ${helpers} | |`);
  const code = (text: string): string => `\`${text}\``;
  const sections = listSections(report, code, ([id, reasons]) => `${code(id)}: ${reasons.join("; ")}`);
  const survives = survivalMessage(report);
  return [
    `### What the cluster will do: ${summarizeReport(report)}`,
    "",
    `Cluster of ${hosts.map((host) => `\`${host}\``).join(", ")}.`,
    "",
    ...(rows.length > 0
      ? ["| resource | kind | change | effect |", "|---|---|---|---|", ...rows, ""]
      : ["No resource of this cluster changes.", ""]),
    // A value cannot end an indented code block.
    ...listed
      .filter(({ files }) => files)
      .flatMap((result) => [`${code(result.resourceId)}:`, "", indent(describeFilesOf(result).join("\n")), ""]),
    ...sections.flatMap(([title, items]) => [title, "", ...items.map((item) => `- ${escapeInline(item)}`), ""]),
    ...(survives === undefined ? [] : [survives, ""]),
    ...(pending === undefined ? [] : [`Regardless of this program, the cluster is about to ${pending}.`, ""]),
  ].join("\n");
}

/** Formats the pull request comment for a preview that failed with these errors. */
export function formatFailureMarkdown(errors: readonly string[]): string {
  return [
    "### The preview failed",
    "",
    // Unlike a fenced code block, an indented one cannot be closed by the error's text.
    ...errors.map((error) => `${indent(error)}\n`),
  ].join("\n");
}

/** Escapes text for a table cell or a list item, so that it cannot start an HTML tag, a new cell or a new line. */
function escapeInline(text: string): string {
  return text.replace(/</g, "&lt;").replace(/\|/g, "\\|").replace(/\n+/g, "<br>");
}
