/** Takes members out of a group, and starts those that become standalone resources. */
import type { ClusterWriter } from "../../pacemaker/transaction/writer";
import type { Cib, Group } from "../../pacemaker/model/cib";
import { movingMark, stagedMark } from "../../pacemaker/model/markNames";
import { removeMembersCommands } from "../../pacemaker/model/removal";
import { assertNotInCloneOrBundle } from "../../pacemaker/model/unsupported";
import { formatWaitingMark } from "../../pacemaker/marks/waiting";
import { hasMarksSet, setAttributes, setMarks } from "../../pacemaker/model/cibEdits";
import { clearMeta, type PcsCommand } from "../../pacemaker/pcs/commands";
import {
  finishMoveCommands,
  isDisabled,
  hasStagedMark,
  holdStoppedCommands,
  releaseHeldStoppedCommands,
} from "../../pacemaker/marks/staged";
import { observe, observeRecent } from "../../pacemaker/cib/cibReader";
import { untagEmptiedGroupCommands, assertNoDisabledGroupEmptied, warnAboutEmptiedGroup } from "./references";
import { waitForStart } from "../waits/start";
import { assertStoppable, waitUntilStopped } from "./stop";
import { transact } from "../../pacemaker/transaction/transact";
import type { ClusterSession } from "../session/clusterSession";

/**
 * Takes members out of their group one at a time, last to first, and waits for each to stop on its current node. This
 * way no member keeps running without an earlier one, none moves to another node, and the remaining members are not
 * restarted.
 *
 * @param targetGroup the group that will start the members again. For the default, see `holdStoppedCommands`.
 * @param clone the program's own clone that the group may be in
 */
export async function leaveGroup(
  session: ClusterSession,
  group: string,
  members: readonly string[],
  targetGroup?: string,
  clone?: string,
): Promise<void> {
  if (members.length === 0) return;
  warnAboutEmptiedGroup(session, (await observeRecent(session)).cib, members);
  for (const id of [...members].reverse()) {
    const { cib } = await transact(session, `take ${id} out of ${group}`, (observation) => {
      const { cib: current } = observation;
      const currentGroup = current.groups.get(group);
      if (!currentGroup?.members.includes(id)) return [];
      assertNotInCloneOrBundle(currentGroup, clone === undefined ? [] : [clone]);
      assertStoppable(observation, group, [id]);
      assertNoDisabledGroupEmptied(current, [id]);
      // The member has no destination yet. Its own update may declare it as standalone a moment later.
      const hasNoDestination = targetGroup === undefined && !current.primitives.get(id)?.meta[movingMark];
      if (hasNoDestination && isDisabled(currentGroup)) session.journal.removed.recordDisabled(id);
      return [
        ...untagEmptiedGroupCommands(current, [id]),
        ...removeMembersCommands(current, currentGroup, [id]),
        ...holdStoppedCommands(current, id, targetGroup),
        ...keepDisabledCommands(current, currentGroup, [id]),
      ];
    });
    try {
      await waitUntilStopped(session, cib, [id]);
    } catch (error) {
      const { cib: current } = await observe(session);
      const primitive = current.primitives.get(id);
      // Ignore the error if the member has already joined another group or been started again.
      const isTakenOver = primitive && (primitive.group !== undefined || !hasStagedMark(primitive));
      if (!isTakenOver) throw error;
    }
  }
}

/**
 * Returns the ids of the declared objects, such as constraints, that must be created before a standalone resource may
 * start. The last of them to be created starts the resource.
 */
export type FindStartBlockers = (cib: Cib, id: string, createdInBatch: ReadonlySet<string>) => readonly string[];

/**
 * Returns the held-stopped resources among `ids` that still have start blockers, each with the command that records
 * those blockers in its `pulumi-staged` mark.
 */
export function planBlockedStarts(
  cib: Cib,
  ids: readonly string[],
  findBlockers: FindStartBlockers,
  createdInBatch: ReadonlySet<string>,
): Map<string, PcsCommand> {
  return new Map(
    ids.flatMap((id): [string, PcsCommand][] => {
      const primitive = cib.primitives.get(id);
      if (!primitive || !hasStagedMark(primitive)) return [];
      const blockers = findBlockers(cib, id, createdInBatch);
      const mark = { [stagedMark]: formatWaitingMark(blockers) };
      return blockers.length > 0 ? [[id, setMarks(cib, primitive, mark)]] : [];
    }),
  );
}

/**
 * Starts the former members that are now standalone, and waits until they run. Those with start blockers stay stopped.
 *
 * @throws PacemakerError if a resource does not start.
 */
export async function startStandalone(
  session: ClusterWriter,
  members: readonly string[],
  findBlockers: FindStartBlockers = () => [],
): Promise<void> {
  let waiting: ReadonlyMap<string, PcsCommand> = new Map();
  const { cib } = await transact(session, `start ${members.join(" and ")}`, ({ cib: current }, createdInBatch) => {
    const standalone = filterStandalone(current, members);
    waiting = planBlockedStarts(current, standalone, findBlockers, createdInBatch);
    const starting = standalone.filter((id) => !waiting.has(id));
    return [...finishMoveCommands(current, starting), ...waiting.values()];
  });
  for (const id of filterStandalone(cib, members)) if (!waiting.has(id)) await waitForStart(session, id, [id]);
}

/** Returns the members that have left their group and whose `pulumi-moves-to` mark declares them as standalone. */
export function filterStandalone(cib: Cib, members: readonly string[]): string[] {
  return members.filter((id) => {
    const primitive = cib.primitives.get(id);
    return primitive?.group === undefined && primitive?.meta[movingMark] === id;
  });
}

/**
 * Returns the commands that keep members disabled when they become standalone, if an operator has disabled their group.
 */
export function keepDisabledCommands(cib: Cib, group: Group, members: readonly string[]): PcsCommand[] {
  const inheritsDisabledRole = (id: string) => {
    const meta = cib.primitives.get(id)?.meta ?? {};
    // A member's own target-role takes precedence over that of its group.
    const hasRole = "target-role" in meta && !hasStagedMark({ meta });
    return meta[movingMark] === id && !hasRole;
  };
  return isDisabled(group) ? convertToDisabledCommands(cib, members.filter(inheritsDisabledRole)) : [];
}

/**
 * Returns the commands that turn resources that we hold stopped into ordinary disabled resources. Our marks are
 * removed, and target-role stays Stopped.
 */
export function convertToDisabledCommands(cib: Cib, ids: readonly string[]): PcsCommand[] {
  // If our marks are in a separate attribute set, target-role is removed with that set and must be set again.
  const [withMarksSet, withoutMarksSet] = [true, false].map((hasSet) =>
    ids.filter((id) => hasMarksSet(cib, cib.primitives.get(id)!) === hasSet),
  ) as [string[], string[]];
  return [
    ...(withoutMarksSet.length > 0 ? [clearMeta(withoutMarksSet, [stagedMark, movingMark])] : []),
    ...releaseHeldStoppedCommands(withMarksSet),
    ...withMarksSet.flatMap((id) =>
      setAttributes(cib, cib.primitives.get(id)!, "meta_attributes", { "target-role": "Stopped" }),
    ),
  ];
}
