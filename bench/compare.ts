/** Compares the working tree with a commit, side by side: npm run bench:compare -- COMMIT [ROUNDS] [--only PART] */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { labDown, labUp } from "../lab";
import { REPO } from "../harness/places";
import { copyModules, linkDependencies } from "../harness/cluster/modules";
import { comparisons, compareUsage, formatComparison, parseCompareArguments, type Comparison } from "./comparisons";
import { Figures, runInterleaved } from "./measure";

const labName = `bench${process.env.PACEMAKER_TEST_LANE ?? ""}-bookworm`;

/** Builds a commit in `folder`, with the dependencies of the working tree. */
function build(commit: string, folder: string): void {
  mkdirSync(folder);
  const archive = execFileSync("git", ["archive", "--end-of-options", commit], { cwd: REPO, maxBuffer: Infinity });
  execFileSync("tar", ["-x", "-C", folder], { input: archive });
  linkDependencies(folder);
  execFileSync(process.execPath, ["scripts/build.mjs"], { cwd: folder, stdio: "inherit" });
}

async function main(): Promise<number> {
  const options = parseCompareArguments(process.argv.slice(2));
  if (!options) {
    console.error(compareUsage);
    return 2;
  }
  const { commit, rounds, part } = options;
  const root = mkdtempSync(join(tmpdir(), "pacemaker-compare-"));
  const cleanUp = [(): void => rmSync(root, { recursive: true, force: true })];
  const install = (checkout: string): string => dirname(copyModules(mkdtempSync(join(root, "modules-")), checkout));
  try {
    build(commit, join(root, "checkout"));
    const modules = { before: install(join(root, "checkout")), now: install(REPO) };
    const { machines, prepare }: Comparison = comparisons[part];
    const lab = await labUp({ suite: "bookworm", ...machines, name: labName }, console.error);
    const figures = new Figures();
    const benchmarks = await prepare(lab, modules, cleanUp);
    const failures = await runInterleaved(benchmarks, rounds, figures, console.error);
    for (const line of formatComparison(options, figures)) console.log(line);
    return failures.length > 0 ? 1 : 0;
  } finally {
    await labDown(labName);
    for (const clean of cleanUp.reverse()) clean();
  }
}

main().then(
  (code) => (process.exitCode = code),
  (error: Error) => {
    console.error(error.message);
    process.exitCode = 1;
  },
);
