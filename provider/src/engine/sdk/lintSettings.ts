/** The stack's configuration for the lint findings of a preview. */
import * as pulumi from "@pulumi/pulumi";
import type { ManifestExcerpt } from "../manifest/codec";

/**
 * Reads `pacemaker:ignore` and `pacemaker:longestOutage`.
 *
 * @param config returns the text of a key in the `pacemaker` namespace
 * @throws RunError if `pacemaker:ignore` is not a list of names.
 */
export function lintSettings(
  config: (key: string) => string | undefined,
): Pick<ManifestExcerpt, "ignoredFindings" | "longestOutage"> {
  const text = config("ignore");
  const ignoredFindings = text === undefined ? undefined : parseNames(text);
  if (text !== undefined && !ignoredFindings)
    throw new pulumi.RunError(
      `pacemaker:ignore is ${text}, but must be a list of names: pulumi config rm pacemaker:ignore, then ` +
        `pulumi config set --path 'pacemaker:ignore[0]' NAME`,
    );
  return { ignoredFindings, longestOutage: config("longestOutage") };
}

function parseNames(json: string): string[] | undefined {
  try {
    const value: unknown = JSON.parse(json);
    const isValid = Array.isArray(value) && value.every((name) => typeof name === "string");
    return isValid ? value : undefined;
  } catch {
    return undefined;
  }
}
