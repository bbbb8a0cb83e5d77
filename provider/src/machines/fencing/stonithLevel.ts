import type * as pulumi from "@pulumi/pulumi";
import type { SettingsArgs } from "../../resources/settings/clusterProperties";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { fencingLevelTraits } from "../../pacemaker/model/traits";

export interface StonithLevelArgs extends Omit<SettingsArgs, "resourceId" | "adopt"> {
  /** The id of a new level in the cluster's configuration. Default: the Pulumi name. A change replaces the level. */
  resourceId?: pulumi.Input<string> | undefined;
  /**
   * What to do if the cluster already has a level for the same node with the same number. Default: the program takes
   * it over if it has the same devices, and refuses it if not. "update": the program takes it over and changes it.
   */
  adopt?: pulumi.Input<"update" | undefined>;
  /** The name of the node that the level is for. Set one of `node`, `pattern` and `attribute`. */
  node?: pulumi.Input<string | undefined>;
  /** A regular expression: the level is for all nodes with a matching name. */
  pattern?: pulumi.Input<string | undefined>;
  /** The level is for all nodes that have this attribute with this value. */
  attribute?: pulumi.Input<{ name: pulumi.Input<string>; value: pulumi.Input<string> } | undefined>;
  /** A number from 1 to 9. Pacemaker tries the levels in this order until one succeeds. */
  level: pulumi.Input<number>;
  /**
   * The ids of the devices, in order. All of them must succeed. Use the `resourceId` outputs of the devices. If the
   * cluster fences by watchdog, the last level of a node may be `["watchdog"]`, which needs no `StonithDevice`.
   */
  devices: pulumi.Input<pulumi.Input<string>[]>;
}

/**
 * A level of the fencing topology (`pcs stonith level add`): which devices Pacemaker tries first, and which ones if
 * those fail.
 *
 * @example
 * new StonithLevel("first", { node: "node-01", level: 1, devices: [ipmi.resourceId] });
 * new StonithLevel("second", { node: "node-01", level: 2, devices: [power.resourceId] });
 */
export class StonithLevel extends resourceClass<StonithLevelArgs, CommonOutputs>({
  type: "StonithLevel",
  traits: fencingLevelTraits,
  outputs: {},
}) {}
