/** Maps URNs and type tokens to resource types. */
import * as classes from "../../index";
import type { ResourceType } from "../../engine/lifecycle/resourceType";
import type { Secrets } from "../../engine/sdk/secrets";
import { resourceTypes } from "../../registry";
import { classFacts } from "../../engine/sdk/resource";

/** Returns the last part of the type token in a URN, such as "FloatingIp". */
export const classNameFromUrn = (urn: string): string => urn.split("::")[2]?.split(":").at(-1) ?? "";

/** Whether the parent in a URN is an SmtpStack. */
export const isStackChild = (urn: string): boolean =>
  urn.split("::")[2]?.split("$").at(-2) === "pacemaker:index:SmtpStack";

/** Returns the Pulumi name in a URN. */
export const resourceNameFromUrn = (urn: string): string => urn.split("::").slice(3).join("::");

/** Converts a class name to the name of its resource type: "FloatingIp" to "floatingIp". */
export const classNameToTypeName = (className: string): string =>
  className.charAt(0).toLowerCase() + className.slice(1);

/** Converts the name of a resource type to its class name. */
export const typeNameToClassName = (typeName: string): string => typeName.charAt(0).toUpperCase() + typeName.slice(1);

/**
 * Returns the resource type of a class name, and which of its inputs are secret.
 *
 * @throws Error if this version of the plugin has no such type.
 */
export function resourceTypeFor(className: string): { readonly type: ResourceType; readonly secrets: Secrets } {
  const type = resourceTypes.get(classNameToTypeName(className));
  const facts = classFacts((classes as Record<string, unknown>)[className]);
  if (!type || !facts)
    throw new Error(`${className} is not a resource of this version of pacemaker: update the plugin`);
  return { type, secrets: facts.secrets };
}
