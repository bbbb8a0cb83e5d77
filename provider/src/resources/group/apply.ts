/** Creates and updates a ResourceGroup. */
import { observeRecent, type Observation } from "../../pacemaker/cib/cibReader";
import { stagedMark } from "../../pacemaker/model/markNames";
import { reclaimContainer } from "../../engine/changes/marks/abandonedGroup";
import { cleanUpFailedInstances, cleanUpFailures, cleanUpBlocked } from "../../engine/changes/member";
import { leaveGroup } from "../../engine/changes/leaveGroup";
import { assertStoppable, stopResources } from "../../engine/changes/stop";
import { withSurplusInstancesStopped } from "../../engine/changes/surplusInstances";
import { confineNewMembers } from "../../engine/changes/takeover";
import { findActiveNode } from "../../engine/waits/activeNode";
import { transact } from "../../pacemaker/transaction/transact";
import { refusedChange } from "../../common/errors";
import type { Cib } from "../../pacemaker/model/cib";
import { groupedMembers, hotStandbyAddresses } from "../../pacemaker/model/hotStandby";
import { isDisabled, hasStagedMark } from "../../pacemaker/marks/staged";
import { incomingMembersByGroup, departingMembers, type DeclaredGroup } from "../../pacemaker/plan/group";
import { findServicesToUnclone, hotStandbyParts, planGroupOrHotStandby } from "../../pacemaker/plan/hotStandby";
import { applyHotStandby } from "./hotStandby";
import { replacedId } from "../../engine/lifecycle/replacements";
import { dependencyTimeoutSeconds, waitForDependencies } from "../../engine/changes/dependencies";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Applied, ChangeRequest } from "../../engine/lifecycle/resourceType";
import { adoptionBaseline, desiredGroup, planColdGroup, toDeclaredGroup, withWaitingMembersInError } from "./plan";
import { startMembersThatLeft } from "./formerMembers";
import type { GroupState, Inputs, State } from "./schema";

export async function applyGroup({
  session,
  inputs,
  previous,
  planMarks,
}: ChangeRequest<Inputs, State | undefined>): Promise<Applied<Partial<GroupState>>> {
  const { resourceId, members } = inputs;
  const observation = await waitForMembers(session, inputs, previous?.members ?? []);
  const { cib, status } = observation;
  const wanted = desiredGroup(session, cib, inputs);
  const baseline = previous ? toDeclaredGroup(previous) : adoptionBaseline(inputs, cib);
  const mustStopFirst = await session.service.group.checkChange(
    session,
    observation,
    inputs,
    previous,
    baseline?.members,
  );
  const noLongerRequired = (previous?.requires ?? []).filter((id) => !members.includes(id));
  await session.service.engine.assertNotUsed(session, observation, noLongerRequired, members);
  await confineNewMembers(session, resourceId, members, singletonsOf(wanted));
  if (inputs.standby === "hot" || previous?.standby === "hot") {
    const result = await applyHotStandby(
      session,
      observation,
      wanted,
      baseline,
      replacedId(session, inputs),
      planMarks,
    );
    if (inputs.standby === "hot") await reclaimContainer(session, hotStandbyParts(inputs, cib).clone);
    session.journal.groups.recordComplete(resourceId, members);
    if (previous?.networkMembers) await startMembersThatLeft(session, inputs, previous, previous.networkMembers, false);
    return { ...result, outputs: recordForeignMembers(session, inputs, previous) };
  }
  // Plan once and discard the result, so that a conflict throws before any member is stopped.
  withWaitingMembersInError(cib, inputs, () => planGroupOrHotStandby(cib, wanted, baseline));
  const leaving = departingMembers(cib, wanted, baseline?.members ?? []);
  const moving = [...incomingMembersByGroup(cib, wanted)].flatMap(([, ids]) => ids);
  const uncloned = findServicesToUnclone(cib, wanted, baseline);
  assertStoppable(observation, resourceId, [...moving, ...leaving, ...uncloned]);
  await cleanUpFailures(session, status, members);
  for (const [group, arriving] of incomingMembersByGroup(cib, wanted))
    await leaveGroup(session, group, arriving, resourceId);
  // The first departing member is removed last, after the new members have joined, so that the group is never empty.
  const leave = async (departing: readonly string[]): Promise<void> => {
    const stopping = mustStopFirst.filter((id) => departing.includes(id));
    if (stopping.length > 0) await stopResources(session, resourceId, () => stopping);
    await leaveGroup(session, resourceId, departing, undefined, wanted.clone);
  };
  await leave(leaving.slice(1));
  // A service that leaves its clone runs already, so it restarts nothing.
  warnAboutRestarts(session, cib, {
    ...wanted,
    members: groupedMembers(wanted).filter((id) => !uncloned.includes(id)),
  });
  const activeNode = findActiveNode(status, cib.groups.get(resourceId)?.members ?? []);
  const { cib: before } = await withSurplusInstancesStopped(session, uncloned, activeNode, () =>
    transact(session, resourceId, planColdGroup(session, inputs, wanted, baseline), { makes: resourceId, planMarks }),
  );
  await cleanUpFailedInstances(session, status, wanted.everyNode ?? []);
  await reclaimContainer(session, before.groups.get(resourceId));
  session.journal.groups.recordComplete(resourceId, members);
  await cleanUpBlocked(session, status, members);
  await leave(leaving.slice(0, 1));
  await startMembersThatLeft(
    session,
    inputs,
    previous,
    baseline?.members ?? [],
    isDisabled(cib.groups.get(resourceId) ?? { meta: {} }),
  );
  const { cib: finalCib } = await observeRecent(session);
  const waiting = (previous?.members ?? []).filter((member) => {
    const primitive = finalCib.primitives.get(member);
    const waitsOutsideGroup = primitive?.group === undefined && primitive?.meta[stagedMark] === resourceId;
    return waitsOutsideGroup && !members.includes(member);
  });
  // Pulumi may diff a former member after this update. Mark it dirty, so that it is updated and starts although its
  // inputs are unchanged.
  session.journal.updates.markDirty(waiting);
  return {
    outputs: {
      ...recordForeignMembers(session, inputs, previous),
      ...recordDeferredMembers(session, inputs, waiting),
    },
    existed: before.groups.has(resourceId),
    isStaged: members.some((member) => {
      const primitive = finalCib.primitives.get(member);
      return (
        primitive !== undefined &&
        hasStagedMark(primitive) &&
        (primitive.group === resourceId || wanted.everyNode?.includes(member) === true)
      );
    }),
  };
}

/** Returns the members that run on one node, and not in a clone. */
function singletonsOf(group: DeclaredGroup): readonly string[] {
  return group.standby === "hot"
    ? [...hotStandbyAddresses(group), ...(group.networkMembers ?? [])]
    : groupedMembers(group);
}

/** Returns the `foreign` state field: the members that the program lists but does not declare. */
function recordForeignMembers(
  session: ClusterSession,
  { members }: Inputs,
  previous: State | undefined,
): Pick<GroupState, "foreign"> {
  // In a targeted run, the plugin sees only the targeted resources. A member that the program declared before is
  // assumed to be declared still.
  const wasDeclared = (member: string): boolean =>
    session.pulumi.isTargeted() &&
    previous?.members.includes(member) === true &&
    previous.foreign?.includes(member) !== true;
  const foreign = members.filter((member) => !session.program.isDeclared(member) && !wasDeclared(member));
  return foreign.length > 0 ? { foreign } : {};
}

/**
 * Returns state fields that keep listing former members which this targeted run may skip, and warns about them. The
 * next run then updates the group again, and can tell whether those members become standalone or are deleted.
 */
function recordDeferredMembers(
  session: ClusterSession,
  { resourceId, members }: Inputs,
  waiting: readonly string[],
): { members?: string[]; incomplete?: true } {
  const deferred = waiting.filter((id) => session.pulumi.mayExclude(id));
  for (const member of deferred)
    session.reporter.warn(
      member,
      `has left the group ${resourceId} and is stopped: it is not among the targets of this run. The next "pulumi up" without ` +
        `targets starts it, or deletes it.`,
    );
  return deferred.length > 0 ? { members: [...members, ...deferred], incomplete: true } : {};
}

/**
 * Waits until all members are in the CIB. Pulumi creates a member concurrently with its group if it knows of no
 * dependency between them.
 *
 * @throws PacemakerError if a member was deleted outside Pulumi, or does not appear in time.
 */
function waitForMembers(
  session: ClusterSession,
  { resourceId, members }: Inputs,
  previous: readonly string[],
): Promise<Observation> {
  const { groups, removed } = session.journal;
  // Whether a missing member was deleted only to be created again.
  const willReturn = (member: string): boolean =>
    removed.isDeleting(member) || groups.hasPosition({ resourceId: member, group: resourceId });
  return waitForDependencies(
    session,
    ({ primitives }) => {
      const missing = members.filter((member) => !primitives.has(member) || removed.isDeleting(member));
      const deleted = missing.filter((member) => previous.includes(member) && !willReturn(member));
      if (deleted.length > 0)
        throw refusedChange(
          `${resourceId}: ${deleted.join(", ")} was deleted by someone else. Run "pulumi up --refresh" to recreate ` +
            `it and start it at its position in the group.`,
        );
      return missing;
    },
    (missing) =>
      refusedChange(
        `${resourceId}: ${missing} is not in the cluster's configuration after waiting ${dependencyTimeoutSeconds(session)} s to create the ` +
          `group. Pass the members as the resources' own outputs (members: [address.resourceId, ...]), so ` +
          `that they are created first. If an earlier run created the member, someone else has deleted it: run "pulumi up ` +
          `--refresh" to recreate it.`,
      ),
  );
}

/** Warns if a new member joins before existing members, because Pacemaker then restarts those. */
function warnAboutRestarts(session: ClusterSession, cib: Cib, wanted: DeclaredGroup): void {
  const current = cib.groups.get(wanted.id)?.members ?? [];
  const firstNewIndex = wanted.members.findIndex((id) => !current.includes(id));
  const restarted = wanted.members.slice(firstNewIndex + 1).filter((id) => current.includes(id));
  if (firstNewIndex >= 0 && restarted.length > 0)
    session.reporter.warn(
      wanted.id,
      `${wanted.members[firstNewIndex]} is inserted before ${restarted.join(", ")}: Pacemaker restarts the members after it.`,
    );
}
