import * as pulumi from "@pulumi/pulumi";
import { describeOversize } from "../../pacemaker/model/files";
import type { Secrets } from "../../engine/sdk/secrets";

/** A file that is the same on every node. */
export interface SynchronizedFileArgs {
  /** The whole text of the file. Marked as a secret and encrypted in Pulumi's state. At most 32 MiB. */
  content: pulumi.Input<string>;
  /** The user who owns the file, by name or number. Default "root", but see `mode`. */
  owner?: pulumi.Input<string | undefined>;
  /** The group of the file, by name or number. Default "root", but see `mode`. */
  group?: pulumi.Input<string | undefined>;
  /**
   * The file mode in octal digits. Without it, a file that exists keeps its owner, its group and those of its rights
   * that are within 0755. A new file gets 0644. A private key, and a new file with another secret, get 0600, or 0640
   * with a group other than root.
   */
  mode?: pulumi.Input<string | undefined>;
}

/** Selects the `content` of each file as secret, in a record of files by path. */
export const secretContents: Secrets = () => (name) => name === "content" || undefined;

/**
 * Refuses a plain text that is too large before Pulumi copies it. The provider refuses one that is an Output.
 *
 * @throws RunError that names the file and the limit.
 */
export function assertContentSizes(
  name: string,
  args: { readonly maps?: unknown; readonly files?: unknown } = {},
): void {
  for (const input of ["maps", "files"] as const)
    for (const [key, file] of Object.entries(args[input] ?? {})) {
      const problem = describeOversize((file as { content?: unknown } | undefined)?.content);
      if (problem) throw new pulumi.RunError(`${name}: ${input}.${key}.content ${problem}.`);
    }
}
