import type * as pulumi from "@pulumi/pulumi";
import type { GateArgs, AttributeValue, MemberArgs } from "../../engine/sdk/args";
import { createPlacementConstraints, validatePlacementArgs, withoutPlacement } from "../constraints/placement";
import type { PlacementArgs } from "../../engine/sdk/placementArgs";
import { resourceClass, type MemberOutputs } from "../../engine/sdk/resource";
import { addressTraits } from "../../pacemaker/model/traits";

export interface FloatingIpArgs extends MemberArgs, GateArgs, PlacementArgs {
  /** The address, IPv4 or IPv6, without a prefix. A change restarts the address and every later member of its group. */
  ip: pulumi.Input<string>;
  /** The length of the network prefix, in bits. Default: the prefix of the node's route to the address. */
  cidrNetmask?: pulumi.Input<number | undefined>;
  /** The network interface for the address. Default: the interface of the node's route to the address. */
  nic?: pulumi.Input<string | undefined>;
  /** Further parameters of the agent ocf:heartbeat:IPaddr2, such as `arp_count`. Default: none. */
  options?: pulumi.Input<Record<string, pulumi.Input<AttributeValue>> | undefined>;
  /**
   * False: the address moves before a lost node is fenced, as with this input of an `SmtpStack`. Set it on each further
   * address of such a stack. An IPv6 address still waits, unless it has the option `nodad`. Default true.
   */
  waitForFencing?: pulumi.Input<boolean | undefined>;
  /**
   * Whether the address stays on its node when another one returns. It gets a `resource-stickiness` of 1, which every
   * preference outweighs, for as long as neither it, its group nor the resource defaults have another. An `SmtpStack`
   * sets this for its address. Default false.
   */
  sticky?: pulumi.Input<boolean | undefined>;
}

/** The outputs of the resource, in addition to its inputs. */
export interface FloatingIpOutputs {
  /** The node that holds the address. Undefined for a member of a group: the group's `activeNode` has it. */
  activeNode: string | undefined;
}

/**
 * A floating IP address. Pacemaker keeps it on one node of the cluster (agent ocf:heartbeat:IPaddr2).
 *
 * If a node has the address already, it is taken over there without a stop. If another machine has it, it is refused.
 *
 * @example
 * new FloatingIp("web_ip", { ip: "192.0.2.80", cidrNetmask: 24, group: "web" });
 */
export class FloatingIp extends resourceClass<FloatingIpArgs, MemberOutputs & FloatingIpOutputs>({
  type: "FloatingIp",
  traits: addressTraits,
  prepare: withoutPlacement,
  validateArgs: validatePlacementArgs,
  createChildren: createPlacementConstraints,
  outputs: { activeNode: null },
}) {}
