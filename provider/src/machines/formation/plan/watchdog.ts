/** Checks that fencing by watchdog is safe. Each check throws a PacemakerError for the first problem. */
import { isDeepStrictEqual } from "node:util";
import { PacemakerError } from "../../../common/errors";
import type { CorosyncConf } from "../../../pacemaker/model/corosync/conf";
import { parseDuration } from "../../../pacemaker/model/values";
import type { MachineFacts } from "../../../pacemaker/model/machine";
import {
  defaultWatchdogDevice,
  defaultWatchdogSeconds,
  waitsForWatchdog,
  type Watchdog,
  type WatchdogDevice,
} from "../../../pacemaker/model/watchdog";
import { deviceTimeoutMs } from "./checks";
import type { ClusterSpec } from "./spec";

export function declaredWatchdog({ watchdog, quorumDevice }: ClusterSpec): Watchdog | undefined {
  if (!watchdog) return undefined;
  const { device = defaultWatchdogDevice, timeout, softdog = false } = watchdog;
  const timeoutSeconds = timeout === undefined ? defaultWatchdogSeconds(quorumDevice) : parseDuration(timeout)! / 1000;
  return { device, timeoutSeconds, softdog };
}

/** Returns the settings of sbd if it runs on the machine, or would start there with corosync. */
export function watchdogOn({ sbd, activeUnits, enabledUnits }: MachineFacts): Watchdog | undefined {
  const { device, timeoutSeconds, softdog } = sbd;
  return activeUnits.has("sbd") || enabledUnits.has("sbd") ? { device, timeoutSeconds, softdog } : undefined;
}

/** Returns how sbd on a node differs from the declaration. Only a restart of corosync corrects that. */
export function describeSbdDifference(facts: MachineFacts, wanted: Watchdog): string | undefined {
  const present = watchdogOn(facts);
  if (!facts.enabledUnits.has("sbd")) return "sbd is not enabled";
  if (facts.activeUnits.has("corosync") && !facts.activeUnits.has("sbd")) return "sbd does not run";
  // In an adopted cluster, the operator has seen to it that softdog is loaded.
  const softdog = present!.softdog || (wanted.softdog && facts.isSoftdogLoaded && facts.owner === undefined);
  if (isDeepStrictEqual({ ...present, softdog }, wanted)) return undefined;
  return `sbd has ${describeWatchdog(present!)} instead of ${describeWatchdog(wanted)}`;
}

/** Like `describeSbdDifference`, and also for the cluster property. */
export function findWatchdogDrift(facts: MachineFacts, wanted: Watchdog): string[] {
  const { watchdogProperty: property } = facts;
  const isShort = facts.activeUnits.has("pacemaker") && !waitsForWatchdog(property, wanted);
  return [
    describeSbdDifference(facts, wanted) ?? [],
    isShort ? `stonith-watchdog-timeout is ${property ?? "not set"}, and must be twice the watchdog's timeout` : [],
  ].flat();
}

export const describeWatchdog = ({ device, timeoutSeconds, softdog }: Watchdog): string =>
  `${device}${softdog ? " or softdog" : ""} with a timeout of ${timeoutSeconds} s`;

/** Refuses a cluster in which the loss of one machine would reset the nodes that are left. */
export function checkWatchdogVotes(clusterName: string, { nodes, device }: CorosyncConf): void {
  if (nodes.length < 3 && !(nodes.length === 2 && device))
    throw new PacemakerError(
      "conflict",
      `${clusterName}: "watchdog" needs three nodes, or two and a quorumDevice. A node resets itself when it loses quorum, ` +
        `and fewer nodes cannot tell a dead peer from a broken network. Add one of these, or use a StonithDevice instead.`,
    );
}

/** Refuses a timeout with which sbd would reset healthy nodes that run with this file. */
export function checkWatchdogTimeout(clusterName: string, conf: CorosyncConf, { timeoutSeconds }: Watchdog): void {
  const numberAt = (path: string, fallback: number): number => Number(conf.options.get(path) ?? fallback);
  const tokenMs =
    numberAt("totem.token", 3000) + Math.max(0, conf.nodes.length - 2) * numberAt("totem.token_coefficient", 650);
  const syncMs = conf.device ? deviceTimeoutMs(conf, "sync_timeout") : 0;
  const longestMs = Math.max(tokenMs, syncMs);
  if (timeoutSeconds * 1000 > longestMs) return;
  const limit =
    syncMs >= tokenMs ? "the quorum device's sync_timeout" : `corosync's token timeout for ${conf.nodes.length} nodes`;
  throw new PacemakerError(
    "conflict",
    `${clusterName}: the watchdog's timeout of ${timeoutSeconds} s must be longer than ${limit}, which is ${longestMs / 1000} s. ` +
      `Otherwise sbd resets healthy nodes. Set watchdog.timeout to "${Math.ceil(longestMs / 1000) + 5}s" or more.`,
  );
}

export function checkWatchdogDevice(host: string, facts: MachineFacts, found: WatchdogDevice, wanted: Watchdog): void {
  const problem = findDeviceProblem(facts, found, wanted);
  if (problem !== undefined)
    throw new PacemakerError("conflict", `${host}: it has no usable watchdog: ${problem}`, host);
}

function findDeviceProblem(
  facts: MachineFacts,
  found: WatchdogDevice,
  { device, timeoutSeconds, softdog }: Watchdog,
): string | undefined {
  if (found.isInContainer) return `it is a container, in which sbd would reset the host. Use a StonithDevice instead.`;
  if (facts.sbd.hasDisks)
    return `sbd is set up with a shared disk there, which a Cluster does not manage. Remove "watchdog" to keep that.`;
  const softdogRemedy = `Give the machine a hardware or virtual watchdog, or set watchdog.softdog to true.`;
  if (!found.exists && !softdog && found.hasCloudKernel)
    return (
      `${device} is not a watchdog device, and Debian's cloud kernel lacks the drivers i6300esb and iTCO_wdt. ` +
      `Install linux-image-amd64 and boot it, or set watchdog.softdog to true.`
    );
  if (!found.exists && !softdog) return `${device} is not a watchdog device. ${softdogRemedy}`;
  if (!found.exists && !found.hasSoftdogModule)
    return `${device} is not a watchdog device, and the kernel lacks the module softdog. Install the kernel's extra modules.`;
  if (!found.exists && device !== defaultWatchdogDevice)
    return `${device} is not a watchdog device, and softdog would not create it. Remove watchdog.device.`;
  if (found.isSoftware && !softdog) return `${device} is only the kernel's software watchdog. ${softdogRemedy}`;
  if (found.isUnstoppable)
    return `${device} cannot be stopped, so every stop of the cluster would reset the machine. Load its driver with nowayout=0.`;
  if (found.isActive && !facts.activeUnits.has("sbd"))
    return `another process uses ${device}. Stop the daemon "watchdog", or unset RuntimeWatchdogSec in systemd's system.conf.`;
  if (timeoutSeconds > (found.maxTimeoutSeconds ?? Infinity))
    return `${device} supports a timeout of at most ${found.maxTimeoutSeconds} s, and not ${timeoutSeconds} s. Shorten watchdog.timeout.`;
  return undefined;
}
