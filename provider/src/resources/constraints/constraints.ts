import type * as pulumi from "@pulumi/pulumi";
import {
  setsInput,
  type ConstraintArgs,
  type ResourceRole,
  type ResourceSetArgs,
  type ResourceAction,
} from "../../engine/sdk/constraint";
import { idOf, type ResourceReference } from "../../engine/sdk/reference";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { constraintTraits } from "../../pacemaker/model/traits";

export interface LocationConstraintArgs<Reference = ResourceReference> extends ConstraintArgs {
  /** The resource, group, clone or tag, or its id. */
  resource: Reference;
  /** The name of the node. Set either `node` or `rule`. */
  node?: pulumi.Input<string | undefined>;
  /**
   * A rule for nodes, in the syntax of pcs: "#uname eq node-01", "defined rack", "pingd lt integer 1 or not_defined
   * pingd", "date-spec hours=9-16". Use parentheses to combine "and" with "or". Set either `node` or `rule`.
   */
  rule?: pulumi.Input<string | undefined>;
  /**
   * How much the resource prefers the node: a whole number or "INFINITY". With a negative score it avoids the node,
   * with "-INFINITY" it never runs there. Default "INFINITY", unless `scoreAttribute` is set.
   */
  score?: pulumi.Input<string | number | undefined>;
  /**
   * With a `rule`, instead of `score`: the node attribute whose value is the score of each node that the rule selects
   * (`score-attribute`). With the rule "defined pingd" and "pingd" here, the resource prefers the node with the best
   * connectivity. Default: none.
   */
  scoreAttribute?: pulumi.Input<string | undefined>;
  /** For a promotable clone: the role of the instances that the constraint applies to. Default: all. */
  role?: pulumi.Input<ResourceRole | undefined>;
  /**
   * Where Pacemaker checks whether the resource already runs: "always", on every node; "never", not on this node;
   * "exclusive", on this node only, and the resource cannot run anywhere else. Default "always".
   */
  resourceDiscovery?: pulumi.Input<"always" | "never" | "exclusive" | undefined>;
}

/** The outputs in which resource references are resolved to ids. */
interface LocationConstraintOutputs {
  resource: string;
}

/**
 * Says on which nodes a resource runs, or does not run (`pcs constraint location RESOURCE prefers|avoids|rule`).
 *
 * Pass the resource itself or its `resourceId`. If the same program creates both, the resource stays stopped until
 * the constraint is there, so that it never starts on a forbidden node.
 *
 * @example
 * new LocationConstraint("spool-not-03", { resource: spool, node: "node-03", score: "-INFINITY" });
 */
export class LocationConstraint extends resourceClass<
  LocationConstraintArgs,
  CommonOutputs & LocationConstraintOutputs
>({
  type: "LocationConstraint",
  traits: constraintTraits,
  outputs: {},
  prepare: (args) => ({ ...args, resource: idOf(args.resource) }),
}) {}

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
