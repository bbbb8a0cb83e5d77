/** Converts the inputs of a ResourceGroup to the declarations that the planner compares. */
import { isAbandoned } from "../../operations/marks/abandonedGroup";
import type { Cib } from "../../model/cib";
import type { DeclaredGroup } from "../../plan/group";
import { hotStandbyParts } from "../../plan/hotStandby";
import { asStrings } from "../../lifecycle/schema";
import type { ClusterSession } from "../../session/clusterSession";
import { heldElsewhere, withClone } from "../../manifest/queries";
import type { Inputs } from "./schema";

export function toDeclaredGroup(inputs: Inputs): DeclaredGroup {
  return {
    id: inputs.resourceId,
    members: inputs.members,
    meta: asStrings(inputs.meta),
    ...(inputs.requires ? { requires: inputs.requires } : {}),
    ...(inputs.everyNode && inputs.standby !== "hot" ? { everyNode: inputs.everyNode } : {}),
    ...(inputs.networkMembers && inputs.standby === "hot" ? { networkMembers: inputs.networkMembers } : {}),
    ...(inputs.standby === "hot" ? { standby: inputs.standby } : {}),
  };
}

/** Returns the declared group, with its clone and the members that are still in another group of the program. */
export function desiredGroup(session: ClusterSession, cib: Cib, inputs: Inputs): DeclaredGroup {
  const { resourceId: id, members } = inputs;
  return {
    ...withClone(session.program, cib, id, toDeclaredGroup(inputs)),
    expected: heldElsewhere(session.program, cib, { id, members }),
  };
}

/**
 * Returns an empty previous declaration if a new resource may take over and change an existing group: with `adopt:
 * "update"`, or if the group is abandoned, in which case it may have lost members. Otherwise returns undefined.
 */
export function adoptionBaseline(inputs: Inputs, cib: Cib) {
  const container = inputs.standby === "hot" ? hotStandbyParts(inputs, cib).clone : cib.groups.get(inputs.resourceId);
  return inputs.adopt === "update" || isAbandoned(container) ? { members: [], meta: {} } : undefined;
}
