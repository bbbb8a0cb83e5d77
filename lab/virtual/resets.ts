/** The resets of a virtual machine, as machine.sh has seen them from outside. */

import { readFileSync } from "node:fs";

import type { LabPlan } from "../plan";
import { virtualPaths } from "./paths";

/**
 * Returns the host's time of each reset since the lab came up, in milliseconds since the epoch. A reboot counts as one,
 * and switching the power off and on does not.
 */
export function resetsOf(lab: Pick<LabPlan, "name">, node: string): number[] {
  return readFileSync(virtualPaths(lab.name, node).resets, "utf8").split("\n").slice(0, -1).map(Number);
}
