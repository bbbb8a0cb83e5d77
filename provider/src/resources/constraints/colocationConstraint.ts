import type * as pulumi from "@pulumi/pulumi";
import { setsInput, type ConstraintArgs, type ResourceRole, type ResourceSetArgs } from "../../engine/sdk/constraint";
import { idOf, type ResourceReference } from "../../engine/sdk/reference";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { constraintTraits } from "../../pacemaker/model/traits";

export interface ColocationSetArgs<Reference = ResourceReference> extends ResourceSetArgs<Reference> {
  /** Whether each resource is placed with the one before it. Default true. */
  sequential?: pulumi.Input<boolean | undefined>;
  /** The role of the instances that the constraint applies to. Default: all. */
  role?: pulumi.Input<ResourceRole | undefined>;
}

export interface ColocationConstraintArgs<Reference = ResourceReference> extends ConstraintArgs {
  /** The resource, group, clone or tag that follows the other one, or its id. Required unless there are `sets`. */
  resource?: Reference | undefined;
  /** The resource that is placed first, or its id. Required unless there are `sets`. */
  withResource?: Reference | undefined;
  /** A whole number or "INFINITY". A negative score keeps the two apart. Default "INFINITY". */
  score?: pulumi.Input<string | number | undefined>;
  /** The role of the instances of `resource` that the constraint applies to. Default: all. */
  resourceRole?: pulumi.Input<ResourceRole | undefined>;
  /** The role that an instance of `withResource` must have. Default: any. */
  withResourceRole?: pulumi.Input<ResourceRole | undefined>;
  /** Sets of resources, instead of `resource` and `withResource`. Default: none. */
  sets?: pulumi.Input<pulumi.Input<ColocationSetArgs<Reference>>[] | undefined>;
}

/** The outputs in which resource references are resolved to ids. */
interface ColocationConstraintOutputs {
  resource: string | undefined;
  withResource: string | undefined;
  sets: { resources: string[]; sequential?: boolean; role?: ResourceRole }[] | undefined;
}

/**
 * Runs resources on the same node, or on different ones (`pcs constraint colocation add`, `pcs constraint colocation
 * set`).
 *
 * Pass the resources themselves or their `resourceId`. Those that the same program creates stay stopped until the
 * constraint is there.
 *
 * @example
 * new ColocationConstraint("web-with-spool", { resource: web, withResource: spool });
 */
export class ColocationConstraint extends resourceClass<
  ColocationConstraintArgs,
  CommonOutputs & ColocationConstraintOutputs
>({
  type: "ColocationConstraint",
  traits: constraintTraits,
  outputs: {},
  prepare: (args) => ({
    ...args,
    resource: args.resource && idOf(args.resource),
    withResource: args.withResource && idOf(args.withResource),
    sets: setsInput(args.sets),
  }),
}) {}
