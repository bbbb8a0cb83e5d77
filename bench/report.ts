/** The tables that are printed. */
import { comparisons, goals } from "./goals";
import { median, shown, type Figures } from "./measure";
import { columns, outageRows } from "./outages";

export function tables(figures: Figures): string {
  const measured = [...figures.values].map(([name, values]) => [
    name,
    shown(median(values)),
    `${shown(Math.min(...values))} - ${shown(Math.max(...values))}`,
    String(values.length),
  ]);
  const reached = goals.flatMap(({ what, atMost, measured }) => {
    const value = measured(figures);
    if (value === undefined) return [];
    const verdict = value <= atMost ? "holds" : "does not hold";
    return [[what, shown(atMost), shown(value), verdict]];
  });
  const compared = comparisons.flatMap(({ what, measured }) => {
    const value = measured(figures);
    return value === undefined ? [] : [[what, shown(value)]];
  });
  const outages = outageRows(figures);
  return [
    table(["measured, in seconds unless told", "median", "range", "rounds"], measured),
    ...(outages.length > 0 ? [table(["seconds without a greeting", ...columns], outages)] : []),
    table(["goal, as the median ratio of the rounds", "at most", "is", ""], reached),
    table(["for comparison, as the median ratio of the rounds", "is"], compared),
  ].join("\n\n");
}

function table(head: string[], rows: string[][]): string {
  const widths = head.map((_, column) => Math.max(...[head, ...rows].map((row) => row[column]!.length)));
  return [head, widths.map((width) => "-".repeat(width)), ...rows]
    .map((row) =>
      row
        .map((cell, column) => (column === 0 ? cell.padEnd(widths[0]!) : cell.padStart(widths[column]!)))
        .join("  ")
        .trimEnd(),
    )
    .join("\n");
}
