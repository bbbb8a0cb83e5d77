import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { deferred } from "../common/deferred";
import { PacemakerError } from "../common/errors";
import {
  isFencingDevice,
  parseCib,
  parseCibHeader,
  type Cib,
} from "../model/cib";
import { toStonithCommand, type PcsCommand } from "../pcs/commands";
import { dropOrphanHistory } from "../model/resourceHistory";
import { versionedPatch } from "../model/patch";
import {
  parseSchedulerSnapshot,
  type SchedulerSnapshot,
} from "../model/simulatedActions";
import type { ClusterStatus } from "../model/status";
import {
  onMember,
  parse,
  read,
  readStatus,
  type Member,
} from "./nodes/nodeSet";
import { refusal } from "./nodes/refusal";
import {
  readStaged,
  stagingScript,
  warmingScript,
  type Staged,
} from "./transaction/stage";
import type { ClusterSession } from "../session/clusterSession";
import type { Snapshot } from "./cibCache";

/** What the cluster was at one moment, as one member of the quorate partition saw it. */
export interface Observation {
  readonly member: Member;
  readonly cib: Cib;
  readonly status: ClusterStatus;
  /** The CIB as it was read, with the status that `cib` leaves out. */
  readonly whole: string;
}

const cibadmin = "/usr/sbin/cibadmin";
const crmAdmin = "/usr/sbin/crmadmin";
const crmResource = "/usr/sbin/crm_resource";
const crmSimulate = "/usr/sbin/crm_simulate";

/** Pacemaker's exit code for a patch that is made for another version of the CIB. */
const oldCib = 103;

/** No connection to the CIB's daemon, or none any more; no answer of it in time; ended by a signal. */
const noAnswer = [102, 124, 137, 143];

/** How long what was read serves, in milliseconds. */
const recentFor = 300;
const sharedFor = 10_000;

/**
 * A large CIB is recent for longer: a millisecond for so many of its characters, which is three seconds for 300 resources. The
 * nodes would do little else than show it otherwise.
 */
const charactersPerMillisecond = 300;

/**
 * Reads the configuration and the status from a member of the quorate partition.
 *
 * @throws PacemakerError when no host of the connection is one (kind quorum, or the transport's).
 */
export async function observe(session: ClusterSession): Promise<Observation> {
  return snapshot(session, 0);
}

/**
 * What was read a moment ago serves those who would read it again, if this process has changed nothing since: where it is
 * out of date, the compare-and-swap refuses what was planned with it. Where there is nothing to do by it, what others have done
 * since counts as done right after us.
 */
export async function observeRecent(
  session: ClusterSession,
): Promise<Observation> {
  return snapshot(session, recentFor);
}

/** What one read found serves every resource that is read at about the same time, until this process changes anything. */
export async function observeShared(
  session: ClusterSession,
): Promise<Observation> {
  return snapshot(session, sharedFor);
}

function snapshot(
  session: ClusterSession,
  maxAge: number,
): Promise<Observation> {
  const { cibCache } = session;
  const known = cibCache.snapshot;
  // A copy on paper changes only through this process, which then forgets its snapshot.
  if (
    known &&
    (maxAge > 0 || session.isShadow) &&
    serves(session, known, maxAge)
  )
    return known.observation;
  const current: Snapshot = { observation: readAll(session) };
  cibCache.snapshot = current;
  current.observation.then(
    ({ whole }) => (current.read = { at: Date.now(), size: whole.length }),
    () => {
      if (cibCache.snapshot === current) cibCache.snapshot = undefined;
    },
  );
  return current.observation;
}

/** Its age counts from the end of the read: a slow one would serve nobody otherwise, and each further one makes all of them slower. */
function serves(
  session: ClusterSession,
  { read }: Snapshot,
  maxAge: number,
): boolean {
  // Nobody else changes a cluster on paper.
  if (!read || session.isShadow) return true;
  const bySize = Math.min(sharedFor, read.size / charactersPerMillisecond);
  // A clock that was set back makes nothing younger.
  return Math.abs(Date.now() - read.at) < Math.max(maxAge, bySize);
}

/**
 * Waits until this process changes the cluster's configuration, so that nobody has to look meanwhile.
 *
 * @param count what was known of: where there are more by now, it ends at once
 * @param longest in milliseconds: then it ends in any case
 * @param signal ends it at once
 */
export async function untilPushed(
  session: ClusterSession,
  count: number,
  longest: number,
  signal: AbortSignal = new AbortController().signal,
): Promise<void> {
  if (session.cibCache.pushCount !== count) return;
  const ended = new AbortController();
  const { promise, resolve } = deferred();
  session.cibCache.pushWaiters.push(resolve);
  await Promise.race([
    promise,
    sleep(longest, undefined, {
      signal: AbortSignal.any([signal, ended.signal]),
    }).catch(() => undefined),
  ]);
  ended.abort();
}

async function readAll(session: ClusterSession): Promise<Observation> {
  return onMember(session, async (member, seen) => {
    const query = (dc: string | undefined): Promise<string> =>
      read(member, [cibadmin, "--query", ...atDc(member, { dc })]);
    const expected = seen ? undefined : session.cibCache.lastDc;
    const early = expected === undefined ? undefined : query(expected);
    // Where another one is found, whatever became of it is of no interest.
    early?.catch(() => undefined);
    const status = seen ?? (await readStatus(member));
    session.cibCache.lastStatus = status;
    const text = await (early && status.dc === expected
      ? early
      : query(status.dc));
    if (status.dc !== undefined) session.cibCache.lastDc = status.dc;
    const cib = parse(member, "cibadmin", text, parseCib);
    return { member, status, cib, whole: text };
  });
}

/** How long the designated controller may take to answer another node, in seconds. */
const dcSeconds = 10;

/**
 * The copy of the CIB that counts is the designated controller's. Right after a partition has healed, another node's may
 * be a version of its own, and a patch made for that one would change that copy alone.
 */
function atDc(
  member: Member,
  { dc }: { readonly dc?: string | undefined },
): string[] {
  return dc === undefined || dc === member.node
    ? []
    : ["--node", dc, "--timeout", `${dcSeconds}`];
}

/** Reads the status alone. */
export function observeStatus(session: ClusterSession): Promise<ClusterStatus> {
  const { cibCache } = session;
  return cibCache.statusReads.run(
    async () => (cibCache.lastStatus = await onMember(session, readStatus)),
  );
}

/**
 * What the cluster would still do if nothing else changed, computed from the designated controller's copy of the CIB: another
 * node's may not have heard of our change yet.
 */
export const observePlans = (
  session: ClusterSession,
  status: ClusterStatus,
): Promise<SchedulerSnapshot> =>
  session.cibCache.scheduledActionReads.run(() =>
    onMember(session, async (member, seen) => {
      const stdin = await read(member, [
        cibadmin,
        "--query",
        // Where that one was lost, the next member knows who has taken its place.
        ...atDc(member, seen ?? status),
      ]);
      return simulate(member, stdin);
    }),
  );

/** The same of what was observed: computed once, for all who ask. */
export function plansIn(
  session: ClusterSession,
  seen: Observation,
): Promise<SchedulerSnapshot> {
  const plans =
    session.cibCache.scheduledActions.get(seen) ??
    onMember(session, (member) => simulate(member, seen.whole));
  session.cibCache.scheduledActions.set(seen, plans);
  return plans;
}

async function simulate(
  member: Member,
  stdin: string,
): Promise<SchedulerSnapshot> {
  const text = await read(
    member,
    [
      crmSimulate,
      "--xml-pipe",
      // The one plans, and the other also acts that out, which alone tells of memories that are still to go. For 300 resources
      // to start, that takes a minute of a processor.
      dropOrphanHistory(stdin) === stdin ? "--run" : "--simulate",
      "--output-as=xml",
    ],
    { stdin, rights: "none" },
  );
  return parse(member, "crm_simulate", text, parseSchedulerSnapshot);
}

/** Whether the designated controller has carried out all that it planned. One that does not answer has not, for all we know. */
export const isIdle = (
  session: ClusterSession,
  status: ClusterStatus,
): Promise<boolean> =>
  session.cibCache.idleReads.run(() =>
    onMember(session, async (member, seen) => {
      const { dc } = seen ?? status;
      if (dc === undefined) return false;
      const { code, stdout } = await member.host.exec(
        [crmAdmin, "--status", dc],
        { rights: "cluster", reads: true },
      );
      return code === 0 && stdout.includes("S_IDLE");
    }),
  );

/** Where it takes longer, what is being started goes on without us. */
const warmUpSeconds = 10;

/** Starts what stages, ahead of time: most of what the first staging costs is that start. */
export async function warmUp(session: ClusterSession): Promise<void> {
  const { member } = await observeShared(session);
  const boundary = `warm-${randomBytes(12).toString("hex")}`;
  await session.deployment.pcsRunner.lock.run(member.host.label, () =>
    member.host.exec(["/bin/sh", "-s"], {
      stdin: warmingScript(boundary, session.deployment.pcsRunner.id),
      timeoutSeconds: warmUpSeconds,
      reads: true,
    }),
  );
}

/** Applies pcs commands to a copy of the observed CIB on the node. The cluster itself is not touched. */
export async function stage(
  session: ClusterSession,
  { member, cib }: Observation,
  commands: readonly PcsCommand[],
): Promise<Staged> {
  return stageText(session, member, cib.text, spelled(cib, commands), false);
}

/** The same, and simulates there what the cluster would do. */
export async function foresee(
  session: ClusterSession,
  { member, cib, whole }: Observation,
  commands: readonly PcsCommand[],
): Promise<Staged> {
  return stageText(session, member, whole, spelled(cib, commands), true);
}

function spelled(cib: Cib, commands: readonly PcsCommand[]): PcsCommand[] {
  return commands.map((command) =>
    toStonithCommand(command, (id) => isFencingDevice(cib.primitives.get(id))),
  );
}

async function stageText(
  session: ClusterSession,
  member: Member,
  text: string,
  commands: readonly PcsCommand[],
  foresees: boolean,
): Promise<Staged> {
  const boundary = `stage-${randomBytes(12).toString("hex")}`;
  const result = await session.deployment.pcsRunner.lock.run(
    member.host.label,
    () =>
      member.host.exec(["/bin/sh", "-s"], {
        stdin: stagingScript(
          text,
          commands,
          boundary,
          session.deployment.pcsRunner.id,
          foresees,
        ),
        timeoutSeconds: 40 + 2 * commands.length,
        reads: true,
      }),
  );
  return readStaged(
    result.stdout + result.stderr,
    commands,
    boundary,
    member.node,
  );
}

/**
 * Applies a difference to exactly the version of the CIB that was observed.
 *
 * @returns false when the CIB has moved on meanwhile; nothing was changed then.
 */
export async function push(
  session: ClusterSession,
  { member, cib }: Observation,
  diff: string,
): Promise<boolean> {
  const patch = versionedPatch(diff, cib.version);
  if (patch === undefined) return true;
  const result = await member.host
    .exec([cibadmin, "--patch", "--xml-pipe"], {
      stdin: patch,
      rights: "cluster",
    })
    .catch((error: unknown) => {
      session.cibCache.recordPush();
      throw isTimeout(error)
        ? new PacemakerError("unknown-outcome", error.message, error.host)
        : error;
    })
    .finally(() => session.cibCache.invalidate());
  // What the cluster has not taken brings nothing that anybody waits for.
  if (result.code !== oldCib) session.cibCache.recordPush();
  if (result.code === 0) return true;
  if (result.code === oldCib) return false;
  const { kind, message, host } = await refusal(
    member,
    "cibadmin --patch",
    result,
  );
  throw new PacemakerError(
    // The patch may have been on its way.
    noAnswer.includes(result.code) ? "unknown-outcome" : kind,
    message,
    host,
  );
}

function isTimeout(error: unknown): error is PacemakerError {
  return error instanceof PacemakerError && error.kind === "timeout";
}

/**
 * The observation, brought to the CIB's version of now, where nothing but the status has moved since. It reads that version
 * alone: the less time lies between a look and the push, the fewer of a busy cluster's status changes come between them.
 */
export async function sameConfiguration(
  observation: Observation,
): Promise<Observation | undefined> {
  const { member, status, cib } = observation;
  const text = await read(member, [
    cibadmin,
    "--query",
    "--no-children",
    ...atDc(member, status),
  ]);
  const { version, quorate } = parse(member, "cibadmin", text, parseCibHeader);
  const moved =
    version.adminEpoch !== cib.version.adminEpoch ||
    version.epoch !== cib.version.epoch;
  return moved || !quorate
    ? undefined
    : { ...observation, cib: { ...cib, version } };
}

/** Forgets the failures of a resource, on every node or on one. Nothing else is changed, so a repeat does no harm. */
export async function cleanUp(
  session: ClusterSession,
  id: string,
  node?: string,
): Promise<void> {
  const { cib } = await observeRecent(session);
  const found = cib.primitives.get(id);
  // Of a member, all of its group would be forgotten otherwise, and the group could go back to where another member has failed.
  const isMember = found?.group !== undefined && found.parent === undefined;
  await onMember(session, (member) =>
    read(
      member,
      [
        ...[crmResource, "--cleanup", "--resource", id],
        ...(node === undefined ? [] : ["--node", node]),
        ...(isMember ? ["--force"] : []),
      ],
      { reads: false },
    ),
  ).finally(() => session.cibCache.invalidate());
}
