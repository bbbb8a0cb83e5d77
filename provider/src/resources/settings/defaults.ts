import type * as pulumi from "@pulumi/pulumi";
import type { AttributeValue } from "../../engine/sdk/args";
import type { SettingsArgs, SettingsOutputs } from "./clusterProperties";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { settingsTraits } from "../../pacemaker/model/traits";

export interface DefaultsArgs extends Omit<SettingsArgs, "resourceId" | "adopt"> {
  /** The id of the set in the cluster's configuration. Default: the Pulumi name. A change replaces the set. */
  resourceId?: pulumi.Input<string> | undefined;
  /**
   * What to do if the cluster already has a set with this id that the program did not make. Default: the program
   * takes it over if it is the same as declared, and refuses it with a list of the differences if it is not.
   * "update": the program takes it over and changes it.
   */
  adopt?: pulumi.Input<"update" | undefined>;
  /**
   * The values by name. Further values that others have put into the set are left alone. A value that is removed from the
   * program, or whose resource is deleted, is restored to its previous value.
   */
  values: pulumi.Input<Record<string, pulumi.Input<AttributeValue>>>;
  /**
   * When the values apply, as a rule in the syntax of pcs. Default: always.
   *
   * @example
   * rule: "resource ocf:heartbeat:IPaddr2 and date-spec hours=8-17 weekdays=1-5"
   */
  rule?: pulumi.Input<string | undefined>;
  /**
   * The priority of the set: a whole number or "INFINITY". If several sets define the same name, the one with the
   * highest score applies. Default 0.
   */
  score?: pulumi.Input<number | string | undefined>;
}

/** The outputs of the resource, in addition to its inputs. */
export interface DefaultsOutputs extends SettingsOutputs {
  /** The rule as pcs shows it. */
  spelledRule: string | undefined;
}

/**
 * Defaults for the meta attributes of all resources, or of those that a rule selects (`pcs resource defaults set
 * create`). Other sets in the cluster are left alone. The preview says what the cluster will do.
 *
 * @example
 * new ResourceDefaults("stay", { values: { "resource-stickiness": 100 } });
 */
export class ResourceDefaults extends resourceClass<DefaultsArgs, CommonOutputs & DefaultsOutputs>({
  type: "ResourceDefaults",
  traits: settingsTraits,
  outputs: { spelledRule: null, before: null },
}) {}

/**
 * Defaults for the operations of all resources, or of those that a rule selects (`pcs resource op defaults set
 * create`).
 *
 * @example
 * new OperationDefaults("patience", { values: { timeout: "60s" }, rule: "op monitor" });
 */
export class OperationDefaults extends resourceClass<DefaultsArgs, CommonOutputs & DefaultsOutputs>({
  type: "OperationDefaults",
  traits: settingsTraits,
  outputs: { spelledRule: null, before: null },
}) {}
