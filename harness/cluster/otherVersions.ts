/** Other versions of Node.js and of Pulumi's SDK than those that the tests run on, from the package registry. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { cacheRoot } from "../places";

/**
 * One of each release line of Node.js that package.json allows and the tests do not run on anyway; with the one the oldest `@pulumi/pulumi`
 * that it allows, with the other a recent one.
 */
export const otherVersions = [
  { node: "22.23.3", pulumi: "3.216.0" },
  { node: "24.24.0", pulumi: "3.279.0" },
] as const;

/** The folder that holds `node` of that version, to be put first in the PATH. */
export function ensureNode(version: string): string {
  const name = `node-${process.platform}-${process.arch}`;
  return join(installed("node", name, version), name, "bin");
}

/** The folder `@pulumi` of a node_modules that has that version of `@pulumi/pulumi`. */
export function ensureSdk(version: string): string {
  return join(installed("sdk", "@pulumi/pulumi", version), "@pulumi");
}

/** A node_modules with that package. It is installed once. */
function installed(shelf: string, name: string, version: string): string {
  const folder = join(cacheRoot(), shelf, version);
  const modules = join(folder, "node_modules");
  if (existsSync(join(modules, name))) return modules;
  const aside = `${folder}.${process.pid}`;
  mkdirSync(aside, { recursive: true });
  try {
    execFileSync(
      "npm",
      [
        "install",
        "--prefix",
        aside,
        "--ignore-scripts",
        "--no-audit",
        "--no-fund",
        "--loglevel=error",
        `${name}@${version}`,
      ],
      { stdio: "inherit" },
    );
    rmSync(folder, { recursive: true, force: true });
    renameSync(aside, folder);
  } finally {
    rmSync(aside, { recursive: true, force: true });
  }
  return modules;
}
