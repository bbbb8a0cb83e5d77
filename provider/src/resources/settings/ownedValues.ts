/** Decides which original value a setting has, also when it moves between two resources or two stacks. */
import { ownerOf } from "../../pacemaker/marks/owner";
import type { Cib } from "../../pacemaker/model/cib";
import { isSecretOption } from "../../pacemaker/model/secrets";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { Values } from "../../pacemaker/model/values";

/**
 * Leaves out the settings that have an owner mark. A stack has created them, so the value that a resource finds is not
 * an original one. Restoring it would keep the setting after its owner's delete, or bring it back.
 */
export function withoutMarked(cib: Cib, originals: Values, markOf: (name: string) => string): Values {
  return Object.fromEntries(Object.entries(originals).filter(([name]) => ownerOf(cib, markOf(name)) === undefined));
}

/**
 * Records the original value of a setting for the resource that claims it now. If that resource was created first, as
 * after a rename in the program, it has stored the previous owner's value as the original. A warning is logged then.
 */
export function transferOriginalValue(
  session: ClusterSession,
  previousOwner: string,
  claim: string,
  original: string | undefined,
): void {
  const mismatch = session.journal.originalValues.transfer(claim, original);
  const show = (value: string | undefined): string =>
    value === undefined ? "not set" : isSecretOption(claim, value) ? "a secret" : value;
  if (mismatch)
    session.reporter.warn(
      previousOwner,
      `${claim} was ${show(original)} before this program set it, but the resource that now declares it was created too early to ` +
        `record that: a destroy will leave it unchanged (${show(mismatch.assumed)}). Restore it by hand after a destroy. To avoid this, ` +
        `use an alias when you rename a resource.`,
    );
}

/**
 * Returns the values that the settings had before the program set them. A value that a previous owner has passed on
 * takes precedence. Any other value is recorded as assumed, so that a later transfer can detect a mismatch.
 *
 * @param observed the original values as this resource read them from the CIB
 */
export function resolveOriginalValues(
  session: ClusterSession,
  names: readonly string[],
  observed: Values,
  claimOf: (name: string) => string,
): Record<string, string> {
  return Object.fromEntries(
    names.flatMap((name) => {
      const value = session.journal.originalValues.resolve(claimOf(name), observed[name]);
      return value === undefined ? [] : [[name, value] as const];
    }),
  );
}
