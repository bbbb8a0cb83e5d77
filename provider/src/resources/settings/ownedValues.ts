/** What one resource gives up in the run in which another one of the program declares it. */
import type { Cluster } from "../../cluster/nodes/nodeSet";
import { warn } from "../../common/reporter";

type Values = Readonly<Record<string, string>>;

/** By claim: what stood there before the first of them set it, undefined where nothing did. */
const given = new WeakMap<Cluster, Map<string, string | undefined>>();

/** By claim: what a resource has taken for what stood there before it, since nobody had left it anything. */
const assumed = new WeakMap<Cluster, Map<string, string | undefined>>();

/**
 * Notes what a resource leaves to the one that claims it now. Where that one was made before, as when a resource gets another name in
 * the program, its state has the first one's value for the earlier one: that is said.
 */
export function handOver(
  cluster: Cluster,
  from: string,
  claim: string,
  before: string | undefined,
): void {
  const all = given.get(cluster) ?? new Map<string, string | undefined>();
  given.set(cluster, all.set(claim, before));
  const late = assumed.get(cluster);
  if (!late?.has(claim)) return;
  const value = late.get(claim);
  late.delete(claim);
  if (value !== before)
    warn(
      from,
      `${claim} was ${before ?? "not set"} before this program set it, and the resource that declares it now was made too early to ` +
        `know: a destroy will leave it as it is (${value ?? "not set"}). Set it by hand then. An alias gives a resource ` +
        `another name without this.`,
    );
}

/**
 * What stood there before a resource's values were declared: of what it has from another one, what that one had found.
 *
 * @param found what the resource itself has found there
 */
export function beforeBoth(
  cluster: Cluster,
  names: readonly string[],
  found: Values,
  claimOf: (name: string) => string,
): Record<string, string> {
  const all = given.get(cluster);
  const late = assumed.get(cluster) ?? new Map<string, string | undefined>();
  assumed.set(cluster, late);
  return Object.fromEntries(
    names.flatMap((name) => {
      const claim = claimOf(name);
      const isGiven = all?.has(claim) === true;
      const value = isGiven ? all.get(claim) : found[name];
      if (!isGiven) late.set(claim, value);
      return value === undefined ? [] : [[name, value] as const];
    }),
  );
}
