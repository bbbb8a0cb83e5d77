/**
 * Detects values in a CIB that may be secrets, so that they appear neither in a generated program nor in its comments.
 */
import { secrecyOf, secretPartsOf } from "../../common/secrecy";
import { parseXml } from "./xml";

/** Whether an option or attribute holds a secret. Without a value, only its name is judged. */
export const isSecretOption = (name: string, value = ""): boolean =>
  secrecyOf({ kind: "option", name, value }) === "likely";

/** Whether the value appears to have a password, token or key embedded in it. */
export const containsSecret = (value: unknown): boolean =>
  secrecyOf({ kind: "text", value: String(value) }) === "likely";

/**
 * Whether an input is a secret, judging by its name or its value. The value matters because mount options and server
 * URLs can contain passwords.
 *
 * @param parentInput the name of the input that contains this one, such as "options"
 */
export function isSecretInput(name: string, value: unknown, parentInput: string | undefined): boolean {
  return ["options", "attributes", "meta", "properties", "values"].includes(parentInput ?? "")
    ? isSecretOption(name, String(value))
    : // Agent names and program paths are never secrets, even if they contain a word such as "token".
      !["agent", "path"].includes(name) && containsSecret(value);
}

/**
 * Says how a value in the CIB differs from the declared one, as in "NAME is 1, but the program declares 2". If either
 * may be a secret, it shows neither.
 */
export function describeDifference(
  name: string,
  actual: string | undefined,
  declared: string,
  isHidden = false,
): string {
  const isSecret = (value = ""): boolean => secrecyOf({ kind: "option", name, value }) !== "none";
  if (isHidden || isSecret(actual) || isSecret(declared))
    return `${name} ${actual === undefined ? "is not set" : "differs from the declared value"}`;
  return `${name} is ${actual ?? "not set"}, but the program declares ${declared}`;
}

/** Formats values as "name=value" pairs for a comment in a generated program, with secrets masked. */
export function formatRedactedPairs(values: Readonly<Record<string, string>>): string {
  return Object.entries(values)
    .map(([name, value]) => (isSecretOption(name, value) ? `${name}=(a secret)` : `${name}=${value}`))
    .join(" ");
}

/** Returns the value if it looks like a secret, together with the passwords in it, which a tool may print alone. */
export function likelySecrets(name: string, value: string): string[] {
  // Such a value only says where a secret is, or whether one is used.
  const isSetting = /^(true|false|yes|no|on|off|(\w+:)?(\/[\w.-]+){2,})$/i.test(value);
  if (containsSecret(value)) return [value, ...secretPartsOf(value)];
  return /^pass(word|wd)$/i.test(name) || (isSecretOption(name, value) && !isSetting) ? [value] : [];
}

/** Returns the values in a CIB that look like secrets, whoever has written them. */
export const secretsInCib = (xml: string): string[] =>
  pairsInCib(xml).flatMap(({ name, value }) => likelySecrets(name, value));

/** Returns the name/value pairs and the recipients in a CIB, which may be malformed. */
export function pairsInCib(xml: string): { name: string; value: string }[] {
  return (xml.match(/<(nvpair|recipient)(\s+[\w-]+="[^"]*")+/g) ?? []).flatMap((start) => {
    try {
      const { name = "", value = "" } = parseXml(`${start}/>`).attributes;
      return [{ name, value }];
    } catch {
      return [];
    }
  });
}
