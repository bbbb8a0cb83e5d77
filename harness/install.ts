/** Installs the package with npm into a new project, in the two ways that the README describes. */
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { cpSync, existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import manifest from "../package.json";
import { REPO } from "./places";

/** Runs a program in a folder and returns its standard output. */
export async function run(cwd: string, program: string, ...args: string[]): Promise<string> {
  const options = { cwd, timeout: 600_000, maxBuffer: 16 * 1024 * 1024 };
  return (await promisify(execFile)(program, args, options)).stdout;
}

/** The files that a commit of the whole working tree would have. */
export async function workingTreeFiles(): Promise<string[]> {
  // With the repository named, git does not refuse a checkout that another user owns.
  const listed = await run(
    REPO,
    "git",
    `--git-dir=${join(REPO, ".git")}`,
    `--work-tree=${REPO}`,
    "ls-files",
    "-z",
    "--cached",
    "--others",
    "--exclude-standard",
  );
  return listed.split("\0").filter((path) => path !== "" && existsSync(join(REPO, path)));
}

/** Commits a copy of the working tree to a new repository in the folder, and returns its URL. */
export async function gitUrl(folder: string): Promise<string> {
  const repository = join(folder, "repository");
  for (const path of await workingTreeFiles()) cpSync(join(REPO, path), join(repository, path));
  const git = (...args: string[]) => run(repository, "git", ...args);
  await git("init", "--quiet");
  await git("add", "--all", "--force");
  await git(
    "-c",
    "user.name=test",
    "-c",
    "user.email=test@example.org",
    "commit",
    "--quiet",
    "--no-gpg-sign",
    "--no-verify",
    "--message=test",
  );
  return `git+${pathToFileURL(repository).href}`;
}

/** Packs the checkout into the folder, and returns the path of the tarball. */
export async function tarball(folder: string): Promise<string> {
  await run(REPO, "npm", "run", "pack", "--", "--pack-destination", folder);
  return join(folder, `${manifest.name}-${manifest.version}.tgz`);
}

/** Creates a project in the folder, and installs the package there from a git URL or a tarball. */
export async function install(project: string, source: string): Promise<void> {
  mkdirSync(project);
  writeFileSync(join(project, "package.json"), '{ "private": true }');
  const sdk = `@pulumi/pulumi@${manifest.devDependencies["@pulumi/pulumi"]}`;
  // Without a compiler, ssh2 skips its optional native code, which would be compiled three times.
  await run(
    project,
    "env",
    "CC=false",
    "CXX=false",
    "npm",
    "install",
    "--prefer-offline",
    "--no-audit",
    "--no-fund",
    source,
    sdk,
  );
}

/**
 * The mode and the SHA-256 of each file below a folder, by its relative path. A declaration file has its size instead of
 * a hash: the order of the members of an inferred type depends on which files an incremental build has checked.
 */
export function fingerprints(folder: string): Record<string, string> {
  const found: Record<string, string> = {};
  for (const path of readdirSync(folder, { recursive: true }) as string[]) {
    const file = join(folder, path);
    const stat = lstatSync(file);
    if (stat.isDirectory()) continue;
    const hash = createHash("sha256").update(readFileSync(file)).digest("hex");
    found[path] = `${stat.mode.toString(8)} ${path.endsWith(".d.ts") ? stat.size : hash}`;
  }
  return found;
}
