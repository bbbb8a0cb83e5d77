/** The tables of docs/internals/measurements.md. Each stands between `<!-- NAME: begin -->` and `<!-- NAME: end -->`. */
import { join } from "node:path";
import { format, resolveConfig } from "prettier";
import { parts } from "./arguments";
import { costFigure, costMeasures, costPrograms } from "./costFigures";
import { describeMachine } from "../harness/figures/machine";
import { withTwoDigits, type Figures } from "./measure";
import { keepalivedHead, keepalivedRows } from "./keepalived/table";
import { idleMoveFigure } from "./movesFigures";
import { costRatios, ratios, replicationRatio, twoNodeIdleRatio, type Derived } from "./ratios";
import { replicationFigures } from "./replicationFigures";
import { requiresFigures } from "./requiresFigures";
import { table } from "../harness/figures/table";
import { likeKeepalived, takeoverFigure } from "./keepalivedFigures";
import { fencingFigures } from "./fencingFigures";
import { twoNodeHead, twoNodeRows } from "./twoNodes/table";
import { addressAlone, idleMeasure, loadedDays, loadMeasure, twoNodeFigure, twoNodeSides } from "./twoNodesFigures";

export const pageFile = join(__dirname, "../docs/internals/measurements.md");

/** A row's label, and for each column the name of a figure, or a ratio. */
type Row = readonly [label: string, ...figures: (string | Derived | undefined)[]];

const missing = "-";
const notMeasured = "Not measured.";

/** The page with all its tables written from the figures. */
export async function fillPage(page: string, figures: Figures): Promise<string> {
  let text = page;
  for (const [name, content] of Object.entries(tablesOf(figures))) {
    const [begin, end] = [`<!-- ${name}: begin -->`, `<!-- ${name}: end -->`];
    const [from, to] = [text.indexOf(begin), text.indexOf(end)];
    if (from < 0 || to < from) throw new Error(`${pageFile} needs ${begin} and, after it, ${end}.`);
    text = `${text.slice(0, from)}${begin}\n\n${content}\n\n${text.slice(to)}`;
  }
  const options = await resolveConfig(pageFile);
  return format(text, { ...options, filepath: pageFile });
}

function tablesOf(figures: Figures): Record<string, string> {
  return {
    "two-nodes": measuredTable(twoNodeHead, twoNodeRows(figures)),
    "two-nodes-clients": twoNodeClientsTable(figures),
    "two-nodes-idle": twoNodeIdleTable(figures),
    requires: requiresTable(figures),
    "idle-move": mediansTable(
      figures,
      ["planned move in hot standby", "seconds"],
      [["longest wait beside an idle connection", idleMoveFigure]],
    ),
    keepalived: measuredTable(keepalivedHead, keepalivedRows(figures)),
    hang: hangTable(figures),
    replication: replicationTable(figures),
    fencing: measuredTable(["fencing", "seconds without a greeting", "if the node was the DC"], fencingRows(figures)),
    smtp: smtpTables(figures),
    cost: costTable(figures),
    runs: runsTables(figures),
  };
}

function twoNodeClientsTable(figures: Figures): string {
  const rows = loadedDays.flatMap((day) =>
    (["messages accepted", "longest wait"] as const).map((what): Row => [
      loadMeasure(day, what),
      ...twoNodeSides.map((side) => twoNodeFigure(side, loadMeasure(day, what))),
    ]),
  );
  return mediansTable(figures, ["messages, or seconds", ...twoNodeHead.slice(1)], rows);
}

function twoNodeIdleTable(figures: Figures): string {
  const names = ([addressAlone, "ours"] as const).map((side) => twoNodeFigure(side, idleMeasure));
  return mediansTable(
    figures,
    ["cost", addressAlone, twoNodeHead[1], "ratio"],
    [[idleMeasure, ...names, twoNodeIdleRatio]],
  );
}

function hangTable(figures: Figures): string {
  const row: Row = ["Postfix hangs", takeoverFigure(likeKeepalived, "Postfix hangs")];
  return mediansTable(figures, ["seconds", likeKeepalived], [row]);
}

function requiresTable(figures: Figures): string {
  const { cold, hot, byPacemaker } = requiresFigures;
  return mediansTable(
    figures,
    ["seconds", "cold", "hot"],
    [
      ["outage without `requires`", cold.without, hot.without],
      ["outage with `requires`", cold.with, hot.with],
      ["their stops and starts by Pacemaker", byPacemaker, undefined],
      ["outage with `everyNode`", cold.everyNode, undefined],
    ],
  );
}

function replicationTable(figures: Figures): string {
  return mediansTable(
    figures,
    ["seconds without an accepted message", "the example"],
    [
      ["the passive node dies", replicationFigures.passive],
      ["the active node dies", replicationFigures.active],
      ["of that, the timeouts", replicationFigures.timeouts],
      ["a planned move", replicationFigures.move],
      ["ratio of the rest to a planned move", replicationRatio],
    ],
  );
}

/** The first round hits the DC, and so has its own column. */
function fencingRows(figures: Figures): string[][] {
  return Object.entries({
    none: fencingFigures.without,
    "the watchdog alone": fencingFigures.watchdog,
    "a live BMC": fencingFigures.liveBmc,
    "a BMC whose packets vanish": fencingFigures.silentBmc,
  }).map(([label, name]) => {
    const first = figures.values.get(name)?.[0];
    return [label, medianCell(figures, name), first === undefined ? missing : withTwoDigits(first)];
  });
}

function smtpTables(figures: Figures): string {
  const { rawPatch, byHand, byHandToEnd, script, ansible, ansibleToEnd } = ratios;
  return [
    mediansTable(
      figures,
      ["seconds", "to the first greeting", "to its end"],
      [
        ["`pulumi up --skip-preview`", "ours, to 220", "ours, whole up"],
        ["the provider's part of it", "ours, first handler to 220", "ours, the handlers"],
        ["`pulumi destroy --skip-preview`", undefined, "ours, whole destroy"],
        ["`pulumi up` of an empty program", undefined, "an empty up"],
        ["by hand, one command at a time", "by hand", "by hand, to its end"],
        ["Ansible, community.general", "Ansible", "Ansible, to its end"],
        ["a script with `pcs -f` and one push", "script", undefined],
        ["one raw CIB patch", "raw patch", undefined],
      ],
    ),
    ratiosTable(figures, [rawPatch, byHand, byHandToEnd, script, ansible, ansibleToEnd]),
  ].join("\n\n");
}

function costTable(figures: Figures): string {
  const rows = costMeasures.map((measure, index): Row => [
    measure,
    ...costPrograms.map((program) => costFigure(program, measure)),
    ...costRatios[index]!,
  ]);
  return mediansTable(figures, ["cost", ...costPrograms, "ratio", "ratio, fast"], rows);
}

/** How each part was measured, in one table for each machine. */
function runsTables(figures: Figures): string {
  const byMachine = new Map<string, string[][]>();
  for (const part of parts) {
    const run = figures.parts.get(part);
    if (!run) continue;
    const machine = describeMachine(run.machine);
    const day = run.date.slice(0, 10);
    const row = [
      `\`--only ${part} ${part === "writers" ? "--writers" : "--rounds"} ${run.rounds}\``,
      run.failures.length > 0 ? `${day}, incomplete` : day,
      run.load.join(", "),
    ];
    byMachine.set(machine, [...(byMachine.get(machine) ?? []), row]);
  }
  return [...byMachine]
    .map(([machine, rows]) => `On ${machine}:\n\n${table(["options", "date", "load"], rows)}`)
    .join("\n\n");
}

function medianCell(figures: Figures, name: string | Derived | undefined): string {
  if (typeof name === "object") return name.measured(figures)?.toFixed(2) ?? missing;
  const value = name === undefined ? undefined : figures.median(name);
  return value === undefined ? missing : withTwoDigits(value);
}

function mediansTable(figures: Figures, head: readonly string[], rows: readonly Row[]): string {
  return measuredTable(
    head,
    rows.map(([label, ...names]) => [label, ...names.map((name) => medianCell(figures, name))]),
  );
}

function ratiosTable(figures: Figures, wanted: readonly Derived[]): string {
  return measuredTable(
    ["ratio", "median"],
    wanted.map((ratio) => [ratio.what, medianCell(figures, ratio)]),
  );
}

/** A row of which nothing was measured is left out. */
function measuredTable(head: readonly string[], rows: readonly string[][]): string {
  const measured = rows.filter(([, ...cells]) => cells.some((cell) => cell !== missing));
  return measured.length === 0 ? notMeasured : table(head, measured);
}
