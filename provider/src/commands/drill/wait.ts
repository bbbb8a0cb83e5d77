/** What a drill waits for: the failover, and the cluster's rest afterwards. */
import { setTimeout as sleep } from "node:timers/promises";
import { isServiceFault, type Kind } from "./report";
import { PacemakerError } from "../../common/errors";
import type { ClusterStatus } from "../../model/status";
import type { Cluster } from "../../cluster/nodes/nodeSet";
import { observe, observePlans } from "../../cluster/cibReader";
import type { Client } from "./client";
import type { Target } from "./target";

/** How often a client must be served in a row before the next step. */
export const enough = 25;

interface WaitOptions {
  readonly kind: Kind;
  readonly seconds: number;
  readonly signal: AbortSignal;
}

/** Polls until the condition holds or the signal aborts. Returns false if the time has run out. */
export async function until(
  seconds: number,
  signal: AbortSignal | undefined,
  reached: () => boolean | Promise<boolean>,
): Promise<boolean> {
  const end = Date.now() + seconds * 1000;
  while (!(await reached())) {
    if (signal?.aborted) return true;
    if (Date.now() > end) return false;
    await sleep(200, undefined, { signal }).catch(() => undefined);
  }
  return true;
}

/** What the cluster says of itself; a node on its way out or in may have no answer. */
async function statusOf(cluster: Cluster): Promise<ClusterStatus | undefined> {
  try {
    return (await observe(cluster)).status;
  } catch {
    return undefined;
  }
}

/**
 * Waits until the fault has shown and clients are served again. Returns the node that serves, or undefined for a hang that no
 * health check watches and that nothing has ended in time.
 */
export async function servedAgain(
  cluster: Cluster,
  target: Target,
  client: Client,
  fault: number,
  { kind, seconds, signal }: WaitOptions,
): Promise<string | undefined> {
  const failures = (): number[] =>
    client.probes
      .filter(({ ok, began }) => !ok && began >= fault)
      .map(({ ended }) => ended);
  const isServed = (): boolean =>
    client.served(failures().at(-1) ?? fault) >= enough;
  let to = target.node;
  const isInTime = await until(seconds, signal, async () => {
    // A killed or hung service is Started until Pacemaker learns of it, so only the client shows these faults.
    if (isServiceFault(kind) && failures().length === 0) return false;
    // The status is read after the client is served. An older one could still name the old node.
    if (!isServed()) return false;
    const node = nodeOf(target, await statusOf(cluster));
    if (node === undefined) return false;
    if (!isServiceFault(kind) && node === target.node) return false;
    to = node;
    return isServed();
  });
  if (isInTime) return to;
  if (isServiceFault(kind) && failures().length === 0)
    throw new PacemakerError(
      "timeout",
      `${target.id}: ${target.service} was ${kind === "kill" ? "killed" : "made to hang"}, and clients of ${target.ip} were served all the time, for ${seconds} s: another ` +
        `service answers at that port. Give the port of ${target.service} by --client-port.`,
    );
  if (kind === "hang" && !target.healthCheck?.isRunning) return undefined;
  throw new PacemakerError(
    "timeout",
    `${target.id}: no other node has served ${target.ip} within ${seconds} s of the fault. It was taken back; see "pcs status" ` +
      `and "journalctl -t pacemaker-controld" on the nodes for why.`,
  );
}

/** The node on which all members are started, if there is one. */
function nodeOf(
  { members }: Target,
  status: ClusterStatus | undefined,
): string | undefined {
  const nodes = new Set(
    members.map((one) => {
      const found = status?.resources.get(one);
      return found?.role === "Started" ? found.nodes[0] : undefined;
    }),
  );
  return nodes.size === 1 ? [...nodes][0] : undefined;
}

/** After it was taken back: all nodes are there again, and the client is served. */
export async function atRest(
  cluster: Cluster,
  target: Target,
  client: Client,
  seconds: number,
): Promise<void> {
  // In hot standby the service is no member. The next failover needs it, and its check, on the old node too.
  const watched = [...target.members, target.service, target.healthCheck?.id];
  const isInTime = await until(seconds, undefined, async () => {
    const since = Date.now();
    const status = await statusOf(cluster);
    if (!status) return false;
    const isThere = status.nodes.every(
      ({ online, pending, standby }) => online && !pending && !standby,
    );
    const isUp = target.members.every((one) => {
      const found = status.resources.get(one);
      return found?.role === "Started" && found.pending === undefined;
    });
    if (!isThere || !isUp) return false;
    // It may be about to go back to where it was.
    const plans = await observePlans(cluster, status).catch(() => undefined);
    const isPlanned = plans?.actions.some(
      ({ resource, blocked }) => watched.includes(resource) && !blocked,
    );
    if (!plans || isPlanned) return false;
    await sleep(1000);
    return client.served(since) >= enough;
  });
  if (!isInTime)
    throw new PacemakerError(
      "timeout",
      `${target.id}: the fault was taken back, and the cluster is not at rest ${seconds} s later. See "pcs status"; ` +
        `${target.node} must be online and not in standby.`,
    );
}
