/** Checks, creates and updates a ResourceGroup. */
import { observeRecent, observeShared } from "../../cluster/cibReader";
import type { Observation } from "../../cluster/observation";
import type { Plan } from "../../cluster/transaction/plan";
import { stagedMark } from "../../model/markNames";
import { reclaimContainer } from "../../operations/marks/abandonedGroup";
import { cleanUpFailedInstances, cleanUpFailures, cleanUpBlocked } from "../../operations/member";
import { restoreContainerCommands } from "../../operations/marks/restore";
import { leaveGroup } from "../../operations/leaveGroup";
import { assertStoppable, stopResources } from "../../operations/stop";
import { assertNotUsedByPostfix } from "../../operations/usedByPostfix";
import { withSurplusInstancesStopped } from "../../operations/surplusInstances";
import { confineNewMembers, takeoverNodeOf } from "../../operations/takeover";
import { findActiveNode } from "../../await/activeNode";
import { transact } from "../../cluster/transaction/transact";
import { PacemakerError, refusedChange } from "../../common/errors";
import type { Cib } from "../../model/cib";
import { groupedMembers, hotStandbyAddresses } from "../../model/hotStandby";
import { holdsWaitingForGroup, removeHolds } from "../../marks/holds";
import { isDisabled, hasStagedMark } from "../../marks/staged";
import { groupPreviewCommands } from "../../preview/resourcePreview";
import { incomingMembersByGroup, departingMembers, type DeclaredGroup } from "../../plan/group";
import { everyNodeBindings } from "../../plan/everyNode";
import {
  findServicesToUnclone,
  hotStandbyParts,
  planGroupOrHotStandby,
  type PreviousGroup,
} from "../../plan/hotStandby";
import { applyHotStandby } from "./hotStandby";
import { assertHotToColdStrandsNoMail } from "../primitives/mailQueues";
import { replacedId, previousIfSameObject, withoutReplaced } from "../../lifecycle/replacements";
import { dependencyTimeoutSeconds, waitForDependencies } from "../../operations/dependencies";
import type { ClusterSession } from "../../session/clusterSession";
import type { Applied, ChangeRequest } from "../../lifecycle/resourceType";
import { recordStartBlockers } from "../../operations/marks/startBlockers";
import { adoptionBaseline, desiredGroup, toDeclaredGroup } from "./declaration";
import { checkDepartingSpools } from "./departingSpools";
import { warnAboutUncloning, withoutCloneBindings } from "./everyNode";
import { startMembersThatLeft } from "./formerMembers";
import type { GroupState, Inputs, State } from "./schema";

export async function preflightGroup({
  session,
  inputs,
  previous,
}: ChangeRequest<Inputs, Inputs | undefined>): Promise<void> {
  const { cib, status } = await observeShared(session);
  const previousOfSameObject = previousIfSameObject(inputs, previous);
  await assertHotToColdStrandsNoMail(session, { cib, status }, inputs, previousOfSameObject);
  await checkDepartingSpools(session, cib, inputs, previousOfSameObject?.members);
  withWaitingMembersInError(cib, inputs, () =>
    groupPreviewCommands(
      withoutReplaced(cib, inputs, previous),
      desiredGroup(session, cib, inputs),
      previousOfSameObject ? toDeclaredGroup(previousOfSameObject) : adoptionBaseline(inputs, cib),
    ),
  );
}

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
  await assertHotToColdStrandsNoMail(session, observation, inputs, previous);
  const spools = await checkDepartingSpools(session, cib, inputs, baseline?.members);
  const noLongerRequired = (previous?.requires ?? []).filter((id) => !members.includes(id));
  await assertNotUsedByPostfix(session, observation, noLongerRequired, members);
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
    const unmounted = spools.filter((id) => departing.includes(id));
    if (unmounted.length > 0) await stopResources(session, resourceId, () => unmounted);
    await leaveGroup(session, resourceId, departing, undefined, wanted.clone);
  };
  await leave(leaving.slice(1));
  // A service that leaves its clone runs already, so it restarts nothing.
  warnAboutRestarts(session, cib, {
    ...wanted,
    members: groupedMembers(wanted).filter((id) => !uncloned.includes(id)),
  });
  warnAboutUncloning(session, withoutCloneBindings(cib, resourceId, previous?.everyNode), uncloned);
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

/** Plans the transaction that gives a group in cold standby its declared members, and starts them. */
function planColdGroup(
  session: ClusterSession,
  inputs: Inputs,
  wanted: DeclaredGroup,
  baseline: PreviousGroup | undefined,
): Plan {
  const { resourceId: id, members } = inputs;
  const ownConstraints = [wanted, baseline].flatMap((group) => everyNodeBindings({ id, everyNode: group?.everyNode }));
  return ({ cib }, createdInBatch) => {
    const blockers = recordStartBlockers(session, cib, [id, ...members], createdInBatch);
    // Members that run already cannot wait for the group's constraints.
    const awaits = takeoverNodeOf(cib, members) === undefined ? blockers : [];
    // The plan writes these constraints itself, also if they were lost with the group's last member.
    session.journal.removed.forgetConstraints(ownConstraints.map((constraint) => constraint.id));
    return [
      ...planGroupOrHotStandby(cib, { ...wanted, awaits }, baseline, (constraint) =>
        session.program.isDeclared(constraint),
      ),
      ...restoreContainerCommands(session, cib, id, replacedId(session, inputs), createdInBatch),
      ...removeHolds(holdsWaitingForGroup(cib, id)),
    ];
  };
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

/**
 * Runs `check`. If it throws a PacemakerError, the message is extended with the members that stay stopped until the
 * group exists. A run without a preview may have created them already.
 */
function withWaitingMembersInError(cib: Cib, { resourceId, members }: Inputs, check: () => void): void {
  try {
    check();
  } catch (error) {
    const waiting = members.filter((id) => cib.primitives.get(id)?.meta[stagedMark] === resourceId);
    if (!(error instanceof PacemakerError) || waiting.length === 0) throw error;
    throw new PacemakerError(
      error.kind,
      `${resourceId}: the members that were already created (${waiting.join(", ")}) stay stopped until you fix this error and run "pulumi up" again. ${error.message}`,
    );
  }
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
