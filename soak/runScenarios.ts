/** Runs the test files of soak/scenarios: cluster tests that are too long or too heavy for `npm run test:all`. */
import { parseArgs } from "node:util";
import { REPO } from "../harness/places";
import { suites } from "../lab";
import { prepareCluster, withLanes } from "../harness/runner/cluster";
import { runFiles, type FileResult } from "../harness/runner/run";
import { findTests, filesNamedBy } from "../harness/runner/select";
import { abortOnSignals } from "../harness/runner/signals";
import { summarize } from "../harness/runner/summary";
import { usage } from "./arguments";

const timeout = 120 * 60_000;

/** @param args the command line after "scenarios" */
export async function runScenarios(args: readonly string[]): Promise<number> {
  const { values, positionals } = parseArgs({
    args: [...args],
    options: { suite: { type: "string" }, help: { type: "boolean", short: "h" } },
    allowPositionals: true,
  });
  const scenarios = findTests(REPO, "soak/scenarios");
  if (values.help) {
    console.log([usage, "", "The scenarios:", ...scenarios.map((file) => `  ${file}`)].join("\n"));
    return 0;
  }
  const { suite } = values;
  if (suite !== undefined && !suites.some((name) => name === suite)) throw new Error(`"${suite}" is not a suite.`);
  const files = filesNamedBy(scenarios, positionals);
  process.chdir(REPO);
  process.env.PACEMAKER_EVERY_SUITE = "1";
  process.env.PACEMAKER_TEST_SUITE = suite ?? "";
  const obstacles = await prepareCluster(files, suites, console.log);
  if (obstacles.length > 0) throw new Error(`The scenarios cannot run: ${obstacles.join("; ")}`);

  const results: FileResult[] = [];
  const signal = abortOnSignals();
  // A scenario may use every processor, so no second one runs beside it.
  const labsLeft = await withLanes(console.log, () =>
    runFiles(files, { concurrency: 1, timeout, signal, onResult: (result) => results.push(result) }),
  );
  const { lines, code } = summarize({ files, results, labsLeft, ci: false });
  console.log(lines.join("\n"));
  return signal.aborted ? 130 : code;
}
