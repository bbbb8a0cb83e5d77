import * as pulumi from "@pulumi/pulumi";
import type { AttributeValue } from "../../engine/sdk/args";
import type { SettingsArgs } from "./clusterProperties";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { isSecretName } from "../../common/secretNames";
import { settingsTraits } from "../../pacemaker/model/traits";

export interface NodeAttributesArgs extends SettingsArgs {
  /** The name of the node in the cluster. A change restores the old node's values and sets those of the new one. */
  node: pulumi.Input<string>;
  /**
   * Attributes of the node, which rules of constraints can use (`pcs node attribute`). Attributes that are not named
   * here are left alone. One that is removed from the program gets back the value that it had before. Default: none.
   */
  attributes?: pulumi.Input<Record<string, pulumi.Input<AttributeValue>> | undefined>;
  /**
   * The capacity of the node, such as { memory: 4096 } (`pcs node utilization`). It is treated like `attributes`.
   * Default: none.
   */
  utilization?: pulumi.Input<Record<string, pulumi.Input<number>> | undefined>;
  /**
   * Whether the node is in standby and runs no resources (`pcs node standby`, `pcs node unstandby`). `pulumi up`
   * waits until the resources have moved. Default: left to the operator.
   */
  standby?: pulumi.Input<boolean | undefined>;
  /**
   * Whether the node is in maintenance, so that Pacemaker does not manage what runs there (`pcs node maintenance`,
   * `pcs node unmaintenance`). Default: left to the operator.
   */
  maintenance?: pulumi.Input<boolean | undefined>;
}

/** The outputs of the resource, in addition to its inputs. */
export interface NodeAttributesOutputs {
  /** The values from before the program set them. A name that is missing here was not set. */
  before: { attributes: Record<string, string>; utilization: Record<string, string> };
}

/**
 * Attributes and capacity of a node, and whether it is in standby or in maintenance. The preview says what the
 * cluster will do.
 *
 * @example
 * new NodeAttributes("node-01", { node: "node-01", attributes: { rack: "a" }, utilization: { memory: 4096 } });
 */
export class NodeAttributes extends resourceClass<NodeAttributesArgs, CommonOutputs & NodeAttributesOutputs>({
  type: "NodeAttributes",
  traits: settingsTraits,
  outputs: { before: null },
  // It may hold an older value of a secret.
  secretOutputs: ({ attributes = {} }) =>
    Object.entries(attributes).some(([name, value]) => isSecretName(name) || pulumi.Output.isInstance(value))
      ? ["before"]
      : [],
}) {}
