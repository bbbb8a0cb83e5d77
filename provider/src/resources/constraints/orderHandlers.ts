/** The resource type behind `OrderConstraint`. */
import { z } from "zod";
import type * as pulumi from "@pulumi/pulumi";
import type { OrderConstraintArgs } from "./orderConstraint";
import { constraintLifecycle } from "./lifecycle";
import { action, checkExclusiveForms, constraintSchema, orderSets } from "./schema";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { flag, id, oneOf } from "../../engine/lifecycle/schema";

const schema = inputsOf<OrderConstraintArgs<pulumi.Input<string>>>()({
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

type Inputs = z.output<typeof schema>;

export const orderConstraint = define()({ name: "orderConstraint", schema, ...constraintLifecycle<Inputs>("order") });
