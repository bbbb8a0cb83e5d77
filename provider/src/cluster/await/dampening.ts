import type { Cib } from "../../model/cib";
import { parseDuration } from "../../model/duration";
import {
  resourceAndAncestors,
  parsePlacement,
  type Placement,
} from "../../model/placement";
import { descendants } from "../../model/xml";

/** Agents that write what they find as an attribute of their node, which others' rules look at. */
const lookouts = /^ocf:pacemaker:(ping|ifspeed)$/;

/** What the agents wait by themselves, in milliseconds. */
const usualDampening = 5000;

/** From the attribute to what the cluster makes of it, in milliseconds. */
const afterwards = 3000;

/**
 * How long a cluster with nothing to do may still start these resources, in milliseconds: where a rule asks for what ocf:pacemaker:ping
 * finds, Pacemaker is told of that only after the agent's `dampen`.
 */
export function dampeningFor(cib: Cib, resources: readonly string[]): number {
  const waits = cib.memo(dampeningTimes, cib.primitives);
  if (waits.length === 0) return 0;
  const placement = cib.memo(placementOf, cib);
  const subjects = resources.flatMap((id) => [
    id,
    ...resourceAndAncestors(placement, id).map((one) => one.id),
  ]);
  const isAsked = placement.constraints.some(
    (constraint) =>
      constraint.name === "rsc_location" &&
      (constraint.attributes.rsc === undefined ||
        subjects.includes(constraint.attributes.rsc)) &&
      [...descendants(constraint)].some(
        ({ name, attributes: { attribute = "#" } }) =>
          name === "expression" && !attribute.startsWith("#"),
      ),
  );
  return isAsked ? Math.max(...waits) + afterwards : 0;
}

function dampeningTimes(primitives: Cib["primitives"]): number[] {
  return [...primitives.values()]
    .filter(({ agent }) => lookouts.test(agent))
    .map(
      ({ options }) => parseDuration(options.dampen ?? "") ?? usualDampening,
    );
}

const placementOf = ({ text }: Cib): Placement => parsePlacement(text);
