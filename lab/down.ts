/** Removes a lab, even a partial one. It inspects the host and does not rely on the lab's description. */

import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, rmdirSync } from "node:fs";
import { join } from "node:path";

import { killCgroup, removeCgroups } from "./cgroups";
import { removeNspawnFiles, unmountLab } from "./containers";
import { refuseForeign, removeLabFolder } from "./folder";
import { releaseLocks, withLock } from "./lock";
import { removeNetwork } from "./network";
import { labDir, stateRoot } from "./paths";
import { assertLabName } from "./plan";

export async function labDown(name: string): Promise<void> {
  assertLabName(name);
  await withLock(name, () => removeLab(name));
  removeIfEmpty(stateRoot());
}

/**
 * Removes a lab synchronously, for signal handlers. Blocking the event loop keeps the process from continuing other
 * work, such as starting that lab.
 */
export function labDownAtOnce(name: string, signal: NodeJS.Signals): void {
  releaseLocks();
  const command = ["npm", "run", "--silent", "lab", "--", "down"];
  // A new session protects the command from a second Ctrl-C.
  spawnSync("setsid", ["--wait", ...command, "--name", name], {
    cwd: join(__dirname, ".."),
    // After SIGHUP the terminal's streams are closed.
    stdio: signal === "SIGHUP" ? "ignore" : "inherit",
  });
}

/** Removes a lab. The caller must hold its lock. */
export async function removeLab(name: string): Promise<void> {
  refuseForeign(name);
  await killCgroup(name);
  const nodes = join(labDir(name), "nodes");
  if (existsSync(nodes)) {
    for (const node of readdirSync(nodes)) removeNspawnFiles(name, node);
  }
  await unmountLab(name);
  await removeNetwork(name);
  await removeCgroups(name);
  removeLabFolder(name);
}

function removeIfEmpty(dir: string): void {
  try {
    rmdirSync(dir);
  } catch {
    // It still contains another lab or a lock.
  }
}
