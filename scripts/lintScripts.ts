/** Checks the Python and shell files with ruff, mypy and shellcheck: npm run lint:scripts */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { REPO } from "../harness/places";
import { ensureConda, type CondaEnvironment } from "../harness/tools/conda";

const linters: CondaEnvironment = {
  name: "the set of Python and shell linters",
  packages: ["ruff=0.16.9", "mypy=2.3.0", "shellcheck=0.11.0"],
};

/** These files are older than the checks. Do not add to the list. */
const exempt = [
  "lab/recipe/customize.sh",
  "lab/recipe/essential.sh",
  "provider/src/files/node.py",
  "provider/src/lint/collect/batch.py",
  "provider/src/preflight/echo.py",
  "provider/src/preview/shadow/transition.py",
  "provider/src/cluster/transaction/alike.py",
  "provider/src/cluster/transaction/runner.py",
  "provider/src/postfix/check.sh",
  "provider/src/postfix/dialogue.py",
  "provider/src/postfix/setup.py",
  "provider/src/ssh/session.py",
];

/** On a node, the modules of these folders are loaded together with those of other folders. */
const sharedModuleFolders = ["trial", "intake", "agent", "delivery", "network"].map(
  (name) => `provider/src/postfix/${name}`,
);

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
  const env = { ...process.env, MYPYPATH: sharedModuleFolders.join(":") };
  const run = (tool: string, options: string[], files: string[]): void => {
    if (files.length === 0) return;
    const { status, error } = spawnSync(join(bin, tool), [...options, ...files], { cwd: REPO, stdio: "inherit", env });
    if (error) throw error;
    if (status !== 0) process.exitCode = 1;
  };
  const python = filesMatching("*.py");
  run("ruff", ["check"], python);
  run("ruff", ["format", "--check"], python);
  // The files of a folder import each other by their plain names, which are not unique in the repository.
  for (const folder of new Set(python.map((file) => dirname(file))))
    run(
      "mypy",
      ["--strict", "--follow-imports=silent", "--cache-dir=node_modules/.cache/mypy"],
      python.filter((file) => dirname(file) === folder),
    );
  run("shellcheck", [], filesMatching("*.sh"));
}

main().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
});
