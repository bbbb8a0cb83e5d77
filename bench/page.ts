/** The tables of docs/measurements.md. Each stands between `<!-- NAME: begin -->` and `<!-- NAME: end -->`. */
import { join } from "node:path";
import { format, resolveConfig } from "prettier";
import { suites, type Suite } from "../lab";
import { parts, type Part } from "./arguments";
import { costFigure, costMeasures, costPrograms } from "./costFigures";
import { formationFigures } from "./formationFigures";
import { describeMachine } from "../harness/figures/machine";
import { shown, type Figures } from "./measure";
import { keepalivedHead, keepalivedRows } from "./keepalived/table";
import { shortTimeoutsFigure } from "./outages";
import { costRatios, ratios, replicationRatios, type Derived } from "./ratios";
import { deadNodes, replicationFigure } from "./replicationFigures";
import { requiresFigures } from "./requiresFigures";
import { table } from "../harness/figures/table";

export const pageFile = join(__dirname, "../docs/measurements.md");

export type FiguresBySuite = Readonly<Record<Suite, Figures>>;

/** A row's label, and for each column the name of a figure, or a ratio. */
type Row = readonly [label: string, ...figures: (string | Derived | undefined)[]];

const missing = "-";
const notMeasured = "Not measured.";

const releases: Readonly<Record<Suite, string>> = { bookworm: "Debian 12", trixie: "Debian 13" };

/** The page with all its tables written from the figures. */
export async function fillPage(page: string, figures: FiguresBySuite): Promise<string> {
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

function tablesOf(all: FiguresBySuite): Record<string, string> {
  const figures = all.bookworm;
  return {
    timeouts: shortTimeoutsTable(all),
    requires: requiresTable(figures),
    keepalived: measuredTable(keepalivedHead, keepalivedRows(figures)),
    replication: replicationTable(figures),
    smtp: smtpTables(figures),
    cost: costTable(figures),
    formation: formationTables(all),
    scale: scaleTables(figures),
    clusters: clustersTable(figures),
    safety: safetyTable(figures),
    preview: previewTable(figures),
    runs: runsTables(all),
  };
}

function shortTimeoutsTable(all: FiguresBySuite): string {
  return measuredTable(
    ["seconds without a greeting", ...suites.map((suite) => releases[suite])],
    [
      [
        "`standby`, cold, with `timeouts` of 5 s",
        ...suites.map((suite) => medianCell(all[suite], shortTimeoutsFigure)),
      ],
    ],
  );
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
  const rows = deadNodes.map((node, index): Row => [
    `the ${node} node dies`,
    replicationFigure("default", node),
    replicationFigure("example", node),
    replicationRatios[index],
  ]);
  return mediansTable(figures, ["seconds until a message is accepted", "defaults", "the example", "ratio"], rows);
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

function formationTables(all: FiguresBySuite): string {
  const row = (label: string, name: string): string[] => [
    label,
    ...suites.map((suite) => medianCell(all[suite], name)),
  ];
  const { ours, byHand, defaultToken, shortToken } = formationFigures;
  return measuredTable(
    ["seconds", ...suites.map((suite) => releases[suite])],
    [
      row("to the first greeting, `pulumi up --skip-preview`", ours),
      row("to the first greeting, by hand with pcs", byHand),
      [
        "ratio of these two, median of the rounds",
        ...suites.map((suite) => ratios.formation.measured(all[suite])?.toFixed(2) ?? missing),
      ],
      row("no greeting after a power cut, default token", defaultToken),
      row("the same with `totem: { token: 1000 }`", shortToken),
    ],
  );
}

function scaleTables(figures: Figures): string {
  const sizes = figures.sizes();
  const row = (label: string, name: string): Row => [label, ...sizes.map((size) => `${size}: ${name}`)];
  return [
    mediansTable(
      figures,
      ["seconds, by addresses", ...sizes.map(String)],
      [
        row("`pulumi up` that creates them", "ours, whole up"),
        row("the provider's part of it", "ours"),
        row("`pcs -f`, one by one", "pcs -f"),
        row("one raw CIB patch", "raw patch"),
        row("`pulumi up` without changes", "a whole no-op up"),
        row("the provider's part of it", "our part of a no-op up"),
        row("count of its remote commands", "remote commands of a no-op up"),
        row("the provider's part of a refresh", "our part of a refresh"),
        row("count of its remote commands", "remote commands of a refresh"),
      ],
    ),
    ratiosTable(figures, [ratios.manyRawPatch, ratios.manyPcs, ratios.noChange]),
  ].join("\n\n");
}

function clustersTable(figures: Figures): string {
  const row = (name: string, ratio?: Derived): Row => [name, name, ratio, `${name}: share of the processors`];
  return mediansTable(
    figures,
    ["one program", "the provider's seconds", "ratio", "share of the processors"],
    [row("1 cluster"), row("10 clusters at once", ratios.clusters)],
  );
}

function safetyTable(figures: Figures): string {
  const rows = [
    ["seconds without the address, `up` and `destroy`", "ours, seconds out of place"],
    ["the same when it is set up by hand", "by hand, seconds out of place"],
    ["changes that concurrent writers have lost", "lost changes"],
  ] as const;
  return measuredTable(
    ["what", "in the worst round"],
    rows.map(([label, name]) => {
      const values = figures.values.get(name);
      return [label, values ? shown(Math.max(...values)) : missing];
    }),
  );
}

function previewTable(figures: Figures): string {
  const row = (label: string, name: string, ratio: Derived): Row => [
    label,
    name,
    `${name}, no cluster contacted`,
    ratio,
    `${name}: remote commands`,
  ];
  return mediansTable(
    figures,
    ["`pulumi preview` of", "seconds", "baseline", "ratio", "remote commands"],
    [
      ["an empty program", "an empty preview", undefined, undefined, undefined],
      row("300 new addresses", "preview of 300", ratios.preview),
      row("300 changed addresses", "preview of 300 changes", ratios.previewChanges),
    ],
  );
}

/** How each part was measured, in one table for each machine. */
function runsTables(all: FiguresBySuite): string {
  const byMachine = new Map<string, string[][]>();
  for (const [suite, figures] of Object.entries(all))
    for (const part of parts) {
      const run = figures.parts.get(part);
      if (!run) continue;
      const machine = describeMachine(run.machine);
      const day = run.date.slice(0, 10);
      const row = [
        `\`${optionsOf(part, suite, run.rounds)}\``,
        run.failures.length > 0 ? `${day}, incomplete` : day,
        run.load.join(", "),
      ];
      byMachine.set(machine, [...(byMachine.get(machine) ?? []), row]);
    }
  return [...byMachine]
    .map(([machine, rows]) => `On ${machine}:\n\n${table(["options", "date", "load"], rows)}`)
    .join("\n\n");
}

function optionsOf(part: Part, suite: string, rounds: number): string {
  return [
    `--only ${part}`,
    `${part === "writers" ? "--writers" : "--rounds"} ${rounds}`,
    ...(suite === "bookworm" ? [] : [`--suite ${suite}`]),
  ].join(" ");
}

function medianCell(figures: Figures, name: string | Derived | undefined): string {
  if (typeof name === "object") return name.measured(figures)?.toFixed(2) ?? missing;
  const value = name === undefined ? undefined : figures.median(name);
  return value === undefined ? missing : shown(value);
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
