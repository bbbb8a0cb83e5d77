/** Brings back the resources that a failed rollout has broken, after the old files have been restored. */
import { PacemakerError } from "../../common/errors";
import { diagnoseNotStarted } from "../../inspect/diagnosis/explain";
import {
  findNewFailures,
  findRunningServices,
  hasEndedUnnoticed,
  runningInstance,
  unitOfResource,
  type ServiceSample,
} from "../../pacemaker/model/nodeServices";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { startTimeoutSeconds } from "../waits/start";
import { waitFor } from "../waits/wait";
import { observeRecent, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { reprobeResource } from "../../pacemaker/cib/cleanUp";
import { runCensored } from "./script";
import { sampleServices, type WatchedNode } from "./serviceWatch";
import { filesForCensoring } from "./transfer";

/** A resource that has failed or ended on a node during the rollout. */
interface Damage {
  readonly id: string;
  readonly watched: WatchedNode;
  readonly now: ServiceSample;
}

/**
 * Clears the failures that the rollout has caused, and waits until those resources run on as many nodes as before.
 *
 * @returns the ids of the resources that had to be recovered
 * @throws PacemakerError if one of them does not run again.
 */
export async function recoverServices(session: ClusterReader, nodes: readonly WatchedNode[]): Promise<string[]> {
  const ids = [...new Set(nodes.flatMap(({ before }) => findRunningServices(before)))];
  if (ids.length === 0 || (await findDamage(nodes, ids)).length === 0) return [];
  // A start that has read the new files may still fail, and would leave a failure after the cleanup.
  await waitUntilSettled(session, ids, "the cluster to finish its reaction to the failure", () => true);
  const damage = await findDamage(nodes, ids);
  for (const one of damage) await repair(session, one);
  const damagedIds = [...new Set(damage.map(({ id }) => id))];
  const instanceCount = (status: ClusterStatus, id: string): number =>
    status.nodes.filter(({ name }) => runningInstance(status, id, name)).length;
  await waitUntilSettled(session, ids, `${damagedIds.join(", ")} to run with the old files`, (status) =>
    damagedIds.every((id) => instanceCount(status, id) >= instanceCount(nodes[0]!.before.status, id)),
  );
  const [remaining] = await findDamage(nodes, damagedIds);
  if (remaining)
    throw new PacemakerError(
      "cluster",
      `${remaining.id} has failed on ${remaining.now.node} with the old files too. Read its log on that node.`,
    );
  return damagedIds;
}

async function findDamage(nodes: readonly WatchedNode[], ids: readonly string[]): Promise<Damage[]> {
  const byNode = await Promise.all(
    nodes.map(async (watched) => {
      const { node, before } = watched;
      const now = await sampleServices(node.at);
      const failed = findNewFailures(before, now).map(({ resource }) => resource);
      return ids
        .filter((id) => failed.includes(id) || (hasEndedUnnoticed(now, id) && !hasEndedUnnoticed(before, id)))
        .map((id) => ({ id, watched, now }));
    }),
  );
  return byNode.flat();
}

/** Makes Pacemaker forget the failure and find the real state, from which it starts the resource if necessary. */
async function repair(session: ClusterReader, { id, watched, now }: Damage): Promise<void> {
  const { at, files } = watched.node;
  // After a failed stop, a probe would hide the cause. The wait that follows reports it, with the remedy.
  if (now.status.resources.get(id)?.blocked) return;
  const unit = unitOfResource(now, id);
  if (unit !== undefined) {
    const systemctl = (verb: string): Promise<unknown> =>
      runCensored(at.target, at.node, { argv: ["systemctl", verb, "--", unit], files: filesForCensoring(files) });
    // After several failed starts, systemd's start limit would refuse the next one.
    await systemctl("reset-failed");
    // Pacemaker starts nothing that is unmanaged or in maintenance.
    if (runningInstance(watched.before.status, id, at.node)?.managed === false) await systemctl("start");
  }
  await reprobeResource(session, id, at.node);
}

async function waitUntilSettled(
  session: ClusterReader,
  ids: readonly string[],
  description: string,
  isReached: (status: ClusterStatus) => boolean,
): Promise<void> {
  const { cib } = await observeRecent(session);
  await waitFor(session, {
    description,
    resources: ids,
    timeoutSeconds: startTimeoutSeconds(session.connection, cib, ids),
    reached: (status) => isReached(status) || undefined,
    untilSettled: true,
    explain: (status) => diagnoseNotStarted(status, cib, ids),
  });
}
