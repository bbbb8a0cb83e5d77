/** Reads the CIB and the cluster status, and shares recent reads between callers. */
import { parseCib } from "../model/cib";
import type { ClusterStatus } from "../model/status";
import type { NodeCache } from "./nodeCache";
import type { ClusterNode } from "../nodes/clusterNode";
import { withNodeFailover, parseToolOutput, runClusterCommand, readStatus, type NodeClient } from "../nodes/nodeSet";
import type { Snapshot, CibCache } from "./cibCache";
import { scaleLimit } from "../../common/timeoutFactor";
import { withPrintableReasons } from "../nodes/cibSecrets";
import type { Observation } from "./observation";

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
