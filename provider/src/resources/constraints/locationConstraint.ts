import type * as pulumi from "@pulumi/pulumi";
import type { ConstraintArgs, ResourceRole } from "../../engine/sdk/constraint";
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
