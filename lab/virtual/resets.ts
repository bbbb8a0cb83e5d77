/** The resets of a virtual machine, as QEMU has seen them from outside. */

import { readFileSync } from "node:fs";

import type { LabPlan } from "../plan";
import { virtualPaths } from "./paths";

export interface Reset {
  /** The host's time, in milliseconds since the epoch. */
  readonly at: number;
  /** "guest" is any reset that the guest's kernel has asked for: by sysrq, as sbd does, or by a reboot. */
  readonly by: "watchdog" | "guest";
}

interface QmpMessage {
  readonly event?: string;
  readonly timestamp?: { readonly seconds: number; readonly microseconds: number };
}

/** One reset causes several events, because the firmware resets the machine again. No boot is as short as this. */
const sameResetMs = 5_000;

/** Reads QEMU's QMP output. A last line without its end is still being written. */
export function parseResets(output: string): Reset[] {
  const resets: Reset[] = [];
  for (const line of output.split("\n").slice(0, -1)) {
    const { event, timestamp } = JSON.parse(line) as QmpMessage;
    if (!timestamp || (event !== "RESET" && event !== "WATCHDOG")) continue;
    const at = timestamp.seconds * 1000 + Math.floor(timestamp.microseconds / 1000);
    const last = resets.at(-1);
    if (!last || at - last.at > sameResetMs) resets.push({ at, by: event === "WATCHDOG" ? "watchdog" : "guest" });
  }
  return resets;
}

/** Returns all resets since the lab came up. Switching the power off and on is not a reset. */
export function resetsOf(lab: Pick<LabPlan, "name">, node: string): Reset[] {
  return parseResets(readFileSync(virtualPaths(lab.name, node).events, "utf8"));
}
