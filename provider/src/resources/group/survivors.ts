/** Which members outlive their group. Pulumi deletes a group before its members, and does not say whether their deletes follow. */
import type { Survivors } from "../../operations/abandonedGroup";
import type { ClusterSession } from "../../session/clusterSession";
import { keptOf } from "../../lifecycle/keptResources";
import { declaredAs } from "../../manifest/queries";

const memberKinds = ["floatingIp", "systemdResource", "primitive"];

/**
 * A member counts as deleted only if the run is known to cover all resources, the program no longer declares the member, and Pulumi
 * does not retain it.
 *
 * @param group the state of the group that is deleted
 */
export function survivorsOf(
  session: ClusterSession,
  group: { readonly resourceId: string },
  members: readonly string[],
): Survivors {
  const kept = keptOf(group);
  const isPartial = session.pulumi.isTargeted();
  const isStillMember = (id: string): boolean =>
    memberKinds.some(
      (kind) =>
        (
          declaredAs(session.program, kind, id) as
            { group?: string } | undefined
        )?.group === group.resourceId,
    );
  const staying = members.filter(
    (id) =>
      isStillMember(id) ||
      kept.retained.includes(id) ||
      // A whole run fails before any delete if a resource is protected, so there the protection has been removed since.
      (isPartial && kept.protected.includes(id)),
  );
  return {
    staying,
    uncertain: isPartial ? members.filter((id) => !staying.includes(id)) : [],
  };
}
