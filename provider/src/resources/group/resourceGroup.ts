/**
 * The ResourceGroup resource type: members that run on the same node and start in order. Hot standby is in
 * hotStandby.ts.
 */
import { z } from "zod";
import { type Observation, observeRecent, observeShared } from "../../cluster/cibReader";
import { abandonContainer, isAbandoned, reclaimContainer } from "../../marks/operations/abandonedGroup";
import { cleanUpFailures, cleanUpBlocked } from "../../operations/member";
import { restoreContainerCommands, markDependentsDirty } from "../../marks/operations/restore";
import {
  keepDisabledCommands,
  convertToDisabledCommands,
  leaveGroup,
  startStandalone,
  planBlockedStarts,
  type FindStartBlockers,
} from "../../operations/leaveGroup";
import { checkAddresses, checkPorts, recheckEndpoints } from "../../cluster/await/serviceCheck";
import { holdDependents } from "../../marks/operations/holdDependents";
import { expectedRemovalPredicate, warnAboutLostReferences } from "../../operations/references";
import { findActiveNode } from "../../cluster/await/activeNode";
import { waitForClone } from "../../cluster/await/clone";
import { findCommonStartedNode, waitForStart } from "../../cluster/await/start";
import { assertStoppable, withStoppedResourcesInError, stopResources } from "../../operations/stop";
import { waitForDependentDeletes } from "../../operations/deleteOrder";
import { transact } from "../../cluster/transaction/transact";
import { PacemakerError } from "../../common/errors";
import type { Cib } from "../../model/cib";
import type { PcsCommand } from "../../pcs/commands";
import { ungroupCommands, removeFromTagsCommands, removeMembersCommands } from "../../model/removal";
import { holdsWaitingForGroup, removeHolds } from "../../marks/holds";
import { assertNotInCloneOrBundle, assertNoSharedParts } from "../../model/unsupported";
import { isInNetworkNamespace } from "../../model/addresses";
import { parsePrefix } from "../../model/values";
import {
  isDisabled,
  hasStagedMark,
  isTargetRoleStopped,
  movingMark,
  stagedMark,
  releaseHeldStoppedCommands,
} from "../../marks/staged";
import type { ResourceGroupArgs, ResourceGroupOutputs } from "../../sdk/resourceGroup";
import { maxDisruptionSchema, resourceSchema } from "../commonSchema";
import { define, inputsOf } from "../../lifecycle/define";
import { groupPreviewCommands, previewGroupChange } from "../../preview/resourcePreview";
import { incomingMembersByGroup, departingMembers, planGroup, type DeclaredGroup } from "../../plan/group";
import { planConstraintDeletion } from "../../plan/constraint";
import { hotStandbyParts } from "../../plan/hotStandby";
import {
  applyHotStandby,
  finishHotToCold,
  isHotToColdUnfinished,
  deleteHotStandby,
  hotStandbyActiveNode,
  awaitGroupInHotStandby,
  detectStandbyMode,
  reportStandbyDrift,
} from "./hotStandby";
import {
  asStrings,
  checkOwnId,
  id,
  port,
  standby,
  strandedMail,
  survives,
  withoutColdStandby,
} from "../../lifecycle/schema";
import { findSurvivors } from "./survivors";
import { verifyOnRefresh, verifyStarted } from "../primitives/verify";
import { assertGroupStopStrandsNoMail, assertHotToColdStrandsNoMail } from "../primitives/mailQueues";
import { isBeingReplaced, replacedId, previousIfSameObject, withoutReplaced } from "../../lifecycle/replacements";
import { reapplyDependents } from "../../marks/operations/reapplyDependents";
import { readAttributes } from "../../plan/primitive";
import { dependencyTimeoutSeconds, waitForDependencies } from "../../operations/dependencies";
import type { ClusterSession } from "../../session/clusterSession";
import type { Properties } from "../../lifecycle/resourceType";
import { recordStartBlockers } from "../../marks/operations/startBlockers";
import { heldElsewhere, isDeclared, ownClone, standsAlone, withClone } from "../../manifest/queries";
import { groupTraits } from "../../manifest/traits";

const schema = inputsOf<ResourceGroupArgs>()({
  members: z
    .array(id, { error: `must be a list of the members' ids, such as ["smtp_ip", "smtp_service"]` })
    .min(1, `is empty, but a group must have at least one member`)
    .superRefine((members, context) => {
      for (const [index, member] of members.entries())
        if (members.indexOf(member) < index)
          context.addIssue({
            code: "custom",
            path: [index],
            message: `is "${member}", which is already a member: name each member once`,
          });
    }),
  standby,
  listeningPorts: z.array(port).optional(),
  strandedMail: strandedMail.optional(),
  survives: survives.optional(),
  ...maxDisruptionSchema,
  ...resourceSchema,
}).superRefine(checkOwnId);

type Inputs = z.output<typeof schema>;

/** The outputs, and the state fields that are not public. */
interface GroupState extends ResourceGroupOutputs {
  /** The members that the program lists but does not declare. They stay in the cluster when the group is deleted. */
  foreign?: string[];
}

export const resourceGroup = define<GroupState>()({
  name: "resourceGroup",
  schema,
  traits: groupTraits,

  // A group in hot standby is a clone and constraints, and has no element of its own.
  isSpreadOverCib: (cib, { standby, resourceId, members }) =>
    standby === "hot" &&
    Array.isArray(members) &&
    detectStandbyMode(cib, String(resourceId), members.map(String)) === "hot",

  normalize: (inputs: Properties): Properties => withoutColdStandby(inputs),

  async preflight({ session, inputs, previous }) {
    const { cib, status } = await observeShared(session);
    const previousOfSameObject = previousIfSameObject(inputs, previous);
    await assertHotToColdStrandsNoMail(session, { cib, status }, inputs, previousOfSameObject);
    withWaitingMembersInError(cib, inputs, () =>
      groupPreviewCommands(
        withoutReplaced(cib, inputs, previous),
        desiredGroup(session, cib, inputs),
        previousOfSameObject ? toDeclaredGroup(previousOfSameObject) : adoptionBaseline(inputs, cib),
      ),
    );
  },

  async apply({ session, inputs, previous }) {
    const { resourceId, members } = inputs;
    const observation = await waitForMembers(session, inputs, previous?.members ?? []);
    const { cib, status } = observation;
    const wanted = desiredGroup(session, cib, inputs);
    const baseline = previous ? toDeclaredGroup(previous) : adoptionBaseline(inputs, cib);
    await assertHotToColdStrandsNoMail(session, observation, inputs, previous);
    if (inputs.standby === "hot" || previous?.standby === "hot") {
      const result = await applyHotStandby(session, observation, wanted, baseline, replacedId(session, inputs));
      if (inputs.standby === "hot") await reclaimContainer(session, hotStandbyParts(inputs, cib).clone);
      session.journal.groups.recordComplete(resourceId, members);
      return { ...result, outputs: recordForeignMembers(session, inputs, previous) };
    }
    // Plan once and discard the result, so that a conflict throws before any member is stopped.
    withWaitingMembersInError(cib, inputs, () => planGroup(cib, wanted, baseline));
    const leaving = departingMembers(cib, wanted, baseline?.members ?? []);
    const moving = [...incomingMembersByGroup(cib, wanted)].flatMap(([, ids]) => ids);
    assertStoppable(observation, resourceId, [...moving, ...leaving]);
    await cleanUpFailures(session, status, members);
    for (const [group, arriving] of incomingMembersByGroup(cib, wanted))
      await leaveGroup(session, group, arriving, resourceId);
    // The first departing member is removed last, after the new members have joined, so that the group is never empty.
    const leave = (departing: readonly string[]) => leaveGroup(session, resourceId, departing, undefined, wanted.clone);
    await leave(leaving.slice(1));
    warnAboutRestarts(session, cib, wanted);
    const { cib: before } = await transact(
      session,
      resourceId,
      (current, createdInBatch) => [
        ...planGroup(
          current.cib,
          { ...wanted, awaits: recordStartBlockers(session, current.cib, [resourceId, ...members], createdInBatch) },
          baseline,
        ),
        ...restoreContainerCommands(session, current.cib, resourceId, replacedId(session, inputs), createdInBatch),
        ...removeHolds(holdsWaitingForGroup(current.cib, resourceId)),
      ],
      { makes: resourceId },
    );
    await reclaimContainer(session, before.groups.get(resourceId));
    session.journal.groups.recordComplete(resourceId, members);
    await cleanUpBlocked(session, status, members);
    await leave(leaving.slice(0, 1));
    // A targeted run may never create the constraints or the clone that the program declares on a member, so the member
    // does not wait for them.
    const findStartBlockers: FindStartBlockers = (currentCib, member, createdInBatch) =>
      session.pulumi.isTargeted() ? [] : recordStartBlockers(session, currentCib, [member], createdInBatch);
    // This includes members that an interrupted run removed from the group but did not start.
    await startStandalone(
      session,
      (baseline?.members ?? []).filter((member) => !members.includes(member)),
      findStartBlockers,
    );
    const { cib: after } = await observeRecent(session);
    await startFormerMembers(
      session,
      (previous ? findStoppedFormerMembers(session, previous, after) : []).filter(
        (member) => !members.includes(member),
      ),
      isDisabled(cib.groups.get(resourceId) ?? { meta: {} }),
      findStartBlockers,
    );
    // A former member may wait for a constraint that was deleted outside Pulumi. Pulumi sees no diff for that
    // constraint, so create it again here, and wait for the member to start.
    for (const member of previous?.members ?? [])
      if (!members.includes(member) && (await reapplyDependents(session, { resourceId: member })))
        await waitForStart(session, member, [member]);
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
        return primitive?.group === resourceId && hasStagedMark(primitive);
      }),
    };
  },

  previewChange: ({ session, inputs, previous, isReplacement }) =>
    previewGroupChange(
      session,
      inputs.members,
      (cib) => desiredGroup(session, cib, inputs),
      toDeclaredGroup(previous),
      isReplacement,
    ),

  blocksStart: ({ session, inputs: { resourceId, members } }) =>
    session.journal.groups.hasWaitingMembers(resourceId, members),

  async awaitReady({ session, inputs }) {
    const { resourceId, members, standby } = inputs;
    const { cib: initialCib } = await observeRecent(session);
    const clone = ownClone(session.program, initialCib.groups.get(resourceId));
    if (clone !== undefined) {
      await waitForClone(session, clone);
      return {};
    }
    const started =
      standby === "hot"
        ? await awaitGroupInHotStandby(session, resourceId, members)
        : // In a program in another language, a Clone may take the group over during the wait. The Clone then waits for the instances itself.
          await waitForStart(session, resourceId, (currentCib) =>
            ownClone(session.program, currentCib.groups.get(resourceId)) === undefined ? members : [],
          );
    if (!started) return {};
    const { node: activeNode, cib, status } = started;
    await finishHotToCold(session, cib, members);
    const running = inputs.members.filter((member) => status.resources.get(member)?.role === "Started");
    const addresses = running.flatMap((member) => addressOf(cib, member));
    await checkAddresses(session, activeNode, addresses);
    // Skip the port and `verify` checks if an operator keeps a member stopped.
    if (running.length === inputs.members.length)
      await checkPorts(
        session,
        inputs.resourceId,
        activeNode,
        inputs.listeningPorts ?? [],
        addresses.map((address) => address.ip),
      );
    if (running.length === inputs.members.length) await verifyStarted(session, inputs, started);
    return { activeNode };
  },

  placedResources: ({ members, standby }) => (standby === "hot" ? members.slice(0, -1) : members),

  async read({ session, state }) {
    const observation = await observeShared(session);
    const { cib, status } = observation;
    const standby = detectStandbyMode(cib, state.resourceId, state.members);
    if (standby === undefined) return undefined;
    const isHot = standby === "hot";
    const group = cib.groups.get(state.resourceId);
    const node = isHot
      ? hotStandbyActiveNode(observation, state.members)
      : findCommonStartedNode(status, state.members);
    const isHealthy =
      node === undefined ||
      (await recheckEndpoints(session, {
        resource: state.resourceId,
        node,
        addresses: state.members.flatMap((member) => addressOf(cib, member)),
        ports: state.listeningPorts ?? [],
      }));
    const { clone } = hotStandbyParts(state, cib);
    // An interrupted update may have removed members without starting them. Only this group's state still lists them.
    const leaving = group ? findStoppedFormerMembers(session, state, cib) : [];
    const needsUpdate =
      leaving.length > 0 ||
      (isHot && reportStandbyDrift(session, cib, toDeclaredGroup(state))) ||
      isHotToColdUnfinished(cib, state.members) ||
      // A member is still held stopped. The object that it waits for may no longer be declared, so the group needs an
      // update.
      (group?.members ?? []).some(
        (id) => state.members.includes(id) && hasStagedMark(cib.primitives.get(id) ?? { meta: {} }),
      );
    const passesVerify = !isHealthy || (await verifyOnRefresh(session, state, { node, cib, status }));
    return {
      ...state,
      standby: isHot ? standby : undefined,
      // A member that was added outside Pulumi is not drift. A member that still waits for the group to start it is
      // drift, and is left out of the list.
      members: (group?.members ?? state.members)
        .filter(
          (id) =>
            state.members.includes(id) &&
            cib.primitives.has(id) &&
            cib.primitives.get(id)?.meta[stagedMark] !== state.resourceId,
        )
        .concat(leaving),
      meta: readAttributes((group ?? clone)?.meta ?? {}, state.meta),
      ...(isHealthy && passesVerify && !needsUpdate ? {} : { incomplete: true }),
      activeNode: findActiveNode(status, isHot ? state.members.slice(0, -1) : (group?.members ?? [])),
    };
  },

  async delete({ session, state, isRollback }) {
    await waitForDependentDeletes(session, state.resourceId);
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
        primitive.group === configuredGroup?.id &&
        !(movingMark in primitive.meta) &&
        !mustBeStartedByGroup(session, state, member)
      );
    });
    const survivors = findSurvivors(session, state, heldMembers);
    // If all members are known to stay, nothing stops and no mail is stranded.
    const allStay = state.members.every((member) => survivors.staying.includes(member));
    if (isPermanent && !allStay) {
      await assertGroupStopStrandsNoMail(session, cib, state);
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
      await deleteHotStandby(session, state.resourceId, state.members, wasDisabled ? [] : staying);
      return startFormerMembers(session, staying, wasDisabled);
    }
    const declaredMembersIn = (current: Cib): string[] =>
      (current.groups.get(state.resourceId)?.members ?? []).filter((member) => state.members.includes(member));
    if (declaredMembersIn(cib).length === configuredGroup.members.length)
      warnAboutLostReferences(session, cib, state.resourceId);
    await withStoppedResourcesInError(session, declaredMembersIn(cib), async () => {
      await stopResources(session, state.resourceId, (current) => {
        assertNotInCloneOrBundle(current.groups.get(state.resourceId));
        return declaredMembersIn(current);
      });
      const { cib: stopped } = await transact(session, `delete ${state.resourceId}`, (observation, createdInBatch) => {
        const { cib: current } = observation;
        const group = current.groups.get(state.resourceId);
        if (!group) return [];
        assertNotInCloneOrBundle(group);
        assertNoSharedParts(group);
        markDependentsDirty(session, current, group.id);
        const members = declaredMembersIn(current);
        // Start the remaining members in the same transaction: if the run is interrupted after it, no later run would
        // start them.
        const staying = isBeingReplaced(session, state)
          ? []
          : members.filter((member) => {
              const { meta } = current.primitives.get(member)!;
              // A member that is marked to become standalone (`pulumi-moves-to`) is started by `startStandalone` below.
              return (
                mustBeStartedByGroup(session, state, member) && hasStagedMark({ meta }) && meta[movingMark] !== member
              );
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
      });
      await startStandalone(session, declaredMembersIn(stopped));
      if (!isBeingReplaced(session, state))
        await startFormerMembers(
          session,
          declaredMembersIn(stopped)
            .filter((member) => mustBeStartedByGroup(session, state, member))
            .concat(findStoppedFormerMembers(session, state, stopped)),
          container !== undefined && isDisabled(container),
        );
    });
  },
});

/** Returns the `foreign` state field: the members that the program lists but does not declare. */
function recordForeignMembers(
  session: ClusterSession,
  { members }: Inputs,
  previous: (Inputs & Partial<GroupState>) | undefined,
): Pick<GroupState, "foreign"> {
  // In a targeted run, the plugin sees only the targeted resources. A member that the program declared before is
  // assumed to be declared still.
  const wasDeclared = (member: string): boolean =>
    session.pulumi.isTargeted() &&
    previous?.members.includes(member) === true &&
    previous.foreign?.includes(member) !== true;
  const foreign = members.filter((member) => !isDeclared(session.program, member) && !wasDeclared(member));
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
 * Whether the group must start a member that leaves it, because no other update will. That is so if the member is
 * foreign, or if the program declares it without a group.
 */
function mustBeStartedByGroup(
  session: ClusterSession,
  group: Pick<Inputs & GroupState, "resourceId" | "foreign">,
  member: string,
): boolean {
  return isDeclared(session.program, member)
    ? standsAlone(session.program, member, group.resourceId)
    : group.foreign?.includes(member) === true;
}

/**
 * Returns the former members that are still stopped and waiting for this group, and that no other update will start.
 */
function findStoppedFormerMembers(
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
async function startFormerMembers(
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

/** Returns the declared group, with its clone and the members that are still in another group of the program. */
function desiredGroup(session: ClusterSession, cib: Cib, inputs: Inputs): DeclaredGroup {
  const { resourceId: id, members } = inputs;
  return {
    ...withClone(session.program, cib, id, toDeclaredGroup(inputs)),
    expected: heldElsewhere(session.program, cib, { id, members }),
  };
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
        throw new PacemakerError(
          "conflict",
          `${resourceId}: ${deleted.join(", ")} was deleted by someone else. Run "pulumi up --refresh" to recreate ` +
            `it and start it at its position in the group. Nothing was changed.`,
        );
      return missing;
    },
    (missing) =>
      new PacemakerError(
        "conflict",
        `${resourceId}: ${missing} is not in the cluster's configuration after waiting ${dependencyTimeoutSeconds} s to create the ` +
          `group. Pass the members as the resources' own outputs (members: [address.resourceId, ...]), so ` +
          `that they are created first. If an earlier run created the member, someone else has deleted it: run "pulumi up ` +
          `--refresh" to recreate it. Nothing was changed.`,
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

/**
 * Returns the IP address of an IPaddr2 member as a list of one. The list is empty for other agents, and for an address
 * in a network namespace.
 */
function addressOf(cib: Cib, member: string) {
  const primitive = cib.primitives.get(member);
  if (primitive?.agent !== "ocf:heartbeat:IPaddr2") return [];
  const { ip, cidr_netmask: netmask } = primitive.options;
  if (ip === undefined || isInNetworkNamespace(primitive)) return [];
  const prefix = netmask === undefined ? netmask : parsePrefix(netmask);
  return [{ resource: member, ip, ...(prefix === undefined ? {} : { cidrNetmask: prefix }) }];
}

/**
 * Returns an empty previous declaration if a new resource may take over and change an existing group: with `adopt:
 * "update"`, or if the group is abandoned, in which case it may have lost members. Otherwise returns undefined.
 */
function adoptionBaseline(inputs: Inputs, cib: Cib) {
  const container = inputs.standby === "hot" ? hotStandbyParts(inputs, cib).clone : cib.groups.get(inputs.resourceId);
  return inputs.adopt === "update" || isAbandoned(container) ? { members: [], meta: {} } : undefined;
}

function toDeclaredGroup(inputs: Inputs): DeclaredGroup {
  return {
    id: inputs.resourceId,
    members: inputs.members,
    meta: asStrings(inputs.meta),
    ...(inputs.standby === "hot" ? { standby: inputs.standby } : {}),
  };
}
