/** Finds the other units that are affected when a service's unit and its wrappers are stopped and disabled. */
import { refusedChange } from "../../common/errors";
import { fullUnitName, wrappedInstances, type Unit } from "../model/unit";
import type { Warn } from "../../common/reporter";
import type { ClusterNode } from "../nodes/clusterNode";
import { inspectUnit } from "./inspect";

/** The service's unit or one of its wrappers, with the effects that stopping and disabling it has on other units. */
export interface StarterUnit extends Unit {
  /** The active units that systemd stops when this unit is stopped. */
  readonly ends: readonly string[];
  /** The units that would no longer start at boot if this unit were disabled. */
  readonly strands: readonly string[];
  /** Whether this unit is left running, because stopping it would stop other units. */
  readonly staysUp?: boolean;
}

/**
 * Returns the unit with the other units that are affected if it is stopped and disabled on a node.
 *
 * @param ownUnits the names of the units that are stopped anyway: the service and its wrapper
 * @param managed the names of the units that other cluster resources start
 */
export async function withAffectedUnits(
  clusterNode: ClusterNode,
  unit: Unit,
  ownUnits: ReadonlySet<string>,
  managed: Iterable<string>,
): Promise<StarterUnit> {
  const [ends, strands] = await Promise.all([
    unit.isActive ? findUnitsStoppedWith(clusterNode, unit, ownUnits) : [],
    unit.isEnabled ? findOrphanedInstances(clusterNode, unit, new Set([...ownUnits, ...managed])) : [],
  ]);
  return { ...unit, ends, strands };
}

/** Matches the unit types that are not reported as affected, because they run no process of their own. */
export const passiveUnitPattern = /\.(target|slice|scope|device)$/;

/**
 * Whether the second unit exists only for `unit` and starts again with it, as nfs-mountd does with nfs-server. An
 * instance is not a helper, but a service of its own. A wrapper has no helpers, because starting one of its instances
 * does not start the wrapper's other dependencies.
 */
const isHelperOf = (unit: Unit, { names, startedBy }: Unit): boolean =>
  wrappedInstances(unit).length === 0 &&
  startedBy.length > 0 &&
  startedBy.every((name) => unit.names.includes(name)) &&
  !names.some((name) => name.startsWith(`${unit.name}@`));

/**
 * Returns the active units that systemd stops together with `unit`, directly or transitively. The unit's helpers and
 * the socket, timer and path units that trigger it are omitted.
 */
export async function findUnitsStoppedWith(
  clusterNode: ClusterNode,
  unit: Unit,
  ownUnits: ReadonlySet<string>,
): Promise<string[]> {
  const visited = new Set([...unit.names, ...unit.triggeredBy, ...ownUnits]);
  const stoppedUnits: string[] = [];
  const visit = async ({ stops }: Unit): Promise<void> => {
    const next = stops.filter((name) => !visited.has(name));
    for (const name of next) visited.add(name);
    await Promise.all(
      next.map(async (name) => {
        const dependent = await inspectUnit(clusterNode, name);
        if (!dependent.isActive) return;
        if (!passiveUnitPattern.test(name) && !isHelperOf(unit, dependent)) stoppedUnits.push(name);
        await visit(dependent);
      }),
    );
  };
  await visit(unit);
  return stoppedUnits.sort();
}

/** Returns the instances that only this wrapper starts, except those in `excluded`. */
async function findOrphanedInstances(
  clusterNode: ClusterNode,
  wrapper: Unit,
  excluded: ReadonlySet<string>,
): Promise<string[]> {
  const others = wrappedInstances(wrapper)
    .map(fullUnitName)
    .filter((name) => !excluded.has(name));
  const instances = await Promise.all(others.map((name) => inspectUnit(clusterNode, name)));
  return instances
    .filter(({ loadState }) => loadState === "loaded")
    .filter(({ startedBy }) => startedBy.every((name) => wrapper.names.includes(name)))
    .map(({ names }) => names[0]!)
    .sort();
}

/** The units that start the service on one node, with their effects on other units. */
export interface NodeStarterUnits {
  readonly clusterNode: ClusterNode;
  readonly starters: readonly StarterUnit[];
}

/**
 * Returns the starter units by node. A wrapper whose stop would also stop other units is marked `staysUp`, with a
 * warning.
 *
 * @param stopsOn whether the unit will be stopped on the given node if it is running
 * @param managerOf returns the id of the cluster resource that manages a unit, given the unit's full name
 * @throws PacemakerError (conflict) if stopping the unit itself would stop other units, or if disabling a wrapper would
 *   keep other instances from starting at boot. The message includes a remedy.
 */
export function protectDependentUnits(
  resource: string,
  unit: string,
  startersByNode: readonly NodeStarterUnits[],
  stopsOn: (node: string) => boolean,
  tell: Warn,
  managerOf: (name: string) => string | undefined,
): Map<ClusterNode, readonly StarterUnit[]> {
  const bootConflict = summarizeAffected(startersByNode, (starter) => starter.name !== unit, "strands");
  if (bootConflict) {
    const { name, others, nodes } = bootConflict;
    throw refusedChange(
      `${resource}: ${name} must not start ${unit} at boot, but it is the only unit that starts ${others.join(", ")} there (${nodes.join(", ")}). ` +
        `Run "systemctl enable ${others.join(" ")}" and "systemctl disable ${name}" on those nodes first; these commands do not stop any service.`,
    );
  }
  const isStopped = (starter: StarterUnit, { node }: ClusterNode): boolean => starter.isActive && stopsOn(node);
  const stopConflict = summarizeAffected(
    startersByNode,
    (starter, clusterNode) => starter.name === unit && isStopped(starter, clusterNode),
    "ends",
  );
  if (stopConflict) {
    const ids = stopConflict.others.flatMap((name) => managerOf(name) ?? []);
    const unmanagedUnits = stopConflict.others.filter((name) => managerOf(name) === undefined);
    const remedies = [
      // A managed unit that is stopped with systemctl counts as failed, and Pacemaker restarts it. Disable its
      // resource.
      ...(ids.length > 0 ? [`"pcs resource disable ${ids.join(" ")}" until this is done`] : []),
      ...(unmanagedUnits.length > 0 ? [`"systemctl stop ${unmanagedUnits.join(" ")}"`] : []),
    ];
    throw refusedChange(
      `${resource}: only Pacemaker may start ${unit}, so it has to be stopped on ${stopConflict.nodes.join(", ")} first, but then ` +
        `systemd would also stop ${stopConflict.others.join(", ")} there. Stop the dependent units manually (${remedies.join(", ")}), or ` +
        `remove their dependency on ${unit}.`,
    );
  }
  const mustKeepRunning = (starter: StarterUnit, clusterNode: ClusterNode): boolean =>
    starter.name !== unit && starter.ends.length > 0 && isStopped(starter, clusterNode);
  const keptRunning = summarizeAffected(startersByNode, mustKeepRunning, "ends");
  if (keptRunning)
    tell(
      resource,
      `${keptRunning.name} is left running on ${keptRunning.nodes.join(", ")}: ${keptRunning.others.join(", ")} would stop with it. ` +
        `A restart of ${keptRunning.name}, for example during an upgrade, starts ${unit} there outside the cluster's control.`,
    );
  return new Map(
    startersByNode.map(({ clusterNode, starters }) => [
      clusterNode,
      starters.map((starter) => (mustKeepRunning(starter, clusterNode) ? { ...starter, staysUp: true } : starter)),
    ]),
  );
}

/**
 * Summarizes one effect of the matching starters: the name of the first starter, and the affected nodes and units of
 * all of them. Returns undefined if no unit is affected.
 */
function summarizeAffected(
  startersByNode: readonly NodeStarterUnits[],
  matches: (starter: StarterUnit, clusterNode: ClusterNode) => boolean,
  effect: "ends" | "strands",
): { name: string; nodes: string[]; others: string[] } | undefined {
  const affected = startersByNode.flatMap(({ clusterNode, starters }) =>
    starters
      .filter((starter) => matches(starter, clusterNode))
      .filter((starter) => starter[effect].length > 0)
      .map((starter) => ({ clusterNode, starter })),
  );
  if (affected.length === 0) return undefined;
  const unique = (names: readonly string[]): string[] => [...new Set(names)].sort();
  return {
    name: affected[0]!.starter.name,
    nodes: unique(affected.map(({ clusterNode }) => clusterNode.node)),
    others: unique(affected.flatMap(({ starter }) => starter[effect])),
  };
}
