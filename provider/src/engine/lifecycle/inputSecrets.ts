/**
 * Finds the secrets in a resource's properties, so that they can be masked in the output of tools. A provider gets plain
 * values, so the class sends the paths of the secret inputs. The state keeps them for a refresh and a destroy.
 */
import { nestedTexts } from "../../common/texts";
import type { Properties } from "../manifest/inputs";
import { isPackageFile } from "../../pacemaker/model/files";
import { likelySecrets } from "../../pacemaker/model/secrets";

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
