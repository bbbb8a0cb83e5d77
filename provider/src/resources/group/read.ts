/** Refreshes the state of a ResourceGroup. */
import { groupedMembers, hotStandbyAddresses } from "../../pacemaker/model/hotStandby";
import { observeShared } from "../../pacemaker/cib/cibReader";
import { recheckEndpoints } from "../../engine/waits/serviceCheck";
import { findActiveNode } from "../../engine/waits/activeNode";
import { findCommonStartedNode } from "../../engine/waits/start";
import { hasStagedMark } from "../../pacemaker/marks/staged";
import { stagedMark } from "../../pacemaker/model/markNames";
import { hotStandbyParts } from "../../pacemaker/plan/hotStandby";
import { isHotToColdUnfinished, hotStandbyActiveNode, detectStandbyMode, reportStandbyDrift } from "./hotStandby";
import { readAttributes } from "../../pacemaker/plan/primitive";
import type { ReadRequest } from "../../engine/lifecycle/resourceType";
import { addressOf } from "./addresses";
import { toDeclaredGroup } from "./plan";
import { reportEveryNodeDrift, withEveryNodeMembers } from "./everyNode";
import { findStoppedFormerMembers } from "./formerMembers";
import type { State } from "./schema";

export async function readGroup({ session, state, isInputsOnly }: ReadRequest<State>): Promise<State | undefined> {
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
