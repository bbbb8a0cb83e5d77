/** The resource type behind `TicketConstraint`. */
import { z } from "zod";
import type * as pulumi from "@pulumi/pulumi";
import type { TicketConstraintArgs } from "./ticketConstraint";
import { constraintLifecycle } from "./lifecycle";
import { checkExclusiveForms, constraintSchema, role, ticketSets } from "./schema";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { id, text, oneOf } from "../../engine/lifecycle/schema";

const schema = inputsOf<TicketConstraintArgs<pulumi.Input<string>>>()({
  ticket: text(`a ticket's name, such as "berlin"`, (value) => /^[\w-]+$/.test(value)),
  resource: id.optional(),
  role: role.optional(),
  lossPolicy: oneOf(["stop", "demote", "fence", "freeze"]).optional(),
  sets: ticketSets,
  ...constraintSchema,
}).superRefine((inputs, context) =>
  checkExclusiveForms(inputs, context, { required: ["resource"], optional: ["role"], alternative: "sets" }),
);

type Inputs = z.output<typeof schema>;

export const ticketConstraint = define()({
  name: "ticketConstraint",
  schema,
  ...constraintLifecycle<Inputs>("ticket"),
});
