/** Starts the members that have left a ResourceGroup and stay in the cluster. */
import { observeRecent } from "../../pacemaker/cib/cibReader";
import { stagedMark } from "../../pacemaker/model/markNames";
import {
  convertToDisabledCommands,
  startStandalone,
  planBlockedStarts,
  type FindStartBlockers,
} from "../../engine/changes/leaveGroup";
import { waitForStart } from "../../engine/waits/start";
import { transact } from "../../pacemaker/transaction/transact";
import type { Cib } from "../../pacemaker/model/cib";
import type { PcsCommand } from "../../pacemaker/pcs/commands";
import { hasStagedMark, releaseHeldStoppedCommands } from "../../pacemaker/marks/staged";
import { reapplyDependents } from "../../engine/changes/marks/reapplyDependents";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { recordStartBlockers } from "../../engine/changes/marks/startBlockers";
import { standsAlone } from "../../engine/manifest/queries";
import type { GroupState, Inputs, State } from "./schema";

/**
 * Whether the group must start a member that leaves it, because no other update will. That is so if the member is
 * foreign, or if the program declares it without a group.
 */
export function mustBeStartedByGroup(
  session: ClusterSession,
  group: Pick<Inputs & GroupState, "resourceId" | "foreign">,
  member: string,
): boolean {
  return session.program.isDeclared(member)
    ? standsAlone(session.program, member, group.resourceId)
    : group.foreign?.includes(member) === true;
}

/**
 * Returns the former members that are still stopped and waiting for this group, and that no other update will start.
 */
export function findStoppedFormerMembers(
  session: ClusterSession,
  group: Pick<Inputs & GroupState, "resourceId" | "members" | "foreign">,
  { primitives }: Cib,
): string[] {
  return group.members.filter((member) => {
    const primitive = primitives.get(member);
    return (
      mustBeStartedByGroup(session, group, member) &&
      primitive?.group === undefined &&
      primitive?.meta[stagedMark] === group.resourceId
    );
  });
}

/**
 * Starts former members that stay in the cluster as standalone resources, and waits for them.
 *
 * @param wasDisabled whether an operator had disabled the group. The members then stay stopped.
 * @param findStartBlockers returns the objects that must exist before a member may start
 */
export async function startFormerMembers(
  session: ClusterSession,
  members: readonly string[],
  wasDisabled: boolean,
  findStartBlockers: FindStartBlockers = () => [],
): Promise<void> {
  if (members.length === 0) return;
  let waiting: ReadonlyMap<string, PcsCommand> = new Map();
  await transact(session, `start ${members.join(" and ")}`, ({ cib }, createdInBatch) => {
    const staged = members.filter((member) => hasStagedMark(cib.primitives.get(member) ?? { meta: {} }));
    if (wasDisabled) return convertToDisabledCommands(cib, staged);
    waiting = planBlockedStarts(cib, staged, findStartBlockers, createdInBatch);
    const starting = staged.filter((member) => !waiting.has(member));
    return [...releaseHeldStoppedCommands(starting), ...waiting.values()];
  });
  for (const id of members) if (!waiting.has(id)) await waitForStart(session, id, [id]);
}

/**
 * Starts the members that an update has taken out of the group.
 *
 * @param baselineMembers the members that the update was planned against
 * @param wasDisabled whether an operator had disabled the group
 */
export async function startMembersThatLeft(
  session: ClusterSession,
  { members }: Inputs,
  previous: State | undefined,
  baselineMembers: readonly string[],
  wasDisabled: boolean,
): Promise<void> {
  // A targeted run may never create the constraints or the clone that the program declares on a member, so the member
  // does not wait for them.
  const findStartBlockers: FindStartBlockers = (currentCib, member, createdInBatch) =>
    session.pulumi.isTargeted() ? [] : recordStartBlockers(session, currentCib, [member], createdInBatch);
  // This includes members that an interrupted run removed from the group but did not start.
  await startStandalone(
    session,
    baselineMembers.filter((member) => !members.includes(member)),
    findStartBlockers,
  );
  const { cib: after } = await observeRecent(session);
  await startFormerMembers(
    session,
    (previous ? findStoppedFormerMembers(session, previous, after) : []).filter((member) => !members.includes(member)),
    wasDisabled,
    findStartBlockers,
  );
  // A former member may wait for a constraint that was deleted outside Pulumi. Pulumi sees no diff for that
  // constraint, so create it again here, and wait for the member to start.
  for (const member of previous?.members ?? [])
    if (!members.includes(member) && (await reapplyDependents(session, { resourceId: member })))
      await waitForStart(session, member, [member]);
}
