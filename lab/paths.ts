/** The paths of the cache, which can be rebuilt, and of the state, which exists while a lab is up. */

import { homedir, userInfo } from "node:os";
import { join, resolve } from "node:path";

export function cacheRoot(): string {
  return (
    // An empty variable counts as unset. Otherwise the cache would be in the working directory.
    process.env["PACEMAKER_LAB_CACHE"] ||
    join(process.env["XDG_CACHE_HOME"] || join(homedir() || userInfo().homedir, ".cache"), "pulumi-pacemaker")
  );
}

export function basesDir(): string {
  return join(cacheRoot(), "lab");
}

/**
 * The state is on a disk and not in /run, because the upper layer of overlayfs needs extended attributes and cannot be
 * an overlay. The labs use a subfolder, because PACEMAKER_LAB_STATE may contain unrelated files.
 */
export function stateRoot(): string {
  return resolve(process.env["PACEMAKER_LAB_STATE"] || "/var/lib", "pulumi-pacemaker-lab");
}

export function labDir(name: string): string {
  return join(stateRoot(), name);
}

export function labFile(name: string): string {
  return join(labDir(name), "lab.json");
}

export function baselineFile(name: string): string {
  return join(labDir(name), "baseline.xml");
}

export interface NodePaths {
  dir: string;
  upper: string;
  work: string;
  root: string;
  console: string;
}

export function nodePaths(lab: string, node: string): NodePaths {
  const dir = join(labDir(lab), "nodes", node);
  return {
    dir,
    upper: join(dir, "upper"),
    work: join(dir, "work"),
    root: join(dir, "root"),
    console: join(dir, "console.log"),
  };
}
