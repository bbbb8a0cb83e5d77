/** Formats the preview report as plain text for a terminal. */
import {
  formatOutcome,
  harmfulLosses,
  notableResults,
  summarizeReport,
  survivalMessage,
  describeEffectsOn,
  type DryRunReport,
} from "./report";

const outcomeSymbols: Readonly<Record<string, string>> = {
  created: "+",
  "taken over": "=",
  changed: "~",
  deleted: "-",
  unchanged: " ",
  refused: "!",
  "not reached": "!",
  "not looked at": "?",
};

export function formatPreviewTable(report: DryRunReport): string {
  const { hosts, results, effects, pending, units, stopped } = report;
  const shown = notableResults(report);
  const idWidth = Math.max(0, ...shown.map(({ resourceId }) => resourceId.length));
  const lines = shown.map((result) => {
    const { resourceId, outcome, why } = result;
    const description = [formatOutcome(outcome), ...describeEffectsOn(report, result)].join("; ");
    return `  ${outcomeSymbols[outcome] ?? " "} ${resourceId.padEnd(idWidth)}  ${description}${why === undefined ? "" : `\n${indent(why)}`}`;
  });
  const undeclaredEffects = effects
    .filter(({ declared, isUnit }) => !declared && !isUnit)
    .map(({ resource, words }) => `    ${resource} ${words}`);
  const unchangedCount = results.length - shown.length;
  const survives = survivalMessage(report);
  return [
    `Cluster of ${hosts.join(", ")}:`,
    ...lines,
    ...(unchangedCount > 0 ? [`    ${unchangedCount} unchanged`] : []),
    ...formatSection("Also affected, but not in this program:", undeclaredEffects),
    ...formatSection(
      "On the nodes:",
      units.map((unit) => `    ${unit}`),
    ),
    ...formatSection("Declared resources that would not run afterwards:", formatStopReasons(stopped)),
    ...harmfulLosses(report).flatMap((loss) => formatSection(loss.title, formatStopReasons(loss.stopped))),
    ...(survives === undefined ? [] : [survives]),
    ...(pending === undefined ? [] : [`Regardless of this program, the cluster is about to ${pending}.`]),
    `In total: ${summarizeReport(report)}.`,
    "",
  ].join("\n");
}

function formatStopReasons(stopped: DryRunReport["stopped"]): string[] {
  return Object.entries(stopped).map(
    ([id, reasons]) => `    ${id}\n${reasons.map((line) => `      ${line}`).join("\n")}`,
  );
}

function formatSection(title: string, lines: readonly string[]): string[] {
  return lines.length > 0 ? [title, ...lines] : [];
}

function indent(text: string): string {
  return text
    .trimEnd()
    .split("\n")
    .map((line) => `      ${line}`)
    .join("\n");
}
