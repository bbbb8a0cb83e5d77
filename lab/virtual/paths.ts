/** The files of a virtual machine, beside those that every node has. */

import { join } from "node:path";

import { nodePaths, type NodePaths } from "../paths";

export interface VirtualPaths extends NodePaths {
  /** /dev/vda, with the root file system. It starts as a copy of `root`, which the machine never changes. */
  systemDisk: string;
  /** /dev/vdb. */
  blankDisk: string;
  /** The named pipe from which QEMU reads commands in the QEMU Machine Protocol (QMP). */
  commands: string;
  /** QEMU's QMP output, with one line of JSON for each event. It spans power cuts. */
  events: string;
}

export function virtualPaths(lab: string, node: string): VirtualPaths {
  const paths = nodePaths(lab, node);
  return {
    ...paths,
    systemDisk: join(paths.dir, "vda.raw"),
    blankDisk: join(paths.dir, "vdb.raw"),
    commands: join(paths.dir, "qmp.in"),
    events: join(paths.dir, "qmp.log"),
  };
}
