import type { Cib, Group } from "../model/cib";
import { removeMembersCommands } from "../model/removal";
import { assertNotInCloneOrBundle } from "../model/unsupported";
import { formatWaitingMark } from "../model/waitingMark";
import { hasMarksSet, setAttributes, setMarks } from "../model/cibEdits";
import { clearMeta, type PcsCommand } from "../pcs/commands";
import {
  finishMoveCommands,
  isDisabled,
  hasStagedMark,
  movingMark,
  stagedMark,
  holdStoppedCommands,
  releaseHeldStoppedCommands,
} from "../model/staging";
import { observe, observeRecent } from "../cluster/cibReader";
import { emptyGroup, refuseEmptied, warnOfEmptied } from "./references";
import { startedOn } from "../cluster/await/start";
import { refuseWhereHeld, waitStopped } from "./stop";
import { transact } from "../cluster/transaction/transact";
import type { ClusterSession } from "../session/clusterSession";

/**
 * Takes members out of their group one by one, from last to first, each stopping where it is: none runs on without one
 * that it was ordered after, none wanders off to another node, and the members that stay are not restarted.
 *
 * @param to the group that takes them over; default: see `stopCommand`
 * @param clone the program's own clone that the group may be in
 */
export async function leaveGroup(
  session: ClusterSession,
  group: string,
  members: readonly string[],
  to?: string,
  clone?: string,
): Promise<void> {
  if (members.length === 0) return;
  warnOfEmptied(session, (await observeRecent(session)).cib, members);
  for (const id of [...members].reverse()) {
    const { cib } = await transact(
      session,
      `take ${id} out of ${group}`,
      (observation) => {
        const { cib: current } = observation;
        const holder = current.groups.get(group);
        if (!holder?.members.includes(id)) return [];
        assertNotInCloneOrBundle(holder, clone === undefined ? [] : [clone]);
        refuseWhereHeld(observation, group, [id]);
        refuseEmptied(current, [id]);
        // Nobody has said yet where it goes: it may be declared to stand alone a moment later.
        const isLeftOpen =
          to === undefined && !current.primitives.get(id)?.meta[movingMark];
        if (isLeftOpen && isDisabled(holder))
          session.journal.removed.disabled.add(id);
        return [
          ...emptyGroup(current, [id]),
          ...removeMembersCommands(current, holder, [id]),
          ...holdStoppedCommands(current, id, to),
          ...keepDisabled(current, holder, [id]),
        ];
      },
    );
    try {
      await waitStopped(session, cib, [id]);
    } catch (error) {
      const { cib: now } = await observe(session);
      const found = now.primitives.get(id);
      // Whoever was to start it has done so already.
      const isTaken =
        found && (found.group !== undefined || !hasStagedMark(found));
      if (!isTaken) throw error;
    }
  }
}

/** What the program puts on a resource that stands alone, such as constraints, and has yet to make: what comes last of it starts it. */
export type AwaitedBy = (
  cib: Cib,
  id: string,
  coming: ReadonlySet<string>,
) => readonly string[];

/** Of resources that are to start, those that wait on, each with the command that says what for. */
export function waitingOnes(
  cib: Cib,
  ids: readonly string[],
  awaitedBy: AwaitedBy,
  coming: ReadonlySet<string>,
): Map<string, PcsCommand> {
  return new Map(
    ids.flatMap((id): [string, PcsCommand][] => {
      const found = cib.primitives.get(id);
      if (!found || !hasStagedMark(found)) return [];
      const awaited = awaitedBy(cib, id, coming);
      const mark = { [stagedMark]: formatWaitingMark(awaited) };
      return awaited.length > 0 ? [[id, setMarks(cib, found, mark)]] : [];
    }),
  );
}

/**
 * Starts those of the members that have left their group to stand alone, where they are out of it.
 *
 * @throws PacemakerError when one does not start.
 */
export async function startAlone(
  session: ClusterSession,
  members: readonly string[],
  awaitedBy: AwaitedBy = () => [],
): Promise<void> {
  let waiting: ReadonlyMap<string, PcsCommand> = new Map();
  const { cib } = await transact(
    session,
    `start ${members.join(" and ")}`,
    ({ cib: current }, coming) => {
      const alone = standingAlone(current, members);
      waiting = waitingOnes(current, alone, awaitedBy, coming);
      const starting = alone.filter((id) => !waiting.has(id));
      return [...finishMoveCommands(current, starting), ...waiting.values()];
    },
  );
  for (const id of standingAlone(cib, members))
    if (!waiting.has(id)) await startedOn(session, id, [id]);
}

/** Those that are in no group, and were declared to be in none. */
export function standingAlone(cib: Cib, members: readonly string[]): string[] {
  return members.filter((id) => {
    const found = cib.primitives.get(id);
    return found?.group === undefined && found?.meta[movingMark] === id;
  });
}

/** Members that are to stand alone stay stopped where an operator has disabled their group: the role becomes the operator's. */
export function keepDisabled(
  cib: Cib,
  group: Group,
  members: readonly string[],
): PcsCommand[] {
  const isAlone = (id: string) => {
    const meta = cib.primitives.get(id)?.meta ?? {};
    // A role of its own weighs more than the group's.
    const hasRole = "target-role" in meta && !hasStagedMark({ meta });
    return meta[movingMark] === id && !hasRole;
  };
  return isDisabled(group) ? leaveDisabled(cib, members.filter(isAlone)) : [];
}

/** Of what we have stopped, the stop is the operator's from now on: our marks go, and the role stays. */
export function leaveDisabled(cib: Cib, ids: readonly string[]): PcsCommand[] {
  // Where our marks stand in a set of their own, the role goes with them.
  const [apart, among] = [true, false].map((isApart) =>
    ids.filter((id) => hasMarksSet(cib, cib.primitives.get(id)!) === isApart),
  ) as [string[], string[]];
  return [
    ...(among.length > 0 ? [clearMeta(among, [stagedMark, movingMark])] : []),
    ...releaseHeldStoppedCommands(apart),
    ...apart.flatMap((id) =>
      setAttributes(cib, cib.primitives.get(id)!, "meta_attributes", {
        "target-role": "Stopped",
      }),
    ),
  ];
}
