/**
 * Hands an address and its services over to Pacemaker on the node where they ran before, without a stop. Until that is
 * complete, a rollback or a delete leaves them running there. pacemaker/marks/serving.ts has the marks.
 */
import { nodesRunningService } from "../waits/hotStandby";
import { startTimeoutSeconds, type StartedResources } from "../waits/start";
import { waitFor } from "../waits/wait";
import { observe, observeRecent, type ClusterReader, type Observation } from "../../pacemaker/cib/cibReader";
import { reprobeResource } from "../../pacemaker/cib/cleanUp";
import { disableUnit, stopWrappersAlone } from "../../pacemaker/systemd/disable";
import { findUnit } from "../../pacemaker/systemd/findUnit";
import { transact } from "../../pacemaker/transaction/transact";
import type { ClusterWriter } from "../../pacemaker/transaction/writer";
import { PacemakerError } from "../../common/errors";
import { ignoreWarning } from "../../common/reporter";
import { collectEvidence } from "../../inspect/diagnosis/collectEvidence";
import { diagnoseNotStarted } from "../../inspect/diagnosis/explain";
import {
  confineCommands,
  hideCommands,
  isLeftRunning,
  manageCommands,
  servingNodeOf,
  takenOverAmong,
  unmanageCommands,
} from "../../pacemaker/marks/serving";
import { hasStagedMark } from "../../pacemaker/marks/staged";
import type { Cib } from "../../pacemaker/model/cib";
import { servingMark } from "../../pacemaker/model/markNames";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { clearMeta } from "../../pacemaker/pcs/commands";
import { waitUntilStopped } from "./stop";
import { systemdUnitOf } from "../../pacemaker/model/unit";
import { mountDirectoryOf } from "../../pacemaker/model/mounts";

/** Returns the node on which the takeover of these members has begun, if it is not complete. */
export function takeoverNodeOf(cib: Cib, members: readonly string[]): string | undefined {
  return takenOverAmong(cib, members)[0]?.meta[servingMark];
}

/** A file system must not be mounted under a running service, so Pacemaker has to restart the members after it. */
function isMount(cib: Cib, id: string): boolean {
  const primitive = cib.primitives.get(id);
  return primitive !== undefined && mountDirectoryOf(primitive) !== undefined;
}

/**
 * Runs before a group starts its new members, so that they start beside those that run already.
 *
 * @param singletons the members that will run on one node, and not in a clone
 */
export async function confineNewMembers(
  session: ClusterWriter,
  group: string,
  members: readonly string[],
  singletons: readonly string[],
): Promise<void> {
  const node = takeoverNodeOf((await observeRecent(session)).cib, members);
  if (node === undefined) return;
  await transact(session, `keep ${group} on ${node}`, ({ cib }) =>
    singletons
      .filter((id) => servingNodeOf(cib, id) === undefined && hasStagedMark(cib.primitives.get(id) ?? { meta: {} }))
      .flatMap((id) => confineCommands(cib, id, isMount(cib, id) ? [] : [node])),
  );
}

export interface Readiness<Result> {
  /** Checks the members while they run on the node, and throws if they do not serve. */
  readonly check: (started: StartedResources) => Promise<void>;
  /** Waits until they are ready under Pacemaker's control. */
  readonly awaitReady: () => Promise<Result>;
}

/**
 * Waits until the members of a group, or a single address, are ready, and completes their takeover if one has begun.
 * Pacemaker may manage them only once they have passed the check, so a fault stops nothing.
 */
export async function completeTakeover<Result>(
  session: ClusterWriter,
  label: string,
  members: readonly string[],
  { check, awaitReady }: Readiness<Result>,
): Promise<Result> {
  const observation = await observeRecent(session);
  const { cib } = observation;
  const node = takeoverNodeOf(cib, members);
  if (node === undefined) return awaitReady();
  try {
    const started = mayRunAsFound(observation, members, node) && (await waitOnNode(session, label, members, node));
    if (started) await check(started);
  } catch (error) {
    if (!(error instanceof PacemakerError)) throw error;
    const ids = takenOverAmong(cib, members).map(({ id }) => id);
    throw new PacemakerError(
      error.kind,
      `${error.message}\nThe takeover has stopped nothing on ${node}. Pacemaker does not manage ${ids.join(", ")} ` +
        `until a "pulumi up" succeeds.`,
      error.host,
    );
  }
  await manageMembers(session, label, members);
  const result = await awaitReady();
  await disableServices(session, members);
  await transact(session, `finish the takeover of ${label}`, (current) => {
    const ids = takenOverAmong(current.cib, members).map(({ id }) => id);
    return ids.length > 0 ? [clearMeta(ids, [servingMark])] : [];
  });
  return result;
}

export async function manageMembers(session: ClusterWriter, label: string, members: readonly string[]): Promise<void> {
  await transact(session, `take over ${label}`, ({ cib }) => manageCommands(cib, members, Date.now()));
}

/** Whether all members can run on the node while those that ran there before are unmanaged. */
function mayRunAsFound({ cib, status }: Observation, members: readonly string[], node: string): boolean {
  const runsOnlyElsewhere = (id: string): boolean => {
    const nodes = status.resources.get(id)?.nodes ?? [];
    return nodes.length > 0 && !nodes.includes(node);
  };
  return (
    status.nodes.some(({ name, online, standby }) => name === node && online && !standby) &&
    members.some((id) => isLeftRunning(cib, id)) &&
    !members.some((id) => isMount(cib, id) || runsOnlyElsewhere(id))
  );
}

/**
 * Waits until all members run on the node. Returns undefined if one that ran there has ended, because only Pacemaker
 * would start it again.
 */
async function waitOnNode(
  session: ClusterReader,
  label: string,
  members: readonly string[],
  node: string,
): Promise<StartedResources | undefined> {
  const { cib } = await observeRecent(session);
  const runs = (status: ClusterStatus, id: string): boolean => nodesRunningService(status, id).includes(node);
  try {
    return await waitFor(session, {
      description: `${label} to run on ${node}`,
      resources: members,
      timeoutSeconds: startTimeoutSeconds(session.connection, cib, members),
      reached: (status) => (members.every((id) => runs(status, id)) ? { node, cib, status } : undefined),
      isResourceReady: runs,
      explain: async (status) =>
        diagnoseNotStarted(
          status,
          cib,
          members.filter((id) => !runs(status, id)),
          await collectEvidence(session),
        ),
    });
  } catch (error) {
    if (!(error instanceof PacemakerError) || error.kind !== "cluster") throw error;
    const { status } = await observe(session);
    if (members.some((id) => isLeftRunning(cib, id) && !runs(status, id))) return undefined;
    throw error;
  }
}

/** Disables the units of the services that were taken over. Until now, a boot of their node would have started them. */
export async function disableServices(session: ClusterWriter, members: readonly string[]): Promise<void> {
  const observation = await observe(session);
  for (const primitive of takenOverAmong(observation.cib, members)) {
    const unit = systemdUnitOf(primitive);
    if (unit === undefined) continue;
    const units = await findUnit(session, observation, primitive.id, unit, false, ignoreWarning);
    const runsOn = new Set(observation.status.resources.get(primitive.id)?.nodes);
    await disableUnit(session, primitive.id, units, runsOn);
    await stopWrappersAlone(units, runsOn);
  }
}

/** Moves the members back if a declared preference has taken them away from the node where they served. */
export async function returnToServingNode(
  session: ClusterWriter,
  label: string,
  members: readonly string[],
): Promise<void> {
  const { cib, status } = await observeRecent(session);
  const node = takeoverNodeOf(cib, members);
  const taken = takenOverAmong(cib, members);
  const moved = taken.filter(({ id, parent }) => !parent && !status.resources.get(id)?.nodes.includes(node ?? ""));
  if (node === undefined || moved.length === 0) return;
  await transact(session, `move ${label} back to ${node}`, (current) =>
    moved.flatMap(({ id }) => confineCommands(current.cib, id, [node])),
  );
  await waitOnNode(
    session,
    label,
    taken.map(({ id }) => id),
    node,
  );
}

/**
 * Runs before a group is deleted. Members whose takeover is not complete become unmanaged again, so that they go on
 * running. Returns whether there are any.
 */
export async function abandonTakeover(
  session: ClusterWriter,
  label: string,
  members: readonly string[],
): Promise<boolean> {
  const { cib: before, status } = await observeRecent(session);
  const node = takeoverNodeOf(before, members);
  const runsThere = ({ id }: { id: string }): boolean => status.resources.get(id)?.nodes.includes(node ?? "") === true;
  if (node === undefined || !takenOverAmong(before, members).some(runsThere)) return false;
  await transact(session, `leave ${label} running on ${node}`, ({ cib }) =>
    unmanageCommands(cib, takenOverAmong(cib, members).filter(runsThere)),
  );
  return true;
}

/**
 * Runs before a primitive is deleted. If its takeover is not complete, it goes on running outside the cluster. Pacemaker
 * stops a deleted resource that it knows to be active, even an unmanaged one, so its history is erased first.
 */
export async function forgetIfServing(session: ClusterWriter, id: string): Promise<void> {
  const node = servingNodeOf((await observeRecent(session)).cib, id);
  if (node === undefined) return;
  await abandonTakeover(session, id, [id]);
  const { cib } = await observeRecent(session);
  if (!isLeftRunning(cib, id)) return;
  await transact(session, `leave ${id} running on ${node}`, (current) =>
    takenOverAmong(current.cib, [id]).flatMap((primitive) => hideCommands(current.cib, primitive)),
  );
  await reprobeResource(session, id);
  // The shadow cluster keeps the history, and deletes the resource with it.
  if (!session.isShadow) await waitUntilStopped(session, cib, [id]);
  session.reporter.warn(id, `is left as it is on ${node}, outside the cluster, because its takeover was not complete.`);
}
