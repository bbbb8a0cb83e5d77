/**
 * Determines which members outlive their group. Pulumi deletes a group before its members, and does not tell the
 * provider whether it will delete the members too.
 */
import type { Survivors } from "../../engine/changes/marks/abandonedGroup";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { keptResourcesOf } from "../../engine/lifecycle/keptResources";

const memberTypeNames = ["floatingIp", "systemdResource", "primitive"];

/**
 * Returns the members that are known to stay after the group is deleted, and those that may stay. A member counts as
 * deleted only if the run covers all resources, the program no longer declares it in the group, Pulumi does not
 * retain it, and no other stack owns it.
 *
 * @param group the state of the group that is deleted
 */
export function findSurvivors(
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
