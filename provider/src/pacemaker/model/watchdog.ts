/** Fencing by sbd without a shared disk: a node that loses quorum is reset by its watchdog, and the others wait for that. */
import { defaultDeviceTimeouts, type DeviceTimeouts } from "./corosync/options";
import { parseDuration } from "./values";
import type { FencingDevice } from "./fencing";

/** The settings of sbd on a node. */
export interface Watchdog {
  readonly device: string;
  readonly timeoutSeconds: number;
  /** Whether the module softdog is loaded if the device is missing. */
  readonly softdog: boolean;
}

export const defaultWatchdogDevice = "/dev/watchdog";

/** sbd's own default. */
const sbdTimeoutSeconds = 5;

/** With a quorum device, the timeout has to exceed its `sync_timeout`. It does so by a sixth, and by 2 s at least. */
export function defaultWatchdogSeconds(device: DeviceTimeouts | undefined): number {
  if (!device) return 15;
  const seconds = (device.sync_timeout ?? defaultDeviceTimeouts.sync_timeout) / 1000;
  return Math.ceil(seconds + Math.max(2, seconds / 6));
}

/** How long the other nodes wait before they take a lost node for reset. Pacemaker derives the same from a negative value. */
export const fencingWaitSeconds = ({ timeoutSeconds }: Watchdog): number => 2 * timeoutSeconds;

/** Whether the value of `stonith-watchdog-timeout` makes the other nodes wait long enough. */
export function waitsForWatchdog(property: string | undefined, watchdog: Watchdog): boolean {
  return /^-\d/.test(property ?? "") || (parseDuration(property ?? "0") ?? 0) >= fencingWaitSeconds(watchdog) * 1000;
}

/** What sbd's file on a machine says. sbd need not be enabled. */
export interface SbdSettings extends Watchdog {
  readonly hasDisks: boolean;
}

/** @param lines the assignments in sbd's file, of which the last one counts */
export function parseSbdSettings(lines: readonly string[], softdog: boolean): SbdSettings {
  const valueOf = (name: string): string | undefined =>
    lines
      .findLast((line) => line.startsWith(`${name}=`))
      ?.slice(name.length + 1)
      .replace(/^(["'])(.*)\1$/, "$2") || undefined;
  return {
    device: valueOf("SBD_WATCHDOG_DEV") ?? defaultWatchdogDevice,
    timeoutSeconds: (parseDuration(valueOf("SBD_WATCHDOG_TIMEOUT") ?? "") ?? sbdTimeoutSeconds * 1000) / 1000,
    softdog,
    hasDisks: valueOf("SBD_DEVICE") !== undefined,
  };
}

/** What machines/setup/watchdog.sh finds out about a device without opening it. */
export interface WatchdogDevice {
  readonly isInContainer: boolean;
  readonly hasSoftdogModule: boolean;
  readonly hasCloudKernel: boolean;
  readonly exists: boolean;
  readonly isSoftware: boolean;
  /** Whether a process has it open. */
  readonly isActive: boolean;
  readonly isUnstoppable: boolean;
  /** Undefined if the driver reports no limit. */
  readonly maxTimeoutSeconds: number | undefined;
}

export function parseWatchdogDevice(output: string): WatchdogDevice {
  const valueOf = (name: string): string | undefined => new RegExp(`^${name} (.*)$`, "m").exec(output)?.[1];
  const identity = valueOf("identity");
  return {
    isInContainer: valueOf("container") === "yes",
    hasSoftdogModule: valueOf("has-softdog") === "yes",
    hasCloudKernel: valueOf("kernel")?.endsWith("-cloud-amd64") === true,
    exists: valueOf("exists") === "yes",
    isSoftware: identity === undefined ? valueOf("virtual") === "yes" : identity === "Software Watchdog",
    isActive: valueOf("state") === "active",
    isUnstoppable: valueOf("nowayout") === "1",
    maxTimeoutSeconds: Number(valueOf("max_timeout") ?? 0) || undefined,
  };
}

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
