/** Replaces the secrets that Pulumi's preview hides, so that a dry run can use the inputs. */
import type { Properties } from "../manifest/inputs";
import type { Cib } from "../../pacemaker/model/cib";
import { containsSecret, secretPlaceholder } from "./secrets";
import { unknownValue } from "../lifecycle/schema";
import type { ResourceType } from "../lifecycle/resourceType";
import type { z } from "zod";

/** Agent options that are set through dedicated inputs instead of `options`. */
const optionsWithOwnInput = /^(ip|cidr_netmask|nic|pcmk_host_(list|map))$/;

/**
 * Replaces the `[secret]` placeholders in `ip` and `options` with the values in the CIB, which assumes that they are
 * unchanged.
 */
export function fillSecretsFromCib(cib: Cib, given: Properties): Properties {
  const { options, resourceId } = given;
  const configured = cib.primitives.get(String(resourceId))?.options;
  const properties = given.ip === secretPlaceholder ? { ...given, ip: configured?.ip ?? unknownValue } : given;
  if (options === secretPlaceholder)
    return {
      ...properties,
      options: configured
        ? Object.fromEntries(Object.entries(configured).filter(([name]) => !optionsWithOwnInput.test(name)))
        : unknownValue,
    };
  if (typeof options !== "object" || options === null) return properties;
  const currentOptions = configured ?? {};
  return {
    ...properties,
    options: Object.fromEntries(
      Object.entries(options).map(([name, value]: [string, unknown]) => [
        name,
        value === secretPlaceholder ? (currentOptions[name] ?? value) : value,
      ]),
    ),
  };
}

/**
 * The placeholder of a secret is a text, also where the input is a list or an object. Each input that no longer fits its
 * schema becomes unknown, and the dry run calls no handler with an unknown input.
 */
export function withHiddenAsUnknown({ schema }: ResourceType, properties: Properties): Properties {
  const hidden = Object.entries<z.ZodType>(schema.shape).filter(
    ([name, field]) => containsSecret(properties[name]) && !field.safeParse(properties[name]).success,
  );
  return { ...properties, ...Object.fromEntries(hidden.map(([name]) => [name, unknownValue])) };
}
