import type * as pulumi from "@pulumi/pulumi";

/**
 * The options of every resource. Ids are unique in a cluster: the old one must be gone before the new one can be made. What
 * `diff` says of it is not asked for where a person forces the replacement (`--replace`, `pulumi state taint`).
 */
export function replacedInOrder(
  options: pulumi.CustomResourceOptions | undefined,
  aliases: readonly pulumi.Alias[] = [],
  secretOutputs: readonly string[] = [],
): pulumi.CustomResourceOptions {
  return {
    ...options,
    deleteBeforeReplace: true,
    ...(secretOutputs.length > 0
      ? {
          additionalSecretOutputs: [
            ...(options?.additionalSecretOutputs ?? []),
            ...secretOutputs,
          ],
        }
      : {}),
    ...(aliases.length > 0
      ? { aliases: [...(options?.aliases ?? []), ...aliases] }
      : {}),
  };
}
