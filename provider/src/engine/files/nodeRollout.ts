/** The input that the steps of a rollout share. */
import type { FileBuild, DesiredFile } from "../../pacemaker/model/files";
import type { FilesNode } from "./inspect";

/** The part of a rollout that applies to one node. */
export interface NodeRollout {
  /** The node, with the result of its inspection. */
  readonly at: FilesNode;
  /** All declared files, including unchanged ones, because the checks examine them together. */
  readonly files: readonly DesiredFile[];
  /** The paths to replace. */
  readonly paths: readonly string[];
  readonly builds: readonly FileBuild[];
  /** Commands that check single files. They run before the checks of the whole rollout. */
  readonly fileChecks?: readonly (readonly string[])[];
  /**
   * Every path that the resource manages on the node. An interrupted rollout may have left staged or backup files next
   * to any of them.
   */
  readonly all: readonly string[];
}
