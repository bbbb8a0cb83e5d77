/** Declares the resources behind `spool: { replicate }`: the disk, DRBD's promotable clone, and their constraints. */
import * as pulumi from "@pulumi/pulumi";
import { defaultReplicationPort, drbdAgent, replicatedDevice } from "../../pacemaker/model/drbd/names";
import { Clone } from "../../resources/clone/clone";
import { ColocationConstraint } from "../../resources/constraints/colocationConstraint";
import type { ConnectionArgs } from "../../engine/sdk/connection";
import { LocationConstraint } from "../../resources/constraints/locationConstraint";
import { OrderConstraint } from "../../resources/constraints/orderConstraint";
import { Primitive } from "../../resources/primitive/primitive";
import { ReplicatedDisk } from "../../machines/replicatedDisk/replicatedDisk";
import { deriveFromId } from "./deriveFromId";
import type { SpoolArgs } from "./stackArgs";

/**
 * Returns what the spool mounts. DRBD holds back writes while a lost node is fenced, and with "noatime" Postfix still
 * greets during that time.
 */
export function replicatedMount({
  port = defaultReplicationPort,
  options = "noatime",
}: pulumi.Unwrap<SpoolArgs>): Record<"device" | "fstype" | "options", string> {
  return { device: replicatedDevice(port), fstype: "ext4", options };
}

interface ReplicatedSpool {
  readonly connection: pulumi.Input<ConnectionArgs>;
  readonly adopt: pulumi.Input<"update" | undefined>;
  /** The id of the mount, with which all other ids start. */
  readonly id: pulumi.Input<string>;
  readonly mount: Primitive;
}

/**
 * The constraints name the mount and not its group. They can therefore exist before the group starts, and outlast a
 * destroy that the group refuses.
 */
export function declareReplication(
  name: string,
  { replicate, nodes, port }: SpoolArgs,
  { connection, adopt, id, mount }: ReplicatedSpool,
  parent: pulumi.Resource,
): { disk: ReplicatedDisk; constraints: pulumi.Resource[] } {
  const idWith = (suffix: string): pulumi.Input<string> => deriveFromId(id, (spool) => `${spool}${suffix}`);
  const named = (suffix: string) =>
    [`${name}_spool${suffix}`, { connection, adopt, resourceId: idWith(suffix) }] as const;
  // The disk depends on the Filesystem resource, whose checks can refuse the spool before any disk is formatted.
  const disk = new ReplicatedDisk(
    `${name}_spool_disk`,
    { connection, resourceId: idWith("_disk"), disk: replicate!, nodes, port },
    { parent, dependsOn: mount },
  );
  const [drbdName, drbdArgs] = named("_drbd");
  const drbd = new Primitive<string>(
    drbdName,
    {
      ...drbdArgs,
      agent: drbdAgent,
      options: {
        drbd_resource: idWith("_disk"),
        // By default, a node whose own disk is behind may be promoted while it can read from the other node.
        adjust_master_score: "0 0 1000 10000",
        unfence_if_all_uptodate: true,
      },
      operations: {
        monitor: [
          { role: "Promoted", interval: "15s", timeout: "60s" },
          { role: "Unpromoted", interval: "16s", timeout: "60s" },
        ],
      },
    },
    { parent, dependsOn: disk },
  );
  const [cloneName, cloneArgs] = named("_drbd-clone");
  const clone = new Clone(
    cloneName,
    { ...cloneArgs, resource: drbd, promotable: true, meta: { "clone-max": 2, notify: true } },
    { parent },
  );
  const [withName, withArgs] = named("-with-drbd");
  const [afterName, afterArgs] = named("-after-drbd");
  const constraints: pulumi.Resource[] = [
    new ColocationConstraint(
      withName,
      { ...withArgs, resource: mount, withResource: clone, withResourceRole: "Promoted" },
      { parent },
    ),
    new OrderConstraint(
      afterName,
      { ...afterArgs, first: clone, firstAction: "promote", then: mount, thenAction: "start" },
      { parent },
    ),
  ];
  if (nodes === undefined) return { disk, constraints };
  const [nodesName, nodesArgs] = named("_drbd-nodes");
  const rule = pulumi.output(nodes).apply((names) =>
    [names]
      .flat()
      .map((node) => `#uname ne ${node}`)
      .join(" and "),
  );
  const onlyOnNodes = new LocationConstraint(
    nodesName,
    { ...nodesArgs, resource: clone, rule, score: "-INFINITY", resourceDiscovery: "never" },
    { parent },
  );
  return { disk, constraints: [...constraints, onlyOnNodes] };
}
