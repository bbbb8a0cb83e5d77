/** The files of a virtual machine, beside those that every node has. */

import { join } from "node:path";

import { nodePaths, type NodePaths } from "../paths";

export interface VirtualPaths extends NodePaths {
  /** The folder of the two disks. */
  disks: string;
  /** /dev/ubda, with the root file system. It starts as a copy of `root`, which the machine never changes. */
  systemDisk: string;
  /** /dev/ubdb. */
  secondDisk: string;
  /** One line with the host's time for each reset. It spans power cuts. */
  resets: string;
}

export function virtualPaths(lab: string, node: string): VirtualPaths {
  const paths = nodePaths(lab, node);
  const disks = join(paths.dir, "disks");
  return {
    ...paths,
    disks,
    systemDisk: join(disks, "ubda.raw"),
    secondDisk: join(disks, "ubdb.raw"),
    resets: join(paths.dir, "resets.log"),
  };
}
