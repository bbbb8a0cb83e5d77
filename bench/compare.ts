/** Compares the speed of the working tree with that of a commit, side by side: npm run bench:compare -- COMMIT [ROUNDS] */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { labDown, labReset, labUp, type Lab } from "../lab";
import { REPO } from "../scripts/cli/places";
import { copyModules, linkDependencies } from "../tests/cluster/harness/modules";
import { smtpStack } from "../tests/cluster/harness/stack";
import { Figures, runInterleaved, shown, type Benchmark } from "./measure";
import { BenchProject } from "./project";
import { program } from "./scale";

const labName = "bench-bookworm";

const jobs = [
  { name: "up of an SmtpStack", verb: "up", text: smtpStack.program },
  { name: "preview of 300", verb: "preview", text: program(300) },
] as const;

/** Builds a commit in `folder`, with the dependencies of the working tree. */
function build(commit: string, folder: string): void {
  mkdirSync(folder);
  const archive = execFileSync("git", ["archive", "--end-of-options", commit], { cwd: REPO, maxBuffer: Infinity });
  execFileSync("tar", ["-x", "-C", folder], { input: archive });
  linkDependencies(folder);
  execFileSync(process.execPath, ["scripts/build.mjs"], { cwd: folder, stdio: "inherit" });
}

/** Returns one way for each job and version. The versions of a job follow each other. */
async function benchmarksOf(
  lab: Lab,
  modulesByVersion: Record<string, string>,
  cleanUp: (() => void)[],
): Promise<Benchmark[]> {
  const benchmarks: Benchmark[] = [];
  for (const job of jobs)
    for (const [version, modules] of Object.entries(modulesByVersion)) {
      const name = `${job.name}, ${version}`;
      const project = await BenchProject.make(lab, job.text, cleanUp, {}, modules);
      const run = async (): Promise<Record<string, number>> => {
        await labReset(lab);
        project.forget();
        return { [name]: (await project.run(job.verb)).outcome.seconds };
      };
      benchmarks.push({ name, run });
    }
  return benchmarks;
}

async function main(): Promise<number> {
  const [commit, roundsText = "5"] = process.argv.slice(2);
  const rounds = Number(roundsText);
  if (commit === undefined || !Number.isInteger(rounds) || rounds < 1) {
    console.error("Usage: npm run bench:compare -- COMMIT [ROUNDS]");
    return 2;
  }
  const root = mkdtempSync(join(tmpdir(), "pacemaker-compare-"));
  const cleanUp = [(): void => rmSync(root, { recursive: true, force: true })];
  const install = (checkout: string): string => dirname(copyModules(mkdtempSync(join(root, "modules-")), checkout));
  try {
    build(commit, join(root, "checkout"));
    const versions = { before: install(join(root, "checkout")), now: install(REPO) };
    const options = { suite: "bookworm", name: labName } as const;
    const lab = await labUp(options, console.error);
    const figures = new Figures();
    const benchmarks = await benchmarksOf(lab, versions, cleanUp);
    const failures = await runInterleaved(benchmarks, rounds, figures, console.error);
    if (failures.length > 0) return 1;
    for (const { name } of jobs) {
      const [before, now] = [`${name}, before`, `${name}, now`];
      console.log(
        `${name}: ${shown(figures.median(before)!)} s at ${commit}, ${shown(figures.median(now)!)} s now, ` +
          `median of the ${rounds} rounds' ratios ${shown(figures.ratio([now], [before])!)}`,
      );
    }
    return 0;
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
