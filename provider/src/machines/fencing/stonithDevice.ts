import type * as pulumi from "@pulumi/pulumi";
import type { AttributeValue, ResourceArgs } from "../../engine/sdk/args";
import type { OperationsOutputs } from "../../resources/primitive/primitive";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { isSecretName } from "../../common/secretNames";
import { fencingDeviceTraits } from "../../pacemaker/model/traits";

type Attributes = Record<string, pulumi.Input<AttributeValue>>;

export interface StonithDeviceArgs extends Omit<ResourceArgs, "verify"> {
  /**
   * The fence agent, such as "fence_ipmilan" (`pcs stonith list` shows what is installed). A change replaces the
   * device: the old one is deleted first.
   */
  agent: pulumi.Input<string>;
  /**
   * The parameters of the agent, and Pacemaker's own ones for devices, such as `pcmk_delay_base` (`pcs stonith
   * describe AGENT`). Options with a name like a password are marked as secrets: they are encrypted in Pulumi's
   * state, and in no argument and no message. Everybody who may read the cluster's configuration can read them there.
   * Default: none.
   */
  options?: pulumi.Input<Attributes | undefined>;
  /**
   * The nodes that the device can fence: a list of names (`pcmk_host_list`), or the device's plug by node
   * (`pcmk_host_map`), or its plugs: "1,2". Default: the nodes that the agent reports.
   *
   * @example
   * hosts: { "node-01": 1, "node-02": 2 }
   */
  hosts?: pulumi.Input<pulumi.Input<string>[] | Record<string, pulumi.Input<string | number>> | undefined>;
  /** Attributes of operations, by the name of the operation, as for a `Primitive`. */
  operations?: pulumi.Input<Record<string, pulumi.Input<Attributes | pulumi.Input<Attributes>[]>> | undefined>;
  /**
   * What happens if the changed device gets no power status of a node for which the present one does. Default: the
   * change is refused. "accept": it is made, with a warning.
   */
  failedStatus?: pulumi.Input<"accept" | undefined>;
}

/** The outputs of the resource, in addition to its inputs. */
export interface StonithDeviceOutputs {
  /** The node that monitors the device. Every node can use it. */
  activeNode: string | undefined;
  /** The nodes whose plug was unknown or off although the device answered. Each `pulumi up` tries them again. */
  unfencedNodes: string[] | undefined;
}

/**
 * A fencing device (`pcs stonith create`). The preview refuses options that the agent on the nodes does not have.
 * Before a device is created or changed, its agent is asked for the power status of each node. A change is refused if
 * it fails where the present device works, or would switch one machine for different nodes. Any other failure of that
 * trial is a warning.
 *
 * @example
 * const power = new StonithDevice("power", {
 *   agent: "fence_apc_snmp",
 *   options: { ip: "192.0.2.9", community: config.requireSecret("apc") },
 *   hosts: { "node-01": 1, "node-02": 2 },
 * });
 * new ClusterProperties("fencing", { properties: { "stonith-enabled": true } }, { dependsOn: power });
 */
export class StonithDevice extends resourceClass<
  StonithDeviceArgs,
  CommonOutputs & OperationsOutputs & StonithDeviceOutputs
>({
  type: "StonithDevice",
  traits: fencingDeviceTraits,
  outputs: { activeNode: null, unfencedNodes: null },
  secrets: (name) => (name === "options" ? (option) => isSecretName(option) || undefined : undefined),
}) {}
