import type * as pulumi from "@pulumi/pulumi";
import type { SettingsArgs } from "./clusterProperties";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { settingsTraits } from "../../pacemaker/model/traits";

/** What a role permits or denies. */
export interface AclPermissionArgs {
  /** Whether reading or writing is allowed, or both are denied. */
  access: pulumi.Input<"read" | "write" | "deny">;
  /** An XPath that selects the parts of the CIB, such as "/cib". Set either `xpath` or `reference`. */
  xpath?: pulumi.Input<string | undefined>;
  /** The id of an object, such as the `resourceId` output of a resource. Set either `xpath` or `reference`. */
  reference?: pulumi.Input<string | undefined>;
}

export interface AclRoleArgs extends Omit<SettingsArgs, "resourceId" | "adopt"> {
  /** The role's id in the cluster's configuration. Default: the Pulumi name. A change replaces the role. */
  resourceId?: pulumi.Input<string> | undefined;
  /**
   * What to do if the cluster already has a role with this id that the program did not make. Default: the program
   * takes it over if it has all declared permissions, users and groups, and refuses it if not. "update": the program
   * takes it over and changes it.
   */
  adopt?: pulumi.Input<"update" | undefined>;
  /** What the role is for. Default: none. */
  description?: pulumi.Input<string | undefined>;
  /** The permissions of the role. Permissions that others add are left alone. */
  permissions: pulumi.Input<pulumi.Input<AclPermissionArgs>[]>;
  /**
   * Users of the nodes who have the role. They must be in the group haclient. Their other roles are left alone.
   * Default: none.
   */
  users?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /** Groups of the nodes whose members have the role. Default: none. */
  groups?: pulumi.Input<pulumi.Input<string>[] | undefined>;
}

/**
 * A role of the cluster's access control, and who has it (`pcs acl role create`, `pcs acl permission add`, `pcs acl
 * role assign`). It takes effect if the property `enable-acl` is true. It never restricts root and hacluster.
 *
 * @example
 * new AclRole("watch", { permissions: [{ access: "read", xpath: "/cib" }], users: ["alice"] });
 */
export class AclRole extends resourceClass<AclRoleArgs, CommonOutputs>({
  type: "AclRole",
  traits: settingsTraits,
  outputs: {},
}) {}
