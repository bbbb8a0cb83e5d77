/**
 * Renders DRBD's configuration for a disk that two nodes replicate, and the commands with which a user gives up data.
 */
import { isIPv6 } from "node:net";
import { replicatedDevice, fenceConstraintId } from "./names";

/** A ReplicatedDisk as the program declares it. */
export interface DiskSpec {
  /** The name of the DRBD resource. */
  readonly name: string;
  readonly disk: string;
  readonly port: number;
  readonly nodes?: readonly string[] | undefined;
}

/** One of the two nodes. The state keeps this, so that the other one can be configured while it is down. */
export interface Replica {
  /** Its name in Pacemaker. */
  readonly node: string;
  /** Its `uname -n`, by which DRBD knows it. */
  readonly hostName: string;
  /** The address of its first corosync link. */
  readonly address: string;
  /** The size of its disk. */
  readonly bytes: number;
}

/** What the last successful change has stored. */
export interface DiskRecord {
  readonly disk: string;
  readonly port: number;
  readonly replicas: readonly Replica[];
}

/** Returns the configuration for one node. The node puts the shared secret in the place of `@SECRET@`. */
export function renderDrbdConfig({ name, disk, port }: DiskSpec, own: Replica, peer: Replica): string {
  const handler = (action: string): string =>
    `"/bin/sh /etc/drbd.d/pulumi-pacemaker-${name}.sh ${action} ${own.node} ${peer.node}"`;
  const host = ({ hostName, address }: Replica): string =>
    `  on "${hostName}" { address ${isIPv6(address) ? `ipv6 [${address}]` : address}:${port}; }`;
  return `# Installed by pulumi-pacemaker for ${name}. Do not edit.
resource "${name}" {
  volume 0 {
    device ${replicatedDevice(port)} minor ${port};
    disk "${disk}";
    meta-disk internal;
  }
  net {
    protocol C;
    cram-hmac-alg sha256;
    shared-secret "@SECRET@";
    after-sb-0pri disconnect;
    after-sb-1pri disconnect;
    after-sb-2pri disconnect;
  }
  disk {
    fencing resource-and-stonith;
    on-io-error call-local-io-error;
    c-fill-target 1M;
    c-min-rate 4M;
  }
  handlers {
    fence-peer ${handler("fence")};
    local-io-error ${handler("disk-failed")};
    unfence-peer ${handler("unfence")};
    after-resync-target ${handler("unfence")};
  }
${host(own)}
${host(peer)}
}
`;
}

// The commands with which a user gives up data. The package only ever prints them.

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
