/** Follows a declared unit to the one that Pacemaker runs. See docs/decisions/0004-the-wrapper-is-followed-when-asked.md. */
import { shortUnitName, wrappedInstances, type Unit } from "../model/unit";
import type { ClusterNode } from "../nodes/clusterNode";
import { inspectUnit, inspectUnitOrAlias } from "./inspect";

/** The result of resolving the declared unit on one node. */
export interface NodeUnit {
  readonly clusterNode: ClusterNode;
  /** The unit that the program declares. */
  readonly declaredUnit: Unit;
  /** The instances that the declared unit starts, if it is a wrapper and `followWrapper` is set. */
  readonly instances: readonly string[];
  /** The unit that Pacemaker will run. */
  readonly unit: Unit;
}

export async function resolveUnit(
  clusterNode: ClusterNode,
  declared: string,
  followWrapper: boolean,
): Promise<NodeUnit> {
  const declaredUnit = await inspectUnitOrAlias(clusterNode, declared);
  const instances = followWrapper ? wrappedInstances(declaredUnit) : [];
  const unit = instances.length === 1 ? await inspectUnit(clusterNode, instances[0]!) : declaredUnit;
  return { clusterNode, declaredUnit, unit, instances };
}

/**
 * An upgrade can turn a wrapper into the real unit, one node at a time. The instance that Pacemaker runs stays the unit
 * on all nodes for as long as one of them may need it.
 *
 * @param agent the resource's agent in the CIB
 */
export async function keepRegisteredInstance(
  nodeUnits: readonly NodeUnit[],
  agent: string | undefined,
  hasUnreachableNodes: boolean,
): Promise<readonly NodeUnit[]> {
  const registered = shortUnitName(agent?.replace(/^systemd:/, "") ?? "");
  const isNeeded = hasUnreachableNodes || nodeUnits.some(({ unit }) => unit.name === registered);
  return Promise.all(
    nodeUnits.map(async (one) =>
      isNeeded && hasReplaced(one.unit, registered)
        ? { ...one, unit: await inspectUnit(one.clusterNode, registered) }
        : one,
    ),
  );
}

/** Whether a unit that was the wrapper of this instance now runs the service itself. */
export function hasReplaced({ name, loadState, isWrapper }: Unit, instance: string): boolean {
  return instance.startsWith(`${name}@`) && loadState === "loaded" && !isWrapper;
}
