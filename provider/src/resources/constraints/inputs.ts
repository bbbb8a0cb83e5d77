/** Maps the inputs of constraints to their XML attributes in the CIB. */
import { isDeepStrictEqual } from "node:util";
import type { Constraint, Cib } from "../../pacemaker/model/cib";
import {
  adoptedConstraintBaseline,
  type DeclaredConstraint,
  type PreviousConstraint,
} from "../../pacemaker/plan/constraint";
import type { TraitInputs } from "../../pacemaker/model/traits";
import { deferredConstraints } from "../../pacemaker/marks/holds";
import type { ClusterSession } from "../../engine/session/clusterSession";
import type { ConstraintInputs } from "./schema";

interface ConstraintInputNames {
  /** By input name: the name of the XML attribute. */
  readonly attributes: Readonly<Record<string, string>>;
  /** The inputs whose attributes belong on the `rule` element, if the constraint has a rule. */
  readonly ruleInputs?: readonly string[];
}

export const constraintInputs: Readonly<Record<Constraint["kind"], ConstraintInputNames>> = {
  location: {
    attributes: {
      resource: "rsc",
      node: "node",
      score: "score",
      scoreAttribute: "score-attribute",
      role: "role",
      resourceDiscovery: "resource-discovery",
    },
    ruleInputs: ["score", "scoreAttribute", "role"],
  },
  colocation: {
    attributes: {
      resource: "rsc",
      withResource: "with-rsc",
      score: "score",
      resourceRole: "rsc-role",
      withResourceRole: "with-rsc-role",
    },
  },
  order: {
    attributes: {
      first: "first",
      then: "then",
      firstAction: "first-action",
      thenAction: "then-action",
      kind: "kind",
      symmetrical: "symmetrical",
    },
  },
  ticket: { attributes: { ticket: "ticket", resource: "rsc", role: "rsc-role", lossPolicy: "loss-policy" } },
};

/** By input name of a resource set: the name of the XML attribute on `resource_set`. */
export const setInputs: Readonly<Record<string, string>> = {
  sequential: "sequential",
  requireAll: "require-all",
  action: "action",
  role: "role",
};

/** Converts the inputs of a constraint to the form that the planner takes, with Pacemaker's attribute names. */
export function declaredConstraint(kind: Constraint["kind"], given: object): DeclaredConstraint {
  const inputs = given as TraitInputs;
  const { attributes, ruleInputs: ruleInputs = [] } = constraintInputs[kind];
  const allAttributes = toXmlAttributes(inputs, attributes);
  const ruleAttributeNames = ruleInputs.map((name) => attributes[name]!);
  const selectAttributes = (belongsToRule: boolean) =>
    Object.fromEntries(
      Object.entries(allAttributes).filter(([name]) => ruleAttributeNames.includes(name) === belongsToRule),
    );
  const { resourceId, rule, sets } = inputs as {
    resourceId: string;
    rule?: string;
    sets?: readonly (TraitInputs & { resources: readonly string[] })[];
  };
  return {
    kind,
    id: resourceId,
    attributes: rule === undefined ? allAttributes : selectAttributes(false),
    ...(rule === undefined ? {} : { rule: { text: rule, attributes: selectAttributes(true) } }),
    ...(sets
      ? { sets: sets.map((set) => ({ resources: set.resources, attributes: toXmlAttributes(set, setInputs) })) }
      : {}),
  };
}

/** Returns the inputs that are set, as strings keyed by their XML attribute names. */
function toXmlAttributes(inputs: TraitInputs, attributes: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(attributes).flatMap(([input, name]) =>
      inputs[input] === undefined ? [] : [[name, String(inputs[input])]],
    ),
  );
}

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
