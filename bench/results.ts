/** results.json: every value of every round, and how each part was measured. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Figures, median, rounded, type RunConditions } from "./measure";
import { comparisons } from "./ratios";

/** What is read back. The rest of the file is computed from it. */
interface Stored {
  parts: Record<string, RunConditions>;
  measured: Record<string, { part: string; values: number[] }>;
}

/** The figures that are stored in a folder; none if it has no results.json. */
export function readResults(folder: string): Figures {
  const file = join(folder, "results.json");
  return existsSync(file) ? parseResults(readFileSync(file, "utf8")) : new Figures();
}

export function parseResults(text: string): Figures {
  const figures = new Figures();
  const { parts, measured } = JSON.parse(text) as Stored;
  for (const [part, conditions] of Object.entries(parts)) {
    figures.begin(part);
    for (const [name, { part: owner, values }] of Object.entries(measured))
      if (owner === part) for (const value of values) figures.add(name, value);
    figures.end(conditions);
  }
  return figures;
}

export function formatResults(figures: Figures): string {
  const measured = [...figures.values].map(([name, values]): [string, object] => [
    name,
    { part: figures.partOf.get(name), median: rounded(median(values)), values },
  ]);
  const compared = comparisons.flatMap(({ what, measured }) => {
    const value = measured(figures);
    return value === undefined ? [] : [{ what, measured: rounded(value) }];
  });
  const results = {
    parts: Object.fromEntries(figures.parts),
    measured: Object.fromEntries(measured),
    comparisons: compared,
  };
  return `${JSON.stringify(results, undefined, 2)}\n`;
}
