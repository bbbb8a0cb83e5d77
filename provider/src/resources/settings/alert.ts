import type * as pulumi from "@pulumi/pulumi";
import type { AttributeValue } from "../../engine/sdk/args";
import type { SettingsArgs } from "./clusterProperties";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { settingsTraits } from "../../pacemaker/model/traits";

type Attributes = Record<string, pulumi.Input<AttributeValue>>;

/** A recipient of an alert. */
export interface AlertRecipientArgs {
  /** The address, file or URL that the program receives as CRM_alert_recipient. */
  value: pulumi.Input<string>;
  /** What the recipient is for. Default: none. */
  description?: pulumi.Input<string | undefined>;
  /** Variables for the program. They override those of the alert. Default: none. */
  options?: pulumi.Input<Attributes | undefined>;
  /** `timeout` and `timestamp-format`. They override those of the alert. Default: none. */
  meta?: pulumi.Input<Attributes | undefined>;
}

export interface AlertArgs extends Omit<SettingsArgs, "resourceId" | "adopt"> {
  /** The alert's id in the cluster's configuration. Default: the Pulumi name. A change replaces the alert. */
  resourceId?: pulumi.Input<string> | undefined;
  /**
   * What to do if the cluster already has an alert with this id that the program did not make. Default: the program
   * takes it over if it is the same as declared, and refuses it with a list of the differences if it is not.
   * "update": the program takes it over and changes it.
   */
  adopt?: pulumi.Input<"update" | undefined>;
  /** The absolute path of the program that Pacemaker runs at each event. The program must exist on every node. */
  path: pulumi.Input<string>;
  /** What the alert is for. Default: none. */
  description?: pulumi.Input<string | undefined>;
  /**
   * Variables for the program (`pcs alert create options`). Variables that are not named here are left alone. Secrets
   * are encrypted in Pulumi's state, but everybody who may read the cluster's configuration can read them there.
   * Default: none.
   */
  options?: pulumi.Input<Attributes | undefined>;
  /** `timeout` (30s), `timestamp-format` and `enabled` (true). Other attributes are left alone. Default: none. */
  meta?: pulumi.Input<Attributes | undefined>;
  /**
   * The recipients. Those that others have added are left alone. Default: none, and the program runs once for each
   * event.
   */
  recipients?: pulumi.Input<pulumi.Input<AlertRecipientArgs>[] | undefined>;
}

/**
 * A program that Pacemaker runs at each event of the cluster, such as a lost node or a failed operation (`pcs alert
 * create`, `pcs alert recipient add`). It starts and stops nothing by itself.
 *
 * @example
 * new Alert("mail", { path: "/usr/local/bin/alert_smtp", recipients: [{ value: "oncall@mail.example" }] });
 */
export class Alert extends resourceClass<AlertArgs, CommonOutputs>({
  type: "Alert",
  traits: settingsTraits,
  outputs: {},
}) {}
