/** The names and numbers of a ReplicatedDisk that programs need too. This file must not import any other module. */

export const drbdAgent = "ocf:linbit:drbd";

export const defaultReplicationPort = 7788;

/** The minor number of the device is its TCP port, so that one input keeps two disks apart. */
export const replicatedDevice = (port: number): string => `/dev/drbd${port}`;

export const isDrbdDevice = (device: unknown): boolean => typeof device === "string" && device.startsWith("/dev/drbd");
