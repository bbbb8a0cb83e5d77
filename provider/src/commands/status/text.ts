import { table } from "../format/table";
import { describeAge, sizeOf } from "../../postfix/queues";
import type { Drift } from "./drift";
import { columns, wrap } from "../format/wrap";
import type { Row, StatusReport } from "./status";
import { atTime } from "../format/time";
import { formatSummary } from "../../diagnosis/diagnostic";

/** How many of the last moves are shown. */
const shownFailovers = 5;

export function statusAsText(report: StatusReport): string {
  const { nodes, resources, remarks, queues, drift } = report;
  const ready = nodes
    .filter(({ idle }) => idle.length === 0)
    .map(({ name }) => name);
  return [
    ...heading(report),
    "",
    ...formatRows(
      nodes.map(({ name, idle }) => [
        idle.length > 0 ? "!" : " ",
        name,
        idle.length > 0
          ? idle.map((cause) => formatSummary(cause, name)).join("; ")
          : "online",
      ]),
    ),
    "",
    ...(resources.length > 0
      ? formatRows(resources.map((row) => cellsOf(row, ready)))
      : ["  The cluster has no resources."]),
    ...section("Last failovers", failoverLines(report)),
    ...section(
      "Worth knowing",
      remarks.map((remark) => fit(`  - ${formatSummary(remark)}`)),
    ),
    ...section("Differs from the stack", driftLines(drift)),
    ...(drift?.length === 0
      ? ["", "The cluster matches the stack's state."]
      : []),
    ...(queues ? ["", ...wrap(queueLine(queues), "Mail queues: ")] : []),
    ...(resources.some(({ state }) => state !== "runs") || remarks.length > 0
      ? ["", "For the cause and the fix: npx pulumi-pacemaker explain"]
      : []),
  ]
    .map((line) => `${line}\n`)
    .join("");
}

function heading({ at, quorate, controller, nodes }: StatusReport): string[] {
  const online = nodes.filter(({ idle }) => idle.length === 0).length;
  const left = [
    `${online} of ${nodes.length} nodes ready`,
    quorate ? "quorate" : "NO QUORUM",
    ...(controller === undefined ? [] : [`controller ${controller}`]),
  ].join(", ");
  const time = atTime(at, at);
  return left.length + 1 + time.length > columns
    ? [...wrap(left, ""), time.padStart(columns)]
    : [left + time.padStart(columns - left.length)];
}

/** A line for each; where long names leave no room for the time and the cause, the nodes have a line of their own. */
function failoverLines({ failovers, at: now }: StatusReport): string[] {
  const last = failovers.slice(0, shownFailovers);
  const rows = last.map(({ at, id, from, to, took, cause = "" }) => ({
    what: [" ", atTime(at, now), middleCut(id, 32)],
    way: `${from} > ${to}`,
    outcome: [took === undefined ? "" : `${Math.round(took / 1000)} s`, cause],
  }));
  const lines = alignRows(
    rows.map(({ what, way, outcome }) => [...what, way, ...outcome]),
  );
  if (lines.every((line) => line.length <= columns)) return lines;
  return formatRows(
    rows.map(({ what, outcome }) => [...what, ...outcome]),
  ).flatMap((line, at) => [line, ...wrap(rows[at]!.way, "     ")]);
}

function cellsOf(
  { id, depth, state, nodes, address, agent, why }: Row,
  ready: readonly string[],
): string[] {
  const about = address ?? agent?.replace(/^ocf:\w+:/, "") ?? "";
  const isEverywhere =
    nodes.length > 1 &&
    nodes.length === ready.length &&
    ready.every((node) => nodes.includes(node));
  return [
    state === "runs" ? " " : "!",
    "  ".repeat(depth) + middleCut(id, 32),
    isEverywhere ? "all ready nodes" : placesIn(nodes),
    state === "runs"
      ? about
      : `${state}${why === undefined ? "" : `: ${formatSummary(why, id)}`}`,
  ];
}

/** Longer words would leave no room for what follows in any row. */
const longest = 24;

function placesIn(nodes: readonly string[]): string {
  const all = nodes.join(", ");
  if (nodes.length > 1 && all.length > longest) return `${nodes.length} nodes`;
  return middleCut(all, longest) || "-";
}

/** Names differ at their beginning or at their end: both are kept. */
function middleCut(name: string, most: number): string {
  const half = Math.floor((most - 1) / 2);
  return name.length > most
    ? `${name.slice(0, most - 1 - half)}…${name.slice(-half)}`
    : name;
}

/** Aligns rows in columns, and truncates each line to the width of the terminal. */
function formatRows(rows: readonly (readonly string[])[]): string[] {
  return alignRows(rows).map(fit);
}

/** Aligns rows in columns, without a header. */
function alignRows(rows: readonly (readonly string[])[]): string[] {
  const [first = []] = rows;
  return table(
    first.map(() => ""),
    rows,
  )
    .split("\n")
    .slice(1, -1);
}

function section(title: string, lines: readonly string[]): string[] {
  return lines.length > 0 ? ["", title, ...lines] : [];
}

function driftLines(drift: readonly Drift[] = []): string[] {
  return drift.flatMap(sentencesOf).flatMap((line) => wrap(line, "  - "));
}

function sentencesOf({
  resourceId,
  problem,
  isGone,
  unfinishedOn,
  inputs,
}: Drift): string[] {
  const nodes = unfinishedOn?.length ? ` on ${unfinishedOn.join(", ")}` : "";
  return [
    ...(problem === undefined
      ? []
      : [`${resourceId} could not be compared: ${problem}`]),
    ...(isGone ? [`${resourceId} is not in the cluster`] : []),
    ...inputs.map((one) =>
      "found" in one || "declared" in one
        ? `${resourceId}: ${one.input} is ${shown(one.found)}, declared ${shown(one.declared)}`
        : `${resourceId}: ${one.input} is another one (a secret)`,
    ),
    ...(unfinishedOn
      ? [`${resourceId}: not done yet${nodes}: run "pulumi up"`]
      : []),
  ];
}

const shown = (value: unknown): string =>
  value === undefined ? "not set" : JSON.stringify(value);

function queueLine(queues: NonNullable<StatusReport["queues"]>): string {
  return Object.entries(queues)
    .map(([node, queue]) => {
      if (!queue) return `${node} unknown`;
      const size = sizeOf(queue);
      return size === 0
        ? `${node} empty`
        : `${node} ${size} (oldest ${describeAge(queue.oldestSeconds)})`;
    })
    .join(", ");
}

/** What is longer than a line is cut: `explain` has all of it. */
function fit(line: string): string {
  return line.length > columns ? `${line.slice(0, columns - 1)}…` : line;
}
