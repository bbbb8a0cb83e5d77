/** Resolves a declared systemd unit on the nodes, and checks that Pacemaker can take it over safely. */
import { PacemakerError, refusedChange } from "../../common/errors";
import type { Cib } from "../model/cib";
import { managesAnyUnit, listUnitManagers } from "../model/managers";
import type { ClusterStatus } from "../model/status";
import { fullUnitName, wrappedInstances, shortUnitName, isService, type Unit } from "../model/unit";
import { ignoreWarning, type Warn } from "../../common/reporter";
import type { ClusterNode } from "../nodes/clusterNode";
import type { NodeClient } from "../nodes/nodeSet";
import { warnOfUnitSideEffects, warnOfOutsideStarts, warnOfPartOfUnits } from "./companions";
import { inspectUnit, keepRegisteredInstance, resolveUnit, type NodeUnit } from "./inspect";
import { findUnitsStoppedWith, protectDependentUnits, withAffectedUnits, type StarterUnit } from "./bootLinks";
import { findUnitsOfOtherResources, assertNoSecondManager, warnOfLikelyManagers, type UnitNames } from "./managedUnits";
import { findOnlineNodes } from "../nodes/online";
import { queryNodes } from "../nodes/onEach";

/** A declared systemd unit, as it was resolved on the cluster's nodes. */
export interface UnitOnNodes {
  /** The unit that Pacemaker will run, without ".service". */
  readonly unit: string;
  /** The primary name of the declared unit. It differs from `unit` if the declared unit is a wrapper. */
  readonly declared: string;
  /** The names of all units that start and stop with it: its own, its wrapper's and, for a wrapper, its instances'. */
  readonly names: ReadonlySet<string>;
  /** The offline nodes, on which the unit must still be stopped and disabled. */
  readonly pendingNodes: readonly string[];
  /** By node: the units that could start the service outside Pacemaker's control, including the unit itself. */
  readonly starters: ReadonlyMap<ClusterNode, readonly StarterUnit[]>;
}

/** The parts of an observation that the checks in this file need. */
interface ObservedCluster {
  readonly cib: Pick<Cib, "primitives" | "memo">;
  readonly status: ClusterStatus;
}

/**
 * Resolves the unit on every reachable node, and finds the other units that are affected by stopping and disabling it.
 *
 * @param followWrapper whether to resolve a wrapper unit to the instance that it starts
 * @param tell receives the warnings. Pass `ignoreWarning` to also skip the queries that only warnings need.
 * @throws PacemakerError if an online node is unreachable, the unit is missing on a node or differs between nodes,
 *   another resource manages it, or stopping it would stop other units.
 */
export async function findUnit(
  session: NodeClient,
  observation: ObservedCluster,
  resource: string,
  declared: string,
  followWrapper: boolean,
  tell: Warn = session.reporter.warn,
): Promise<UnitOnNodes> {
  const { clusterNodes, pendingNodes } = await findOnlineNodes(session, observation.status, resource, tell);
  const nodeUnits = await keepRegisteredInstance(
    await Promise.all(clusterNodes.map((clusterNode) => resolveUnit(clusterNode, declared, followWrapper))),
    followWrapper ? observation.cib.primitives.get(resource)?.agent : undefined,
    pendingNodes.length > 0,
  );
  assertUnitUsable(resource, declared, nodeUnits);
  const { declaredUnit: first, unit } = nodeUnits[0]!;
  if (first.name !== shortUnitName(declared))
    tell(
      resource,
      `its unit "${declared}" is an alias of ${first.name}.service, which is the unit that Pacemaker runs. An alias ` +
        `may not exist while the unit is disabled: consider setting unit to "${first.name}".`,
    );
  for (const { clusterNode, unit } of nodeUnits) {
    const targets = unit.startedBy.filter((name) => name.endsWith(".target"));
    if (unit.isStatic && targets.length > 0)
      tell(
        resource,
        `${unit.name} starts on ${clusterNode.node} at every boot, outside the cluster's control: ${targets.join(", ")} wants it, and it is static, so ` +
          `"systemctl disable" has no effect. ` +
          `Run "ln -s /dev/null /etc/systemd/system/${targets[0]}.wants/${fullUnitName(unit.name)}" there to prevent this.`,
      );
  }
  const startersByNode = await Promise.all(
    nodeUnits.map(async (nodeUnit) => ({
      clusterNode: nodeUnit.clusterNode,
      starters: await findStarterUnits(nodeUnit),
    })),
  );
  if (tell !== ignoreWarning) await warnOfOutsideStarts(resource, startersByNode, tell);
  const { names, managed } = await collectUnitNames(session, observation, resource, clusterNodes, [
    ...startersByNode.flatMap(({ starters }) => starters),
    ...nodeUnits.map((nodeUnit) => nodeUnit.unit),
  ]);
  const knownUnit = { unit: unit.name, names };
  await warnOfPartOfUnits(resource, nodeUnits, { ownUnits: names, managed }, tell);
  assertNoSecondManager(observation.cib, resource, knownUnit);
  warnOfLikelyManagers(observation.cib, resource, knownUnit, tell);
  await assertOldUnitStopsAlone(resource, unit.name, observation, clusterNodes, names);
  const [startersWithEffects] = await Promise.all([
    Promise.all(
      startersByNode.map(async ({ clusterNode, starters }) => ({
        clusterNode,
        starters: await Promise.all(starters.map((starter) => withAffectedUnits(clusterNode, starter, names, managed))),
      })),
    ),
    // Skip these queries if the caller discards the warnings.
    tell === ignoreWarning
      ? undefined
      : warnOfUnitSideEffects(
          resource,
          unit.name,
          startersByNode,
          {
            ownUnits: new Set([...names, ...presentUnit(observation.cib, resource)]),
            isAlreadyManaged: isManagedBy(observation.cib, resource, names),
          },
          tell,
        ),
  ]);
  return {
    ...knownUnit,
    declared: first.name,
    pendingNodes,
    starters: protectDependentUnits(
      resource,
      unit.name,
      startersWithEffects,
      createStopPredicate(resource, observation, names),
      tell,
      (name) =>
        listUnitManagers(observation.cib, resource).find(
          (manager) => manager.kind === "unit" && managesAnyUnit(manager, new Set([name])),
        )?.id,
    ),
  };
}

/** Throws if the declared unit wraps several instances, is not loaded on a node, or differs between the nodes. */
function assertUnitUsable(resource: string, declared: string, nodeUnits: readonly NodeUnit[]): void {
  const ambiguous = nodeUnits.find(({ instances }) => instances.length > 1);
  if (ambiguous)
    throw new PacemakerError(
      "cluster",
      `${resource}: "${declared}" on ${ambiguous.clusterNode.node} is an empty wrapper for several units: ` +
        `${ambiguous.instances.join(", ")}. It would count as running even if they failed, so set "unit" to the one ` +
        `that Pacemaker should run. Nothing was changed.`,
      ambiguous.clusterNode.host.address,
    );
  const missing = nodeUnits.filter(({ unit }) => unit.loadState !== "loaded");
  if (missing.length > 0)
    throw new PacemakerError(
      "cluster",
      `${resource}: there is no usable unit "${declared}" on ` +
        missing.map(({ clusterNode, unit }) => `${clusterNode.node} (LoadState=${unit.loadState})`).join(", ") +
        `. Install the service there ("systemctl status ${declared}" shows what systemd knows), or correct "unit". ` +
        `Nothing was changed.`,
      undefined,
      { isOfMissing: true },
    );
  const names = new Set(nodeUnits.map(({ unit }) => unit.name));
  if (names.size > 1)
    throw new PacemakerError(
      "cluster",
      `${resource}: "${declared}" does not resolve to the same unit on every node: ` +
        nodeUnits.map(({ clusterNode, unit }) => `${unit.name} on ${clusterNode.node}`).join(", ") +
        `. Install the same version everywhere, or set "unit". Nothing was changed.`,
    );
}

const isWrapperOf = (wrapper: Unit, { name }: Unit): boolean => wrappedInstances(wrapper).includes(name);

/** Returns the wrappers that start the unit, followed by the unit itself. */
export async function findStarterUnits({
  clusterNode,
  declaredUnit: first,
  unit,
}: Omit<NodeUnit, "instances">): Promise<Unit[]> {
  const candidates = await Promise.all(
    unit.startedBy
      .filter(isService)
      .map((name) => (first.names.includes(name) ? first : inspectUnit(clusterNode, name))),
  );
  // A service that does its own work and also starts the unit is not a wrapper, and must not be disabled.
  const wrappers = candidates.filter((candidate) => isWrapperOf(candidate, unit));
  // A former wrapper runs the service itself.
  return [...wrappers, ...(first.name !== unit.name && !first.isWrapper ? [first] : []), unit];
}

/** Returns the names of the units that start and stop with the service, and of those that other resources manage. */
async function collectUnitNames(
  session: NodeClient,
  { cib }: ObservedCluster,
  resource: string,
  clusterNodes: readonly ClusterNode[],
  units: readonly Unit[],
): Promise<{ names: Set<string>; managed: UnitNames }> {
  const names = new Set(units.flatMap((unit) => unit.names));
  for (const name of wrappedInstances(units.at(-1)!)) names.add(fullUnitName(name));
  return findUnitsOfOtherResources(session, cib, clusterNodes, resource, names);
}

/**
 * If the resource switches to a different unit, Pacemaker stops the old one. Throws if systemd would stop other units
 * together with it.
 */
async function assertOldUnitStopsAlone(
  resource: string,
  unit: string,
  { cib, status }: ObservedCluster,
  clusterNodes: readonly ClusterNode[],
  names: ReadonlySet<string>,
): Promise<void> {
  const { agent = "" } = cib.primitives.get(resource) ?? {};
  const [, oldUnit] = /^systemd:(.+)$/.exec(agent) ?? [];
  const runsOn = status.resources.get(resource)?.nodes ?? [];
  if (oldUnit === undefined || shortUnitName(oldUnit) === unit) return;
  const stoppedByNode = await Promise.all(
    clusterNodes
      .filter(({ node }) => runsOn.includes(node))
      .map(async (clusterNode) => ({
        node: clusterNode.node,
        others: await findUnitsStoppedWith(clusterNode, await inspectUnit(clusterNode, oldUnit), names),
      })),
  );
  const [conflict] = stoppedByNode.filter(({ others }) => others.length > 0);
  if (conflict)
    throw refusedChange(
      `${resource}: to run ${unit}, Pacemaker first stops ${oldUnit} on ${conflict.node}, and systemd would then also stop ` +
        `${conflict.others.join(", ")} there. Remove ${resource} and declare a resource for each of them, or stop the units that ` +
        `should no longer run ("systemctl stop ${conflict.others.join(" ")}").`,
    );
}

/** Returns the full name of the unit that the resource has in the CIB, if it has one. */
function presentUnit({ primitives }: ObservedCluster["cib"], resource: string): string[] {
  const [, unit] = /^systemd:(.+)$/.exec(primitives.get(resource)?.agent ?? "") ?? [];
  return unit === undefined ? [] : [fullUnitName(unit)];
}

/** Whether the resource already manages the unit or its wrapper. */
function isManagedBy(cib: ObservedCluster["cib"], resource: string, names: ReadonlySet<string>): boolean {
  return presentUnit(cib, resource).some((unit) => names.has(unit));
}

/**
 * Returns a predicate for the nodes on which a running unit or wrapper will be stopped. It is not stopped on a node
 * where Pacemaker runs it, nor anywhere if the resource is unmanaged or the cluster is in maintenance mode.
 */
function createStopPredicate(
  resource: string,
  { cib, status }: ObservedCluster,
  names: ReadonlySet<string>,
): (node: string) => boolean {
  const existsInCib = cib.primitives.has(resource);
  const { nodes = [], managed } = status.resources.get(resource) ?? {};
  const isUnmanaged = existsInCib && (status.maintenance || managed === false);
  const managesUnit = isManagedBy(cib, resource, names);
  return (node) => !isUnmanaged && !(managesUnit && nodes.includes(node));
}

/** Returns, by online node that has any, the enabled ones among the unit and its wrappers. */
export async function findEnabledUnits(
  session: NodeClient,
  { nodes }: ClusterStatus,
  name: string,
): Promise<Map<string, string[]>> {
  const online = nodes.filter((node) => node.online).map((node) => node.name);
  const byNode = await queryNodes(session, online, async (clusterNode) => {
    const unit = await inspectUnit(clusterNode, name);
    const starters = await findStarterUnits({ clusterNode, declaredUnit: unit, unit });
    return starters.filter(({ isEnabled }) => isEnabled).map((starter) => fullUnitName(starter.name));
  });
  return new Map([...byNode].filter(([, units]) => units.length > 0));
}
