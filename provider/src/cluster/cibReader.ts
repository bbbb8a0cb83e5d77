/** Reads the CIB and the cluster status, stages pcs commands on a copy of the CIB, and pushes the resulting patch. */
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { deferred } from "../common/deferred";
import { PacemakerError } from "../common/errors";
import { isFencingDevice, parseCib, parseCibHeader, type Cib } from "../model/cib";
import { toStonithCommand, type PcsCommand } from "../pcs/commands";
import { dropOrphanHistory } from "../model/resourceHistory";
import { versionedPatch } from "../model/patch";
import { parseSchedulerSnapshot, type SchedulerSnapshot } from "../model/simulatedActions";
import type { ClusterStatus } from "../model/status";
import { withNodeFailover, parseToolOutput, runClusterCommand, readStatus, type ClusterNode } from "./nodes/nodeSet";
import { commandError } from "./nodes/refusal";
import { parseStagingOutput, buildStagingScript, buildWarmUpScript, type StagingResult } from "./transaction/stage";
import type { ClusterSession } from "../session/clusterSession";
import type { Snapshot } from "./cibCache";
import { simulate } from "./simulate";

/** The CIB and the cluster status at one moment, as read through one node of the quorate partition. */
export interface Observation {
  /** The node through which the cluster was read. */
  readonly member: ClusterNode;
  readonly cib: Cib;
  readonly status: ClusterStatus;
  /** The XML of the complete CIB, including the status section that `cib` omits. */
  readonly fullXml: string;
}

const cibadmin = "/usr/sbin/cibadmin";
const crmAdmin = "/usr/sbin/crmadmin";
const crmResource = "/usr/sbin/crm_resource";

/** CRM_EX_OLD: the exit code of cibadmin if a patch was computed for another version of the CIB. */
const exitOldCib = 103;

/**
 * Exit codes of cibadmin that leave the outcome of a patch unknown: no connection to the CIB daemon (102), a timeout
 * (124), SIGKILL (137) and SIGTERM (143).
 */
const unknownOutcomeExitCodes = [102, 124, 137, 143];

/** The maximum age of a cached observation for `observeRecent` and for `observeShared`. */
const recentMaxAgeMs = 300;
const sharedMaxAgeMs = 10_000;

/**
 * A large CIB stays cached for longer: one millisecond per this many characters, which is three seconds for 300
 * resources. Otherwise the nodes would spend most of their time printing the CIB.
 */
const charactersPerMillisecond = 300;

/**
 * Reads the CIB and the status from a node of the quorate partition. Only a shadow session may get a cached result.
 *
 * @throws PacemakerError if no host of the connection is such a node. The error kind is "quorum" or that of the SSH
 *   failure.
 */
export async function observe(session: ClusterSession): Promise<Observation> {
  return observeCached(session, 0);
}

/**
 * Like `observe`, but reuses an observation from a moment ago if this process has not changed the CIB since.
 *
 * A stale observation is safe for planning, because the compare-and-swap rejects a patch that is based on an old CIB.
 * If the plan is empty, another writer's change counts as having happened right after ours.
 */
export async function observeRecent(session: ClusterSession): Promise<Observation> {
  return observeCached(session, recentMaxAgeMs);
}

/**
 * Like `observe`, but reuses an observation for up to ten seconds, unless this process changes the CIB. Resources that
 * are read at about the same time therefore share one query.
 */
export async function observeShared(session: ClusterSession): Promise<Observation> {
  return observeCached(session, sharedMaxAgeMs);
}

/** Returns the cached observation if it is fresh enough. Otherwise starts a new read and caches it. */
function observeCached(session: ClusterSession, maxAgeMs: number): Promise<Observation> {
  const { cibCache } = session;
  const cached = cibCache.snapshot;
  // Only this process changes a shadow cluster, and each change clears the cache, so the cache is always valid.
  if (cached && (maxAgeMs > 0 || session.isShadow) && isFresh(session, cached, maxAgeMs)) return cached.observation;
  const current: Snapshot = { observation: readObservation(session) };
  cibCache.snapshot = current;
  current.observation.then(
    ({ fullXml: whole }) => (current.read = { at: Date.now(), size: whole.length }),
    () => {
      if (cibCache.snapshot === current) cibCache.snapshot = undefined;
    },
  );
  return current.observation;
}

/**
 * Whether a cached observation can be reused. A read that is still running always can. The age counts from the end of
 * the read: otherwise a slow read would expire before it is used, and each extra read would slow down the others.
 */
function isFresh(session: ClusterSession, { read }: Snapshot, maxAgeMs: number): boolean {
  // No other writer changes a shadow cluster.
  if (!read || session.isShadow) return true;
  const maxAgeForSizeMs = Math.min(sharedMaxAgeMs, read.size / charactersPerMillisecond);
  // Math.abs keeps an old observation from counting as fresh after the system clock was set back.
  return Math.abs(Date.now() - read.at) < Math.max(maxAgeMs, maxAgeForSizeMs);
}

/**
 * Waits until this session pushes a change to the CIB, so that the caller does not have to poll.
 *
 * @param knownPushCount the push count that the caller last saw. The wait ends immediately if the count has changed.
 * @param timeoutMs the maximum time to wait
 * @param signal ends the wait when it is aborted
 */
export async function waitForPush(
  session: ClusterSession,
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

/** Reads the status and the DC's copy of the CIB. To save a round trip, the last known DC is queried in parallel. */
async function readObservation(session: ClusterSession): Promise<Observation> {
  return withNodeFailover(session, async (member, freshStatus) => {
    const query = (dc: string | undefined): Promise<string> =>
      runClusterCommand(member, [cibadmin, "--query", ...dcQueryOptions(member, { dc })]);
    const expectedDc = freshStatus ? undefined : session.cibCache.lastDc;
    const earlyQuery = expectedDc === undefined ? undefined : query(expectedDc);
    // If the status names a different DC, the early query is discarded, so its rejection must not go unhandled.
    earlyQuery?.catch(() => undefined);
    const status = freshStatus ?? (await readStatus(member));
    session.cibCache.lastStatus = status;
    const text = await (earlyQuery && status.dc === expectedDc ? earlyQuery : query(status.dc));
    if (status.dc !== undefined) session.cibCache.lastDc = status.dc;
    const cib = parseToolOutput(member, "cibadmin", text, parseCib);
    return { member, status, cib, fullXml: text };
  });
}

/** How long the DC may take to answer a query from another node. */
const dcTimeoutSeconds = 10;

/**
 * Returns the cibadmin options that direct a query to the DC, whose copy of the CIB is authoritative. Right after a
 * partition has healed, another node may still have its own version, and a patch for that version would change only
 * that node's copy.
 */
function dcQueryOptions(member: ClusterNode, { dc }: { readonly dc?: string | undefined }): string[] {
  return dc === undefined || dc === member.node ? [] : ["--node", dc, "--timeout", `${dcTimeoutSeconds}`];
}

/** Reads the cluster status without the CIB. */
export function observeStatus(session: ClusterSession): Promise<ClusterStatus> {
  const { cibCache } = session;
  return cibCache.statusReads.run(async () => (cibCache.lastStatus = await withNodeFailover(session, readStatus)));
}

/**
 * Returns the actions that the scheduler would still run if nothing else changed. They are computed from the DC's copy
 * of the CIB, because another node may not have received our change yet.
 */
export const observeScheduledActions = (session: ClusterSession, status: ClusterStatus): Promise<SchedulerSnapshot> =>
  session.cibCache.scheduledActionReads.run(() =>
    withNodeFailover(session, async (member, freshStatus) => {
      const stdin = await runClusterCommand(member, [
        cibadmin,
        "--query",
        // If a new node had to be chosen, use its status: the DC may have changed when the previous node was lost.
        ...dcQueryOptions(member, freshStatus ?? status),
      ]);
      return readScheduledActions(member, stdin);
    }),
  );

/** Returns the actions that the scheduler plans for the observed CIB. The result is cached per observation. */
export function scheduledActionsFor(session: ClusterSession, observation: Observation): Promise<SchedulerSnapshot> {
  const actions =
    session.cibCache.scheduledActions.get(observation) ??
    withNodeFailover(session, (member) => readScheduledActions(member, observation.fullXml));
  session.cibCache.scheduledActions.set(observation, actions);
  return actions;
}

/** Runs crm_simulate on the given CIB XML and parses the scheduled actions. */
async function readScheduledActions(member: ClusterNode, cibXml: string): Promise<SchedulerSnapshot> {
  // Only acting out the transition shows the pending removal of deleted resources' history. That takes a minute of CPU
  // time for 300 starts, so it is done only if such history exists.
  const execute = dropOrphanHistory(cibXml) !== cibXml;
  const text = await simulate(member, cibXml, { execute, rights: "none" });
  return parseToolOutput(member, "crm_simulate", text, parseSchedulerSnapshot);
}

/** Whether the DC has finished its transition (state S_IDLE). Returns false if there is no DC or it does not answer. */
export const isDcIdle = (session: ClusterSession, status: ClusterStatus): Promise<boolean> =>
  session.cibCache.idleReads.run(() =>
    withNodeFailover(session, async (member, freshStatus) => {
      const { dc } = freshStatus ?? status;
      if (dc === undefined) return false;
      const { code, stdout } = await member.host.exec([crmAdmin, "--status", dc], { rights: "cluster", reads: true });
      return code === 0 && stdout.includes("S_IDLE");
    }),
  );

/**
 * How long to wait for the pcs runner to start. After this timeout, the runner continues to start in the background.
 */
const warmUpTimeoutSeconds = 10;

/** Starts the pcs runner (runner.py) on the node in advance. Its startup is most of the cost of the first staging. */
export async function warmUpPcsRunner(session: ClusterSession): Promise<void> {
  const { member } = await observeShared(session);
  const boundary = `warm-${randomBytes(12).toString("hex")}`;
  await session.deployment.pcsRunner.lock.run(member.host.label, () =>
    member.host.exec(["/bin/sh", "-s"], {
      stdin: buildWarmUpScript(boundary, session.deployment.pcsRunner.id),
      timeoutSeconds: warmUpTimeoutSeconds,
      reads: true,
    }),
  );
}

/** Applies pcs commands to a copy of the observed CIB on the node. The live cluster is not changed. */
export async function stage(
  session: ClusterSession,
  { member, cib }: Observation,
  commands: readonly PcsCommand[],
): Promise<StagingResult> {
  return runStagingScript(session, member, cib.text, withStonithCommands(cib, commands), false);
}

/** Like `stage`, but also simulates the cluster's actions with and without the commands. */
export async function stageAndSimulate(
  session: ClusterSession,
  { member, cib, fullXml: whole }: Observation,
  commands: readonly PcsCommand[],
): Promise<StagingResult> {
  return runStagingScript(session, member, whole, withStonithCommands(cib, commands), true);
}

/** Rewrites `pcs resource` commands that refer to fencing devices as `pcs stonith` commands. */
function withStonithCommands(cib: Cib, commands: readonly PcsCommand[]): PcsCommand[] {
  return commands.map((command) => toStonithCommand(command, (id) => isFencingDevice(cib.primitives.get(id))));
}

/** Runs the staging script on a node and parses its output. Only one script at a time uses a node's pcs runner. */
async function runStagingScript(
  session: ClusterSession,
  member: ClusterNode,
  cibXml: string,
  commands: readonly PcsCommand[],
  shouldSimulate: boolean,
): Promise<StagingResult> {
  const boundary = `stage-${randomBytes(12).toString("hex")}`;
  const result = await session.deployment.pcsRunner.lock.run(member.host.label, () =>
    member.host.exec(["/bin/sh", "-s"], {
      stdin: buildStagingScript(cibXml, commands, boundary, session.deployment.pcsRunner.id, shouldSimulate),
      timeoutSeconds: 40 + 2 * commands.length,
      reads: true,
    }),
  );
  return parseStagingOutput(
    result.stdout + result.stderr,
    commands,
    boundary,
    member.node,
    cibXml.includes("<primitive "),
  );
}

/**
 * Applies a CIB diff as a compare-and-swap: the patch applies only to the CIB version that was observed.
 *
 * @returns false if the CIB version has changed since the observation. Nothing was changed in that case.
 */
export async function push(session: ClusterSession, { member, cib }: Observation, diff: string): Promise<boolean> {
  const patch = versionedPatch(diff, cib.version);
  if (patch === undefined) return true;
  const result = await member.host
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
  const { kind, message, host } = await commandError(member, "cibadmin --patch", result);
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
  const { member, status, cib } = observation;
  const text = await runClusterCommand(member, [
    cibadmin,
    "--query",
    "--no-children",
    ...dcQueryOptions(member, status),
  ]);
  const { version, quorate } = parseToolOutput(member, "cibadmin", text, parseCibHeader);
  const hasConfigurationChanged = version.adminEpoch !== cib.version.adminEpoch || version.epoch !== cib.version.epoch;
  return hasConfigurationChanged || !quorate ? undefined : { ...observation, cib: { ...cib, version } };
}

/** Clears the failures of a resource (`crm_resource --cleanup`) on one node or on all nodes. It is safe to repeat. */
export async function cleanUpResource(session: ClusterSession, id: string, node?: string): Promise<void> {
  const { cib } = await observeRecent(session);
  const primitive = cib.primitives.get(id);
  // Without --force, cleaning up a group member cleans up the whole group, which could then move back to a node where
  // another member has failed.
  const isGroupMember = primitive?.group !== undefined && primitive.parent === undefined;
  await withNodeFailover(session, (member) =>
    runClusterCommand(
      member,
      [
        ...[crmResource, "--cleanup", "--resource", id],
        ...(node === undefined ? [] : ["--node", node]),
        ...(isGroupMember ? ["--force"] : []),
      ],
      { reads: false },
    ),
  ).finally(() => session.cibCache.invalidate());
}
