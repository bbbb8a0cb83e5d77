import type * as pulumi from "@pulumi/pulumi";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import { assertContentSizes, secretContents, type SynchronizedFileArgs } from "./secretFiles";
import type { ConnectionArgs } from "../../engine/sdk/connection";
import type { GateArgs } from "../../engine/sdk/args";
import { filesTraits } from "../../pacemaker/model/traits";

/** `SynchronizedFileArgs` as an output. A field is empty if the program leaves it open and declares no `mode`. */
export interface SynchronizedFile {
  content: string;
  owner: string;
  group: string;
  mode: string;
}

export interface SynchronizedFilesArgs extends GateArgs {
  /** How to reach the cluster. Default: the stack's configuration `pacemaker:connection`. */
  connection?: pulumi.Input<ConnectionArgs> | undefined;
  /** A part of the names of temporary files on the nodes. Default: the Pulumi name. */
  resourceId?: pulumi.Input<string> | undefined;
  /**
   * The files by absolute path. Their folders must exist or be in `folders`, and no part of a path may be a symbolic
   * link. Existing files are replaced. Content that this package did not write is first copied to
   * /var/backups/pulumi-pacemaker.
   */
  files: pulumi.Input<Record<string, pulumi.Input<SynchronizedFileArgs>>>;
  /** Folders that are created for the files if they are missing, with the owner root and the mode 0755. Default: none. */
  folders?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /**
   * Whether a file is deleted from the nodes when it is removed from `files`, or when the resource is deleted. Empty
   * `folders` are deleted with it, and `activate` runs afterwards. Default false: the files stay.
   */
  removeOnDelete?: pulumi.Input<boolean | undefined>;
  /**
   * A command that must succeed on every node before any file is replaced: the absolute path of a program, and its
   * arguments. `{PATH}` stands for the new copy of that file, or of the folder that contains it. The command runs as
   * root, also in the preview. It must end within 60 s and must not change anything. Without it, only a restart in
   * `activate` shows that the service can start with the files. Default: no check.
   *
   * @example
   * check: ["/usr/sbin/haproxy", "-c", "-f", "{/etc/haproxy/haproxy.cfg}"]
   */
  check?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /**
   * A command that makes the service use the new files. It runs as root on the nodes where a file was replaced, and
   * must end within 120 s. If it fails, or a resource on that node does not keep running for 5 s after it, the old
   * files are restored on every node. It must not start a service that the cluster manages: use
   * `try-reload-or-restart` or `try-restart`, which do nothing if the service is stopped. Default: none.
   *
   * @example
   * activate: ["/usr/bin/systemctl", "try-reload-or-restart", "haproxy"]
   */
  activate?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /**
   * The id of the resource that reads the files, as a plain string. Passing its `resourceId` output would start it
   * before the files exist. The node where it runs is changed last. If it is the address, the Postfix or a required service
   * of an `SmtpStack`, that stack prefers the nodes that have the files. Default: none, and the node with the most
   * cluster addresses is changed last.
   */
  service?: pulumi.Input<string | undefined>;
}

/** The outputs of the resource, in addition to its inputs. */
export interface SynchronizedFilesOutputs {
  files: Record<string, SynchronizedFile>;
  /** Nodes that were offline and do not have the files yet. The next `pulumi up` writes them. */
  pendingNodes: string[] | undefined;
  /** Nodes that may run the service, but got no files because they are not among `connection.hosts`. */
  unlistedNodes: string[] | undefined;
  /**
   * Files that a refresh found changed, by node and path, without their content. The next `pulumi up` restores them.
   */
  drift: Record<string, Record<string, string>> | undefined;
}

/**
 * Files that are the same on every node of the cluster.
 *
 * The new files are copied to all nodes and checked there before the first one is replaced. If one node fails, the
 * old files are restored on all nodes.
 *
 * @example
 * const files = new SynchronizedFiles("proxy_files", {
 *   files: { "/etc/haproxy/haproxy.cfg": { content } },
 *   check: ["/usr/sbin/haproxy", "-c", "-f", "{/etc/haproxy/haproxy.cfg}"],
 *   activate: ["/usr/bin/systemctl", "try-reload-or-restart", "haproxy"],
 *   service: "proxy",
 * });
 * new SystemdResource("proxy", { unit: "haproxy" }, { dependsOn: files });
 */
export class SynchronizedFiles extends resourceClass<SynchronizedFilesArgs, CommonOutputs & SynchronizedFilesOutputs>({
  type: "SynchronizedFiles",
  traits: filesTraits,
  validateArgs: assertContentSizes,
  outputs: { pendingNodes: null, unlistedNodes: null, drift: null },
  secrets: (name) => (name === "files" ? secretContents : undefined),
}) {}
