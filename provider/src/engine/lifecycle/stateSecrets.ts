/** Finds the secrets in a resource's properties: those to mask in the output of tools, and those that Pulumi must encrypt. */
import { secrecyOf } from "../../common/secrecy";
import { isSecretName } from "../../common/secretNames";
import { isProperties, type Properties } from "../manifest/inputs";
import type { ResourceType } from "./resourceType";
import { unknownValue } from "./schema";
import { nestedTexts } from "../../common/texts";
import { isPackageFile } from "../../pacemaker/model/files";
import { likelySecrets } from "../../pacemaker/model/secrets";

type Path = SecretPaths[number];

/** The classes mark the secrets in these inputs. */
const markedByClasses = ["connection", "quorumDevice.connection", "credentials", "files", "maps", "tls.key"];

/** These name something, also if they contain a word such as "token". */
const publicInputs = ["resourceId", "agent", "path"];

/** The properties in which the program chooses the names of the values. */
const namedValues = ["options", "meta", "attributes", "properties", "values", "operations", "before"];

/**
 * Returns the paths of the likely and the possible secrets among the inputs, and among the original values in `before`.
 * A path ends at the first list, because Pulumi encrypts a list with a secret as a whole.
 *
 * @param declared the paths that the program has marked. They are left out, as are those that the class marks.
 */
export function findUnmarkedSecrets(type: ResourceType, properties: Properties, declared: SecretPaths = []): Path[] {
  const secretKeys = type.secretKeys?.(properties);

  const isSecret = (path: Path, value: string): boolean => {
    const [input = "", key = ""] = path;
    const name = path.at(-1)!;
    if (secretKeys?.[input]) return secretKeys[input].has(key);
    if (input === "before" && declared.some((one) => one.length === 1 || one.at(-1) === name)) return true;
    const isNamed = path.slice(0, -1).some((parent) => namedValues.includes(parent));
    return secrecyOf(isNamed ? { kind: "option", name, value } : { kind: "text", value }) !== "none";
  };
  const isMarked = (path: Path): boolean =>
    declared.some((start) => start.every((key, index) => key === path[index])) ||
    markedByClasses.includes(path.join(".")) ||
    (type.traits.fences === true && path[0] === "options" && isSecretName(path[1] ?? ""));
  const find = (value: unknown, path: Path): Path[] => {
    if (value === undefined || value === null || value === unknownValue || isMarked(path)) return [];
    if (typeof value !== "object") return isSecret(path, String(value as string | number | boolean)) ? [path] : [];
    const found = Object.entries(value).flatMap(([key, item]) => find(item, [...path, key]));
    return Array.isArray(value) && found.length > 0 ? [path] : found;
  };
  // With the digest of a short table, a password in it could be guessed.
  const digests = Object.entries(isProperties(properties.maps) ? properties.maps : {})
    .flatMap(([name, map]) => (isProperties(map) && map.sha256 !== undefined ? [["maps", name, "sha256"]] : []))
    .filter((path) => !isMarked(path));
  return [...type.inputNames, "before"]
    .filter((name) => !publicInputs.includes(name))
    .flatMap((name) => find(properties[name], [name]))
    .concat(digests);
}

// Finds the secrets in a resource's properties, so that they can be masked in the output of tools. A provider gets plain
// values, so the class sends the paths of the secret inputs. The state keeps them for a refresh and a destroy.

/** Each path is a list of keys and indexes. Everything below it is secret. */
export type SecretPaths = readonly (readonly string[])[];

/** The inputs that are secret only by being a part of something secret, and that a diagnosis has to name. */
const publicNames = ["connection", "resourceId", "owner", "group", "mode", "format"];

/** Returns the texts that the program has marked as secret. */
export function declaredSecrets(properties: Properties, paths: SecretPaths): string[] {
  if (paths.length === 0) return [];
  return nestedTexts(properties)
    .filter(({ path }) => {
      const marked = paths.find((start) => start.every((key, index) => key === path[index]));
      const below = path.slice(marked?.length);
      return (
        marked && path[0] !== "connection" && !below.some((key) => publicNames.includes(key) || isPackageFile(key))
      );
    })
    .map(({ text }) => text);
}

/** Returns the declared secrets, and the values that are secrets by their name or their form. */
export function secretsOf(properties: Properties, paths: SecretPaths = []): string[] {
  return [
    ...declaredSecrets(properties, [...paths, ...((properties.__secrets ?? []) as SecretPaths), ["credentials"]]),
    ...nestedTexts(properties)
      // The node masks the words of files that not everybody may read (engine/files/node.py).
      .filter(({ path }) => !path[0]!.startsWith("__") && !path.includes("content"))
      .flatMap(({ path, text }) => likelySecrets(path.at(-1)!, text)),
  ];
}
