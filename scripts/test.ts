// npm test -- [--lanes N] [--suite NAME] [rest | fast | cluster | PART_OF_A_PATH...]
// npm run test:all -- [--lanes N] [--suite NAME] [--restart] [fast | cluster | PART_OF_A_PATH...]
import { existsSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { selectableSuites, suites } from "../lab";
import { oneSuite } from "../harness/cluster/suites";
import { cacheRoot, REPO } from "../harness/places";
import { announce, findInstalls } from "../harness/runner/announcement";
import { prepareCluster, withLanes } from "../harness/runner/cluster";
import { findSkips, thisMachine } from "../harness/runner/needs";
import { hasPassed, Progress, readTree } from "../harness/runner/progress";
import { runFiles, type FileResult } from "../harness/runner/run";
import { findTests, isUnitTest, select, UNIT_SUITE } from "../harness/runner/select";
import { abortOnSignals } from "../harness/runner/signals";
import { ensureSshd } from "./testing/sshd";
import { summarize } from "../harness/runner/summary";
import { isCI } from "../harness/runner/tally";

const FAST_TIMEOUT = 30 * 60_000;
const CLUSTER_TIMEOUT = 70 * 60_000;

function openProgress(suite: string | undefined): Progress | undefined {
  if (!existsSync(join(REPO, ".git"))) {
    console.log("This is not a git checkout, so the results are not kept.");
    return undefined;
  }
  const progress = new Progress(join(cacheRoot(), "test-results"), () => readTree(REPO), suite);
  console.log(`The results are kept in ${progress.folder}.`);
  return progress;
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    options: {
      all: { type: "boolean" },
      restart: { type: "boolean" },
      suite: { type: "string" },
      lanes: { type: "string" },
    },
    allowPositionals: true,
  });
  const { all = false, restart = false, suite, lanes } = values;
  if (suite !== undefined && !selectableSuites.some((name) => name === suite))
    throw new Error(`--suite needs one of ${selectableSuites.join(", ")}.`);
  if (lanes !== undefined && !/^[1-9]\d*$/.test(lanes))
    throw new Error("--lanes needs the number of files that run at a time.");
  process.chdir(REPO);
  process.env.PACEMAKER_EVERY_SUITE = all ? "1" : "0";
  process.env.PACEMAKER_TEST_SUITE = suite ?? "";
  const tests = findTests(REPO);
  const selection = select(tests, positionals, all);
  const isFirstVisit = !all && positionals.length === 0;
  const isBrief = isFirstVisit || positionals.includes("rest");
  // The unit tests have one result together. `test:all` keeps that result, so it runs all of them or none.
  process.env.PACEMAKER_UNIT_FILES = (all ? tests : selection.fast).filter(isUnitTest).join("\n");
  const unit = selection.fast.some(isUnitTest) ? [UNIT_SUITE] : [];
  const system = selection.fast.filter((file) => !isUnitTest(file));
  const files = [...unit, ...system, ...selection.cluster];

  const progress = all ? openProgress(suite) : undefined;
  if (restart) for (const file of files) progress?.forget(file);
  const results = files.flatMap((file) => progress?.history(file) ?? []);
  const isPending = (file: string): boolean => !results.some((result) => result.file === file && hasPassed(result));
  const machine = thisMachine();
  const skips = findSkips(REPO, selection, machine);
  const willRun = (file: string): boolean => isPending(file) && !skips.has(file);
  const fast = [...unit, ...system].filter(willRun);
  const cluster = selection.cluster.filter(willRun);
  const labSuites = isFirstVisit || suite === "testing" ? [oneSuite("bookworm")] : suites;
  const tiers = {
    unit: unit.some(willRun) ? selection.fast.filter(isUnitTest) : [],
    system: system.filter(willRun),
    cluster,
  };
  const unselected = isFirstVisit ? tests.length - selection.fast.length - selection.cluster.length : 0;
  console.log(announce({ ...tiers, installs: findInstalls(tiers, labSuites, machine), skips, unselected }).join("\n"));
  const onResult = (result: FileResult): void => {
    results.push(result);
    if (progress?.record(result) === false)
      console.log(`The result of ${result.file} is not kept: its inputs have changed.`);
  };

  // Both preparations may run apt-get, so they do not overlap. The cluster's builds overlap with the fast tests.
  if (system.some(willRun)) await ensureSshd(console.log);
  const prepared = cluster.length > 0 ? prepareCluster(cluster, labSuites, console.log) : [];
  const signal = abortOnSignals();
  const run = (group: readonly string[], defaultLanes: number, timeout: number): Promise<void> =>
    runFiles(group, { concurrency: Number(lanes ?? defaultLanes), timeout, signal, onResult, isBrief });
  await run(fast, 2, FAST_TIMEOUT);

  let labsLeft: string[] = [];
  const obstacles = await prepared;
  if (obstacles.length > 0) console.log(`The cluster tests cannot run: ${obstacles.join("; ")}`);
  // Many files outside the standard list mostly wait for a cluster, so that two of them do not keep two cores busy.
  else if (cluster.length > 0)
    labsLeft = await withLanes(console.log, () => run(cluster, all ? 3 : 2, CLUSTER_TIMEOUT));

  const ci = isCI(process.env);
  const { lines, code } = summarize({ files, results, labsLeft, ci, isBrief });
  console.log(`\nThis run took ${Math.round(process.uptime())} s.\n`);
  console.log(lines.join("\n"));
  if (signal.aborted) return 130;
  // `test:all` succeeds only if everything has run.
  return all && files.some(isPending) ? 1 : code;
}

// A process that a timed-out test has left behind can hold our pipes open, so the run exits explicitly.
main().then(
  (code) => process.exit(code),
  (error: Error) => {
    console.error(error.message);
    process.exit(1);
  },
);
