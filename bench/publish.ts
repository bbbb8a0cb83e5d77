/** The files that are written from the figures: results.json, results.svg and docs/internals/measurements.md. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { folderOf } from "./arguments";
import { chart } from "./chart";
import { describeMachine } from "../harness/figures/machine";
import type { Figures } from "./measure";
import { fillPage, pageFile } from "./page";
import { panels } from "./panels";
import { formatResults } from "./results";

/** The content of a folder's files, by name. */
export function filesOf(figures: Figures): Record<string, string> {
  // The chart shows only what was measured on a lab.
  const machines = new Set(
    [...figures.parts.values()]
      .filter(({ machine }) => machine.suite !== undefined)
      .map(({ machine }) => describeMachine(machine)),
  );
  const footer = `Medians of the rounds, on one machine that also runs the three nodes: ${[...machines].join("; ")}.`;
  return { "results.json": formatResults(figures), "results.svg": chart(panels(figures), footer) };
}

/** The folder whose figures the page shows. */
export const publishedFolder = folderOf("bookworm");

/** Writes the folder's files, and the page if the folder is the one that the page shows. */
export async function publish(folder: string, figures: Figures): Promise<void> {
  mkdirSync(folder, { recursive: true });
  for (const [name, text] of Object.entries(filesOf(figures))) writeFileSync(join(folder, name), text);
  if (folder !== publishedFolder) return;
  const page = readFileSync(pageFile, "utf8");
  writeFileSync(pageFile, await fillPage(page, figures));
}
