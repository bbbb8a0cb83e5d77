/** Reads the CIB and the cluster status, and shares recent reads between callers. */
import { setTimeout as sleep } from "node:timers/promises";
import { parseCib, type Cib } from "../model/cib";
import type { ClusterStatus } from "../model/status";
import type { NodeCache } from "./nodeCache";
import type { ClusterNode } from "../nodes/clusterNode";
import { withNodeFailover, parseToolOutput, runClusterCommand, readStatus, type NodeClient } from "../nodes/nodeSet";
import { scaleLimit } from "../../common/timeoutFactor";
import { withPrintableReasons } from "../nodes/cibSecrets";
import type { SchedulerSnapshot } from "../model/simulation";

/** The CIB and the cluster status at one moment, as read through one node of the quorate partition. */
export interface Observation {
  /** The node through which the cluster was read. */
  readonly clusterNode: ClusterNode;
  readonly cib: Cib;
  readonly status: ClusterStatus;
  /** The XML of the complete CIB, including the status section that `cib` omits. */
  readonly fullXml: string;
}

/** After each read, pause for this multiple of its duration. A node then spends at most a fifth of one core on polls. */
const pauseFactor = 4;

/** The longest pause. A read that an unreachable host has delayed must not delay the next one as well. */
const maxPauseMs = 1000;

/** Runs one read at a time. Callers share a read only if it starts after their call, so none gets an outdated result. */
export class SharedRead<Result> {
  private current?: Promise<Result>;
  private next?: Promise<Result>;
  /** The earliest start of the next read, in milliseconds since the epoch. */
  private notBefore = 0;

  /** @param read is not called if another caller's read is already waiting to start */
  run(read: () => Promise<Result>): Promise<Result> {
    const start = (): Promise<Result> => this.start(read);
    const previous: Promise<unknown> = this.current ?? Promise.resolve();
    return (this.next ??= previous.then(start, start));
  }

  private async start(read: () => Promise<Result>): Promise<Result> {
    // The limit also protects against a clock that was set back.
    await sleep(Math.max(0, Math.min(maxPauseMs, this.notBefore - Date.now())));
    delete this.next;
    const startedAt = Date.now();
    const current = read();
    this.current = current;
    try {
      return await current;
    } finally {
      const pauseMs = pauseFactor * (Date.now() - startedAt);
      this.notBefore = Date.now() + Math.min(maxPauseMs, pauseMs);
      if (this.current === current) delete this.current;
    }
  }
}

/** What it takes to read a cluster, and to share recent answers between callers. */
export interface ClusterReader extends NodeClient {
  readonly cibCache: CibCache;
  readonly nodeCache: NodeCache;
  /** Whether the commands go to a copy of the CIB, for a dry run. */
  readonly isShadow: boolean;
  readonly previewsWholeProgram: boolean;
}

export const cibadmin = "/usr/sbin/cibadmin";

/** The maximum age of a cached observation for `observeRecent` and for `observeShared`. */
const recentMaxAgeMs = 300;
const sharedMaxAgeMs = 10_000;

/** The preview of a whole program is based on one observation, because each one needs a simulation of its own. */
const previewMaxAgeMs = 60_000;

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
export async function observe(session: ClusterReader): Promise<Observation> {
  return observeCached(session, 0);
}

/**
 * Like `observe`, but reuses an observation from a moment ago if this process has not changed the CIB since.
 *
 * A stale observation is safe for planning, because the compare-and-swap rejects a patch that is based on an old CIB.
 * If the plan is empty, another writer's change counts as having happened right after ours.
 */
export async function observeRecent(session: ClusterReader): Promise<Observation> {
  return observeCached(session, recentMaxAgeMs);
}

/**
 * Like `observe`, but reuses an observation for up to ten seconds, or a minute in a preview, unless this process changes
 * the CIB. Resources that are read at about the same time therefore share one query.
 */
export async function observeShared(session: ClusterReader): Promise<Observation> {
  return observeCached(session, session.previewsWholeProgram ? previewMaxAgeMs : sharedMaxAgeMs);
}

/** Returns the cached observation if it is fresh enough. Otherwise starts a new read and caches it. */
function observeCached(session: ClusterReader, maxAgeMs: number): Promise<Observation> {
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
function isFresh(session: ClusterReader, { read }: Snapshot, maxAgeMs: number): boolean {
  // No other writer changes a shadow cluster.
  if (!read || session.isShadow) return true;
  const maxAgeForSizeMs = Math.min(sharedMaxAgeMs, read.size / charactersPerMillisecond);
  // Math.abs keeps an old observation from counting as fresh after the system clock was set back.
  return Math.abs(Date.now() - read.at) < Math.max(maxAgeMs, maxAgeForSizeMs);
}

/** Reads the status and the DC's copy of the CIB. To save a round trip, the last known DC is queried in parallel. */
async function readObservation(session: ClusterReader): Promise<Observation> {
  return withNodeFailover(session, async (clusterNode, freshStatus) => {
    const query = (dc: string | undefined): Promise<string> =>
      runClusterCommand(clusterNode, [cibadmin, "--query", ...dcQueryOptions(clusterNode, { dc })]);
    const expectedDc = freshStatus ? undefined : session.cibCache.lastDc;
    const earlyQuery = expectedDc === undefined ? undefined : query(expectedDc);
    // If the status names a different DC, the early query is discarded, so its rejection must not go unhandled.
    earlyQuery?.catch(() => undefined);
    const status = freshStatus ?? (await readStatus(clusterNode));
    session.cibCache.lastStatus = status;
    const text = await (earlyQuery && status.dc === expectedDc ? earlyQuery : query(status.dc));
    if (status.dc !== undefined) session.cibCache.lastDc = status.dc;
    const cib = parseToolOutput(clusterNode, "cibadmin", text, parseCib);
    session.cibCache.lastCib = cib;
    // The secrets of this CIB were not known when the status was read.
    return { clusterNode, status: withPrintableReasons(clusterNode.host, status), cib, fullXml: text };
  });
}

/** How long the DC may take to answer a query from another node. */
const dcTimeoutSeconds = 10;

/**
 * Returns the cibadmin options that direct a query to the DC, whose copy of the CIB is authoritative. Right after a
 * partition has healed, another node may still have its own version, and a patch for that version would change only
 * that node's copy.
 */
export function dcQueryOptions(clusterNode: ClusterNode, { dc }: { readonly dc?: string | undefined }): string[] {
  return dc === undefined || dc === clusterNode.node
    ? []
    : ["--node", dc, "--timeout", `${scaleLimit(clusterNode.host, dcTimeoutSeconds)}`];
}

/** Reads the cluster status without the CIB. */
export function observeStatus(session: ClusterReader): Promise<ClusterStatus> {
  const { cibCache } = session;
  return cibCache.statusReads.run(async () => (cibCache.lastStatus = await withNodeFailover(session, readStatus)));
}

// What a session remembers of the CIB and the cluster status between reads. The readers beside this file fill it.

export interface Snapshot {
  readonly observation: Promise<Observation>;
  /** Set when the read has ended: its time, and the length of the CIB in characters. */
  read?: { readonly at: number; readonly size: number };
}

export class CibCache {
  /** The last status that was read. Unlike the snapshot, it is kept after a write. */
  lastStatus?: ClusterStatus;
  /** The last CIB that was read, which is kept in the same way. */
  lastCib?: Cib;
  /** The last known DC. It rarely changes, so its CIB can be requested before the status confirms it. */
  lastDc?: string;

  /** How often this session has changed the CIB, or may have. */
  pushCount = 0;
  /** Callbacks for the next push. */
  readonly pushWaiters: (() => void)[] = [];

  readonly statusReads = new SharedRead<ClusterStatus>();
  readonly scheduledActionReads = new SharedRead<SchedulerSnapshot>();
  readonly idleReads = new SharedRead<boolean>();
  /** By observation: the actions that the scheduler plans for it. */
  readonly scheduledActions = new WeakMap<Observation, Promise<SchedulerSnapshot>>();

  /** @param snapshots shared with the caches of all other sessions to the same nodes */
  constructor(private readonly snapshots: Map<CibCache, Snapshot>) {}

  get snapshot(): Snapshot | undefined {
    return this.snapshots.get(this);
  }

  set snapshot(snapshot: Snapshot | undefined) {
    if (snapshot) this.snapshots.set(this, snapshot);
    else this.snapshots.delete(this);
  }

  /** Drops the snapshots of all sessions to these nodes, so that the next observation reads the CIB again. */
  invalidate(): void {
    this.snapshots.clear();
  }

  recordPush(): void {
    this.invalidate();
    this.pushCount += 1;
    for (const notify of this.pushWaiters.splice(0)) notify();
  }
}
