/** Formats the preview report as Markdown, for a comment on a pull request. */
import { indent } from "../../common/reporter";
import {
  formatOutcome,
  harmfulLosses,
  notableResults,
  summarizeReport,
  survivalMessage,
  describeEffectsOn,
  type DryRunReport,
} from "./report";

export function formatPreviewMarkdown(report: DryRunReport): string {
  const { hosts, effects, pending, units, stopped } = report;
  const rows = notableResults(report).map((result) => {
    const { resourceId, kind, outcome, why } = result;
    const details = [...describeEffectsOn(report, result), ...(why ? [why] : [])];
    return `| \`${resourceId}\` | ${kind} | ${formatOutcome(outcome)} | ${escapeInline(details.join("; "))} |`;
  });
  const undeclaredEffects = effects.filter(({ declared, isUnit }) => !declared && !isUnit);
  const survives = survivalMessage(report);
  return [
    `### What the cluster will do: ${summarizeReport(report)}`,
    "",
    `Cluster of ${hosts.map((host) => `\`${host}\``).join(", ")}.`,
    "",
    ...(rows.length > 0
      ? ["| resource | kind | change | effect |", "|---|---|---|---|", ...rows, ""]
      : ["No resource of this cluster changes.", ""]),
    ...formatList(
      "Also affected, but not in this program:",
      undeclaredEffects.map(({ resource, words }) => `\`${resource}\` ${words}`),
    ),
    ...formatList(
      "On the nodes:",
      units.map((unit) => `\`${unit}\``),
    ),
    ...formatList("Declared resources that would not run afterwards:", formatStopReasons(stopped)),
    ...harmfulLosses(report).flatMap((loss) => formatList(loss.title, formatStopReasons(loss.stopped))),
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

function formatStopReasons(stopped: DryRunReport["stopped"]): string[] {
  return Object.entries(stopped).map(([id, reasons]) => `\`${id}\`: ${reasons.join("; ")}`);
}

function formatList(title: string, items: readonly string[]): string[] {
  return items.length > 0 ? [title, "", ...items.map((item) => `- ${escapeInline(item)}`), ""] : [];
}

/** Escapes text for a table cell or a list item, so that it cannot start an HTML tag, a new cell or a new line. */
function escapeInline(text: string): string {
  return text.replace(/</g, "&lt;").replace(/\|/g, "\\|").replace(/\n+/g, "<br>");
}
