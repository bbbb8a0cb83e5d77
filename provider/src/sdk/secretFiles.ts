import type * as pulumi from "@pulumi/pulumi";
import type { Secrets } from "./secrets";

/** A file that is the same on every node. */
export interface SynchronizedFileArgs {
  /** The whole text of the file. Marked as a secret and encrypted in Pulumi's state. */
  content: pulumi.Input<string>;
  /** The user who owns the file, by name or number. Default "root". */
  owner?: pulumi.Input<string | undefined>;
  /** The group of the file, by name or number. Default "root". */
  group?: pulumi.Input<string | undefined>;
  /** The file mode in octal digits. Default "0644". */
  mode?: pulumi.Input<string | undefined>;
}

/** Selects the `content` of each file as secret, in a record of files by path. */
export const secretContents: Secrets = () => (name) => name === "content" || undefined;
