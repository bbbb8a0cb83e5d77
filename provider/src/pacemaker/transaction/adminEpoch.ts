/**
 * Without quorum, each side of a split has a configuration of its own, and the higher version wins when they meet. So
 * each change of a cluster with a gate raises `admin_epoch`, the first part of that version, to the time of the change.
 * This includes a cluster that seems whole, because a node is missed only some time after it has stopped listening.
 */
import { mentionsGateMark } from "../marks/gate";
import type { Cib } from "../model/cib";
import { gatesOf } from "../model/gate";

/** Pacemaker stores `admin_epoch` in 32 bits. From this date, the seconds last until 2093. */
const firstSecond = Date.UTC(2025, 0, 1) / 1000;

/** Returns the `admin_epoch` that a diff has to set, or undefined if the cluster neither has nor gets a gate. */
export function nextAdminEpoch(cib: Cib, diff: string, now: number): number | undefined {
  const isGated = mentionsGateMark(cib.text) || mentionsGateMark(diff) || gatesOf(cib).length > 0;
  return isGated ? Math.max(cib.version.adminEpoch + 1, Math.floor(now / 1000) - firstSecond) : undefined;
}
