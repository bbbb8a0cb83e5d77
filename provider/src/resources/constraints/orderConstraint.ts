import type * as pulumi from "@pulumi/pulumi";
import { setsInput, type ConstraintArgs, type ResourceAction, type ResourceSetArgs } from "../../engine/sdk/constraint";
import { idOf, type ResourceReference } from "../../engine/sdk/reference";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { constraintTraits } from "../../pacemaker/model/traits";

export interface OrderSetArgs<Reference = ResourceReference> extends ResourceSetArgs<Reference> {
  /** Whether each resource waits for the one before it. Default true. */
  sequential?: pulumi.Input<boolean | undefined>;
  /** Whether the next set waits for all resources of this set, or for one of them. Default true. */
  requireAll?: pulumi.Input<boolean | undefined>;
  /** The action on the resources. Default "start". */
  action?: pulumi.Input<ResourceAction | undefined>;
}

export interface OrderConstraintArgs<Reference = ResourceReference> extends ConstraintArgs {
  /** The resource, group, clone or tag that comes first, or its id. Required unless there are `sets`. */
  first?: Reference | undefined;
  /** The resource that comes second, or its id. Required unless there are `sets`. */
  then?: Reference | undefined;
  /** The action on `first`. Default "start". */
  firstAction?: pulumi.Input<ResourceAction | undefined>;
  /** The action on `then`. Default: the same as `firstAction`. */
  thenAction?: pulumi.Input<ResourceAction | undefined>;
  /**
   * "Mandatory": if the first resource stops, the second stops too. "Optional": the order only counts if both change
   * at the same time. "Serialize": the two never change at the same time. Default "Mandatory".
   */
  kind?: pulumi.Input<"Mandatory" | "Optional" | "Serialize" | undefined>;
  /** Whether the resources stop in the reverse order. Default true, and false for "Serialize". */
  symmetrical?: pulumi.Input<boolean | undefined>;
  /** Sets of resources, instead of `first` and `then`. Default: none. */
  sets?: pulumi.Input<pulumi.Input<OrderSetArgs<Reference>>[] | undefined>;
}

/** The outputs in which resource references are resolved to ids. */
interface OrderConstraintOutputs {
  first: string | undefined;
  then: string | undefined;
  sets: { resources: string[]; sequential?: boolean; requireAll?: boolean; action?: ResourceAction }[] | undefined;
}

/**
 * Says which resource starts first (`pcs constraint order`, `pcs constraint order set`).
 *
 * Pass the resources themselves or their `resourceId`. Those that the same program creates stay stopped until the
 * constraint is there.
 *
 * @example
 * new OrderConstraint("spool-then-web", { first: spool, then: web });
 */
export class OrderConstraint extends resourceClass<OrderConstraintArgs, CommonOutputs & OrderConstraintOutputs>({
  type: "OrderConstraint",
  traits: constraintTraits,
  outputs: {},
  prepare: (args) => ({
    ...args,
    first: args.first && idOf(args.first),
    then: args.then && idOf(args.then),
    sets: setsInput(args.sets),
  }),
}) {}
