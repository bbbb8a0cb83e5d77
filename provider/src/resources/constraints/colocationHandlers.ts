/** The resource type behind `ColocationConstraint`. */
import type { z } from "zod";
import type * as pulumi from "@pulumi/pulumi";
import type { ColocationConstraintArgs } from "./colocationConstraint";
import { constraintLifecycle } from "./lifecycle";
import { checkExclusiveForms, colocationSets, constraintSchema, role, score } from "./schema";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { id } from "../../engine/lifecycle/schema";

const schema = inputsOf<ColocationConstraintArgs<pulumi.Input<string>>>()({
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

type Inputs = z.output<typeof schema>;

export const colocationConstraint = define()({
  name: "colocationConstraint",
  schema,
  ...constraintLifecycle<Inputs>("colocation"),
});
