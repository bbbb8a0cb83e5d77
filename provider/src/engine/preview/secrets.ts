/**
 * Detects changed secrets for `pulumi-pacemaker preview`. Pulumi's preview prints every secret as the same placeholder,
 * so a changed secret looks unchanged. The provider receives the real values, and logs the names of the inputs that
 * differ.
 */
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import type { MessageLog } from "../../common/reporter";
import { touchesCluster } from "../lifecycle/changedInputs";
import { unknownValue } from "../lifecycle/schema";
import { isProperties, type Properties } from "../manifest/inputs";
import type { Cib } from "../../pacemaker/model/cib";
import type { ResourceType } from "../lifecycle/resourceType";

/** The text that Pulumi's preview prints in place of a secret. */
export const secretPlaceholder = "[secret]";

/**
 * Represents the new value of a secret option. For Pacemaker it only matters that the value differs from the old one.
 */
const changedSecretPlaceholder = "[another secret]";

/** By changed input: the keys whose values differ. The list is empty if the input is not an object. */
const differencesSchema = z.record(z.string(), z.array(z.string()));

type Differences = z.output<typeof differencesSchema>;

const messagePrefix = "inputs that differ: ";

const asObject = (value: unknown): Properties => (isProperties(value) ? value : {});

/** Logs the names of a resource's changed inputs under its URN, for `parseChangedInputs` to read. */
export function reportChangedInputs(
  log: MessageLog,
  urn: string | undefined,
  names: readonly string[],
  olds: Properties,
  news: Properties,
): void {
  const changedKeys = names.map((name) => {
    const [before, after] = [asObject(olds[name]), asObject(news[name])];
    const parts = Object.keys({ ...before, ...after }).filter((part) => !isDeepStrictEqual(before[part], after[part]));
    return [name, parts] as const;
  });
  // Use base64, because Pulumi masks any word of a message that equals the value of a secret, such as "password".
  const text = Buffer.from(JSON.stringify(Object.fromEntries(changedKeys))).toString("base64");
  log.send({ isWarning: false, text: `${messagePrefix}${text}`, urn });
}

/** Parses a message of `reportChangedInputs`. Returns undefined for any other message. */
export function parseChangedInputs(message: string): Differences | undefined {
  const [, text] = message.split(messagePrefix);
  if (text === undefined || text.includes(secretPlaceholder)) return undefined;
  try {
    return differencesSchema.parse(JSON.parse(Buffer.from(text, "base64").toString("utf8")));
  } catch {
    return undefined;
  }
}

export const containsSecret = (value: unknown): boolean =>
  value === secretPlaceholder ||
  (typeof value === "object" && value !== null && Object.values(value).some(containsSecret));

/** Returns the names of the inputs that affect the cluster and contain a secret placeholder. */
const secretInputNames = (inputs: Properties): string[] =>
  Object.keys(inputs).filter(
    (name) => !name.startsWith("__") && touchesCluster([name]) && containsSecret(inputs[name]),
  );

/** Whether any input that affects the cluster contains a secret placeholder. */
export const hasSecretInputs = (inputs: Properties): boolean => secretInputNames(inputs).length > 0;

/**
 * Returns the inputs of an update with each changed secret replaced, so that it differs from its old value. A changed
 * secret in `options` gets a second placeholder; any other changed secret becomes unknown. An unchanged secret gets its
 * old value, which the state may not have encrypted yet.
 *
 * @param reported the differences that the provider logged. Without them, all secrets count as unknown if nothing else
 *   differs, and as unchanged otherwise.
 */
export function markChangedSecrets(
  inputs: Properties,
  before: Properties,
  reported: Differences | undefined,
): Properties {
  if (!reported && !isDeepStrictEqual(inputs, before)) return inputs;
  const changed = secretInputNames(inputs).flatMap((name): [string, unknown][] => {
    if (!reported) return [[name, unknownValue]];
    const parts = reported[name];
    if (!parts) return [[name, before[name] ?? inputs[name]]];
    const fields = asObject(inputs[name]);
    if (Object.keys(fields).length === 0) return [[name, unknownValue]];
    const value = name === "options" ? changedSecretPlaceholder : unknownValue;
    const old = asObject(before[name]);
    const secrets = Object.keys(fields).filter((part) => containsSecret(fields[part]));
    const marked = Object.fromEntries(
      secrets.map((part) => [part, parts.includes(part) ? value : (old[part] ?? fields[part])]),
    );
    return [[name, { ...fields, ...marked }]];
  });
  return { ...inputs, ...Object.fromEntries(changed) };
}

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
