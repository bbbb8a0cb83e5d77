/** What one resource gives up in the run in which another one of the program declares it. */
import type { ClusterSession } from "../../session/clusterSession";

type Values = Readonly<Record<string, string>>;

/**
 * Notes what a resource leaves to the one that claims it now. Where that one was made before, as when a resource gets another name in
 * the program, its state has the first one's value for the earlier one: that is said.
 */
export function handOver(
  session: ClusterSession,
  from: string,
  claim: string,
  before: string | undefined,
): void {
  const { transferred, assumed: late } = session.journal.originalValues;
  transferred.set(claim, before);
  if (!late.has(claim)) return;
  const value = late.get(claim);
  late.delete(claim);
  if (value !== before)
    session.reporter.warn(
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
  session: ClusterSession,
  names: readonly string[],
  found: Values,
  claimOf: (name: string) => string,
): Record<string, string> {
  const { transferred: all, assumed: late } = session.journal.originalValues;
  return Object.fromEntries(
    names.flatMap((name) => {
      const claim = claimOf(name);
      const isGiven = all.has(claim);
      const value = isGiven ? all.get(claim) : found[name];
      if (!isGiven) late.set(claim, value);
      return value === undefined ? [] : [[name, value] as const];
    }),
  );
}
