/** Computes the timeout of a wait from the operation timeouts in the CIB. */
import { clonedPrimitives, withLaterGroupMembers, type Cib } from "../../pacemaker/model/cib";
import { parseDuration } from "../../pacemaker/model/values";
import { scaleLimit, type TimeoutScale } from "../../common/timeoutFactor";
import { resourceAndAncestors, parsePlacement, type Placement } from "../../pacemaker/model/placement";
import { descendants } from "../../pacemaker/model/xml";

/**
 * The time per operation that the base timeouts of the waits already include. It is the timeout that pcs gives a
 * systemd resource.
 */
const standardTimeoutSeconds = 100;

/**
 * Returns the timeout of a wait, in seconds. It is `baseSeconds`, extended if the resources, or the dependents that
 * must stop first, have long operation timeouts. For example, a database in recovery must not be reported as failing to
 * start. `timeoutFactor` scales only `baseSeconds`.
 *
 * @param operations the names of the operations that may run during the wait, such as "start"
 */
export function waitTimeoutSeconds(
  scale: TimeoutScale,
  cib: Cib,
  resources: readonly string[],
  baseSeconds: number,
  operations: readonly string[],
): number {
  const timeouts = findOperationTimeouts(cib, resources, operations);
  const dependentTimeouts = findOperationTimeouts(cib, findDependentsToStop(cib, resources), ["stop"]);
  // Operations run one after another, so their sum can exceed the base timeout even if none of them is long.
  return (
    Math.max(scaleLimit(scale, baseSeconds) + sumExcessSeconds(timeouts), sumOf(timeouts)) +
    sumExcessSeconds(dependentTimeouts)
  );
}

const sumOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0);

/** Returns the total number of seconds by which the timeouts exceed `standardTimeoutSeconds`. */
const sumExcessSeconds = (timeouts: readonly number[]): number =>
  sumOf(timeouts.map((timeout) => Math.max(0, timeout - standardTimeoutSeconds)));

/** Returns the configured timeouts of the named operations of the resources, in seconds. */
const findOperationTimeouts = (
  { primitives }: Cib,
  resources: readonly string[],
  operations: readonly string[],
): number[] =>
  resources
    .flatMap((id) => primitives.get(id)?.operations ?? [])
    .filter(({ name }) => operations.includes(name))
    .map(({ attributes }) => (parseDuration(attributes.timeout ?? "") ?? 0) / 1000);

/**
 * Returns the resources that must stop before these can: later group members and the `then` resources of order
 * constraints, transitively.
 */
function findDependentsToStop(cib: Cib, resources: readonly string[]): string[] {
  const visited = new Set(resources);
  // This finds related resources transitively: the loop also visits the ids that it adds to the Set.
  for (const id of visited) {
    const { group, parent } = cib.primitives.get(id) ?? {};
    const selfAndParentIds = [id, group, parent?.id];
    const orderedAfter = cib.constraints.flatMap(({ kind, attributes }) => {
      const { first, then = "" } = attributes;
      return kind === "order" && first !== undefined && selfAndParentIds.includes(first)
        ? clonedPrimitives(cib, cib.clones.get(then)?.content ?? then)
        : [];
    });
    for (const dependent of [...withLaterGroupMembers(cib, id), ...orderedAfter]) visited.add(dependent);
  }
  return [...visited].filter((id) => !resources.includes(id));
}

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
