/** The names of the figures of the part "daily", its goals, and its report. */
import { table } from "../../harness/figures/table";
import { shown, type Figures } from "../measure";
import type { Derived } from "../ratios";
import { forms, type Sizes, type Table } from "./options";

const counted = (number: number): string => number.toLocaleString("en-US");

export const emptyUpdate = "up of an empty program";
export const newLine = "up of one new line";
export const newTable = "up of a new table";
export const withAnsible = (entries: number): string => `Ansible, one new line, ${counted(entries)} entries`;
export const withTable = (what: string, { form, entries }: Table): string =>
  `${what}, ${counted(entries)} entries ${form === "path" ? "by path" : "as text"}`;
export const withQueue = (what: string, messages: number): string => `${what}, ${counted(messages)} messages`;
export const withLog = (what: string, bytes: number): string => `${what}, ${counted(bytes / 1e6)} MB of log`;

export const largestOf = (name: string): string => `${name}: MB of the largest process`;
export const sumOf = (name: string): string => `${name}: MB of all`;

export const updateKinds = [
  newLine,
  "up without a change",
  "up of a parameter",
  "pulumi preview",
  "pulumi-pacemaker preview",
] as const;
export const tableCommands = ["status", "explain --check", "lint"] as const;
export const queueCommands = ["queues", "queues --list", "explain"] as const;

export interface Goal extends Derived {
  /** A ratio without this is only reported. */
  readonly atMost?: number;
}

export function goalsOf({ entries, messages, logBytes, usualEntries, largeEntries, mostEntries }: Sizes): Goal[] {
  const ratio = (above: string[], below: string, atMost?: number): Goal => ({
    what: `${above.join(", less ")}, over ${below}`,
    measured: (figures) => figures.ratio(above, [below]),
    atMost,
  });
  const growth = (sizes: readonly number[], nameOf: (size: number) => string, atMost?: number): Goal[] =>
    sizes.slice(1).map((size) => ratio([nameOf(size)], nameOf(sizes[0]!), atMost));
  const memory = sumOf(withTable(newLine, { form: "path", entries: mostEntries }));
  const firstMemory = sumOf(withTable(newTable, { form: "path", entries: mostEntries }));
  return [
    ...forms.flatMap((form) => {
      const line = (size: number): string => withTable(newLine, { form, entries: size });
      return [
        ratio([line(usualEntries), emptyUpdate], withAnsible(usualEntries), 2),
        ...growth([usualEntries, largeEntries], line, 2),
      ];
    }),
    ...[firstMemory, memory].map((what) => ({ what, measured: (all: Figures) => all.median(what), atMost: 500 })),
    ...logBytes.map((bytes) =>
      ratio([withLog("trace", bytes)], withLog("grep", bytes), bytes === logBytes.at(-1) ? 2 : undefined),
    ),
    ...forms.flatMap((form) =>
      [...updateKinds, ...tableCommands].flatMap((what) =>
        growth(entries, (size) => withTable(what, { form, entries: size })),
      ),
    ),
    ...queueCommands.flatMap((what) => growth(messages, (size) => withQueue(what, size))),
  ];
}

/** Returns the cells of each goal whose figures have been measured. */
export function goalRows(goals: readonly Goal[], figures: Figures): string[][] {
  return goals.flatMap(({ what, measured, atMost }) => {
    const value = measured(figures);
    if (value === undefined) return [];
    const verdict = atMost === undefined ? "" : `at most ${atMost}: ${value <= atMost ? "met" : "MISSED"}`;
    return [[what, shown(value), verdict]];
  });
}

export function formatDaily(goals: readonly Goal[], figures: Figures): string {
  const rows = [...figures.values.keys()]
    .filter((name) => figures.values.has(sumOf(name)))
    .map((name) => [name, ...[name, largestOf(name), sumOf(name)].map((one) => shown(figures.median(one)!))]);
  return [
    table(["command", "seconds", "largest process, MB", "all processes, MB"], rows),
    table(["ratio, or memory", "median", "goal"], goalRows(goals, figures)),
  ].join("\n\n");
}
