/** Checks that a node can run DRBD, and that its disk is ours to use. */
import { PacemakerError, refusedChange } from "../../../common/errors";
import type { DiskSpec, Replica } from "../../../pacemaker/model/drbd/config";
import { contentOf, type DiskContent, type DiskFacts, type ReplicaFacts } from "../../../pacemaker/model/drbd/facts";
import { clearDiskCommand } from "../../../pacemaker/model/drbd/remedies";

export const refusal = ({ name }: DiskSpec, problem: string): PacemakerError => refusedChange(`${name}: ${problem}`);

/** A node of the pair that can run DRBD, and whose disk is ours to use. */
export interface Examined {
  readonly replica: Replica;
  readonly facts: ReplicaFacts;
  readonly disk: DiskFacts;
  readonly content: Exclude<DiskContent, "foreign">;
}

/**
 * @param mayBeLastCopy whether the node has had a replica, and no other one is known to be current
 * @throws PacemakerError (conflict) for the first problem.
 */
export function examine(spec: DiskSpec, node: string, facts: ReplicaFacts, mayBeLastCopy: boolean): Examined {
  const { hostName, address, disk, state } = facts;
  const refuse = (problem: string): PacemakerError => refusal(spec, `on ${node}, ${problem}`);
  if (!facts.hasTools)
    throw refuse(
      `drbdadm or the agent ocf:linbit:drbd is missing. Install drbd-utils, such as by "packages" of the Cluster.`,
    );
  if (!facts.module.startsWith("8.4."))
    throw refuse(
      `the kernel has ${facts.module === "" ? "no module drbd" : `DRBD ${facts.module}`}. ` +
        `DRBD 8.4 is needed, which Debian's standard kernel linux-image-amd64 has.`,
    );
  if (address === undefined) throw refuse(`"corosync-cfgtool -s" shows no address, on which DRBD would replicate.`);
  if (!/^[\w.-]+$/.test(node + hostName))
    throw refuse(
      `the names of the node and its host, ${JSON.stringify(hostName)}, may only have letters, digits and "_.-".`,
    );
  if (facts.rivals.length > 0)
    throw refuse(
      `the DRBD resource ${facts.rivals.join(", ")} already has this name, or the minor number ${spec.port}. Set another id or port.`,
    );
  if (facts.isUnreadable) throw refuse(`${spec.disk} cannot be read. See "journalctl -k" there, and replace the disk.`);
  if (!disk) throw refuse(`${spec.disk} is not a block device. Both nodes need a disk at that path.`);
  const content = contentOf(spec.name, disk);
  if (content === "foreign") throw refuse(describeForeignDisk(spec, disk, mayBeLastCopy));
  const ownDevice = `drbd${spec.port}`;
  const users = disk.holders.filter((holder) => holder !== ownDevice);
  if (users.length > 0) throw refuse(`${spec.disk} is in use by ${users.join(", ")}. Choose another disk.`);
  if (state && state.disk !== "Diskless" && !disk.holders.includes(ownDevice))
    throw refuse(`/dev/${ownDevice} runs on another disk than ${spec.disk}. Name the disk that it uses.`);
  return { replica: { node, hostName, address, bytes: disk.bytes }, facts, disk, content };
}

function describeForeignDisk(spec: DiskSpec, { metadata, signatures }: DiskFacts, mayBeLastCopy: boolean): string {
  const types = signatures.join(", ") || (metadata ? "drbd" : "");
  const found = types === "" ? "data in its first MiB" : `the signature ${types}`;
  const remedy =
    metadata || signatures.includes("drbd")
      ? `It may be the last copy of another DRBD resource. Declare that under its former id, or choose another disk.`
      : mayBeLastCopy
        ? `It may hold the last copy of the data, so keep it. Bring back the other replica, or give this node another disk.`
        : `Choose another disk. If you are sure that nothing on it is needed, "${clearDiskCommand(spec.disk)}" makes it blank.`;
  return `${spec.disk} is neither blank nor a replica of ${spec.name}: it has ${found}. ${remedy}`;
}
