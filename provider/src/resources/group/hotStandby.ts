/**
 * The steps of a ResourceGroup in hot standby. Such a group has no group element in the CIB: its last member, the
 * service, runs in a clone on every node, and constraints bind the addresses to that clone. Each service that it
 * requires runs in a clone too.
 */
import { observeRecent, type Observation } from "../../pacemaker/cib/cibReader";
import type { ChangeOptions } from "../../pacemaker/transaction/plan";
import { cleanUpFailures, cleanUpBlocked } from "../../engine/changes/member";
import { warnAboutLostReferences } from "../../engine/changes/references";
import { assertStoppable, withStoppedResourcesInError, stopResources } from "../../engine/changes/stop";
import { withSurplusInstancesStopped } from "../../engine/changes/surplusInstances";
import { findActiveNode } from "../../engine/waits/activeNode";
import { nodesRunningService, waitForHotStandby } from "../../engine/waits/hotStandby";
import { findCommonStartedNode, type StartedResources } from "../../engine/waits/start";
import { cleanUpResource } from "../../pacemaker/cib/cleanUp";
import { transact } from "../../pacemaker/transaction/transact";
import type { Cib } from "../../pacemaker/model/cib";
import { describeDifference } from "../../pacemaker/model/secrets";
import {
  desiredStandbyConstraints,
  hotStandbyAddresses,
  hotStandbyCloneId,
  type StandbyMembers,
} from "../../pacemaker/model/hotStandby";
import {
  finishMoveCommands,
  hasStagedMark,
  clearHotToColdCommands,
  hotToColdMark,
  heldStoppedMeta,
  releaseHeldStoppedCommands,
} from "../../pacemaker/marks/staged";
import { sameValue } from "../../pacemaker/model/values";
import type { DeclaredGroup } from "../../pacemaker/plan/group";
import type { PcsCommand } from "../../pacemaker/pcs/commands";
import { restoreContainerCommands, restoreConstraintsCommands } from "../../engine/changes/marks/restore";
import {
  findAllBindings,
  findServicesToUnclone,
  hotStandbyParts,
  planGroupOrHotStandby,
  planHotStandbyTeardown,
  requirementBindings,
  type PreviousGroup,
} from "../../pacemaker/plan/hotStandby";
import { describeBindingDrift, describeSurplusBans } from "../../pacemaker/plan/requiredServices";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { isOwnOn } from "../../engine/manifest/queries";
import { assertGroupUnreferenced } from "./plan";

/**
 * Creates or updates a hot standby, or converts between hot standby and an ordinary group.
 *
 * @param replacedGroupId the id of the group that this group replaces. If an operator had disabled that group, this
 *   group is disabled too.
 */
export async function applyHotStandby(
  session: ClusterSession,
  observation: Observation,
  wanted: DeclaredGroup,
  previous: PreviousGroup | undefined,
  replacedGroupId: string,
  planMarks?: ChangeOptions["planMarks"],
): Promise<{ existed: boolean }> {
  const { cib, status } = observation;
  // Plan once and discard the result, so that a conflict throws before any failure is cleaned up.
  assertGroupUnreferenced(session, cib, wanted);
  planGroupOrHotStandby(cib, wanted, previous, (id) => session.program.isDeclared(id));
  // When changing to cold standby, find the service in the old member list: the new list may have members after it.
  const hotDeclaration = wanted.standby === "hot" ? wanted : (previous ?? wanted);
  const { service, addresses, required, clone } = hotStandbyParts(hotDeclaration, cib);
  // A change to cold standby must stop the service on all nodes but one, so Pacemaker must be managing the service.
  if (clone && wanted.standby !== "hot") assertStoppable(observation, wanted.id, [...required, service]);
  await cleanUpFailures(session, status, wanted.members);
  const containerId = wanted.standby === "hot" ? hotStandbyCloneId(service) : wanted.id;
  const commit = (): ReturnType<typeof transact> =>
    transact(
      session,
      wanted.id,
      (current) => [
        ...planGroupOrHotStandby(current.cib, wanted, previous, isOwnOn(session.program, service)),
        ...restoreContainerCommands(session, current.cib, containerId, replacedGroupId),
      ],
      { planMarks },
    );
  const uncloned = findServicesToUnclone(cib, wanted, previous);
  // The recovery of a member restarts only the members after it. The last member alone therefore needs no ban.
  const banned = uncloned.some((id) => id !== wanted.members.at(-1)) ? uncloned : [];
  const { cib: before } = await withSurplusInstancesStopped(session, banned, findActiveNode(status, addresses), commit);
  await cleanUpBlocked(session, status, wanted.members);
  // In hot standby, the service must also start on the nodes on which it had failed. Clean up only after the change,
  // because the service could otherwise have moved to such a node.
  const failed = [...required, service].filter((id) => status.failures.some(({ resource }) => resource === id));
  for (const id of failed)
    if (wanted.standby === "hot" || wanted.everyNode?.includes(id)) await cleanUpResource(session, id);
  return { existed: before.groups.has(wanted.id) || hotStandbyParts(hotDeclaration, before).clone !== undefined };
}

/**
 * Returns the commands that restore a hot standby when its members are created again, as `restorePrimitiveCommands` does for an
 * ordinary group. Only the last missing member returns commands.
 */
export function restoreHotStandbyCommands(
  session: ClusterSession,
  cib: Cib,
  { resourceId, group }: { resourceId: string; group?: string },
  createdInBatch: ReadonlySet<string>,
): PcsCommand[] {
  const { groups, removed } = session.journal;
  const removedStandby = groups.formerHotStandby({ resourceId, group });
  if (!removedStandby || group === undefined || cib.primitives.has(resourceId)) return [];
  const createdMembers = groups
    .membersCreatedInBatch(group, createdInBatch)
    .filter((id) => removedStandby.members.includes(id) && !cib.primitives.has(id));
  const isComplete = removedStandby.members.every(
    (id) => id === resourceId || createdMembers.includes(id) || (cib.primitives.has(id) && !removed.isDeleting(id)),
  );
  if (!isComplete || (createdMembers.at(-1) ?? resourceId) !== resourceId) return [];
  const primitives = new Map(cib.primitives);
  for (const id of new Set([...createdMembers, resourceId]))
    primitives.set(id, {
      kind: "primitive",
      id,
      agent: "",
      options: {},
      operations: [],
      isAlone: true,
      meta: heldStoppedMeta(group),
    });
  const clone = hotStandbyCloneId(removedStandby.members.at(-1)!);
  return [
    ...planGroupOrHotStandby(
      { ...cib, primitives },
      { id: group, standby: "hot", ...removedStandby },
      { standby: "hot", ...removedStandby },
    ),
    ...(cib.clones.has(clone) ? [] : restoreConstraintsCommands(session, cib, [clone], new Set())),
    ...finishMoveCommands(cib, removedStandby.otherAddresses),
  ];
}

/** Warns of the references that are lost when the clones of a hot standby are deleted. */
function warnAboutDissolvedClones(session: ClusterSession, cib: Cib, group: StandbyMembers): void {
  const { service, required } = hotStandbyParts(group, cib);
  const withoutStandby = withoutStandbyConstraints(cib, group);
  for (const id of [...required, service])
    warnAboutLostReferences(session, withoutOwnConstraints(session, withoutStandby, id), hotStandbyCloneId(id));
}

/**
 * Returns the CIB without the references from the program's own constraints on the service. Those constraints move to
 * the service when its clone is deleted, so they need no warning.
 */
function withoutOwnConstraints(session: ClusterSession, cib: Cib, service: string): Cib {
  const isOwn = isOwnOn(session.program, service);
  const references = cib.references.filter(({ kind, id }) => kind !== "constraint" || !isOwn(id));
  return { ...cib, references };
}

/** Returns the CIB without the references from the hot standby's own constraints, whose deletion needs no warning. */
function withoutStandbyConstraints(cib: Cib, group: StandbyMembers): Cib {
  const standbyConstraints = findAllBindings(cib, group);
  return {
    ...cib,
    references: cib.references.filter((reference) => !standbyConstraints.some(({ id }) => id === reference.id)),
  };
}

/**
 * Removes the `pulumi-leaves-others` mark after a change from hot to cold standby, once the service runs on only one
 * node.
 */
export async function finishHotToCold(session: ClusterSession, cib: Cib, members: readonly string[]): Promise<void> {
  if (clearHotToColdCommands(cib, members).length > 0)
    await transact(session, `finish the change to cold standby of ${members.join(" and ")}`, (current) =>
      clearHotToColdCommands(current.cib, members),
    );
}

/** Waits until the service runs on every node that allows it, and the other members have started. */
export async function awaitGroupInHotStandby(
  session: ClusterSession,
  id: string,
  group: StandbyMembers,
): Promise<StartedResources | undefined> {
  const { service, addresses } = hotStandbyParts(group, (await observeRecent(session)).cib);
  return waitForHotStandby(session, id, { service, addresses: [...addresses, ...(group.networkMembers ?? [])] });
}

/**
 * Returns "cold" if the CIB has the group, "hot" if it has the service's hot standby clone, and otherwise undefined.
 */
export function detectStandbyMode(cib: Cib, id: string, members: readonly string[]): "hot" | "cold" | undefined {
  if (cib.groups.has(id)) return "cold";
  const { service, clone } = hotStandbyParts({ members }, cib);
  return clone?.content === service ? "hot" : undefined;
}

/** Returns one line of text for each difference between the hot standby in the CIB and its declaration. */
export function describeStandbyDrift(cib: Cib, declared: DeclaredGroup): string[] {
  const { service, addresses, clone } = hotStandbyParts(declared, cib);
  const bindings = [
    ...desiredStandbyConstraints(addresses, hotStandbyCloneId(service)),
    ...requirementBindings(declared),
  ];
  const meta = { interleave: "true", ...declared.meta };
  return [
    ...describeBindingDrift(cib, bindings),
    ...describeSurplusBans(cib, declared.members),
    ...Object.entries(meta)
      .filter(([name, value]) => !sameValue(name, clone?.meta[name], value))
      .map(
        ([name, value]) => `in ${hotStandbyCloneId(service)}, ${describeDifference(name, clone?.meta[name], value)}`,
      ),
    ...declared.members
      // A member that was stopped for a delete or an update has its own id in `pulumi-staged`, so any value counts.
      .filter((member) => hasStagedMark(cib.primitives.get(member) ?? { meta: {} }))
      .map((member) => `${member} is waiting to be started`),
  ];
}

/** Warns if the hot standby in the CIB differs from its declaration, and returns whether it does. */
export function reportStandbyDrift(session: ClusterSession, cib: Cib, declared: DeclaredGroup): boolean {
  const lines = describeStandbyDrift(cib, declared);
  if (lines.length > 0)
    session.reporter.warn(
      declared.id,
      `the hot standby differs from what is declared: ${lines.join("; ")}. "pulumi up" restores it.`,
    );
  return lines.length > 0;
}

/** Whether a change from hot to cold standby is unfinished: a member still has the `pulumi-leaves-others` mark. */
export function isHotToColdUnfinished(cib: Cib, members: readonly string[]): boolean {
  return members.some((id) => hotToColdMark in (cib.primitives.get(id)?.meta ?? {}));
}

/** Returns the node that runs both the addresses and the service, or undefined if there is none. */
export function hotStandbyActiveNode({ status }: Observation, group: StandbyMembers): string | undefined {
  const node = findCommonStartedNode(status, hotStandbyAddresses(group));
  return node !== undefined && nodesRunningService(status, group.members.at(-1) ?? "").includes(node)
    ? node
    : undefined;
}

/**
 * Stops the members, and then deletes the clones and the constraints. The members stay in the CIB.
 *
 * @param staying the members to start again as standalone resources
 */
export async function deleteHotStandby(
  session: ClusterSession,
  id: string,
  group: StandbyMembers,
  staying: readonly string[],
): Promise<void> {
  const { members } = group;
  const { cib } = await observeRecent(session);
  const { clone } = hotStandbyParts({ members }, cib);
  if (!clone) return;
  warnAboutDissolvedClones(session, cib, group);
  const existingMembers = (current: Cib) => members.filter((member) => current.primitives.has(member));
  await withStoppedResourcesInError(session, existingMembers(cib), async () => {
    await stopResources(session, id, existingMembers);
    await transact(session, `delete ${id}`, ({ cib: current }) =>
      hotStandbyParts({ members }, current).clone
        ? [
            ...planHotStandbyTeardown(current, group, isOwnOn(session.program, clone.content)).commands,
            // Start them in the same transaction: if the run is interrupted after it, no later run would start them.
            ...releaseHeldStoppedCommands(
              staying.filter((member) => hasStagedMark(current.primitives.get(member) ?? { meta: {} })),
            ),
          ]
        : [],
    );
  });
}
