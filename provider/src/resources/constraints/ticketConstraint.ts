import type * as pulumi from "@pulumi/pulumi";
import { setsInput, type ConstraintArgs, type ResourceRole, type ResourceSetArgs } from "../../engine/sdk/constraint";
import { idOf, type ResourceReference } from "../../engine/sdk/reference";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { constraintTraits } from "../../pacemaker/model/traits";

export interface TicketSetArgs<Reference = ResourceReference> extends ResourceSetArgs<Reference> {
  /** The role of the instances that the constraint applies to. Default: all. */
  role?: pulumi.Input<ResourceRole | undefined>;
}

export interface TicketConstraintArgs<Reference = ResourceReference> extends ConstraintArgs {
  /** The name of the ticket. Booth, or an operator (`crm_ticket --grant`), decides which cluster has it. */
  ticket: pulumi.Input<string>;
  /** The resource, group, clone or tag that needs the ticket, or its id. Required unless there are `sets`. */
  resource?: Reference | undefined;
  /** The role of the instances of `resource` that the constraint applies to. Default: all. */
  role?: pulumi.Input<ResourceRole | undefined>;
  /**
   * What happens to the resources if the cluster loses the ticket. Default "stop", and "demote" if `role` is
   * "Promoted".
   */
  lossPolicy?: pulumi.Input<"stop" | "demote" | "fence" | "freeze" | undefined>;
  /** Sets of resources, instead of `resource`. Default: none. */
  sets?: pulumi.Input<pulumi.Input<TicketSetArgs<Reference>>[] | undefined>;
}

/** The outputs in which resource references are resolved to ids. */
interface TicketConstraintOutputs {
  resource: string | undefined;
  sets: { resources: string[]; role?: ResourceRole }[] | undefined;
}

/**
 * Runs resources only while this cluster has a ticket (`pcs constraint ticket add`, `pcs constraint ticket set`).
 * This is for services that run in one of several clusters.
 *
 * Pass the resources themselves or their `resourceId`. Those that the same program creates stay stopped until the
 * constraint is there.
 *
 * @example
 * new TicketConstraint("web-in-berlin", { ticket: "berlin", resource: web, lossPolicy: "stop" });
 */
export class TicketConstraint extends resourceClass<TicketConstraintArgs, CommonOutputs & TicketConstraintOutputs>({
  type: "TicketConstraint",
  traits: constraintTraits,
  outputs: {},
  prepare: (args) => ({ ...args, resource: args.resource && idOf(args.resource), sets: setsInput(args.sets) }),
}) {}
