import type * as pulumi from "@pulumi/pulumi";
import { filesTraits } from "../../pacemaker/model/traits";
import type { ConnectionArgs } from "../../engine/sdk/connection";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";

export interface ReplicatedDiskArgs {
  /** How to reach the cluster. Default: the stack's configuration `pacemaker:connection`. */
  connection?: pulumi.Input<ConnectionArgs> | undefined;
  /**
   * The name of the DRBD resource. The disks are marked with it, so a resource with another id refuses them. Default:
   * the Pulumi name.
   */
  resourceId?: pulumi.Input<string> | undefined;
  /**
   * The block device that both nodes have at this path, such as "/dev/vdb". A blank disk is formatted, and any other is
   * refused unless it is a replica of this resource.
   */
  disk: pulumi.Input<string>;
  /**
   * The names of the two nodes. One of them may be exchanged at a time. Default: the nodes of the cluster, which must
   * then be two.
   */
  nodes?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /**
   * The TCP port of the replication, on the addresses of corosync's first link. It is also the number of the device,
   * as in /dev/drbd7788, and cannot change. Default 7788.
   */
  port?: pulumi.Input<number | undefined>;
}

/** The outputs of the resource, in addition to its inputs. */
export interface ReplicatedDiskOutputs {
  port: number;
  /** Nodes that were offline, or whose blank disk waits for a node that was. The next `pulumi up` sets them up. */
  pendingNodes: string[] | undefined;
  /** By node: what the next `pulumi up` will do, because a refresh has found its disk or its configuration changed. */
  drift: Record<string, string> | undefined;
}

/**
 * An ext4 file system that DRBD replicates synchronously between two nodes. `spool: { replicate }` of an `SmtpStack`
 * declares one, together with the resources that run and mount it.
 *
 * This resource writes DRBD's configuration, and creates the metadata and the file system. It starts nothing: that
 * takes a promotable `Clone` of a `Primitive` with the agent "ocf:linbit:drbd". Deleting it erases nothing.
 *
 * @example
 * new ReplicatedDisk("data", { disk: "/dev/vdb" });
 */
export class ReplicatedDisk extends resourceClass<ReplicatedDiskArgs, CommonOutputs & ReplicatedDiskOutputs>({
  type: "ReplicatedDisk",
  traits: filesTraits,
  outputs: { pendingNodes: null, drift: null },
}) {}
