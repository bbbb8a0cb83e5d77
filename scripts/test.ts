// The test runner: npm test [-- fast | cluster | PART_OF_A_PATH...]
import { ensurePulumi, type PulumiCli } from "./cli";
import { ensureLanguages } from "./cli/languages";
import { REPO } from "./cli/places";
import { labObstacles, prepareLabs, withLabs } from "./testing/lab";
import { failureOf, type FileResult } from "./testing/judge";
import { inPool } from "./testing/pool";
import {
  duration,
  failureReport,
  fileHeading,
  longestFiles,
  testLine,
} from "./testing/print";
import { endAll, runFile } from "./testing/run-file";
import { findTests, groupOf, select } from "./testing/select";
import { ensureSshd } from "./testing/sshd";
import {
  NOTHING,
  add,
  closingLine,
  exitCode,
  isCI,
  strict,
} from "./testing/tally";
import type { Tally } from "./testing/tally";
import { longestFirst, readTimes, recordTime } from "./testing/times";
import { commitOf, fitsIn, turnOf } from "./testing/turns";

const FILE_LIMIT = 15 * 60_000;
const FAST_AT_ONCE = 2;
const CLUSTER_AT_ONCE = 2;
const SILENCE = 30_000;
const LONGEST = 30;

interface Outcome {
  tally: Tally;
  ran: FileResult[];
  failed: FileResult[];
  notes: string[];
}

function say(line: string): void {
  console.log(line);
}

/** The environment of a test file: as ours, but node:test and tsx must not take it for their own child. */
function testEnv(more: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const env = { ...process.env, ...more };
  delete env.NODE_TEST_CONTEXT;
  return env;
}

/** Is asked when a file is next, with those that have ended by then. */
type MayBegin = (file: string, ended: readonly FileResult[]) => boolean;

async function runFiles(
  files: readonly string[],
  atOnce: number,
  more: (lane: number) => NodeJS.ProcessEnv,
  mayBegin: MayBegin = () => true,
): Promise<Outcome> {
  const live = atOnce === 1; // one after another: show what happens while it happens
  const results: FileResult[] = [];
  const notes: string[] = [];
  await inPool(files, atOnce, async (file, lane) => {
    if (!mayBegin(file, results)) {
      notes.push(`${file}: it would not have ended in the time that was left`);
      return;
    }
    const started = Date.now();
    let current = "";
    let last = Date.now();
    const show = (line: string): void => {
      last = Date.now();
      if (live) say(line);
    };
    if (live) say(file);
    const pulse = setInterval(() => {
      if (Date.now() - last < SILENCE) return;
      last = Date.now();
      say(
        `  ... ${file}: ${current || "loading"} (${duration(Date.now() - started)} so far)`,
      );
    }, 5_000);
    const result = await runFile(file, {
      repo: REPO,
      env: testEnv(more(lane)),
      limit: FILE_LIMIT,
      onEvent: (event) => {
        if (event.kind === "started") current = event.name;
        const line = testLine(event);
        if (line !== undefined) show(line);
      },
      onLine: (line) => show(`  | ${line}`),
    });
    clearInterval(pulse);
    say(fileHeading(result));
    if (!live) {
      const lines = result.events
        .map(testLine)
        .filter((line) => line !== undefined);
      if (lines.length > 0) say(lines.join("\n"));
    }
    if (result.failures.length > 0) say(failureReport(result, !live));
    say("");
    results.push(result);
    if (isMeasured(result)) recordTime(REPO, result);
  });
  return {
    tally: results.map(({ tally }) => tally).reduce(add, NOTHING),
    ran: results,
    failed: results.filter(({ failures }) => failures.length > 0),
    notes,
  };
}

/** Outside CI more suites run, and a file that has failed may have ended early. */
function isMeasured({ file, failures, tally }: FileResult): boolean {
  return (
    process.env.PACEMAKER_TEST_MEASURE === "1" &&
    isCI() &&
    tally.skipped === 0 &&
    groupOf(file) === "cluster" &&
    failures.length === 0
  );
}

async function prepareFast(files: readonly string[]): Promise<void> {
  if (!files.some((file) => file.includes("/ssh/"))) return;
  const missing = await ensureSshd(say);
  if (missing.length > 0)
    say(`not on this machine: ${missing.join(", ")}; tests need it\n`);
}

function skipAll(
  files: readonly string[],
  reasons: readonly string[],
): Outcome {
  const notes = files.map((file) => `skip ${file}: ${reasons.join("; ")}`);
  notes.forEach(say);
  return {
    tally: { ...NOTHING, skipped: files.length },
    ran: [],
    failed: [],
    notes,
  };
}

/** The CLI for the cluster's tests, or why they cannot run. What must be built is built while the fast tests run. */
async function prepareCluster(
  files: readonly string[],
): Promise<PulumiCli | string[]> {
  const obstacles = await labObstacles(REPO);
  if (obstacles.length > 0) return obstacles;
  const bringCli = async (): Promise<PulumiCli> => {
    const cli = await ensurePulumi(say);
    if (files.some((file) => file.includes("/languages.")))
      await ensureLanguages(say);
    return cli;
  };
  // Side by side, since a base keeps one core busy at most; and both to their end, so that no build outlives the run.
  const [cli, labs] = await Promise.allSettled([
    bringCli(),
    // A person who runs one file may need one suite alone: that file's lab brings it.
    isCI() ? prepareLabs(REPO, say) : undefined,
  ]);
  if (cli.status === "rejected") return [(cli.reason as Error).message];
  if (labs.status === "rejected") return [(labs.reason as Error).message];
  return cli.value;
}

async function runCluster(
  files: readonly string[],
  cli: PulumiCli | string[],
  mayBegin: MayBegin,
): Promise<Outcome> {
  if (Array.isArray(cli)) return skipAll(files, cli);
  const { bin, version, source } = cli;
  say(`Pulumi CLI ${version} (${source}): ${bin}\n`);
  const { withLock } = await import("./start/lock.mjs");
  const own = process.env.PACEMAKER_TEST_LANE ?? "";
  // Files that run at the same time have labs of their own.
  const lanes = Array.from(
    { length: CLUSTER_AT_ONCE },
    (_, lane) => `${own}${lane + 1}`,
  );
  const run = () =>
    withLabs(
      REPO,
      say,
      (record) =>
        runFiles(
          files,
          CLUSTER_AT_ONCE,
          (lane) => ({
            PACEMAKER_TEST_CLI: bin,
            PACEMAKER_TEST_LABS: record,
            PACEMAKER_TEST_LANE: lanes[lane],
          }),
          mayBegin,
        ),
      // A person may keep a lab up between runs.
      isCI() ? lanes : [],
    );
  const { result, leftUp } = await withLock(
    `/run/lock/pulumi-pacemaker-tests${own}`,
    (owner) =>
      say(
        `waiting for process ${owner}, which tests on the same labs; PACEMAKER_TEST_LANE=b gives this run labs of its own`,
      ),
    run,
  );
  return withLeftUp(result, leftUp);
}

/** A lab that stays up is one more failure. */
function withLeftUp(
  outcome: Outcome,
  leftUp: readonly { lab: string; why: string }[],
): Outcome {
  const failed = leftUp.map(({ lab, why }) =>
    failureOf(`taking the lab ${lab} down`, why),
  );
  return {
    ...outcome,
    tally: failed.map(({ tally }) => tally).reduce(add, outcome.tally),
    failed: [...outcome.failed, ...failed],
  };
}

function summarize(outcomes: readonly Outcome[], milliseconds: number): number {
  const failed = outcomes.flatMap((outcome) => outcome.failed);
  const notes = outcomes.flatMap((outcome) => outcome.notes);
  if (failed.length > 0) {
    say("The failures again:");
    for (const result of failed)
      say(`${result.file}\n${failureReport(result, false)}`);
    say("");
  }
  if (notes.length > 0)
    say(`Not run:\n${notes.map((note) => `  ${note}`).join("\n")}\n`);
  const counted = outcomes.map(({ tally }) => tally).reduce(add, NOTHING);
  const tally = isCI() ? strict(counted) : counted;
  if (isCI() && counted.skipped > 0)
    say(`${counted.skipped} skipped: on CI these are failures`);
  const ran = outcomes.flatMap((outcome) => outcome.ran);
  if (ran.length > LONGEST) say(`${longestFiles(ran, LONGEST).join("\n")}\n`);
  say(`All of it took ${duration(milliseconds)}.`);
  say(closingLine(tally));
  return exitCode(tally);
}

/** Ctrl-C and the like: the test files get the signal and clean up, then the run closes as usual. */
function passSignalsOn(): void {
  let again = false;
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    process.on(signal, () => {
      endAll(again ? "SIGKILL" : signal);
      if (again) process.exit(130);
      again = true;
      say(`${signal}: ending the tests that run (once more: at once)`);
    });
  }
}

/**
 * What CI leaves to another commit's turn is said; who names files, or wants every suite, gets all of them, however long it takes.
 *
 * @param started from when PACEMAKER_TEST_SECONDS counts
 */
function inTurn(
  files: readonly string[],
  words: readonly string[],
  started: number,
): { cluster: string[]; mayBegin: MayBegin } {
  const all =
    !isCI() ||
    process.env.PACEMAKER_EVERY_SUITE === "1" ||
    words.some((word) => word !== "fast" && word !== "cluster");
  const commit = all ? undefined : commitOf(REPO);
  const times = readTimes(REPO);
  const { now, later } = turnOf(longestFirst(files, times), commit);
  if (later.length > 0)
    say(
      `Left to another commit's turn:\n${later.map((file) => `  ${file}`).join("\n")}\n`,
    );
  const seconds = Number(process.env.PACEMAKER_TEST_SECONDS || Infinity);
  return {
    cluster: now,
    mayBegin: (file, ended) =>
      commit === undefined ||
      fitsIn(seconds - (Date.now() - started) / 1000, file, now, times, ended),
  };
}

async function main(): Promise<number> {
  const started = Date.now();
  const words = process.argv.slice(2);
  const { fast, cluster: chosen } = select(findTests(REPO), words);
  const { cluster, mayBegin } = inTurn(chosen, words, started);
  if (fast.length + cluster.length === 0) {
    say(`no test file matches: ${words.join(" ") || "(all)"}`);
    say(closingLine({ ...NOTHING, failed: 0 }));
    return 1;
  }
  passSignalsOn();
  const outcomes: Outcome[] = [];
  // Both may install packages, and apt-get update does not wait for another one.
  await prepareFast(fast);
  const cli = cluster.length > 0 ? prepareCluster(cluster) : [];
  if (fast.length > 0)
    outcomes.push(await runFiles(fast, FAST_AT_ONCE, () => ({})));
  if (cluster.length > 0)
    outcomes.push(await runCluster(cluster, await cli, mayBegin));
  return summarize(outcomes, Date.now() - started);
}

main().then(
  (code) => process.exit(code),
  (error: Error) => {
    console.error(error.stack);
    process.exit(1);
  },
);
