/** Whether a fencing reaches the watchdog after the devices have failed, by the timers of Pacemaker's fencer. */
import { parseDuration } from "./duration";
import type { FencingDevice } from "./fencing";

/** The fencer multiplies each of its timeouts by this. */
const factor = 1.2;

/** All times are in seconds. */
export interface FencingSetup {
  /** The devices of each level before the watchdog's, or all devices of the node if it has no levels. */
  readonly levels: readonly (readonly FencingDevice[])[];
  readonly hasLevels: boolean;
  /** The nodes that are left when this one is lost. */
  readonly survivors: number;
  /** `stonith-timeout`. */
  readonly timeout: number;
  /** `stonith-watchdog-timeout`. */
  readonly wait: number;
  /** From 2.1.8 on, Pacemaker adds the wait to the timeout of levels, and without levels waits beside each attempt. */
  readonly allowsForWait: boolean;
}

const secondsOf = (value: string | undefined): number | undefined =>
  value === undefined ? undefined : (parseDuration(value) ?? 0) / 1000 || undefined;

/** Returns how long the devices take if each agent hangs. A level of several devices switches them all off first. */
function hangSeconds({ levels, hasLevels, timeout }: FencingSetup): number {
  const times = levels.flatMap((devices) => {
    const action = hasLevels && devices.length > 1 ? "off" : "reboot";
    return devices.map(
      ({ options }) =>
        (secondsOf(options[`pcmk_${action}_timeout`]) ?? timeout) + (secondsOf(options.pcmk_delay_max) ?? 0),
    );
  });
  return times.reduce((sum, time) => sum + time, 0);
}

/** Returns how a fencing can end without the watchdog, or undefined if it always reaches it. */
export function explainUnreachedWatchdog(setup: FencingSetup): string | undefined {
  const { hasLevels, survivors, timeout, wait, allowsForWait } = setup;
  const hang = hangSeconds(setup);
  if (hang === 0) return undefined;
  if (!hasLevels && !allowsForWait) return "without fencing levels, an agent that hangs ends the fencing";
  // Without levels, each survivor makes an attempt. One that outlasts the wait ends the fencing with success.
  const attempts = hasLevels ? hang : survivors * wait;
  const [latestStart, total] = [factor * timeout, factor * hang].map(Math.floor) as [number, number];
  if (attempts >= latestStart)
    return `the agents may take ${attempts} s, and Pacemaker turns to the watchdog only within ${latestStart} s`;
  if (attempts + wait >= total && !(hasLevels && allowsForWait))
    return `the agents may take ${attempts} s and the watchdog ${wait} s more, and the fencing ends after ${total} s`;
  return undefined;
}

/** Returns a `stonith-timeout` with which one device leaves time for this wait and 10 s more, on any version. */
export const sufficientTimeout = (wait: number): number => 5 * (Math.ceil(wait) + 10);
