import type * as pulumi from "@pulumi/pulumi";
import type { GateArgs, SurvivalArgs, ResourceArgs, StandbyKind } from "../../engine/sdk/args";
import { createPlacementConstraints, validatePlacementArgs, withoutPlacement } from "../constraints/placement";
import type { PlacementArgs } from "../../engine/sdk/placementArgs";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { groupTraits } from "../../pacemaker/model/traits";

export interface ResourceGroupArgs extends ResourceArgs, GateArgs, SurvivalArgs, PlacementArgs {
  /**
   * The ids of the members, in the order in which they start. They stop in the reverse order. Use the `resourceId`
   * outputs of the members, so that Pulumi creates them first.
   */
  members: pulumi.Input<pulumi.Input<string>[]>;
  /**
   * The members that have `requiredBy`, in the order of `members`. In hot standby each runs on every node as the clone
   * `ID-clone`, and the last member runs only where all of them run. Default: none.
   */
  requires?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /**
   * The first entries of `requires`, if they run on every node in cold standby too. Each has `standby: "hot"`, and is
   * the clone `ID-clone`. The other members run only where all of them run, and start after them. Default: none.
   */
  everyNode?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /**
   * In hot standby: the members that make the network send traffic to the address, such as awsvip. They run with the
   * first address, and start in the order of `members`. It has no effect in cold standby. Default: none.
   */
  networkMembers?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /**
   * "cold": the cluster has a group, and all members run on one node. "hot": the last member, a service, runs on
   * every node as the clone `ID-clone`; the addresses before it are on a node where the service is healthy. The
   * service must have the same `standby`. The cluster has no group then, but a colocation and an order constraint for
   * each address, and `meta` is the clone's. Changing this input does not interrupt the service. Default "cold".
   */
  standby?: pulumi.Input<StandbyKind | undefined>;
  /** TCP ports that must be open at the addresses of the group after it has started. Default: none is checked. */
  listeningPorts?: pulumi.Input<pulumi.Input<number>[] | undefined>;
  /**
   * What to do with mail that is still in a node's queue when a group with Postfix is deleted, or when the file system
   * with that queue leaves the group. Default: the change is refused. "leave": the mail stays in the queue. Run
   * `pulumi up` with this input before a delete.
   */
  strandedMail?: pulumi.Input<"leave" | undefined>;
}

/** The outputs of the resource, in addition to its inputs. */
export interface ResourceGroupOutputs {
  standby: "hot" | undefined;
  /**
   * The node that runs the members; with hot standby, the node that holds the addresses. Undefined while an operator
   * has disabled the group.
   */
  activeNode: string | undefined;
}

/**
 * A group of resources that run on one node, start in order and stop in the reverse order.
 *
 * Create the members with `group` set to the id of the group. They stay stopped until the group starts all of them,
 * in one change. Deleting the group stops its members, from last to first, and then dissolves it.
 *
 * @example
 * new ResourceGroup("web", { members: [address.resourceId, service.resourceId] });
 */
export class ResourceGroup extends resourceClass<ResourceGroupArgs, CommonOutputs & ResourceGroupOutputs>({
  type: "ResourceGroup",
  traits: groupTraits,
  prepare: withoutPlacement,
  validateArgs: validatePlacementArgs,
  createChildren: createPlacementConstraints,
  outputs: { activeNode: null },
}) {}
