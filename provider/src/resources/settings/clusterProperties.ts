import type * as pulumi from "@pulumi/pulumi";
import type { AttributeValue } from "../../engine/sdk/args";
import type { ConnectionArgs } from "../../engine/sdk/connection";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { settingsTraits } from "../../pacemaker/model/traits";

/** The inputs shared by the classes that manage cluster settings, such as properties, defaults and node attributes. */
export interface SettingsArgs {
  /** How to reach the cluster. Default: the stack's configuration `pacemaker:connection`. */
  connection?: pulumi.Input<ConnectionArgs> | undefined;
  /**
   * The name of this object in messages. Default: the Pulumi name. A change replaces it: the old one is deleted
   * first.
   */
  resourceId?: pulumi.Input<string> | undefined;
  /**
   * What to do if a setting already has a different value. Default: the change is refused, and the error names the
   * setting. "update": the value is changed, and a delete restores it.
   */
  adopt?: pulumi.Input<"update" | undefined>;
}

export interface ClusterPropertiesArgs extends SettingsArgs {
  /**
   * The values by name (`pcs property set`). Properties that are not named here are left alone. A property that is
   * removed from the program, or whose resource is deleted, gets back the value that it had before. If it had none,
   * it is unset.
   *
   * @example
   * properties: { "no-quorum-policy": "freeze", "cluster-recheck-interval": "5min" }
   */
  properties: pulumi.Input<Record<string, pulumi.Input<AttributeValue>>>;
}

/** The outputs of cluster settings, in addition to their inputs. */
export interface SettingsOutputs {
  /** The values from before the program set them. A name that is missing here was not set. */
  before: Record<string, string>;
}

/**
 * Properties of the cluster (`pcs property`). The preview refuses a property that Pacemaker on the nodes does not
 * know, and says what the cluster will do. Each property can be declared by one resource of a program only.
 *
 * To set `stonith-enabled` to true on a cluster that has no fencing yet, make this resource depend on the
 * `StonithDevice`.
 *
 * @example
 * new ClusterProperties("properties", { properties: { "no-quorum-policy": "freeze" } });
 */
export class ClusterProperties extends resourceClass<ClusterPropertiesArgs, CommonOutputs & SettingsOutputs>({
  type: "ClusterProperties",
  traits: settingsTraits,
  outputs: { before: null },
}) {}
