/** Deletes a ResourceGroup, or leaves it in the CIB for members that may have to keep running. */
import { observeRecent } from "../../pacemaker/cib/cibReader";
import type { Plan } from "../../pacemaker/transaction/plan";
import { movingMark } from "../../pacemaker/model/markNames";
import { abandonContainer, isAbandoned, type Survivors } from "../../engine/changes/marks/abandonedGroup";
import { markDependentsDirty } from "../../engine/changes/marks/restore";
import {
  keepDisabledCommands,
  convertToDisabledCommands,
  leaveGroup,
  startStandalone,
} from "../../engine/changes/leaveGroup";
import { holdDependents } from "../../engine/changes/marks/holdDependents";
import { expectedRemovalPredicate, warnAboutLostReferences } from "../../engine/changes/references";
import { withStoppedResourcesInError, stopResources, waitForDependentDeletes } from "../../engine/changes/stop";
import { abandonTakeover, returnToServingNode } from "../../engine/changes/takeover";
import { transact } from "../../pacemaker/transaction/transact";
import type { Cib, Group } from "../../pacemaker/model/cib";
import { ungroupCommands, removeFromTagsCommands, removeMembersCommands } from "../../pacemaker/model/removal";
import { assertNotInCloneOrBundle, assertNoSharedParts } from "../../pacemaker/model/unsupported";
import {
  isDisabled,
  hasStagedMark,
  isTargetRoleStopped,
  releaseHeldStoppedCommands,
} from "../../pacemaker/marks/staged";
import { planConstraintDeletion } from "../../pacemaker/plan/constraint";
import { hotStandbyParts } from "../../pacemaker/plan/hotStandby";
import { toDeclaredGroup } from "./plan";
import { dissolveEveryNode, withoutCloneBindings } from "./everyNode";
import { deleteHotStandby } from "./hotStandby";
import { isBeingReplaced } from "../../engine/lifecycle/replacements";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { DeleteRequest } from "../../engine/lifecycle/resourceType";
import { findStoppedFormerMembers, mustBeStartedByGroup, startFormerMembers } from "./formerMembers";
import type { State } from "./schema";
import { keptResourcesOf } from "../../engine/lifecycle/keptResources";

export async function deleteGroup({ session, state, isRollback }: DeleteRequest<State>): Promise<void> {
  await waitForDependentDeletes(session, state.resourceId);
  if (isRollback) await returnToServingNode(session, state.resourceId, state.members);
  const keepsRunning = await abandonTakeover(session, state.resourceId, state.members);
  const { cib } = await observeRecent(session);
  const configuredGroup = cib.groups.get(state.resourceId);
  // An interrupted run may have deleted the group without starting its former members.
  if (!configuredGroup && state.standby !== "hot") return startStandalone(session, state.members);
  const isInAbandonedClone = isAbandoned(cib.clones.get(configuredGroup?.parent?.id ?? ""));
  if (!isInAbandonedClone) assertNotInCloneOrBundle(configuredGroup);
  assertNoSharedParts(configuredGroup);
  const container = state.standby === "hot" ? hotStandbyParts(state, cib).clone : configuredGroup;
  if (container && isDisabled(container)) session.journal.removed.recordDisabled(state.resourceId);
  const isPermanent = !isRollback && !isBeingReplaced(session, state);
  const heldMembers = state.members.filter((member) => {
    const primitive = cib.primitives.get(member);
    return (
      primitive !== undefined &&
      (primitive.group === configuredGroup?.id || state.everyNode?.includes(member) === true) &&
      !(movingMark in primitive.meta) &&
      !mustBeStartedByGroup(session, state, member)
    );
  });
  const survivors = findSurvivors(session, state, heldMembers);
  // If all members are known to stay, nothing stops and no mail is stranded.
  const allStay = state.members.every((member) => survivors.staying.includes(member));
  if (isPermanent && !allStay && !keepsRunning) {
    await session.service.group.assertStopLosesNothing(session, cib, state);
    session.journal.checks.recordMailQueuesChecked(state.members);
  }
  const mayStopSurvivor = [...survivors.staying, ...survivors.uncertain].some(
    (member) => !isTargetRoleStopped(cib.primitives.get(member)!),
  );
  if (container && isInAbandonedClone)
    return abandonContainer(session, state.resourceId, container.id, {
      staying: survivors.staying,
      uncertain: heldMembers.filter((member) => !survivors.staying.includes(member)),
    });
  if (container && isPermanent && mayStopSurvivor && !isDisabled(container)) {
    await abandonContainer(session, state.resourceId, container.id, survivors);
    const leaving = (configuredGroup?.members ?? []).filter(
      (member) => cib.primitives.get(member)?.meta[movingMark] === member,
    );
    await leaveGroup(session, state.resourceId, leaving);
    return startStandalone(session, leaving);
  }
  if (!configuredGroup) {
    const wasDisabled = container !== undefined && isDisabled(container);
    const staying = isBeingReplaced(session, state)
      ? []
      : state.members.filter((member) => cib.primitives.has(member) && mustBeStartedByGroup(session, state, member));
    await deleteHotStandby(session, state.resourceId, state, wasDisabled ? [] : staying);
    return startFormerMembers(session, staying, wasDisabled);
  }
  await dissolveGroup(session, state, cib, configuredGroup, container !== undefined && isDisabled(container));
}

/** Returns the members of the group in the CIB that its state lists. */
function declaredMembersIn(state: State, cib: Cib): string[] {
  return (cib.groups.get(state.resourceId)?.members ?? []).filter((member) => state.members.includes(member));
}

/**
 * Stops the declared members, takes them out of the group element, and starts those that stay in the cluster.
 *
 * @param wasDisabled whether an operator had disabled the group
 */
async function dissolveGroup(
  session: ClusterSession,
  state: State,
  cib: Cib,
  configuredGroup: Group,
  wasDisabled: boolean,
): Promise<void> {
  const { everyNode = [] } = state;
  if (declaredMembersIn(state, cib).length === configuredGroup.members.length)
    warnAboutLostReferences(session, withoutCloneBindings(cib, state.resourceId, everyNode), state.resourceId);
  await withStoppedResourcesInError(session, [...everyNode, ...declaredMembersIn(state, cib)], async () => {
    await stopResources(session, state.resourceId, (current) => {
      assertNotInCloneOrBundle(current.groups.get(state.resourceId));
      return declaredMembersIn(state, current);
    });
    await dissolveEveryNode(session, toDeclaredGroup(state));
    const { cib: stopped } = await transact(session, `delete ${state.resourceId}`, planGroupDeletion(session, state));
    await startStandalone(session, [...everyNode, ...declaredMembersIn(state, stopped)]);
    if (!isBeingReplaced(session, state))
      await startFormerMembers(
        session,
        declaredMembersIn(state, stopped)
          .filter((member) => mustBeStartedByGroup(session, state, member))
          .concat(findStoppedFormerMembers(session, state, stopped)),
        wasDisabled,
      );
  });
}

/** Plans the removal of a group whose declared members have stopped. The element stays if it has other members too. */
function planGroupDeletion(session: ClusterSession, state: State): Plan {
  return (observation, createdInBatch) => {
    const { cib: current } = observation;
    const group = current.groups.get(state.resourceId);
    if (!group) return [];
    assertNotInCloneOrBundle(group);
    assertNoSharedParts(group);
    markDependentsDirty(session, current, group.id);
    const members = declaredMembersIn(state, current);
    // Start the remaining members in the same transaction: if the run is interrupted after it, no later run would
    // start them.
    const staying = isBeingReplaced(session, state)
      ? []
      : members.filter((member) => {
          const { meta } = current.primitives.get(member)!;
          // A member that is marked to become standalone (`pulumi-moves-to`) is started by `dissolveGroup`.
          return mustBeStartedByGroup(session, state, member) && hasStagedMark({ meta }) && meta[movingMark] !== member;
        });
    const roleCommands = [
      ...keepDisabledCommands(current, group, members),
      ...(isDisabled(group) ? convertToDisabledCommands(current, staying) : releaseHeldStoppedCommands(staying)),
    ];
    if (members.length === group.members.length)
      return [
        ...holdDependents(session, observation, group.id, createdInBatch),
        ...removeFromTagsCommands(current, group.id),
        ...ungroupCommands(current, group),
        ...roleCommands,
      ];
    const foreign = group.members.filter((member) => !members.includes(member));
    const constraints = current.constraints.filter(({ id }) =>
      current.references.some((reference) => reference.id === id && reference.resources.includes(group.id)),
    );
    const isRemovedWithResources = expectedRemovalPredicate(session, current);
    const isOwn = ({ id }: { id: string }): boolean => isRemovedWithResources(id);
    const remainingConstraints = constraints.filter((constraint) => !isOwn(constraint));
    session.reporter.warn(
      group.id,
      `is left in the cluster, because it contains ${foreign.join(", ")}, which this program did not declare.` +
        (remainingConstraints.length > 0
          ? ` The constraints on it are also left: ${remainingConstraints.map(({ id }) => id).join(", ")}.`
          : ""),
    );
    return [
      ...constraints.filter(isOwn).flatMap(({ id, kind }) => planConstraintDeletion(current, kind, id)),
      ...(members.length > 0 ? [...removeMembersCommands(current, group, members), ...roleCommands] : []),
    ];
  };
}

// Determines which members outlive their group. Pulumi deletes a group before its members, and does not tell the
// provider whether it will delete the members too.

const memberTypeNames = ["floatingIp", "systemdResource", "primitive"];

/**
 * Returns the members that are known to stay after the group is deleted, and those that may stay. A member counts as
 * deleted only if the run covers all resources, the program no longer declares it in the group, Pulumi does not
 * retain it, and no other stack owns it.
 *
 * @param group the state of the group that is deleted
 */
function findSurvivors(
  session: ClusterSession,
  group: { readonly resourceId: string },
  members: readonly string[],
): Survivors {
  const kept = keptResourcesOf(group);
  const isTargeted = session.pulumi.isTargeted();
  const isStillMember = (id: string): boolean =>
    memberTypeNames.some(
      (typeName) =>
        (session.program.declaredAs(typeName, id) as { group?: string } | undefined)?.group === group.resourceId,
    );
  const staying = members.filter(
    (id) =>
      isStillMember(id) ||
      session.program.isForeign(id) ||
      kept.retained.includes(id) ||
      // An untargeted run fails before any delete if a resource is protected. If such a run gets here, the recorded
      // protection is outdated.
      (isTargeted && kept.protected.includes(id)),
  );
  return { staying, uncertain: isTargeted ? members.filter((id) => !staying.includes(id)) : [] };
}
