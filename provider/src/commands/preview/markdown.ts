/** The report as a comment on a pull request. */
import { indent } from "../../common/reporter";
import {
  lossesTitled,
  resultsToTell,
  summaryOf,
  survivesAll,
  wordsAbout,
  type Report,
} from "./report";

export function asMarkdown(report: Report): string {
  const { hosts, effects, pending, units, stopped } = report;
  const rows = resultsToTell(report).map((one) => {
    const { resourceId, kind, outcome, why } = one;
    const words = [...wordsAbout(report, one), ...(why ? [why] : [])];
    return `| \`${resourceId}\` | ${kind} | ${outcome} | ${cell(words.join("; "))} |`;
  });
  const others = effects.filter(({ declared, isUnit }) => !declared && !isUnit);
  const survives = survivesAll(report);
  return [
    `### What the cluster will do: ${summaryOf(report)}`,
    "",
    `Cluster of ${hosts.map((host) => `\`${host}\``).join(", ")}.`,
    "",
    ...(rows.length > 0
      ? [
          "| resource | kind | change | effect |",
          "|---|---|---|---|",
          ...rows,
          "",
        ]
      : ["No resource of this cluster changes.", ""]),
    ...list(
      "Also affected, but not in this program:",
      others.map(({ resource, words }) => `\`${resource}\` ${words}`),
    ),
    ...list(
      "On the nodes:",
      units.map((unit) => `\`${unit}\``),
    ),
    ...list("Declared, and would not run afterwards:", reasons(stopped)),
    ...lossesTitled(report).flatMap((one) =>
      list(one.title, reasons(one.stopped)),
    ),
    ...(survives === undefined ? [] : [survives, ""]),
    ...(pending === undefined
      ? []
      : [
          `The cluster itself is about to ${pending}, whatever is done here.`,
          "",
        ]),
  ].join("\n");
}

/** The comment where there is no preview, because of these errors. */
export function failureAsMarkdown(errors: readonly string[]): string {
  return [
    "### The preview failed",
    "",
    // Indented, no text can end the block.
    ...errors.map((error) => `${indent(error)}\n`),
  ].join("\n");
}

function reasons(stopped: Report["stopped"]): string[] {
  return Object.entries(stopped).map(
    ([id, why]) => `\`${id}\`: ${why.join("; ")}`,
  );
}

function list(title: string, items: readonly string[]): string[] {
  return items.length > 0
    ? [title, "", ...items.map((item) => `- ${cell(item)}`), ""]
    : [];
}

function cell(text: string): string {
  return text
    .replace(/</g, "&lt;")
    .replace(/\|/g, "\\|")
    .replace(/\n+/g, "<br>");
}
