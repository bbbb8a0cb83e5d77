import { PacemakerError } from "../common/errors";
import { withFollowers, type Cib, type Primitive } from "../model/cib";
import { refuseParent, refuseShared } from "../model/unsupported";
import { leaveTags, takeAway, takeAwayByXml } from "../model/removal";
import { isToStop, stagedMark, unstage, waitingFor } from "../model/staging";
import { standbyOf } from "../model/hotStandby";
import { explainNotStopped } from "../diagnosis/explain";
import type { ClusterStatus } from "../model/status";
import { observeRecent } from "../cluster/cibReader";
import { type Cluster } from "../cluster/nodes/nodeSet";
import {
  emptiedGroup,
  refuseEmptied,
  warnOfEmptied,
  warnOfReferences,
} from "./references";
import { holdDependents } from "./holdDependents";
import { warn } from "../common/reporter";
import {
  hasStopped,
  sayingWhatStays,
  stopResources,
  stopSeconds,
  waitStopped,
} from "./stop";
import { untilItsTurn } from "./deleteOrder";
import { transact } from "../cluster/transaction/transact";
import {
  comingTo,
  goingOf,
  noteBereft,
  notePlace,
  standbyLeft,
} from "./restore";
import { waitFor } from "../cluster/await/wait";

/**
 * Takes a primitive out of the cluster once it has stopped. Where it is still a member of its own group, the members
 * after it stop first, and start again once it has gone. Where it comes again, they stay staged until then, so that none runs
 * without it.
 *
 * @param ownGroup the group that the program declared for it
 * @param ownClone the clone in which it may stand by
 * @param comesAgain whether it, or something in its place, is made next
 * @throws PacemakerError (conflict) when it is a member of any other group, (cluster) when it does not stop.
 */
export async function removePrimitive(
  cluster: Cluster,
  id: string,
  ownGroup: string | undefined,
  ownClone?: string,
  comesAgain = false,
): Promise<void> {
  const leaving = goingOf(cluster).add(id);
  let hadFollowers: boolean;
  try {
    await untilItsTurn(cluster, id);
    hadFollowers = await takeOut(cluster, id, ownGroup, ownClone, comesAgain);
  } finally {
    leaving.delete(id);
  }
  if (ownGroup !== undefined && hadFollowers && !comesAgain)
    await startFollowers(cluster, id, ownGroup, leaving);
}

/** What had to stop for a member that has gone for good starts again, unless it stands on another one that is still to go. */
async function startFollowers(
  cluster: Cluster,
  id: string,
  group: string,
  leaving: ReadonlySet<string>,
): Promise<void> {
  await transact(cluster, `start what was after ${id}`, ({ cib }) => {
    const members = cib.groups.get(group)?.members ?? [];
    const isWaiting = (one: string) =>
      cib.primitives.get(one)?.meta[stagedMark] === group;
    const end = members.findIndex((one) => leaving.has(one));
    return unstage(
      members.slice(0, end < 0 ? members.length : end).filter(isWaiting),
    );
  });
}

/** @returns whether others stood after it in its group; of one that an earlier run took out, whether some still wait */
async function takeOut(
  cluster: Cluster,
  id: string,
  ownGroup: string | undefined,
  ownClone: string | undefined,
  comesAgain: boolean,
): Promise<boolean> {
  const { cib, status: before } = await observeRecent(cluster);
  if (!cib.primitives.has(id))
    return ownGroup !== undefined && waitingFor(cib, ownGroup).length > 0;
  refuseForeign(cib, id, ownGroup, ownClone);
  warnOfReferences(cluster, cib, id);
  warnOfEmptied(cluster, cib, [id]);
  warnOfFollowers(before, cib, id);
  const stopping = (now: Cib) => dependentsOf(now, id, comesAgain);
  await sayingWhatStays(cluster, stopping(cib), async () => {
    await stopResources(
      cluster,
      id,
      (current) => {
        refuseForeign(current, id, ownGroup, ownClone);
        refuseEmptied(current, [id]);
        return stopping(current);
      },
      ownGroup,
    );
    const end = Date.now() + stopSeconds * 1000;
    const takeStopped = () =>
      takeOutStopped(cluster, id, Date.now() < end, ownGroup, ownClone);
    while ((await takeStopped()) === "runs")
      await waitStopped(cluster, cib, [id]);
    await waitFor(cluster, {
      what: `${id} to be gone`,
      resources: [id],
      timeoutSeconds: stopSeconds,
      reached: (status) => (status.resources.has(id) ? undefined : true),
      // Each node then forgets what it remembers of it, a moment later.
      untilSettled: true,
      explain: (status) => explainNotStopped(status, cib, [id]),
    });
  });
  return withFollowers(cib, id).length > 1;
}

/**
 * Takes what has stopped out of the configuration.
 *
 * @param mayWait whether to answer that it runs, where it is to stop: a node whose daemons come up again does not know at
 *   once what runs there, so that it has been seen stopped before it was
 */
async function takeOutStopped(
  cluster: Cluster,
  id: string,
  mayWait: boolean,
  ownGroup: string | undefined,
  ownClone: string | undefined,
): Promise<"gone" | "runs"> {
  let runs = false;
  await transact(cluster, `delete ${id}`, (observation, coming) => {
    const { cib, status } = observation;
    runs = false;
    refuseForeign(cib, id, ownGroup, ownClone);
    const found = cib.primitives.get(id);
    if (!found) return [];
    if (!hasStopped(status, cib, id)) {
      runs = mayWait && isToStop(found);
      if (runs) return [];
      throw new PacemakerError(
        "conflict",
        `${id} was started again by somebody else while it was being deleted. It is left in the configuration. ` +
          `Agree with whoever did, and run this again.`,
      );
    }
    // With its last member a group goes, and would take along what has come back to it by the same transaction.
    runs = mayWait && isJoined(cluster, cib, found, coming);
    if (runs) return [];
    notePlace(cluster, cib, id, ownGroup);
    noteBereft(cluster, cib, id);
    const emptied = emptiedGroup(cib, [id]);
    return [
      ...holdDependents(cluster, observation, id, coming),
      ...leaveTags(cib, ...(emptied ? [emptied.id] : []), id),
      ...(cib.hasTemplates ? takeAwayByXml(cib, id) : [takeAway(cib, id)]),
    ];
  });
  return runs ? "runs" : "gone";
}

/** Whether it is the last one in its group, to which another one returns. */
function isJoined(
  cluster: Cluster,
  cib: Cib,
  { group }: Primitive,
  coming: ReadonlySet<string>,
): boolean {
  return (
    group !== undefined &&
    cib.groups.get(group)?.members.length === 1 &&
    comingTo(cluster, group, coming).some((one) => !cib.primitives.has(one))
  );
}

/** What stops with it, and must not start again before it is back: the members after it, or the addresses that follow it. */
function dependentsOf(
  cib: Cib,
  id: string,
  comesAgain: boolean,
): readonly string[] {
  // Where it goes for good, Pacemaker stops the addresses with it: nobody would start them again.
  const standby =
    comesAgain && cib.primitives.get(id)?.parent && standbyOf(cib, id);
  // Others' addresses stop by their own constraint: nobody here may be left to start them.
  return standby
    ? standbyLeft(cib, standby).members.filter((one) => cib.primitives.has(one))
    : withFollowers(cib, id);
}

function refuseForeign(
  cib: Cib,
  id: string,
  ownGroup: string | undefined,
  ownClone: string | undefined,
): void {
  refuseParent(
    cib.primitives.get(id),
    ownClone === undefined ? [] : [ownClone],
  );
  refuseShared(cib.primitives.get(id));
  const group = cib.primitives.get(id)?.group;
  if (group !== undefined && group !== ownGroup)
    throw new PacemakerError(
      "conflict",
      `${id} is a member of the group ${group}, which is not the one declared for it ` +
        `(${ownGroup ?? "none"}). Take it out there first: "pcs resource group remove ${group} ${id}". Nothing was changed.`,
    );
}

/** The members after it stop before it does, and start again only when the group is brought to its members. */
function warnOfFollowers(status: ClusterStatus, cib: Cib, id: string): void {
  const stopping = withFollowers(cib, id).filter(
    (member) =>
      member !== id && (status.resources.get(member)?.nodes ?? []).length > 0,
  );
  if (stopping.length > 0)
    warn(
      id,
      `${stopping.join(", ")}, after it in the group ${cib.primitives.get(id)!.group}, must stop before it goes, and ` +
        `start again afterwards.`,
    );
}
