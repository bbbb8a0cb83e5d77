/** The tables that the part "daily" deploys, in their order, and what it measures with each. */
import { newLine, tableCommands, updateKinds } from "./figures";
import { sizesOf, type DailyOptions, type Group, type Table } from "./options";

export type TableRow = (typeof updateKinds)[number] | (typeof tableCommands)[number];

export const mailGroups = ["standby", "queues", "trace"] as const satisfies Group[];

export interface Stage {
  readonly table: Table;
  readonly rows: readonly TableRow[];
  /** The groups that run after the rows, with this table. */
  readonly groups: readonly (typeof mailGroups)[number][];
}

/** Tables only grow, because an update that removes most recipients is refused. */
export function planStages(options: DailyOptions): Stage[] {
  const { entries, usualEntries, largeEntries, mostEntries } = sizesOf(options);
  const { form } = options;
  const lineAt = (one: Table["form"], ...sizes: number[]) =>
    sizes.map((size) => ({ form: one, entries: size, rows: [newLine] as const }));
  const usual = [{ form, entries: usualEntries, rows: [] }];
  const needs: Record<Group, readonly (Table & { rows: readonly TableRow[] })[]> = {
    line: [...lineAt("text", usualEntries), ...lineAt("path", usualEntries)],
    updates: entries.map((size) => ({ form, entries: size, rows: updateKinds })),
    commands: entries.map((size) => ({ form, entries: size, rows: tableCommands })),
    large: lineAt("path", usualEntries, largeEntries, mostEntries),
    "large-text": lineAt("text", usualEntries, largeEntries),
    standby: usual,
    queues: usual,
    trace: usual,
  };
  const needed = options.groups.flatMap((group) => needs[group]);
  return [...new Set(needed.map((need) => need.entries))]
    .sort((a, b) => a - b)
    .flatMap((size) =>
      (["text", "path"] as const).flatMap((one) => {
        const here = needed.filter((need) => need.entries === size && need.form === one);
        if (here.length === 0) return [];
        const isUsual = size === usualEntries && one === form;
        return {
          table: { form: one, entries: size },
          rows: [...new Set(here.flatMap(({ rows }) => rows))],
          groups: mailGroups.filter((group) => isUsual && options.groups.includes(group)),
        };
      }),
    );
}
