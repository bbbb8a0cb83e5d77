import { PacemakerError } from "../common/errors";
import { withLaterGroupMembers, type Cib, type Primitive } from "../model/cib";
import {
  assertNotInCloneOrBundle,
  assertNoSharedParts,
} from "../model/unsupported";
import {
  removeFromTagsCommands,
  deletePrimitiveCommand,
  deletePrimitiveByXPathCommands,
} from "../model/removal";
import {
  isTargetRoleStopped,
  stagedMark,
  releaseHeldStoppedCommands,
  idsWaitingOnlyFor,
} from "../model/staging";
import { findHotStandby } from "../model/hotStandby";
import { diagnoseNotStopped } from "../diagnosis/explain";
import type { ClusterStatus } from "../model/status";
import { observeRecent } from "../cluster/cibReader";
import {
  emptiedGroup,
  refuseEmptied,
  warnOfEmptied,
  warnOfReferences,
} from "./references";
import { holdDependents } from "./holdDependents";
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
  markDependentsDirty,
  notePlace,
  standbyLeft,
} from "./restore";
import { waitFor } from "../cluster/await/wait";
import type { ClusterSession } from "../session/clusterSession";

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
  session: ClusterSession,
  id: string,
  ownGroup: string | undefined,
  ownClone?: string,
  comesAgain = false,
): Promise<void> {
  const leaving = session.journal.removed.deleting.add(id);
  let hadFollowers: boolean;
  try {
    await untilItsTurn(session, id);
    hadFollowers = await takeOut(session, id, ownGroup, ownClone, comesAgain);
  } finally {
    leaving.delete(id);
  }
  if (ownGroup !== undefined && hadFollowers && !comesAgain)
    await startFollowers(session, id, ownGroup, leaving);
}

/** What had to stop for a member that has gone for good starts again, unless it stands on another one that is still to go. */
async function startFollowers(
  session: ClusterSession,
  id: string,
  group: string,
  leaving: ReadonlySet<string>,
): Promise<void> {
  await transact(session, `start what was after ${id}`, ({ cib }) => {
    const members = cib.groups.get(group)?.members ?? [];
    const isWaiting = (one: string) =>
      cib.primitives.get(one)?.meta[stagedMark] === group;
    const end = members.findIndex((one) => leaving.has(one));
    return releaseHeldStoppedCommands(
      members.slice(0, end < 0 ? members.length : end).filter(isWaiting),
    );
  });
}

/** @returns whether others stood after it in its group; of one that an earlier run took out, whether some still wait */
async function takeOut(
  session: ClusterSession,
  id: string,
  ownGroup: string | undefined,
  ownClone: string | undefined,
  comesAgain: boolean,
): Promise<boolean> {
  const { cib, status: before } = await observeRecent(session);
  if (!cib.primitives.has(id))
    return (
      ownGroup !== undefined && idsWaitingOnlyFor(cib, ownGroup).length > 0
    );
  refuseForeign(cib, id, ownGroup, ownClone);
  warnOfReferences(session, cib, id);
  warnOfEmptied(session, cib, [id]);
  warnOfFollowers(session, before, cib, id);
  const stopping = (now: Cib) => dependentsOf(now, id, comesAgain);
  await sayingWhatStays(session, stopping(cib), async () => {
    await stopResources(
      session,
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
      takeOutStopped(session, id, Date.now() < end, ownGroup, ownClone);
    while ((await takeStopped()) === "runs")
      await waitStopped(session, cib, [id]);
    await waitFor(session, {
      what: `${id} to be gone`,
      resources: [id],
      timeoutSeconds: stopSeconds,
      reached: (status) => (status.resources.has(id) ? undefined : true),
      // Each node then forgets what it remembers of it, a moment later.
      untilSettled: true,
      explain: (status) => diagnoseNotStopped(status, cib, [id]),
    });
  });
  return withLaterGroupMembers(cib, id).length > 1;
}

/**
 * Takes what has stopped out of the configuration.
 *
 * @param mayWait whether to answer that it runs, where it is to stop: a node whose daemons come up again does not know at
 *   once what runs there, so that it has been seen stopped before it was
 */
async function takeOutStopped(
  session: ClusterSession,
  id: string,
  mayWait: boolean,
  ownGroup: string | undefined,
  ownClone: string | undefined,
): Promise<"gone" | "runs"> {
  let runs = false;
  await transact(session, `delete ${id}`, (observation, coming) => {
    const { cib, status } = observation;
    runs = false;
    refuseForeign(cib, id, ownGroup, ownClone);
    const found = cib.primitives.get(id);
    if (!found) return [];
    if (!hasStopped(status, cib, id)) {
      runs = mayWait && isTargetRoleStopped(found);
      if (runs) return [];
      throw new PacemakerError(
        "conflict",
        `${id} was started again by somebody else while it was being deleted. It is left in the configuration. ` +
          `Agree with whoever did, and run this again.`,
      );
    }
    // With its last member a group goes, and would take along what has come back to it by the same transaction.
    runs = mayWait && isJoined(session, cib, found, coming);
    if (runs) return [];
    notePlace(session, cib, id, ownGroup);
    markDependentsDirty(session, cib, id);
    const emptied = emptiedGroup(cib, [id]);
    return [
      ...holdDependents(session, observation, id, coming),
      ...removeFromTagsCommands(cib, ...(emptied ? [emptied.id] : []), id),
      ...(cib.hasTemplates
        ? deletePrimitiveByXPathCommands(cib, id)
        : [deletePrimitiveCommand(cib, id)]),
    ];
  });
  return runs ? "runs" : "gone";
}

/** Whether it is the last one in its group, to which another one returns. */
function isJoined(
  session: ClusterSession,
  cib: Cib,
  { group }: Primitive,
  coming: ReadonlySet<string>,
): boolean {
  return (
    group !== undefined &&
    cib.groups.get(group)?.members.length === 1 &&
    comingTo(session, group, coming).some((one) => !cib.primitives.has(one))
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
    comesAgain && cib.primitives.get(id)?.parent && findHotStandby(cib, id);
  // Others' addresses stop by their own constraint: nobody here may be left to start them.
  return standby
    ? standbyLeft(cib, standby).members.filter((one) => cib.primitives.has(one))
    : withLaterGroupMembers(cib, id);
}

function refuseForeign(
  cib: Cib,
  id: string,
  ownGroup: string | undefined,
  ownClone: string | undefined,
): void {
  assertNotInCloneOrBundle(
    cib.primitives.get(id),
    ownClone === undefined ? [] : [ownClone],
  );
  assertNoSharedParts(cib.primitives.get(id));
  const group = cib.primitives.get(id)?.group;
  if (group !== undefined && group !== ownGroup)
    throw new PacemakerError(
      "conflict",
      `${id} is a member of the group ${group}, which is not the one declared for it ` +
        `(${ownGroup ?? "none"}). Take it out there first: "pcs resource group remove ${group} ${id}". Nothing was changed.`,
    );
}

/** The members after it stop before it does, and start again only when the group is brought to its members. */
function warnOfFollowers(
  session: ClusterSession,
  status: ClusterStatus,
  cib: Cib,
  id: string,
): void {
  const stopping = withLaterGroupMembers(cib, id).filter(
    (member) =>
      member !== id && (status.resources.get(member)?.nodes ?? []).length > 0,
  );
  if (stopping.length > 0)
    session.reporter.warn(
      id,
      `${stopping.join(", ")}, after it in the group ${cib.primitives.get(id)!.group}, must stop before it goes, and ` +
        `start again afterwards.`,
    );
}
