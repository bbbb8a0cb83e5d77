/**
 * Pulumi sends secrets and resource references to the plugin in wrapper objects. These functions remove the wrappers
 * for the handlers, and restore the secret wrappers afterwards.
 */
import {
  isRpcSecret,
  specialResourceSig,
  specialSecretSig,
  specialSigKey,
  unknownValue,
  unwrapRpcSecret,
} from "@pulumi/pulumi/runtime/rpc";
import { isProperties, type Properties } from "../../engine/manifest/inputs";

/** Recursively removes the wrappers. A resource reference becomes the resource's id, as in a TypeScript program. */
export function unwrapDeep(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(unwrapDeep);
  if (isRpcSecret(value)) return unwrapDeep(unwrapRpcSecret(value));
  if (!isProperties(value)) return value;
  // The id is empty if the resource has not been created yet. A component has no id, so its URN is used.
  if (value[specialSigKey] === specialResourceSig) return value.id === "" ? unknownValue : (value.id ?? value.urn);
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, unwrapDeep(item)]));
}

/**
 * Recursively removes null properties, which Python programs send for omitted inputs. Nulls in Postfix's `main` and
 * `master` are kept: there, null resets a parameter to Postfix's default, or removes a service.
 */
export function omitNullsDeep(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(omitNullsDeep);
  if (!isProperties(value)) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, item]) => item !== null)
      .map(([name, item]) => [name, ["main", "master"].includes(name) ? item : omitNullsDeep(item)]),
  );
}

/** Wraps a value as a secret in Pulumi's RPC format. */
export function wrapSecret(value: unknown): Properties {
  return { [specialSigKey]: specialSecretSig, value: unwrapDeep(value) };
}

/** Returns `value` with a secret wrapper at every path at which `template` has one. */
export function copySecretMarks(template: unknown, value: unknown): unknown {
  if (value === undefined || isRpcSecret(value)) return value;
  if (isRpcSecret(template)) return wrapSecret(value);
  if (Array.isArray(template) && Array.isArray(value))
    return value.map((item, index) => copySecretMarks(template[index], item));
  if (!isProperties(template) || !isProperties(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, copySecretMarks(template[name], item)]));
}

/** A shorter secret is redacted only if it appears in quotes. */
const minUnquotedSecretLength = 6;

/** Replaces every secret string in `given` with "[secret]" in the message. */
export function redactSecretInputs(given: unknown, message: string): string {
  if (isRpcSecret(given)) {
    const value = unwrapDeep(given);
    if (typeof value === "object" && value !== null)
      return Object.values(value).reduce<string>((text, item) => redactSecretInputs(wrapSecret(item), text), message);
    // Numbers are not redacted, because the same digits may occur in other values.
    if (typeof value !== "string") return message;
    const redacted = message.replaceAll(JSON.stringify(value), "[secret]");
    // A short secret may occur by chance inside any word.
    return value.length < minUnquotedSecretLength ? redacted : redacted.replaceAll(value, "[secret]");
  }
  if (typeof given !== "object" || given === null) return message;
  return Object.values(given).reduce<string>((text, item) => redactSecretInputs(item, text), message);
}

/** Returns the paths of the secret wrappers in a value. */
export function findSecretWrappers(value: unknown, path: readonly string[] = []): (readonly string[])[] {
  if (isRpcSecret(value)) return [path];
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, item]) => findSecretWrappers(item, [...path, key]));
}
