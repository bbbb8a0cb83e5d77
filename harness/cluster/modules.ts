/** The node_modules that a project sees. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { REPO } from "../places";

const provider = "pulumi-pacemaker";

/** What Pulumi runs for programs in other languages. */
const plugin = "pulumi-resource-pacemaker";

/** The repository's own node_modules, where the package is a link to the checkout. */
export const workspaceModules = join(REPO, "node_modules");

/** Creates a node_modules in a folder, with links to the repository's dependencies. Returns its path. */
export function linkDependencies(folder: string): string {
  const modules = join(folder, "node_modules");
  mkdirSync(modules);
  for (const name of readdirSync(workspaceModules))
    if (name !== provider && !name.startsWith(".")) symlinkSync(join(workspaceModules, name), join(modules, name));
  return modules;
}

/**
 * Creates a node_modules in a folder, with links to the repository's dependencies and a copy of the package as it is
 * built in `checkout`. Returns the copy's folder.
 */
export function copyModules(folder: string, checkout = REPO): string {
  const copy = join(linkDependencies(folder), provider);
  const parts = ["package.json", "bin", "dist", "schema.json", "plugin", plugin];
  for (const part of parts) cpSync(join(checkout, part), join(copy, part), { recursive: true });
  return copy;
}

let snapshot: string | undefined;

/** One copy for the process: a build in the middle of a run does not change what is tested. */
export function snapshotModules(): string {
  if (!snapshot) {
    const folder = mkdtempSync(join(tmpdir(), "pacemaker-test-modules-"));
    process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
    copyModules(folder);
    snapshot = join(folder, "node_modules");
  }
  return snapshot;
}
