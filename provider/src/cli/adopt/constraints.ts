/** Converts the constraints in a CIB to declarations. */
import type { Cib, Constraint } from "../../pacemaker/model/cib";
import { asTemporaryConstraint, isCurrentFilesRule } from "../../pacemaker/model/constraints";
import { parseBoolean, toTypedValue, type Values } from "../../pacemaker/model/values";
import { formatRule } from "../../pacemaker/model/ruleLanguage";
import { child, children } from "../../pacemaker/model/xml";
import {
  constraintDifferences,
  sameConstraintAttribute,
  constraintDefaults,
  constraintDefaultsFor,
  resourceSetDefaults,
} from "../../pacemaker/plan/constraint";
import { constraintInputs, declaredConstraint, setInputs } from "../../resources/constraints/inputs";
import { isDeclaration, type ConvertedObject, type Inputs } from "./declaration";
import { fitDeclaration } from "./fit";

export function constraintDeclarations(cib: Cib): ConvertedObject[] {
  return cib.constraints.filter(({ id }) => !isCurrentFilesRule(id)).map(convertConstraint);
}

/**
 * Converts one constraint. It is reported as undeclared if it is temporary, or if the inputs of its resource type
 * cannot reproduce it exactly.
 */
function convertConstraint(constraint: Constraint): ConvertedObject {
  const { kind, id, attributes, element } = constraint;
  const temporaryInfo = asTemporaryConstraint(constraint);
  // Pulumi would recreate a declared temporary constraint after its removal. A recreated DRBD fencing constraint would
  // prevent promotion on a healthy node.
  if (temporaryInfo)
    return {
      id,
      why:
        temporaryInfo.end === undefined
          ? "was created by DRBD, which removes it once the data is synchronized"
          : temporaryInfo.by === "provider"
            ? `is a temporary constraint left by a failed run (run "pulumi up" on that stack to remove it)`
            : `is an operator's move or ban (run "${temporaryInfo.end}" to remove it)`,
    };
  const rule = child(element, "rule");
  const sets = children(element, "resource_set");
  if ("rsc-pattern" in attributes || (kind === "location" && sets.length > 0))
    return {
      id,
      why: "applies to several resources through a pattern or resource sets, but a LocationConstraint applies to only one",
    };
  if (sets.some((set) => "id-ref" in set.attributes)) return { id, why: "refers to a set of another constraint" };
  const attributeNames = constraintInputs[kind].attributes;
  const { score, ...attributeInputs } = attributesToInputs(
    {
      // Old order constraints have a score instead of a kind.
      ...(kind === "order" ? { kind: constraintDefaultsFor(kind, attributes).kind } : {}),
      ...attributes,
      ...rule?.attributes,
    },
    attributeNames,
    constraintDefaults[kind],
  );
  const inputs = {
    ...attributeInputs,
    rule: rule && formatRule(rule),
    sets: sets.map((set) => ({
      resources: children(set, "resource_ref").map((reference) => reference.attributes.id),
      ...attributesToInputs(set.attributes, setInputs, resourceSetDefaults),
    })),
    // The LocationConstraint schema has no default score, so INFINITY would not be dropped with the other defaults.
    score: kind === "location" && score === "INFINITY" ? undefined : score,
  };
  const declaration = fitDeclaration(id, [{ kind: `${kind}Constraint`, inputs }]);
  if (!isDeclaration(declaration)) return declaration;
  const differences = constraintDifferences(
    constraint,
    declaredConstraint(kind, {
      // The SDK class defaults the score to INFINITY.
      ...("score" in attributeNames && !("scoreAttribute" in declaration.inputs) ? { score: "INFINITY" } : {}),
      ...declaration.inputs,
      resourceId: id,
    }),
  );
  return differences.length === 0
    ? declaration
    : { id, why: `cannot be expressed exactly with the inputs of a constraint: ${differences.join("; ")}` };
}

/**
 * Converts XML attributes to inputs, and omits those that have their default value.
 *
 * @param attributeNames Maps each input name to its XML attribute name.
 */
function attributesToInputs(attributes: Values, attributeNames: Values, defaults: Values): Inputs {
  const attributeInputs = Object.entries(attributeNames).flatMap(([input, name]) => {
    const value = attributes[name];
    if (value === undefined || isDefaultValue(attributes, name, value, defaults)) return [];
    return [[input, toInputValue(name, value)] as const];
  });
  return Object.fromEntries(attributeInputs);
}

/** Whether the attribute can be omitted because Pacemaker would assume the same value. */
function isDefaultValue(attributes: Values, name: string, value: string, defaults: Values): boolean {
  const defaultValue = defaults[name];
  if (defaultValue === undefined || !sameConstraintAttribute(name, value, defaultValue)) return false;
  const hasDefaultValue = (other: string) =>
    sameConstraintAttribute(other, attributes[other] ?? defaults[other], defaults[other]!);
  // The defaults of then-action, loss-policy and symmetrical each depend on another attribute.
  if (name === "then-action") return hasDefaultValue("first-action");
  if (name === "loss-policy") return hasDefaultValue("rsc-role");
  return name !== "symmetrical" || hasDefaultValue("kind");
}

/**
 * The roles, actions and order kinds as the inputs spell them. Equivalent spellings in the CIB are converted to these.
 */
const canonicalKeywords = [
  "Started",
  "Stopped",
  "Promoted",
  "Unpromoted",
  "start",
  "stop",
  "promote",
  "demote",
  "Mandatory",
  "Optional",
  "Serialize",
];

/** Converts the value of an XML attribute to the type and spelling that its input expects. */
function toInputValue(name: string, value: string): unknown {
  if (["symmetrical", "sequential", "require-all"].includes(name)) return parseBoolean(value);
  if (name === "score") return toTypedValue(value.toUpperCase().replace(/^\+/, ""));
  return canonicalKeywords.find((keyword) => sameConstraintAttribute(name, value, keyword)) ?? value;
}
