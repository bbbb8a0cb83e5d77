/** Runs test files with Node's test runner, and counts the results of each file. */
import { setMaxListeners } from "node:events";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { run } from "node:test";
import { spec, type TestEvent } from "node:test/reporters";
import { pathToFileURL } from "node:url";
import { BriefReport } from "./briefReport";
import { endLeftovers } from "./leftovers";
import type { Tally } from "./tally";

export interface FileResult extends Tally {
  file: string;
  seconds: number;
}

export interface RunOptions {
  concurrency: number;
  /** The limit for one file, in milliseconds. */
  timeout: number;
  /** Ends the run. Files that have not finished by then have no result. */
  signal: AbortSignal;
  onResult: (result: FileResult) => void;
  /** Prints a line for each file instead of one for each test. */
  isBrief?: boolean;
}

export async function runFiles(
  files: readonly string[],
  { concurrency, timeout, signal, onResult, isBrief = false }: RunOptions,
): Promise<void> {
  if (files.length === 0 || signal.aborted) return;
  // Node 20 has no options for the arguments and the environment of the test processes: they inherit ours.
  const preload = `--import=${pathToFileURL(join(__dirname, "preload.ts")).href}`;
  if (!process.execArgv.includes(preload)) process.execArgv.push(preload);
  process.env.PACEMAKER_TEST_RUNNER = String(process.pid);
  process.env.PACEMAKER_TEST_TIMEOUT = String(timeout);
  // Node adds a listener for each file, and would report more than ten as a leak.
  setMaxListeners(0, signal);
  const options = { files, concurrency, timeout, signal, execArgv: [preload] };
  const brief = isBrief ? new BriefReport(console.log) : undefined;
  const events = counting(run(options), files, signal, async (result) => {
    const leftovers = await endLeftovers(result.file);
    for (const command of leftovers) console.log(`${result.file} has left a process behind: ${command}`);
    if (leftovers.length > 0) result.failed++;
    brief?.onResult(result);
    onResult(result);
  });
  if (brief) for await (const { event, file } of events) brief.onEvent(event, file);
  else {
    const plain = Readable.from(events).map(({ event }: FileEvent) => event);
    await pipeline(plain, new spec(), process.stdout, { end: false });
  }
}

interface FileEvent {
  readonly event: TestEvent;
  readonly file: string | undefined;
}

/**
 * Passes the events on, and reports each file when all its events have been seen. Node delivers the events of the tests
 * file by file, in the order of `files`, but a file's own `test:complete` as soon as its process has ended.
 */
async function* counting(
  events: AsyncIterable<TestEvent>,
  files: readonly string[],
  signal: AbortSignal,
  onResult: (result: FileResult) => Promise<void>,
): AsyncGenerator<FileEvent> {
  const results = new Map<string, FileResult>(
    files.map((file) => [file, { file, passed: 0, failed: 0, skipped: 0, seconds: 0 }]),
  );
  const completed = new Set<FileResult>();
  let current: FileResult | undefined;
  const turnTo = async (next: FileResult | undefined): Promise<void> => {
    if (current && current !== next && completed.has(current)) await onResult(current);
    current = next;
  };
  for await (const event of events) {
    if (event.type === "test:stdout" || event.type === "test:stderr") {
      await turnTo(results.get(event.data.file) ?? current);
    } else if (event.type === "test:complete" && !signal.aborted) {
      const result = results.get(event.data.name);
      if (result) {
        result.seconds = Math.round(event.data.details.duration_ms / 1000);
        completed.add(result);
      }
    } else if (event.type === "test:pass" || event.type === "test:fail") {
      // Node reports a file as a test only if it crashed, timed out or has no tests.
      const wholeFile = results.get(event.data.name);
      await turnTo(wholeFile ?? current);
      const outcome = wholeFile ? "failed" : outcomeOf(event);
      if (current && outcome) current[outcome]++;
    }
    // After an interruption Node would list every remaining file as a failure.
    if (!signal.aborted) yield { event, file: current?.file };
  }
  await turnTo(undefined);
}

/** A suite counts only if it is skipped or one of its own hooks has failed. */
function outcomeOf(event: Extract<TestEvent, { type: "test:pass" | "test:fail" }>): keyof Tally | undefined {
  const { skip, todo, details } = event.data;
  if (skip !== undefined || todo !== undefined) return "skipped";
  const isSuite = details.type === "suite";
  if (event.type === "test:pass") return isSuite ? undefined : "passed";
  const { failureType } = event.data.details.error as { failureType?: string };
  return isSuite && failureType === "subtestsFailed" ? undefined : "failed";
}
