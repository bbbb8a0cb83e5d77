/** What the planner compares a declared constraint against. */
import { isDeepStrictEqual } from "node:util";
import type { Cib, Constraint } from "../../pacemaker/model/cib";
import { deferredConstraints } from "../../pacemaker/marks/holds";
import {
  adoptedConstraintBaseline,
  type DeclaredConstraint,
  type PreviousConstraint,
} from "../../pacemaker/plan/constraint";
import { declaredConstraint } from "./inputs";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { ConstraintInputs } from "./schema";

/**
 * Returns the declaration that the planner compares against: the previous inputs, the baseline for adopting an existing
 * constraint, or undefined for a new constraint.
 */
export function baselineFor(
  kind: Constraint["kind"],
  inputs: ConstraintInputs,
  previous: ConstraintInputs | undefined,
  cib?: Cib,
): PreviousConstraint | undefined {
  if (previous) return declaredConstraint(kind, previous);
  // A constraint whose removal an earlier run deferred still belongs to the program.
  return inputs.adopt === "update" || (cib && deferredConstraints(cib).has(inputs.resourceId))
    ? adoptedConstraintBaseline
    : undefined;
}

/**
 * Returns a predicate that tells whether the program will change or delete the constraint with a given id. Such a
 * constraint is not a duplicate of `desired`, and Pulumi may process the two in any order.
 */
export function willChangePredicate(
  session: ClusterSession,
  desired: DeclaredConstraint,
  cib: Cib,
): (id: string) => boolean {
  const { kind } = desired;
  const deferred = deferredConstraints(cib);
  return (id: string): boolean => {
    const declaredInputs = session.program.declaredAs(`${kind}Constraint`, id);
    // A constraint without known inputs may be a real duplicate that Pulumi has not checked yet.
    return declaredInputs === undefined
      ? deferred.has(id)
      : !isDeepStrictEqual({ ...declaredConstraint(kind, declaredInputs), id: "" }, { ...desired, id: "" });
  };
}
