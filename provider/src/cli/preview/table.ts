/** Formats the preview report as plain text for a terminal. */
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
import { indent } from "../../common/reporter";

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

export function formatPreviewTable(report: DryRunReport, helperUrns?: ReadonlySet<string>): string {
  const { hosts, pending } = report;
  const { listed, helpers, unchangedCount } = arrangeResults(report, helperUrns);
  const idWidth = Math.max(0, ...listed.map(({ resourceId }) => resourceId.length));
  const lines = listed.map((result) => {
    const { resourceId, outcome, why } = result;
    const description = [formatOutcome(outcome), ...describeEffectsOn(report, result)].join("; ");
    const details = [...describeFilesOf(result), ...(why === undefined ? [] : [why])];
    const row = `  ${outcomeSymbols[outcome] ?? " "} ${resourceId.padEnd(idWidth)}  ${description}`;
    return [row, ...details.map((text) => indent(text, 6))].join("\n");
  });
  const sections = listSections(report, String, ([id, reasons]) => [id, ...reasons].join("\n      "));
  const survives = survivalMessage(report);
  return [
    `Cluster of ${hosts.join(", ")}:`,
    ...lines,
    ...(helpers === "" ? [] : [`    helpers of this package: ${helpers}`]),
    ...(unchangedCount > 0 ? [`    ${unchangedCount} unchanged`] : []),
    ...sections.flatMap(([title, items]) => [title, ...items.map((item) => `    ${item}`)]),
    ...(survives === undefined ? [] : [survives]),
    ...(pending === undefined ? [] : [`Regardless of this program, the cluster is about to ${pending}.`]),
    `In total: ${summarizeReport(report)}.`,
    "",
  ].join("\n");
}
