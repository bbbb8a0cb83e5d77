/** Pushes a staged diff to the live CIB as a compare-and-swap. */
import { setTimeout as sleep } from "node:timers/promises";
import { deferred } from "../../common/promises";
import { PacemakerError } from "../../common/errors";
import { parseCibHeader, type Cib } from "../model/cib";
import { cibStartTag, versionedPatch } from "../model/patch";
import { parseToolOutput, runClusterCommand } from "../nodes/nodeSet";
import { commandError } from "../nodes/refusal";
import { cibadmin, dcQueryOptions, type ClusterReader, type Observation } from "../cib/cibReader";
import { mentionsGateMark } from "../marks/gate";
import { gatesOf } from "../model/gate";

/** CRM_EX_OLD: the exit code of cibadmin if a patch was computed for another version of the CIB. */
const exitOldCib = 103;

/**
 * Exit codes of cibadmin that leave the outcome of a patch unknown: no connection to the CIB daemon (102), a timeout
 * (124), SIGKILL (137) and SIGTERM (143).
 */
const unknownOutcomeExitCodes = [102, 124, 137, 143];

/**
 * Applies a CIB diff as a compare-and-swap: the patch applies only to the CIB version that was observed.
 *
 * @returns false if the CIB version has changed since the observation. Nothing was changed in that case.
 */
export async function push(session: ClusterReader, { clusterNode, cib }: Observation, diff: string): Promise<boolean> {
  const adminEpoch = nextAdminEpoch(cib, diff, Date.now());
  const patch = versionedPatch(diff, cib.version, adminEpoch === undefined ? undefined : { adminEpoch, cib: cib.text });
  if (patch === undefined) return true;
  const result = await clusterNode.host
    .exec([cibadmin, "--patch", "--xml-pipe"], { stdin: patch, rights: "cluster" })
    .catch((error: unknown) => {
      session.cibCache.recordPush();
      throw isTimeout(error) ? new PacemakerError("unknown-outcome", error.message, error.host) : error;
    })
    .finally(() => session.cibCache.invalidate());
  // A patch that was rejected as outdated changed nothing, so it does not wake the callers of `waitForPush`.
  if (result.code !== exitOldCib) session.cibCache.recordPush();
  if (result.code === 0) return true;
  if (result.code === exitOldCib) return false;
  const { kind, message, host } = await commandError(clusterNode, "cibadmin --patch", result);
  throw new PacemakerError(
    // With these exit codes, the patch may have been applied although cibadmin failed.
    unknownOutcomeExitCodes.includes(result.code) ? "unknown-outcome" : kind,
    message,
    host,
  );
}

function isTimeout(error: unknown): error is PacemakerError {
  return error instanceof PacemakerError && error.kind === "timeout";
}

/**
 * Returns the observation with the current CIB version if only the status section has changed since. Returns undefined
 * if the configuration has changed or quorum is lost.
 *
 * Only the CIB's root element is read. The shorter the time between this read and the push, the less likely it is that
 * a status update on a busy cluster changes the version again.
 */
export async function refreshCibVersion(observation: Observation): Promise<Observation | undefined> {
  const { clusterNode, status, cib } = observation;
  const text = await runClusterCommand(clusterNode, [
    cibadmin,
    "--query",
    "--no-children",
    ...dcQueryOptions(clusterNode, status),
  ]);
  const { version, quorate } = parseToolOutput(clusterNode, "cibadmin", text, parseCibHeader);
  const hasConfigurationChanged = version.adminEpoch !== cib.version.adminEpoch || version.epoch !== cib.version.epoch;
  if (hasConfigurationChanged || !quorate) return undefined;
  // A patch that raises admin_epoch writes the other attributes of the root too, such as the DC.
  const current = cib.text.replace(cibStartTag, (former) => cibStartTag.exec(text)?.[0] ?? former);
  return { ...observation, cib: { ...cib, text: current, version } };
}

/**
 * Waits until this session pushes a change to the CIB, so that the caller does not have to poll.
 *
 * @param knownPushCount the push count that the caller last saw. The wait ends immediately if the count has changed.
 * @param timeoutMs the maximum time to wait
 * @param signal ends the wait when it is aborted
 */
export async function waitForPush(
  session: ClusterReader,
  knownPushCount: number,
  timeoutMs: number,
  signal: AbortSignal = new AbortController().signal,
): Promise<void> {
  if (session.cibCache.pushCount !== knownPushCount) return;
  const timerAbort = new AbortController();
  const { promise, resolve } = deferred();
  session.cibCache.pushWaiters.push(resolve);
  await Promise.race([
    promise,
    sleep(timeoutMs, undefined, { signal: AbortSignal.any([signal, timerAbort.signal]) }).catch(() => undefined),
  ]);
  timerAbort.abort();
}

// Without quorum, each side of a split has a configuration of its own, and the higher version wins when they meet. So
// each change of a cluster with a gate raises `admin_epoch`, the first part of that version, to the time of the change.
// This includes a cluster that seems whole, because a node is missed only some time after it has stopped listening.

/** Pacemaker stores `admin_epoch` in 32 bits. From this date, the seconds last until 2093. */
const firstSecond = Date.UTC(2025, 0, 1) / 1000;

/** Returns the `admin_epoch` that a diff has to set, or undefined if the cluster neither has nor gets a gate. */
export function nextAdminEpoch(cib: Cib, diff: string, now: number): number | undefined {
  const isGated = mentionsGateMark(cib.text) || mentionsGateMark(diff) || gatesOf(cib).length > 0;
  return isGated ? Math.max(cib.version.adminEpoch + 1, Math.floor(now / 1000) - firstSecond) : undefined;
}
