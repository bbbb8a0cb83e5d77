/** What a soak prints about a run that broke the invariant. */
import type { Violation } from "./invariant";
import type { Program } from "./program";
import { sourceOf } from "./source";

const indented = (lines: readonly string[]): string[] => lines.map((line) => `    ${line}`);

export function describeViolation(violation: Violation): string {
  const { action, reason, lines } = violation;
  return [`${action}: ${reason}`, ...indented(lines)].join("\n");
}

export function describePrograms(old: Program, next: Program, tickets: readonly string[]): string {
  const source = (program: Program): string[] => indented((sourceOf(program).trimEnd() || "(empty)").split("\n"));
  return [
    "the old program:",
    ...source(old),
    "the new program:",
    ...source(next),
    `granted tickets: ${tickets.join(", ") || "none"}`,
  ].join("\n");
}
