/** Computes the extra time that a wait needs if a location rule depends on a dampened node attribute. */
import type { Cib } from "../../pacemaker/model/cib";
import { parseDuration } from "../../pacemaker/model/values";
import { resourceAndAncestors, parsePlacement, type Placement } from "../../pacemaker/model/placement";
import { descendants } from "../../pacemaker/model/xml";

/**
 * The resource agents that measure connectivity and store the result in a node attribute, for use in location rules.
 */
const connectivityAgentPattern = /^ocf:pacemaker:(ping|ifspeed)$/;

/** The default of the agents' `dampen` parameter. */
const defaultDampenMs = 5000;

/** The time allowed for the cluster to react after the attribute has been written. */
const reactionTimeMs = 3000;

/**
 * Returns how long an idle cluster may still start these resources, in milliseconds. An agent such as
 * ocf:pacemaker:ping writes its node attribute to the CIB only after its `dampen` delay. Returns 0 unless the cluster
 * has such an agent and a location rule that may apply to the resources tests a custom node attribute.
 */
export function attributeDampeningMs(cib: Cib, resources: readonly string[]): number {
  const delaysMs = cib.memo(findDampenDelays, cib.primitives);
  if (delaysMs.length === 0) return 0;
  const placement = cib.memo(parseCibPlacement, cib);
  const affectedIds = resources.flatMap((id) => [
    id,
    ...resourceAndAncestors(placement, id).map((ancestor) => ancestor.id),
  ]);
  const hasAttributeRule = placement.constraints.some(
    (constraint) =>
      constraint.name === "rsc_location" &&
      (constraint.attributes.rsc === undefined || affectedIds.includes(constraint.attributes.rsc)) &&
      [...descendants(constraint)].some(
        ({ name, attributes: { attribute = "#" } }) => name === "expression" && !attribute.startsWith("#"),
      ),
  );
  return hasAttributeRule ? Math.max(...delaysMs) + reactionTimeMs : 0;
}

/** Returns the `dampen` delay of each ping and ifspeed resource, in milliseconds. */
function findDampenDelays(primitives: Cib["primitives"]): number[] {
  return [...primitives.values()]
    .filter(({ agent }) => connectivityAgentPattern.test(agent))
    .map(({ options }) => parseDuration(options.dampen ?? "") ?? defaultDampenMs);
}

const parseCibPlacement = ({ text }: Cib): Placement => parsePlacement(text);
