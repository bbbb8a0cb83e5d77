/** The commands with which a user gives up data. The package only ever prints them. */
import type { DiskSpec } from "./config";
import { fenceConstraintId } from "./names";

export const clearDiskCommand = (disk: string): string =>
  `wipefs --all ${disk} && dd if=/dev/zero of=${disk} bs=1M count=1 conv=fsync`;

/**
 * Returns the command that declares a node's replica to be the current one.
 *
 * @param diskState that of the running replica, such as "Outdated"
 */
export function acceptReplicaCommand(
  { name, port, disk }: DiskSpec,
  diskState: string | undefined,
  isBanned: boolean,
): string {
  const liftBan = isBanned ? [`pcs constraint delete ${fenceConstraintId(name)}`] : [];
  // DRBD ignores --force for a disk that it takes for up to date. Pacemaker promotes that one as soon as it may.
  if (diskState === "UpToDate" && isBanned) return [...liftBan, "crm_resource --wait"].join(" && ");
  const metadata = `drbdmeta --force ${port} v08 ${disk} internal`;
  // The three flags say that the disk is consistent and up to date, and that the other one is outdated.
  const declare =
    diskState === undefined || diskState === "Diskless"
      ? [`${metadata} apply-al`, `${metadata} set-gi ::::1:1::::1`]
      : [`drbdadm primary --force ${name}`, `drbdadm secondary ${name}`];
  return [...declare, ...liftBan].join(" && ");
}

/**
 * Returns the command for the node that gives up its changes, and the one for the other node. DRBD connects only from
 * the state StandAlone, and fails to disconnect in that state. After a split brain, a node may or may not be in it.
 */
export const splitBrainCommands = (name: string): [discard: string, reconnect: string] => [
  `drbdadm cstate ${name} | grep -q StandAlone || drbdadm disconnect ${name}; drbdadm connect --discard-my-data ${name}`,
  `drbdadm adjust ${name}`,
];

export function splitBrainRemedy(name: string): string {
  const [discard, reconnect] = splitBrainCommands(name);
  return (
    `To give up the changes of one node, which must not be the active one, run "${discard}" there, and then ` +
    `"${reconnect}" on the other`
  );
}
