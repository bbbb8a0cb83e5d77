/** Finds the systemd units that the cluster's resources manage, and resources that manage the same service. */
import type { Cib } from "../model/cib";
import { listUnitManagers, findManagersOfUnits } from "../model/managers";
import type { ClusterNode } from "../nodes/clusterNode";
import type { NodeClient } from "../nodes/nodeSet";
import { resolveUnitNames } from "./inspect";
import { PacemakerError, refusedChange } from "../../common/errors";
import type { Warn } from "../../common/reporter";
import { shortUnitName } from "../model/unit";

/** A read-only view of a set of unit names, which avoids copying the set for each resource. */
export interface UnitNames extends Iterable<string> {
  has(name: string): boolean;
}

type Alias = readonly [name: string, real: string];

interface UnitIndex {
  /** By unit name, as written in the CIB: the ids of the resources that manage the unit. */
  readonly managers: ReadonlyMap<string, readonly string[]>;
  /** By cluster and list of nodes: the unit names in the CIB that are aliases, each with its primary name. */
  readonly aliases: Map<string, Promise<Alias[]>>;
}

/**
 * Finds the units that resources other than this one manage.
 *
 * @param own the names of this resource's units
 * @returns `managed`, the other resources' units by both their CIB names and their primary names; and `names`, which is
 *   `own` plus the names in the CIB that are aliases of those units
 */
export async function findUnitsOfOtherResources(
  session: NodeClient,
  cib: Pick<Cib, "primitives" | "memo">,
  clusterNodes: readonly ClusterNode[],
  resource: string,
  own: ReadonlySet<string>,
): Promise<{ names: Set<string>; managed: UnitNames }> {
  const index = cib.memo(indexUnits, cib.primitives);
  const isManagedByOther = (unit: string): boolean => index.managers.get(unit)?.some((id) => id !== resource) === true;
  const mayBeAlias = (unit: string): boolean => isManagedByOther(unit) && !own.has(unit);
  const names = new Set(own);
  const primaryNames = new Set<string>();
  if (some(index.managers.keys(), mayBeAlias))
    for (const [name, primaryName] of await resolveAliases(session, clusterNodes, index)) {
      if (!mayBeAlias(name)) continue;
      primaryNames.add(primaryName);
      if (names.has(primaryName)) names.add(name);
    }
  return {
    names,
    managed: {
      has: (name) => isManagedByOther(name) || primaryNames.has(name),
      *[Symbol.iterator]() {
        yield* [...index.managers.keys()].filter(isManagedByOther);
        yield* primaryNames;
      },
    },
  };
}

function some(units: Iterable<string>, test: (unit: string) => boolean): boolean {
  for (const unit of units) if (test(unit)) return true;
  return false;
}

function indexUnits(primitives: Cib["primitives"]): UnitIndex {
  const managers = new Map<string, string[]>();
  for (const { id, kind, units } of listUnitManagers({ primitives }, ""))
    for (const unit of kind === "unit" ? units : []) managers.set(unit, [...(managers.get(unit) ?? []), id]);
  return { managers, aliases: new Map() };
}

/** Resolves the aliases among the managed units. The result is cached per CIB, unless the query fails. */
function resolveAliases(
  session: NodeClient,
  clusterNodes: readonly ClusterNode[],
  { managers, aliases }: UnitIndex,
): Promise<Alias[]> {
  const key = JSON.stringify([session.nodes.key, clusterNodes.map(({ node }) => node)]);
  const cached = aliases.get(key);
  if (cached) return cached;
  const query = Promise.all(
    clusterNodes.map((clusterNode) => resolveUnitNames(session, clusterNode, [...managers.keys()])),
  ).then((namesByNode) =>
    namesByNode
      .flatMap((primaryNames) => [...primaryNames])
      .flatMap(([name, primaryName]): Alias[] =>
        primaryName === undefined || primaryName === name ? [] : [[name, primaryName]],
      ),
  );
  aliases.set(key, query);
  query.catch(() => aliases.delete(key));
  return query;
}

/** A unit, and the full names (with suffix) of all units that start and stop with it. */
export interface KnownUnit {
  readonly unit: string;
  readonly names: ReadonlySet<string>;
}

/**
 * Throws if another resource already manages the unit. With two managers, one resource would stop the service that the
 * other is meant to keep running.
 *
 * @throws PacemakerError (conflict) with the id of the other resource
 */
export function assertNoSecondManager(
  cib: Pick<Cib, "primitives" | "memo">,
  id: string,
  { unit, names }: KnownUnit,
): void {
  const other = findManagersOfUnits(cib, names).find((manager) => manager.kind !== "perhaps" && manager.id !== id);
  if (!other) return;
  if (other.kind === "daemon")
    throw refusedChange(
      `${id}: the cluster's resource ${other.id} (${other.agent}) already runs the same service as ${unit}, without using the systemd unit. ` +
        `To have ${id} run it, remove ${other.id} first ("pcs resource delete ${other.id}": the service is down until ${id} ` +
        `starts it).`,
    );
  const otherUnit = shortUnitName(other.units[0]!);
  const isSame = otherUnit === unit;
  throw new PacemakerError(
    "conflict",
    `${id}: the cluster's resource ${other.id} already manages ${other.agent}. ` +
      (isSame ? "" : `That unit is an alias of ${unit}, or stops and starts it. `) +
      (other.parent
        ? `It is in the clone ${other.parent.id}: let the clone manage the service, or remove the clone first. `
        : other.agent.startsWith("systemd:")
          ? `Set resourceId to "${other.id}"${isSame ? "" : ` and adopt to "update"`} to adopt it, or remove it first. If you renamed this resource in the program, keep its id (idPrefix for an SmtpStack) and list the old name in aliases. `
          : `Remove it first ("pcs resource delete ${other.id}" stops the service). `) +
      `Nothing was changed.`,
  );
}

/** Warns of resources that may run the same program. Only the user can tell whether they really conflict. */
export function warnOfLikelyManagers(
  cib: Pick<Cib, "primitives" | "memo">,
  id: string,
  { unit, names }: KnownUnit,
  tell: Warn,
): void {
  for (const other of findManagersOfUnits(cib, names))
    if (other.kind === "perhaps" && other.id !== id)
      tell(
        id,
        `the cluster's resource ${other.id} (${other.agent}) may run the same service as ${unit}. If so, each would stop the ` +
          `other's service: remove one of the two, unless they have separate configurations, addresses and data.`,
      );
}
