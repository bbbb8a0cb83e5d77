import type * as pulumi from "@pulumi/pulumi";
import type { AgentOptions } from "../../generated/agentOptions";
import type { AttributeValue, ResourceArgs, GateArgs } from "../../engine/sdk/args";
import { createPlacementConstraints, validatePlacementArgs, withoutPlacement } from "../constraints/placement";
import type { PlacementArgs } from "../../engine/sdk/placementArgs";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { primitiveTraits } from "../../pacemaker/model/traits";

/** Names and values. */
type Attributes = Record<string, pulumi.Input<AttributeValue>>;

/** The name of any resource agent, in the syntax of pcs. Editors suggest the agents whose options are typed. */
export type AgentName = keyof AgentOptions | (string & {});

/** The options that every agent of resource-agents accepts, but does not list in its metadata. */
interface Traced {
  /** Whether the agent writes a trace of each operation. */
  trace_ra?: pulumi.Input<AttributeValue>;
  /** The path of the trace file. */
  trace_file?: pulumi.Input<AttributeValue>;
}

/**
 * The typed options of an agent in `AgentOptions`. Any other agent, or one unknown at compile time, takes any options.
 */
export type OptionsOf<Agent extends AgentName> = Agent extends keyof AgentOptions
  ? AgentOptions[Agent] & Traced
  : Attributes;

export interface PrimitiveArgs<Agent extends AgentName = string>
  extends Omit<ResourceArgs, "verify">, GateArgs, PlacementArgs {
  /**
   * The resource agent, in pcs syntax: "ocf:heartbeat:Filesystem", "systemd:nginx", "lsb:nginx" or
   * "service:nginx". It must be installed on every node where the resource may run. A change replaces the resource:
   * the old one is deleted first.
   */
  agent: pulumi.Input<Agent>;
  /**
   * The parameters of the agent (`pcs resource describe AGENT` lists them). An editor knows the names for all agents
   * of Debian 12 and 13. The preview checks them against the agent on the nodes. A change restarts the resource and
   * every later member of its group, unless the agent can reload the parameter: the preview says which. Secrets are
   * encrypted in Pulumi's state, but everybody who may read the cluster's configuration can read them there. Default:
   * none.
   */
  options?: pulumi.Input<OptionsOf<Agent> | undefined>;
  /**
   * Attributes of operations, such as `interval`, `timeout` and `on-fail`, by the name of the operation. Operations
   * that are not named here get the agent's own values when the resource is created, and are left alone afterwards. A
   * change restarts nothing.
   *
   * `monitor` also takes a list, with one monitor per `role`. A promotable clone needs one for "Promoted" and one for
   * "Unpromoted", with different intervals. A resource that is created with declared monitors gets none of the agent's
   * own. A monitor that you remove from the list is deleted.
   *
   * @example
   * operations: { monitor: { interval: "20s", timeout: "40s" }, stop: { timeout: "60s" } }
   * @example
   * operations: { monitor: [{ role: "Promoted", interval: "15s" }, { role: "Unpromoted", interval: "16s" }] }
   */
  operations?: pulumi.Input<Record<string, pulumi.Input<Attributes | pulumi.Input<Attributes>[]>> | undefined>;
  /** How much of a node's capacity the resource uses, such as { memory: 2048 }. Default: none. */
  utilization?: pulumi.Input<Attributes | undefined>;
  /**
   * The id of the group that the resource is a member of. The resource stays stopped until the group starts it.
   * Default: no group, and the resource starts at once.
   */
  group?: pulumi.Input<string | undefined>;
  /**
   * The unit of the Postfix whose queue this "ocf:heartbeat:Filesystem" mounts, such as "postfix". A change is then
   * refused without fencing, if the nodes cannot share the queue, or if it would hide or strand mail. `spool` of an
   * `SmtpStack` sets it. Default: none of this is checked.
   */
  spoolOf?: pulumi.Input<string | undefined>;
  /**
   * With `spoolOf`: what to do with mail in the queue when the device or the directory changes. Default: the change is
   * refused. "leave": the mail stays on the old device.
   */
  strandedMail?: pulumi.Input<"leave" | undefined>;
}

/**
 * The attributes of an operation, or the list of monitors if the program gave a list: `Array.isArray` tells them apart. The type
 * lets a program read an attribute without that check.
 */
export type OperationOutput =
  Record<string, AttributeValue> | (Record<string, AttributeValue>[] & Record<string, AttributeValue>);

/** The input `operations`, as an output. */
export interface OperationsOutputs {
  operations: Record<string, OperationOutput> | undefined;
}

/** The outputs of the resource, in addition to its inputs. */
export interface PrimitiveOutputs {
  /** The node that runs the resource. Undefined for a member of a group: the group's `activeNode` has it. */
  activeNode: string | undefined;
}

/**
 * A resource of the cluster, with any resource agent (`pcs resource create`).
 *
 * For an address use `FloatingIp`, and for a systemd service `SystemdResource`. They do more: `SystemdResource`
 * also stops and disables the unit on the nodes, which a `Primitive` does not.
 *
 * @example
 * new Primitive("spool", {
 *   agent: "ocf:heartbeat:Filesystem",
 *   options: { device: "/dev/drbd0", directory: "/var/spool/postfix", fstype: "ext4" },
 *   operations: { monitor: { interval: "20s", timeout: "40s" } },
 *   group: "mail",
 * });
 */
export class Primitive<Agent extends AgentName = AgentName> extends resourceClass<
  PrimitiveArgs,
  CommonOutputs & OperationsOutputs & PrimitiveOutputs
>({
  type: "Primitive",
  traits: primitiveTraits,
  prepare: withoutPlacement,
  validateArgs: validatePlacementArgs,
  createChildren: createPlacementConstraints,
  outputs: { activeNode: null },
}) {
  constructor(name: string, args: PrimitiveArgs<Agent>, options?: pulumi.CustomResourceOptions) {
    super(name, args as PrimitiveArgs, options);
  }
}
