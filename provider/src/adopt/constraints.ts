/** Constraints of the cluster, as the classes of this package declare them. */
import type { Cib, Constraint } from "../model/cib";
import { temporary } from "../model/constraints";
import { parseBoolean } from "../model/values";
import { spellRule } from "../model/ruleText";
import { child, children } from "../model/xml";
import {
  constraintDifferences,
  sameAttribute,
  usual,
  usualBeside,
  usualOfSet,
} from "../plan/constraint";
import {
  constraintInputs,
  declaredConstraint,
  setInputs,
} from "../resources/constraints/inputs";
import type { ProviderName } from "../sdk/providerText";
import { isDeclaration, type Found, type Inputs } from "./declaration";
import { fitted } from "./fit";
import { plainValue } from "./spelling";

type Values = Readonly<Record<string, string>>;

export function constraintsIn(cib: Cib): Found[] {
  return cib.constraints.map(constraintOf);
}

function constraintOf(constraint: Constraint): Found {
  const { kind, id, attributes, element } = constraint;
  const passing = temporary(constraint);
  // Declared, it would be made again once it is gone, and DRBD's would keep a healthy node from being promoted.
  if (passing)
    return {
      id,
      why:
        passing.end === undefined
          ? "is DRBD's, which takes it away itself once it has synchronized the data"
          : passing.by === "provider"
            ? `is a hold that a failed run has left ("pulumi up" on that stack ends it)`
            : `is an operator's move or ban ("${passing.end}" ends it)`,
    };
  const rule = child(element, "rule");
  const sets = children(element, "resource_set");
  if ("rsc-pattern" in attributes || (kind === "location" && sets.length > 0))
    return {
      id,
      why: "is for several resources at once, by a pattern or by sets, and a LocationConstraint is for one",
    };
  if (sets.some((set) => "id-ref" in set.attributes))
    return { id, why: "refers to a set of another constraint" };
  const names = constraintInputs[kind].attributes;
  const { score, ...given } = inputsOf(
    {
      // An old order says it by its score.
      ...(kind === "order" ? { kind: usualBeside(kind, attributes).kind } : {}),
      ...attributes,
      ...rule?.attributes,
    },
    names,
    usual[kind],
  );
  const inputs = {
    ...given,
    rule: rule && spellRule(rule),
    sets: sets.map((set) => ({
      resources: children(set, "resource_ref").map((one) => one.attributes.id),
      ...inputsOf(set.attributes, setInputs, usualOfSet),
    })),
    // The schema of a location has no default for it, so `fitted` would not leave it out.
    score: kind === "location" && score === "INFINITY" ? undefined : score,
  };
  const found = fitted(id, [
    { kind: `${kind}Constraint` as ProviderName, inputs },
  ]);
  if (!isDeclaration(found)) return found;
  const differences = constraintDifferences(
    constraint,
    declaredConstraint(kind, {
      // What the class gives where the program does not.
      ...("score" in names && !("scoreAttribute" in found.inputs)
        ? { score: "INFINITY" }
        : {}),
      ...found.inputs,
      resourceId: id,
    }),
  );
  return differences.length === 0
    ? found
    : { id, why: `cannot be said: ${differences.join("; ")}` };
}

/** By input, without what is said by saying nothing. */
function inputsOf(found: Values, names: Values, implied: Values): Inputs {
  const given = Object.entries(names).flatMap(([input, name]) => {
    const value = found[name];
    if (value === undefined || isImplied(found, name, value, implied))
      return [];
    return [[input, spelled(name, value)] as const];
  });
  return Object.fromEntries(given);
}

function isImplied(
  found: Values,
  name: string,
  value: string,
  implied: Values,
): boolean {
  const usually = implied[name];
  if (usually === undefined || !sameAttribute(name, value, usually))
    return false;
  const isUsual = (other: string) =>
    sameAttribute(other, found[other] ?? implied[other], implied[other]!);
  // What Pacemaker takes where these are not said depends on the other one.
  if (name === "then-action") return isUsual("first-action");
  if (name === "loss-policy") return isUsual("rsc-role");
  return name !== "symmetrical" || isUsual("kind");
}

/** The words of the inputs: what a configuration says otherwise is spelled as these are. */
const words = [
  ...["Started", "Stopped", "Promoted", "Unpromoted"],
  ...["start", "stop", "promote", "demote"],
  ...["Mandatory", "Optional", "Serialize"],
];

function spelled(name: string, value: string): unknown {
  if (["symmetrical", "sequential", "require-all"].includes(name))
    return parseBoolean(value);
  if (name === "score")
    return plainValue(value.toUpperCase().replace(/^\+/, ""));
  return words.find((word) => sameAttribute(name, value, word)) ?? value;
}
