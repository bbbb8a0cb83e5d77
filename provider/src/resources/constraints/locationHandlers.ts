/** The resource type behind `LocationConstraint`. */
import { z } from "zod";
import type * as pulumi from "@pulumi/pulumi";
import { parseRule } from "../../pacemaker/model/ruleLanguage";
import type { LocationConstraintArgs } from "./locationConstraint";
import { constraintLifecycle } from "./lifecycle";
import { checkExclusiveForms, constraintSchema, role, score } from "./schema";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { id, text, wrong, oneOf } from "../../engine/lifecycle/schema";
import { locationNodes } from "../nodeInputs";
import { validateLocationRule } from "./ruleValues";

const rule = z
  .string({ error: (issue) => wrong(issue.input, `a rule in pcs's language, such as "#uname eq node-01"`) })
  .superRefine((value, context) => {
    try {
      parseRule(value);
    } catch (error) {
      const excerpt = value.length > 200 ? `${value.slice(0, 200)}…` : value;
      context.addIssue({ code: "custom", message: `${JSON.stringify(excerpt)} ${(error as Error).message}` });
    }
  });

const schema = inputsOf<LocationConstraintArgs<pulumi.Input<string>>>()({
  resource: id,
  node: text(`a node's name, such as "node-01"`, (value) => /^[^\s"<>&]+$/.test(value)).optional(),
  rule: rule.optional(),
  score: score.optional(),
  scoreAttribute: text(`the name of a node attribute, such as "pingd"`, (value) =>
    /^[^\s"<>&\p{Cc}]+$/u.test(value),
  ).optional(),
  role: role.optional(),
  resourceDiscovery: oneOf(["always", "never", "exclusive"]).optional(),
  ...constraintSchema,
}).superRefine((inputs, context) => {
  checkExclusiveForms(inputs, context, { required: ["node"], alternative: "rule" });
  if (inputs.scoreAttribute === undefined) return;
  const issue = { code: "custom" as const, path: ["scoreAttribute"] };
  if (inputs.rule === undefined)
    context.addIssue({ ...issue, message: `needs a rule that selects the nodes, such as "defined pingd"` });
  if (inputs.score !== undefined)
    context.addIssue({
      ...issue,
      message: `cannot be combined with score: a rule has either a fixed score or a score attribute`,
    });
});

type Inputs = z.output<typeof schema>;

const lifecycle = constraintLifecycle<Inputs>("location");

export const locationConstraint = define()({
  name: "locationConstraint",
  schema,
  nodeInputs: locationNodes,
  validate: validateLocationRule,
  ...lifecycle,
  // The schema cannot have this default, because it applies only without a score attribute.
  normalize: (inputs) =>
    lifecycle.normalize(
      inputs.score === undefined && inputs.scoreAttribute === undefined ? { ...inputs, score: "INFINITY" } : inputs,
    ),
});
