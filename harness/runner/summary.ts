/** The end of a run's output. */
import { hasPassed } from "./progress";
import type { FileResult } from "./run";
import { closingLine, exitCode, sum, withSkipsAsFailures } from "./tally";

export interface RunOutcome {
  /** The files that were selected. */
  files: readonly string[];
  /** Their results, oldest first. The last result of a file counts. */
  results: readonly FileResult[];
  /** Labs that could not be taken down. Each counts as a failure. */
  labsLeft: readonly string[];
  ci: boolean;
  /** Whether the run has printed a line for each file, so that the summary does not list them again. */
  isBrief?: boolean;
}

export function summarize({ files, results, labsLeft, ci, isBrief }: RunOutcome): { lines: string[]; code: number } {
  const latest = [...new Map(results.map((result) => [result.file, result])).values()];
  const describe = (result: FileResult): string => `${result.file}: ${closingLine(result)} (${result.seconds} s)`;
  const section = (title: string, items: readonly string[]): string[] =>
    items.length > 0 ? [title, ...items.map((item) => `  ${item}`), ""] : [];
  const repeated = results.filter((result) => !latest.includes(result));
  const notRun = files.filter((file) => !latest.some((result) => result.file === file));
  const counted = sum([
    ...latest,
    { passed: 0, failed: labsLeft.length, skipped: 0 },
    { passed: 0, failed: 0, skipped: notRun.length },
  ]);
  const tally = ci ? withSkipsAsFailures(counted) : counted;
  const slowest = [...latest].sort((a, b) => b.seconds - a.seconds);
  const lines = [
    ...section("Each file, slowest first:", isBrief ? [] : slowest.map(describe)),
    ...section("Earlier results with the same inputs that a later run has replaced:", repeated.map(describe)),
    ...section("Files with failed or skipped tests:", latest.filter((result) => !hasPassed(result)).map(describe)),
    ...section("Files that did not run, counted as skipped:", notRun),
    ...section("Labs that are still up:", labsLeft),
    ...(ci && counted.skipped > 0 ? ["In CI a skipped test fails."] : []),
    closingLine(tally),
  ];
  return { lines, code: exitCode(tally) };
}
