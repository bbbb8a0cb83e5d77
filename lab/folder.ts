/** Manages a lab's folder. A marker file distinguishes it from unrelated folders, such as lost+found. */

import { existsSync, mkdirSync, readdirSync, rmSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { labDir, labFile, stateRoot } from "./paths";

const marker = ".pulumi-pacemaker-lab";

/** lab.json also counts as a marker, because labs of earlier versions have no other. */
function isMarked(name: string): boolean {
  return existsSync(join(labDir(name), marker)) || existsSync(labFile(name));
}

/** Returns the name of every lab that has a folder, including partial labs. */
export function labNames(): string[] {
  if (!existsSync(stateRoot())) return [];
  return readdirSync(stateRoot(), { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && isMarked(entry.name))
    .map((entry) => entry.name);
}

/** Throws if the lab's path exists and has no marker. */
export function refuseForeign(name: string): void {
  if (!existsSync(labDir(name)) || isMarked(name)) return;
  throw new Error(
    `${labDir(name)} was not made by the lab, and is left alone: give the lab another name, or set PACEMAKER_LAB_STATE.`,
  );
}

/**
 * Throws if a lab of this name is running from another state folder. The two would share their cgroups and network
 * namespaces.
 *
 * @param processes the number of processes in the lab's cgroup
 */
export function refuseElsewhere(name: string, processes: number): void {
  if (existsSync(labDir(name)) || processes === 0) return;
  throw new Error(
    `A lab ${name} is running, but its files are not in ${stateRoot()}: set PACEMAKER_LAB_STATE to its folder, or remove it with ` +
      `"npm run lab -- down --name ${name}".`,
  );
}

export function makeLabFolder(name: string): string {
  const dir = labDir(name);
  mkdirSync(stateRoot(), { recursive: true, mode: 0o755 });
  mkdirSync(dir, { mode: 0o700 }); // This fails if the folder exists.
  writeFileSync(join(dir, marker), "");
  return dir;
}

/** Removes the marker last, so that an interrupted removal can be repeated. */
export function removeLabFolder(name: string): void {
  refuseForeign(name);
  const dir = labDir(name);
  if (!existsSync(dir)) return;
  // A lab of an earlier version has only lab.json as its marker.
  writeFileSync(join(dir, marker), "");
  for (const entry of readdirSync(dir)) {
    if (entry !== marker) rmSync(join(dir, entry), { recursive: true });
  }
  rmSync(join(dir, marker));
  rmdirSync(dir);
}
