/** The Pulumi resource options that every resource class sets. */
import type * as pulumi from "@pulumi/pulumi";

/**
 * Returns the user's options with `deleteBeforeReplace`, and with the given aliases and secret outputs added. Ids are
 * unique in a CIB, so the old object must be deleted first. Setting the flag in `diff` is not enough, because Pulumi
 * ignores that for a forced replacement (`--replace`, `pulumi state taint`).
 */
export function buildResourceOptions(
  options: pulumi.CustomResourceOptions | undefined,
  aliases: readonly pulumi.Alias[] = [],
  secretOutputs: readonly string[] = [],
): pulumi.CustomResourceOptions {
  return {
    ...options,
    deleteBeforeReplace: true,
    ...(secretOutputs.length > 0
      ? { additionalSecretOutputs: [...(options?.additionalSecretOutputs ?? []), ...secretOutputs] }
      : {}),
    ...(aliases.length > 0 ? { aliases: [...(options?.aliases ?? []), ...aliases] } : {}),
  };
}
