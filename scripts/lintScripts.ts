/**
 * Checks the Python and shell files with ruff, mypy and shellcheck, the Python tests for assertions, and the workflows
 * with actionlint: npm run lint:scripts
 */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { REPO } from "../harness/places";
import { ensureConda, type CondaEnvironment } from "../harness/tools/conda";

const linters: CondaEnvironment = {
  name: "the set of Python and shell linters",
  packages: ["ruff=0.16.9", "mypy=2.3.0", "shellcheck=0.11.0", "actionlint=1.7.12"],
};

/** These files are older than the checks. Do not add to the list. */
const exempt = [
  "lab/recipe/customize.sh",
  "lab/recipe/essential.sh",
  "provider/src/engine/files/node.py",
  "provider/src/inspect/lint/collect/batch.py",
  "provider/src/inspect/preflight/echo.py",
  "provider/src/engine/preview/shadow/transition.py",
  "provider/src/pacemaker/transaction/runner.py",
  "provider/src/mail/configuration/model/check.sh",
  "provider/src/mail/intake/model/dialogue.py",
  "provider/src/ssh/session.py",
];

const pythonRoot = "provider/src/node";

/** The layers of the Python package, from the bottom up. Each may import only those of the rows before its own. */
const layers = [
  ["base"],
  ["postfix", "pacemaker", "network"],
  ["intake", "delivery", "decision", "trace"],
  ["tasks", "nexthop"],
  ["check", "trial"],
  ["daemon"],
  ["agent", "rollout"],
];

/** Returns the options with which ruff refuses the imports that a layer may not make. */
function layerRule(layer: string, row: number): string[] {
  const banned = layers
    .slice(row)
    .flat()
    .filter((other) => other !== layer);
  const table = banned.map((other) => `"pulumi_pacemaker.${other}" = { msg = "It is not below ${layer}." }`).join(", ");
  return ["--select=TID251", `--config=lint.flake8-tidy-imports.banned-api = { ${table} }`];
}

/** Includes new files that git does not ignore. */
function filesMatching(pattern: string): string[] {
  // With --git-dir, git accepts a checkout that belongs to another user.
  const git = ["--git-dir=.git", "ls-files", "-z", "--exclude-standard"];
  return execFileSync("git", [...git, "--cached", "--others", pattern], { cwd: REPO, encoding: "utf8" })
    .split("\0")
    .filter((file) => file !== "" && !exempt.includes(file))
    .filter((file) => existsSync(join(REPO, file)));
}

async function main(): Promise<void> {
  const bin = await ensureConda(linters, console.log);
  const run = (tool: string, options: string[], files: string[]): void => {
    if (files.length === 0) return;
    const { status, error } = spawnSync(join(bin, tool), [...options, ...files], { cwd: REPO, stdio: "inherit" });
    if (error) throw error;
    if (status !== 0) process.exitCode = 1;
  };
  const python = filesMatching("*.py");
  run("ruff", ["check"], python);
  run("ruff", ["format", "--check"], python);
  // mypy has brought this Python.
  run(
    "python",
    ["scripts/pytestAssertions.py"],
    python.filter((file) => basename(file).startsWith("test_")),
  );
  const layerOf = (file: string): string | undefined => /\/pulumi_pacemaker\/([a-z]\w*)/.exec(file)?.[1];
  for (const layer of new Set(python.flatMap((file) => layerOf(file) ?? []))) {
    const row = layers.findIndex((names) => names.includes(layer));
    if (row < 0) throw new Error(`Give pulumi_pacemaker.${layer} a place among the layers of scripts/lintScripts.ts.`);
    run(
      "ruff",
      ["check", "--quiet", ...layerRule(layer, row)],
      python.filter((file) => layerOf(file) === layer),
    );
  }
  // Outside of the package, the names of the files are not unique.
  const groupOf = (file: string): string =>
    [pythonRoot, "tests/node"].find((root) => file.startsWith(root)) ?? dirname(file);
  for (const group of new Set(python.map(groupOf)))
    run(
      "mypy",
      group === "tests/node" ? ["--allow-untyped-defs", "--allow-untyped-calls"] : [],
      python.filter((file) => groupOf(file) === group),
    );
  run("shellcheck", [], filesMatching("*.sh"));
  run("actionlint", [`-shellcheck=${join(bin, "shellcheck")}`], filesMatching(".github/workflows/*.yml"));
}

main().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
});
