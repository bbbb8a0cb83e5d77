/** The units that the cluster's resources manage, with their real names on the nodes. */
import type { Cib } from "../../model/cib";
import { listUnitManagers } from "../../model/managers";
import { realNames } from "./inspect";
import type { Member } from "../nodes/nodeSet";
import type { ClusterSession } from "../../session/clusterSession";

/** A set of unit names that is not copied for each resource. */
export interface UnitNames extends Iterable<string> {
  has(name: string): boolean;
}

type Alias = readonly [name: string, real: string];

interface UnitIndex {
  /** By unit, as the configuration spells it: the ids of the resources that manage it. */
  readonly managers: ReadonlyMap<string, readonly string[]>;
  /** By cluster and nodes: the units that have another real name there. */
  readonly aliases: Map<string, Promise<Alias[]>>;
}

/**
 * Finds the units that resources other than this one manage.
 *
 * @param own the names of this resource's units
 * @returns `managed`, with the names in the configuration and the real ones; and `names`, which is `own` and those names in
 *   the configuration that are an alias of one of them
 */
export async function unitsOfOthers(
  session: ClusterSession,
  cib: Pick<Cib, "primitives" | "memo">,
  members: readonly Member[],
  resource: string,
  own: ReadonlySet<string>,
): Promise<{ names: Set<string>; managed: UnitNames }> {
  const index = cib.memo(indexUnits, cib.primitives);
  const isOfOther = (unit: string): boolean =>
    index.managers.get(unit)?.some((id) => id !== resource) === true;
  const mayBeAlias = (unit: string): boolean =>
    isOfOther(unit) && !own.has(unit);
  const names = new Set(own);
  const reals = new Set<string>();
  if (some(index.managers.keys(), mayBeAlias))
    for (const [name, real] of await aliasesOn(session, members, index)) {
      if (!mayBeAlias(name)) continue;
      reals.add(real);
      if (names.has(real)) names.add(name);
    }
  return {
    names,
    managed: {
      has: (name) => isOfOther(name) || reals.has(name),
      *[Symbol.iterator]() {
        yield* [...index.managers.keys()].filter(isOfOther);
        yield* reals;
      },
    },
  };
}

function some(
  units: Iterable<string>,
  test: (unit: string) => boolean,
): boolean {
  for (const unit of units) if (test(unit)) return true;
  return false;
}

function indexUnits(primitives: Cib["primitives"]): UnitIndex {
  const managers = new Map<string, string[]>();
  for (const { id, kind, units } of listUnitManagers({ primitives }, ""))
    for (const unit of kind === "unit" ? units : [])
      managers.set(unit, [...(managers.get(unit) ?? []), id]);
  return { managers, aliases: new Map() };
}

/** All resources that are checked against one CIB share the answer. A failure is not kept. */
function aliasesOn(
  session: ClusterSession,
  members: readonly Member[],
  { managers, aliases }: UnitIndex,
): Promise<Alias[]> {
  const key = JSON.stringify([
    session.nodes.key,
    members.map(({ node }) => node),
  ]);
  const known = aliases.get(key);
  if (known) return known;
  const asked = Promise.all(
    members.map((member) => realNames(session, member, [...managers.keys()])),
  ).then((all) =>
    all
      .flatMap((found) => [...found])
      .flatMap(([name, real]): Alias[] =>
        real === undefined || real === name ? [] : [[name, real]],
      ),
  );
  aliases.set(key, asked);
  asked.catch(() => aliases.delete(key));
  return asked;
}
