import type * as pulumi from "@pulumi/pulumi";
import type { AttributeValue, GateArgs } from "../../engine/sdk/args";
import type { ConstraintArgs } from "../../engine/sdk/constraint";
import { createPlacementConstraints, validatePlacementArgs, withoutPlacement } from "../constraints/placement";
import type { PlacementArgs } from "../../engine/sdk/placementArgs";
import { idOf, type ResourceReference } from "../../engine/sdk/reference";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { cloneTraits } from "../../pacemaker/model/traits";

export interface CloneArgs<Reference = ResourceReference> extends ConstraintArgs, GateArgs, PlacementArgs {
  /**
   * The `Primitive`, or the `ResourceGroup` of primitives, that is cloned, or its id. To change it, change
   * `resourceId` as well, which replaces the clone.
   */
  resource: Reference;
  /** Whether instances can be promoted. The agent must support it. Default false. */
  promotable?: pulumi.Input<boolean | undefined>;
  /**
   * Whether each instance has a distinct identity (`globally-unique`). Several of them can then run on one node.
   * Default false.
   */
  unique?: pulumi.Input<boolean | undefined>;
  /**
   * Meta attributes of the clone, such as `clone-max`, `interleave` and `promoted-max`. The preview says whether a
   * change restarts something. Default: none.
   */
  meta?: pulumi.Input<Record<string, pulumi.Input<AttributeValue>> | undefined>;
}

/** The outputs of the resource, in addition to its inputs. */
export interface CloneOutputs {
  resource: string;
  /**
   * The nodes that run an instance, at the time of the last change or refresh. Empty while the clone waits for a
   * constraint.
   */
  nodes: string[];
  /** The nodes with a promoted instance. */
  promotedNodes: string[];
}

/**
 * Runs a resource or a group on several nodes at the same time (`pcs resource clone`, `pcs resource promotable`).
 *
 * Pass the resource itself or its `resourceId`. If the same program creates both, the resource stays stopped until
 * the clone is there, and then starts on every node that may run it.
 *
 * @example
 * new Clone("web-clone", { resource: web, meta: { interleave: true } });
 */
export class Clone extends resourceClass<CloneArgs, CommonOutputs & CloneOutputs>({
  type: "Clone",
  traits: cloneTraits,
  outputs: { nodes: null, promotedNodes: null },
  prepare: ({ resource, ...args }) => ({ ...withoutPlacement(args), resource: idOf(resource) }),
  validateArgs: validatePlacementArgs,
  createChildren: createPlacementConstraints,
}) {}
