// npm run test:unit -- [--watch | --coverage] [--title PATTERN] [PART_OF_A_PATH...]
import { spawnSync } from "node:child_process";
import { parseArgs } from "node:util";
import { REPO } from "../harness/places";
import { filesNamedBy, findTests, isUnitTest, UNIT_SUITE } from "../harness/runner/select";

/** Node.js starts one process for each test file, so each lane has a file. */
const LANES = ["scripts/testing/unitLanes/first.ts", "scripts/testing/unitLanes/second.ts"];

function main(): number {
  const { values, positionals } = parseArgs({
    options: { watch: { type: "boolean" }, coverage: { type: "boolean" }, title: { type: "string" } },
    allowPositionals: true,
  });
  if (values.watch && values.coverage) throw new Error("Use either --watch or --coverage.");
  const files = filesNamedBy(findTests(REPO), positionals).filter(isUnitTest);
  if (files.length === 0) throw new Error(`These are not unit tests. Run: npm test -- ${positionals.join(" ")}`);
  const args = [
    ...(values.coverage ? [require.resolve("c8/bin/c8.js"), process.execPath] : []),
    ...(values.watch ? ["--watch"] : []),
    ...(values.title === undefined ? [] : [`--test-name-pattern=${values.title}`]),
    "--require=tsx/cjs",
    "--test-reporter=spec",
    ...(values.watch || files.length === 1 ? [UNIT_SUITE] : ["--test", `--test-concurrency=${LANES.length}`, ...LANES]),
  ];
  const env = { ...process.env, PACEMAKER_UNIT_FILES: files.join("\n") };
  return spawnSync(process.execPath, args, { cwd: REPO, env, stdio: "inherit" }).status ?? 1;
}

try {
  process.exitCode = main();
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 2;
}
