/** Applies the `maxDisruption` of each resource to changes of other resources in the program. */
import { disruptions, type Disruption } from "../../../pacemaker/model/disruption";
import { exceedsLimit, type Effect } from "../effects";
import type { Cib } from "../../../pacemaker/model/cib";
import { effectiveDisruptionLimit, type DisruptionViolation } from "./error";
import type { ClusterSession } from "../../session/clusterSession";

/**
 * Returns the limits of all resources except the changed ones. A destroy has no limits, because it also deletes the
 * resources that declare them.
 */
export function limitsOfOtherResources(
  session: ClusterSession,
  changed: readonly string[],
): (readonly [id: string, most: Disruption])[] {
  const declaredLimits = session.program.disruptionLimits();
  if (declaredLimits.length === 0 || session.pulumi.isDestroy()) return [];
  return declaredLimits.flatMap(([id, declared]) => {
    const limit = effectiveDisruptionLimit(declared)!;
    return changed.includes(id) || limit === disruptions.at(-1) ? [] : [[id, limit] as const];
  });
}

/**
 * Returns the violations that the effects of a change cause for the limits of other resources.
 *
 * @param deletedIds the resources that the change deletes. Stopping these does not violate the limit of their group.
 */
export function findViolationsOfOthers(
  cib: Cib,
  limits: ReturnType<typeof limitsOfOtherResources>,
  effects: readonly Effect[],
  deletedIds: readonly string[],
): DisruptionViolation[] {
  return limits.flatMap(([id, limit]): DisruptionViolation[] => {
    const contentId = cib.clones.get(id)?.content ?? id;
    const coveredIds = [id, contentId, ...(cib.groups.get(contentId)?.members ?? [])];
    const isDisturbed = effects.some(
      (effect) =>
        coveredIds.includes(effect.resource) && !deletedIds.includes(effect.resource) && exceedsLimit(effect, limit),
    );
    return isDisturbed ? [{ ids: [id], limit, effects }] : [];
  });
}
