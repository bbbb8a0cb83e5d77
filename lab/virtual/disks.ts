/** Makes the disks of a virtual machine from its prepared root folder. */

import { truncateSync, writeFileSync } from "node:fs";

import { run } from "../command";
import type { NodePlan } from "../plan";
import { virtualPaths } from "./paths";
import { writeUnits } from "./units";

const blankBytes = 256 * 1024 * 1024;

/** Both disks are sparse files. */
export async function makeDisks(lab: string, node: NodePlan, signal?: AbortSignal): Promise<void> {
  const { root, systemDisk } = virtualPaths(lab, node.name);
  writeUnits(root, node);
  // Otherwise the guest's kernel would initialise the inode tables in the background, on the emulated processor.
  const options = ["-q", "-t", "ext4", "-E", "lazy_itable_init=0"];
  await run(["mke2fs", ...options, "-d", root, systemDisk, "4G"], { signal, timeoutMs: 600_000 });
  replaceSecondDisk(lab, node.name);
}

/** Gives a machine that is off a blank /dev/vdb. */
export function replaceSecondDisk(lab: string, node: string): void {
  const { blankDisk } = virtualPaths(lab, node);
  writeFileSync(blankDisk, "");
  truncateSync(blankDisk, blankBytes);
}
