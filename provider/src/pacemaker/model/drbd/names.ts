/** The names and numbers of a ReplicatedDisk that programs need too. This file must not import any other module. */

export const drbdAgent = "ocf:linbit:drbd";

export const defaultReplicationPort = 7788;

/** Returns the path of the DRBD device. Its minor number equals the TCP port, so a unique port gives a unique device. */
export const replicatedDevice = (port: number): string => `/dev/drbd${port}`;

export const isDrbdDevice = (device: unknown): boolean => typeof device === "string" && device.startsWith("/dev/drbd");

/** The id of the constraint that machines/replicatedDisk/fence.sh places. */
export const fenceConstraintId = (name: string): string => `drbd-fence-by-handler-${name}`;

/** The path of the resource's configuration on a node. */
export const drbdConfigPath = (name: string): string => `/etc/drbd.d/pulumi-pacemaker-${name}.res`;
