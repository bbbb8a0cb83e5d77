/** The resource types behind the location, colocation, order and ticket constraints. */
import type * as pulumi from "@pulumi/pulumi";
import { z } from "zod";
import { parseRule, sameRule } from "../../pacemaker/model/ruleLanguage";
import type {
  LocationConstraintArgs,
  ColocationConstraintArgs,
  OrderConstraintArgs,
  TicketConstraintArgs,
} from "./constraints";
import { constraintLifecycle } from "./lifecycle";
import {
  checkExclusiveForms,
  constraintSchema,
  role,
  score,
  colocationSets,
  action,
  orderSets,
  ticketSets,
} from "./schema";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { id, text, wrong, oneOf, holdsUnknown, flag } from "../../engine/lifecycle/schema";
import { locationNodes } from "../nodeInputs";
import type { Properties } from "../../engine/manifest/inputs";
import { findPreflightError } from "../../inspect/preflight/preflight";
import { Reporter } from "../../common/reporter";
import { observeShared, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { PacemakerError } from "../../common/errors";
import { validateRuleValues } from "../../pacemaker/model/ruleMistakes";
import { children } from "../../pacemaker/model/xml";
import type { ValidateRequest } from "../../engine/lifecycle/resourceType";

/**
 * Returns an error if the rule has invalid values. If the state or the CIB already has that rule, it only logs a
 * warning, because such a stack must still accept other changes. The schema cannot distinguish the two cases, so it
 * checks only the syntax.
 */
async function validateLocationRule({
  session,
  deployment,
  inputs,
  previous,
}: ValidateRequest): Promise<PacemakerError | undefined> {
  const { rule, resourceId } = inputs;
  if (typeof rule !== "string") return undefined;
  if (holdsUnknown([rule, resourceId])) return undefined;
  const mistakes = findRuleMistakes(rule)
    .map((line) => `\n- ${line}`)
    .join("");
  if (mistakes === "") return undefined;
  const id = String(resourceId);
  const isInState = previous.resourceId === id && previous.rule === rule;
  if (!isInState && !(session && (await isRuleInCib(session, inputs, rule))))
    return new PacemakerError(
      "validation",
      `${id}: the rule "${rule}" is not valid:${mistakes}\nCorrect "rule". Nothing was changed.`,
    );
  if (!deployment.pulumi.previewWasShown())
    (session?.reporter ?? new Reporter(deployment.log)).warn(
      id,
      `the rule "${rule}" stays in the cluster, but it is not valid and may not apply when you expect it to:${mistakes}`,
    );
  return undefined;
}

function findRuleMistakes(rule: string): string[] {
  try {
    return validateRuleValues(rule);
  } catch {
    // Unchanged inputs skip the schema, and a refresh can put a rule into the state that only the CIB can express.
    return [];
  }
}

/** Whether the constraint in the CIB already has this rule. Returns false if the cluster cannot be queried. */
async function isRuleInCib(session: ClusterReader, { resourceId }: Properties, text: string): Promise<boolean> {
  const declared = parseRule(text);
  let hasRule = false;
  await findPreflightError(session, async () => {
    const { cib } = await observeShared(session);
    const constraint = cib.constraints.find(({ id }) => id === resourceId);
    hasRule = children(constraint?.element, "rule").some((rule) => sameRule(rule, declared));
  });
  return hasRule;
}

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

const locationSchema = inputsOf<LocationConstraintArgs<pulumi.Input<string>>>()({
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

type LocationInputs = z.output<typeof locationSchema>;

const lifecycle = constraintLifecycle<LocationInputs>("location");

export const locationConstraint = define()({
  name: "locationConstraint",
  schema: locationSchema,
  nodeInputs: locationNodes,
  validate: validateLocationRule,
  ...lifecycle,
  // The schema cannot have this default, because it applies only without a score attribute.
  normalize: (inputs) =>
    lifecycle.normalize(
      inputs.score === undefined && inputs.scoreAttribute === undefined ? { ...inputs, score: "INFINITY" } : inputs,
    ),
});

// The resource type behind `ColocationConstraint`.

const colocationSchema = inputsOf<ColocationConstraintArgs<pulumi.Input<string>>>()({
  resource: id.optional(),
  withResource: id.optional(),
  score: score.default("INFINITY"),
  resourceRole: role.optional(),
  withResourceRole: role.optional(),
  sets: colocationSets,
  ...constraintSchema,
}).superRefine((inputs, context) =>
  checkExclusiveForms(inputs, context, {
    required: ["resource", "withResource"],
    optional: ["resourceRole", "withResourceRole"],
    alternative: "sets",
  }),
);

type ColocationInputs = z.output<typeof colocationSchema>;

export const colocationConstraint = define()({
  name: "colocationConstraint",
  schema: colocationSchema,
  ...constraintLifecycle<ColocationInputs>("colocation"),
});

// The resource type behind `OrderConstraint`.

const orderSchema = inputsOf<OrderConstraintArgs<pulumi.Input<string>>>()({
  first: id.optional(),
  then: id.optional(),
  firstAction: action.optional(),
  thenAction: action.optional(),
  kind: oneOf(["Mandatory", "Optional", "Serialize"]).optional(),
  symmetrical: flag.optional(),
  sets: orderSets,
  ...constraintSchema,
}).superRefine((inputs, context) =>
  checkExclusiveForms(inputs, context, {
    required: ["first", "then"],
    optional: ["firstAction", "thenAction"],
    alternative: "sets",
  }),
);

type OrderInputs = z.output<typeof orderSchema>;

export const orderConstraint = define()({
  name: "orderConstraint",
  schema: orderSchema,
  ...constraintLifecycle<OrderInputs>("order"),
});

// The resource type behind `TicketConstraint`.

const ticketSchema = inputsOf<TicketConstraintArgs<pulumi.Input<string>>>()({
  ticket: text(`a ticket's name, such as "berlin"`, (value) => /^[\w-]+$/.test(value)),
  resource: id.optional(),
  role: role.optional(),
  lossPolicy: oneOf(["stop", "demote", "fence", "freeze"]).optional(),
  sets: ticketSets,
  ...constraintSchema,
}).superRefine((inputs, context) =>
  checkExclusiveForms(inputs, context, { required: ["resource"], optional: ["role"], alternative: "sets" }),
);

type TicketInputs = z.output<typeof ticketSchema>;

export const ticketConstraint = define()({
  name: "ticketConstraint",
  schema: ticketSchema,
  ...constraintLifecycle<TicketInputs>("ticket"),
});
