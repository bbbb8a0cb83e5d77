/** Formats the result of `status` for a terminal. */
import { formatTable } from "../format/table";
import { formatHelpers, isAmongHelpers } from "../format/helpers";
import { formatMail, withoutMailFindings } from "../format/mail";
import { describeSpool } from "../../mail/spool/model/locate";
import type { Drift } from "./drift";
import { terminalColumns, wrapText } from "../format/wrap";
import type { ResourceRow, StatusReport } from "./status";
import { formatTimestamp } from "../format/time";
import { describeReplicas } from "../../mail/diagnosis/replicas";
import { formatSummary } from "../../inspect/diagnosis/diagnostic";
import { packageAgent } from "../../pacemaker/model/healthCheck";

/** The number of recent failovers that are shown. */
const maxFailoversShown = 5;

/** @param connectionWords the result of `formatConnectionOptions`, for the command that the report recommends */
export function formatStatusReport(report: StatusReport, connectionWords = ""): string {
  const { mail, nodes, resources, helpers, remarks, spool, replicas, drift } = report;
  const ready = nodes.filter(({ idle }) => idle.length === 0).map(({ name }) => name);
  const failovers = report.failovers.filter(({ id }) => !helpers.includes(id));
  return [
    ...formatMail(mail, (finding) => wrapText(formatSummary(finding), "  - ")),
    ...formatHeading(report),
    "",
    ...formatRows(
      nodes.map(({ name, idle }) => [
        idle.length > 0 ? "!" : " ",
        name,
        idle.length > 0 ? idle.map((cause) => formatSummary(cause, name)).join("; ") : "online",
      ]),
    ),
    "",
    ...(resources.length > 0
      ? formatRows(arrangeRows(report).map((row) => resourceCells(row, ready)))
      : ["  The cluster has no resources."]),
    ...formatHelpers(helpers, "   helpers running: "),
    ...formatSection("Last failovers", formatFailovers({ ...report, failovers })),
    ...formatSection(
      "Notes",
      withoutMailFindings(remarks, mail).map((remark) => truncateLine(`  - ${formatSummary(remark)}`)),
    ),
    ...formatSection("Differs from the stack", formatDrift(drift)),
    ...(drift?.length === 0 ? ["", "The cluster matches the stack's state."] : []),
    ...(spool ? ["", ...wrapText(describeSpool(spool), "")] : []),
    ...(replicas ? wrapText(describeReplicas(replicas), "") : []),
    ...(resources.some(({ state }) => state !== "runs") || remarks.length > 0
      ? ["", `For the cause and the fix: npx pulumi-pacemaker explain${connectionWords}`]
      : []),
  ]
    .map((line) => `${line}\n`)
    .join("");
}

/** Leaves out the rows of the package's agents that are well, and puts those of the other agents last. */
function arrangeRows({ resources, helpers }: StatusReport): ResourceRow[] {
  const agents = resources.filter(({ id, agent }) => agent === packageAgent(id)).map(({ id }) => id);
  const shown = resources.filter(({ id }) => !isAmongHelpers(helpers, id));
  const isAgent = ({ id }: ResourceRow): boolean => isAmongHelpers(agents, id);
  return [...shown.filter((row) => !isAgent(row)), ...shown.filter(isAgent)];
}

/** Formats the summary of the cluster, with the time aligned to the right. */
function formatHeading({ at, quorate, controller, nodes }: StatusReport): string[] {
  const readyCount = nodes.filter(({ idle }) => idle.length === 0).length;
  const summary = [
    `${readyCount} of ${nodes.length} nodes ready`,
    quorate ? "quorate" : "NO QUORUM",
    ...(controller === undefined ? [] : [`controller ${controller}`]),
  ].join(", ");
  const time = formatTimestamp(at, at);
  return summary.length + 1 + time.length > terminalColumns
    ? [...wrapText(summary, ""), time.padStart(terminalColumns)]
    : [summary + time.padStart(terminalColumns - summary.length)];
}

/**
 * Formats one line for each recent failover. If any line would be too long, the node names move to lines of their own.
 */
function formatFailovers({ failovers, at: now }: StatusReport): string[] {
  const recent = failovers.slice(0, maxFailoversShown);
  const rows = recent.map(({ at, id, from, to, took, cause = "" }) => ({
    timeAndId: [" ", formatTimestamp(at, now), truncateMiddle(id, 32)],
    route: `${from} > ${to}`,
    outcome: [took === undefined ? "" : `${Math.round(took / 1000)} s`, cause],
  }));
  const lines = alignRows(rows.map(({ timeAndId, route, outcome }) => [...timeAndId, route, ...outcome]));
  if (lines.every((line) => line.length <= terminalColumns)) return lines;
  return formatRows(rows.map(({ timeAndId, outcome }) => [...timeAndId, ...outcome])).flatMap((line, index) => [
    line,
    ...wrapText(rows[index]!.route, "     "),
  ]);
}

/**
 * Returns the table cells of a resource: a problem marker, the ID, the nodes, and either its address or agent or its
 * problem.
 */
function resourceCells(
  { id, depth, state, nodes, address, agent, why }: ResourceRow,
  ready: readonly string[],
): string[] {
  const description = address ?? agent?.replace(/^ocf:\w+:/, "") ?? "";
  const isEverywhere = nodes.length > 1 && nodes.length === ready.length && ready.every((node) => nodes.includes(node));
  return [
    state === "runs" ? " " : "!",
    "  ".repeat(depth) + truncateMiddle(id, 32),
    isEverywhere ? "all ready nodes" : formatNodes(nodes),
    state === "runs" ? description : `${state}${why === undefined ? "" : `: ${formatSummary(why, id)}`}`,
  ];
}

/** The width limit of the nodes column. A wider column would leave no room for the last column in any row. */
const maxNodesWidth = 24;

/** Lists the nodes, or only counts them if the list would be too long. */
function formatNodes(nodes: readonly string[]): string {
  const all = nodes.join(", ");
  if (nodes.length > 1 && all.length > maxNodesWidth) return `${nodes.length} nodes`;
  return truncateMiddle(all, maxNodesWidth) || "-";
}

/** Shortens a name in the middle, because names usually differ at their beginning or at their end. */
function truncateMiddle(name: string, maxLength: number): string {
  const half = Math.floor((maxLength - 1) / 2);
  return name.length > maxLength ? `${name.slice(0, maxLength - 1 - half)}…${name.slice(-half)}` : name;
}

/** Aligns rows in columns, and truncates each line to the width of the terminal. */
function formatRows(rows: readonly (readonly string[])[]): string[] {
  return alignRows(rows).map(truncateLine);
}

/** Aligns rows in columns, without a header. */
function alignRows(rows: readonly (readonly string[])[]): string[] {
  const [first = []] = rows;
  return formatTable(
    first.map(() => ""),
    rows,
  )
    .split("\n")
    .slice(1, -1);
}

function formatSection(title: string, lines: readonly string[]): string[] {
  return lines.length > 0 ? ["", title, ...lines] : [];
}

function formatDrift(drift: readonly Drift[] = []): string[] {
  return drift.flatMap(describeDrift).flatMap((line) => wrapText(line, "  - "));
}

function describeDrift({ resourceId, problem, isGone, unfinishedOn, inputs }: Drift): string[] {
  const nodes = unfinishedOn?.length ? ` on ${unfinishedOn.join(", ")}` : "";
  return [
    ...(problem === undefined ? [] : [`${resourceId} could not be compared: ${problem}`]),
    ...(isGone ? [`${resourceId} is not in the cluster`] : []),
    ...inputs.map((difference) =>
      "found" in difference || "declared" in difference
        ? `${resourceId}: ${difference.input} is ${formatValue(difference.found)}, but the program declares ${difference.declared === undefined ? "none" : formatValue(difference.declared)}`
        : `${resourceId}: ${difference.input} differs from the declared value (a secret)`,
    ),
    ...(unfinishedOn ? [`${resourceId}: changes are still pending${nodes}: run "pulumi up"`] : []),
  ];
}

const formatValue = (value: unknown): string => (value === undefined ? "not set" : JSON.stringify(value));

/** Truncates a line to the width of the terminal. `explain` shows the full text. */
function truncateLine(line: string): string {
  return line.length > terminalColumns ? `${line.slice(0, terminalColumns - 1)}…` : line;
}
