/** How the inputs of constraints are called in the cluster's configuration. */
import type { Constraint } from "../../model/cib";
import type { DeclaredConstraint } from "../../plan/constraint";

type Inputs = Readonly<Record<string, unknown>>;

interface ConstraintInputNames {
  /** By input: the attribute of Pacemaker's that it stands for. */
  readonly attributes: Readonly<Record<string, string>>;
  /** Of those, the ones that stand in the rule where there is one. */
  readonly ofRule?: readonly string[];
}

export const constraintInputs: Readonly<
  Record<Constraint["kind"], ConstraintInputNames>
> = {
  location: {
    attributes: {
      resource: "rsc",
      node: "node",
      score: "score",
      scoreAttribute: "score-attribute",
      role: "role",
      resourceDiscovery: "resource-discovery",
    },
    ofRule: ["score", "scoreAttribute", "role"],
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
  ticket: {
    attributes: {
      ticket: "ticket",
      resource: "rsc",
      role: "rsc-role",
      lossPolicy: "loss-policy",
    },
  },
};

/** The same of the sets of any of them. */
export const setInputs: Readonly<Record<string, string>> = {
  sequential: "sequential",
  requireAll: "require-all",
  action: "action",
  role: "role",
};

/** The constraint that the inputs declare. */
export function declaredConstraint(
  kind: Constraint["kind"],
  inputs: Inputs,
): DeclaredConstraint {
  const { attributes, ofRule = [] } = constraintInputs[kind];
  const all = valuesOf(inputs, attributes);
  const names = ofRule.map((name) => attributes[name]!);
  const inRule = (isIn: boolean) =>
    Object.fromEntries(
      Object.entries(all).filter(([name]) => names.includes(name) === isIn),
    );
  const { resourceId, rule, sets } = inputs as {
    resourceId: string;
    rule?: string;
    sets?: readonly (Inputs & { resources: readonly string[] })[];
  };
  return {
    kind,
    id: resourceId,
    attributes: rule === undefined ? all : inRule(false),
    ...(rule === undefined
      ? {}
      : { rule: { text: rule, attributes: inRule(true) } }),
    ...(sets
      ? {
          sets: sets.map((set) => ({
            resources: set.resources,
            attributes: valuesOf(set, setInputs),
          })),
        }
      : {}),
  };
}

function valuesOf(
  inputs: Inputs,
  attributes: Readonly<Record<string, string>>,
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(attributes).flatMap(([input, name]) =>
      inputs[input] === undefined ? [] : [[name, String(inputs[input])]],
    ),
  );
}
