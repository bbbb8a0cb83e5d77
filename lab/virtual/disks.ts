/** Makes the disks of a virtual machine from its prepared root folder. */

import { chownSync, mkdirSync, statSync, truncateSync, writeFileSync } from "node:fs";

import { run } from "../command";
import { kernelUser, type NodePlan } from "../plan";
import { installModules } from "./kernel";
import { virtualPaths } from "./paths";
import { writeUnits } from "./units";

/** The path of the second disk on a machine. */
export const secondDiskDevice = "/dev/ubdb";

const blankBytes = 128 * 1024 * 1024;

/** Both disks are sparse files. */
export async function makeDisks(lab: string, node: NodePlan, signal?: AbortSignal): Promise<void> {
  const { root, disks, systemDisk, secondDisk } = virtualPaths(lab, node.name);
  writeUnits(root, node);
  await installModules(root);
  mkdirSync(disks);
  // Otherwise the guest's kernel would initialise the inode tables in the background.
  const options = ["-q", "-t", "ext4", "-E", "lazy_itable_init=0"];
  await run(["mke2fs", ...options, "-d", root, systemDisk, "4G"], { signal, timeoutMs: 600_000 });
  replaceSecondDisk(lab, node.name);
  for (const path of [disks, systemDisk, secondDisk]) chownSync(path, kernelUser, kernelUser);
}

/** Returns the size of the second disk, or that of a new one if the machine has none. */
export const secondDiskBytes = (lab: string, node: string): number =>
  statSync(virtualPaths(lab, node).secondDisk, { throwIfNoEntry: false })?.size ?? blankBytes;

/** Gives a machine that is off a blank second disk, by default of the same size. */
export function replaceSecondDisk(lab: string, node: string, bytes = secondDiskBytes(lab, node)): void {
  const { secondDisk } = virtualPaths(lab, node);
  writeFileSync(secondDisk, "");
  truncateSync(secondDisk, bytes);
}

/** Enlarges the second disk of a machine that is off. */
export function growSecondDisk(lab: string, node: string, moreBytes: number): void {
  const { secondDisk } = virtualPaths(lab, node);
  truncateSync(secondDisk, statSync(secondDisk).size + moreBytes);
}
