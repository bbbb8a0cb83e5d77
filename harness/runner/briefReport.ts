/** A report with one line for each file, the reasons of its skipped tests, and the details of its failures. */
import type { TestEvent } from "node:test/reporters";
import { inspect } from "node:util";
import { UNIT_SUITE } from "./select";
import { closingLine, type Tally } from "./tally";

/** How many of the last lines that a file has printed are shown if it fails. */
const outputLines = 60;

/** In the process of the unit tests, each file is a suite at this depth. */
const unitFileNesting = 1;

export class BriefReport {
  private output: string[] = [];
  private readonly details = new Set<string>();

  constructor(private readonly print: (line: string) => void) {}

  /** Takes the events of `file`, which all arrive before those of the next file. */
  onEvent(event: TestEvent, file: string | undefined): void {
    if (event.type === "test:stdout" || event.type === "test:stderr")
      this.output = [...this.output, ...event.data.message.trimEnd().split("\n")].slice(-outputLines);
    if (event.type !== "test:pass" && event.type !== "test:fail") return;
    const { name, nesting, skip, details } = event.data;
    if (skip !== undefined) this.details.add(`skipped: ${typeof skip === "string" ? skip : name}`);
    if (event.type === "test:fail") this.addFailure(name, event.data.details.error);
    if (file === UNIT_SUITE && nesting === unitFileNesting)
      this.endFile(`${name} (${(details.duration_ms / 1000).toFixed(1)} s)`, event.type === "test:fail");
  }

  onResult(result: Tally & { file: string; seconds: number }): void {
    const name = result.file === UNIT_SUITE ? "all unit tests" : result.file;
    this.endFile(`${name}: ${closingLine(result)} (${result.seconds} s)`, result.failed > 0);
  }

  private addFailure(name: string, error: Error & { failureType?: string }): void {
    if (error.failureType === "subtestsFailed") return;
    const cause = error.cause ?? error;
    this.details.add(`✖ ${name}\n${typeof cause === "string" ? cause : inspect(cause, { maxStringLength: 2000 })}`);
  }

  private endFile(line: string, hasFailed: boolean): void {
    this.print(`${hasFailed ? "✖" : "✔"} ${line}`);
    const printed = hasFailed && this.output.length > 0 ? ["The end of its output:", ...this.output] : [];
    for (const text of [...this.details, ...printed]) this.print(text.replace(/^(?=.)/gm, "    "));
    this.details.clear();
    this.output = [];
  }
}
