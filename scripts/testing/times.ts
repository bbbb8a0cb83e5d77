/** How long each file of the tests on the cluster takes in CI, as it was measured. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { FileResult } from "./judge";

/** Seconds, by the file's path. */
export type Times = Readonly<Record<string, number>>;

export type Timed = Pick<FileResult, "file" | "milliseconds">;

/** Few files take longer. */
const UNMEASURED_SECONDS = 480;

const placeIn = (repo: string) => join(repo, "scripts/testing/times.json");

export function readTimes(repo: string): Times {
  return JSON.parse(readFileSync(placeIn(repo), "utf8")) as Times;
}

export function secondsOf(file: string, times: Times): number {
  return times[file] ?? UNMEASURED_SECONDS;
}

/** Begun last, a long file would keep one lane busy while the others are idle. */
export function longestFirst(files: readonly string[], times: Times): string[] {
  return [...files].sort((a, b) => secondsOf(b, times) - secondsOf(a, times));
}

/** Notes the time of one file; the others keep theirs. */
export function recordTime(repo: string, { file, milliseconds }: Timed): void {
  const times = { ...readTimes(repo), [file]: Math.round(milliseconds / 1000) };
  const text = JSON.stringify(times, Object.keys(times).sort(), 2);
  writeFileSync(placeIn(repo), `${text}\n`);
}
