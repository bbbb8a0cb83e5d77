/** What a Cluster declares, and what its state records. */
import type { Connection } from "../../../common/connection";
import type { DeviceOptions, OptionInputs } from "../../../pacemaker/model/corosync/options";
import type { Versions } from "../../../pacemaker/model/machine";
import type { AllowedSender } from "../../model/portRules";

export interface DeclaredNode {
  host: string;
  name?: string | undefined;
  addresses?: string[] | undefined;
  machineId?: string | undefined;
}

export interface DeclaredDevice extends DeviceOptions {
  connection: Connection;
  address?: string | undefined;
  algorithm: string;
  machineId?: string | undefined;
}

export interface DeclaredWatchdog {
  device?: string | undefined;
  timeout?: string | undefined;
  softdog?: boolean | undefined;
}

export interface ClusterSpec extends OptionInputs {
  connection: Connection;
  clusterName: string;
  nodes?: DeclaredNode[] | undefined;
  packages?: string[] | undefined;
  quorumDevice?: DeclaredDevice | undefined;
  watchdog?: DeclaredWatchdog | undefined;
  startOnBoot: boolean;
  trustOnFirstUse: boolean;
  openFirewall?: boolean | undefined;
  allowFrom?: AllowedSender[] | undefined;
  adopt?: "update" | undefined;
  strandedMail?: "leave" | undefined;
}

/** A declared host, with the name and the addresses that it has in the cluster. */
export interface PlannedNode {
  readonly host: string;
  readonly name: string;
  readonly addresses: readonly string[];
}

export interface RecordedNode extends PlannedNode {
  /** Undefined until the node is in corosync.conf. */
  readonly id?: number | undefined;
  readonly versions: Versions;
}

/** By host: the key that was verified, and the `machineId` that it belongs to. */
export type TrustedKeys = Record<string, { key?: string | string[] | undefined; machineId?: string | undefined }>;

export interface Credentials {
  readonly corosyncKey: string;
  readonly pacemakerKey: string;
  readonly haclusterPassword: string;
}

/** What a run leaves for the next one. */
export interface ClusterRecord {
  readonly nodes: readonly RecordedNode[];
  readonly trustedKeys: TrustedKeys;
  /** False for an adopted cluster. */
  readonly isCreated: boolean;
  /** Whether the nodes were given the port rules and needrestart's exclusions. Undefined in a state from before those. */
  readonly hasSafeguards?: boolean | undefined;
  readonly credentials?: Credentials | undefined;
  /** Undefined until the cluster has been formed or adopted. */
  readonly membershipId?: string | undefined;
  /** The paths of the options that a failed update may have written. The state keeps the declaration from before it. */
  readonly attemptedOptions?: readonly string[] | undefined;
  /** The nodes that were down while corosync.conf changed. */
  readonly pendingNodes?: readonly string[] | undefined;
}
