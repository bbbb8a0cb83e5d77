/** The ResourceGroup resource type: members that run on the same node and start in order. */
import type { Properties } from "../../engine/manifest/inputs";
import { groupedMembers, hotStandbyAddresses, hotStandbyCloneId } from "../../pacemaker/model/hotStandby";
import { define } from "../../engine/lifecycle/define";
import { previewGroupChange, groupPreviewCommands } from "../../engine/preview/resourcePreview";
import {
  detectStandbyMode,
  isHotToColdUnfinished,
  hotStandbyActiveNode,
  reportStandbyDrift,
  finishHotToCold,
  awaitGroupInHotStandby,
} from "./hotStandby";
import { withoutColdStandby } from "../../engine/lifecycle/schema";
import { groupTraits } from "../../pacemaker/model/traits";
import { applyGroup } from "./apply";
import {
  desiredGroup,
  toDeclaredGroup,
  adoptionBaseline,
  withWaitingMembersInError,
  addressOf,
  assertGroupUnreferenced,
} from "./plan";
import { deleteGroup } from "./delete";
import { schema, type GroupState, type Inputs, type State } from "./schema";
import { observeShared, observeRecent } from "../../pacemaker/cib/cibReader";
import { previousIfSameObject, withoutReplaced } from "../../engine/lifecycle/replacements";
import type { ChangeRequest, ReadRequest, Request } from "../../engine/lifecycle/resourceType";
import { recheckEndpoints, checkAddresses, checkPorts } from "../../engine/waits/serviceCheck";
import { findActiveNode } from "../../engine/waits/activeNode";
import { findCommonStartedNode, waitForStart, type StartedResources } from "../../engine/waits/start";
import { hasStagedMark } from "../../pacemaker/marks/staged";
import { stagedMark } from "../../pacemaker/model/markNames";
import { hotStandbyParts } from "../../pacemaker/plan/hotStandby";
import { readAttributes } from "../../pacemaker/plan/primitive";
import { reportEveryNodeDrift, withEveryNodeMembers, awaitEveryNode } from "./everyNode";
import { findStoppedFormerMembers } from "./formerMembers";
import { waitForClone } from "../../engine/waits/clone";
import { completeTakeover } from "../../engine/changes/takeover";
import { ownClone } from "../../engine/manifest/queries";

// Waits until a ResourceGroup runs, and checks its addresses and ports.

function awaitGroupReady(request: Request<Inputs>): Promise<Partial<GroupState>> {
  return completeTakeover(request.session, request.inputs.resourceId, request.inputs.members, {
    check: (started) => checkMembers(request, started),
    awaitReady: () => awaitMembers(request),
  });
}

async function awaitMembers({ session, inputs }: Request<Inputs>): Promise<Partial<GroupState>> {
  const { resourceId, members, standby } = inputs;
  const { cib: initialCib } = await observeRecent(session);
  const clone = ownClone(session.program, initialCib.groups.get(resourceId));
  if (clone !== undefined) {
    await waitForClone(session, clone);
    return {};
  }
  if (!(await awaitEveryNode(session, toDeclaredGroup(inputs)))) return {};
  const started =
    standby === "hot"
      ? await awaitGroupInHotStandby(session, resourceId, inputs)
      : // In a program in another language, a Clone may take the group over during the wait. The Clone then waits for the instances itself.
        await waitForStart(session, resourceId, (currentCib) =>
          ownClone(session.program, currentCib.groups.get(resourceId)) === undefined ? groupedMembers(inputs) : [],
        );
  if (!started) return {};
  await finishHotToCold(session, started.cib, members);
  await checkMembers({ session, inputs }, started);
  return { activeNode: started.node };
}

async function checkMembers({ session, inputs }: Request<Inputs>, started: StartedResources): Promise<void> {
  const { node: activeNode, cib, status } = started;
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
  if (running.length === inputs.members.length) await session.service.address.verifyStarted(session, inputs, started);
}

// Refreshes the state of a ResourceGroup.

async function readGroup({ session, state, isInputsOnly }: ReadRequest<State>): Promise<State | undefined> {
  const observation = await observeShared(session);
  const { cib, status } = observation;
  const standby = detectStandbyMode(cib, state.resourceId, state.members);
  if (standby === undefined) return undefined;
  const isHot = standby === "hot";
  const group = cib.groups.get(state.resourceId);
  const node = isHot ? hotStandbyActiveNode(observation, state) : findCommonStartedNode(status, groupedMembers(state));
  const isHealthy =
    isInputsOnly ||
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
    (isHot ? reportStandbyDrift : reportEveryNodeDrift)(session, cib, toDeclaredGroup(state)) ||
    isHotToColdUnfinished(cib, state.members) ||
    // A member is still held stopped. The object that it waits for may no longer be declared, so the group needs an
    // update.
    (group?.members ?? []).some(
      (id) => state.members.includes(id) && hasStagedMark(cib.primitives.get(id) ?? { meta: {} }),
    );
  const passesVerify =
    isInputsOnly ||
    !isHealthy ||
    (await session.service.address.verifyOnRefresh(session, state, { node, cib, status }));
  return {
    ...state,
    standby: isHot ? standby : undefined,
    // A member that was added outside Pulumi is not drift. A member that still waits for the group to start it is
    // drift, and is left out of the list.
    members: (group ? withEveryNodeMembers(group.members, toDeclaredGroup(state)) : state.members)
      .filter(
        (id) =>
          state.members.includes(id) &&
          cib.primitives.has(id) &&
          cib.primitives.get(id)?.meta[stagedMark] !== state.resourceId,
      )
      .concat(leaving),
    meta: readAttributes((group ?? clone)?.meta ?? {}, state.meta),
    ...(isHealthy && passesVerify && !needsUpdate ? {} : { incomplete: true }),
    activeNode: findActiveNode(status, isHot ? hotStandbyAddresses(state) : (group?.members ?? [])),
  };
}

// Checks a new or changed ResourceGroup against the cluster, without changing anything.

async function preflightGroup({ session, inputs, previous }: ChangeRequest<Inputs, Inputs | undefined>): Promise<void> {
  const { cib, status } = await observeShared(session);
  const previousOfSameObject = previousIfSameObject(inputs, previous);
  assertGroupUnreferenced(session, cib, toDeclaredGroup(inputs));
  await session.service.group.checkChange(
    session,
    { cib, status },
    inputs,
    previousOfSameObject,
    previousOfSameObject?.members,
  );
  if (!previous && !cib.groups.has(inputs.resourceId)) await session.service.group.checkNew(session, inputs);
  withWaitingMembersInError(cib, inputs, () =>
    groupPreviewCommands(
      withoutReplaced(cib, inputs, previous),
      desiredGroup(session, cib, inputs),
      previousOfSameObject ? toDeclaredGroup(previousOfSameObject) : adoptionBaseline(inputs, cib),
    ),
  );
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
  markedId: ({ standby, members }) => (standby === "hot" ? hotStandbyCloneId(members.at(-1)!) : undefined),

  normalize: (inputs: Properties): Properties => withoutColdStandby(inputs),

  preflight: preflightGroup,

  apply: applyGroup,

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

  awaitReady: awaitGroupReady,

  placedResources: (inputs) => (inputs.standby === "hot" ? hotStandbyAddresses(inputs) : groupedMembers(inputs)),

  read: readGroup,

  delete: deleteGroup,
});
