import * as pulumi from "@pulumi/pulumi";
import type { Connection } from "../../common/connection";
import { clusterTraits } from "../../pacemaker/model/traits";
import type { AttributeValue } from "../../engine/sdk/args";
import { connectionSecrets, type ConnectionArgs } from "../../engine/sdk/connection";
import { resourceClass } from "../../engine/sdk/resource";

/** Options of corosync, by the names that `pcs cluster setup` has for them. */
export interface CorosyncOptions {
  [name: string]: pulumi.Input<AttributeValue>;
}

/** Settings for one host of a cluster. */
export interface ClusterHostArgs {
  /** The host, as it is written in `connection.hosts`. */
  host: pulumi.Input<string>;
  /** The node's name in the cluster. It cannot change. Default: the machine's host name. */
  name?: pulumi.Input<string | undefined>;
  /** The addresses that corosync uses, one for each link. A change restarts corosync. Default: the ssh address. */
  addresses?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /**
   * Any text that identifies the machine, such as its id at the cloud provider. A new value declares that the machine
   * was rebuilt: its recorded host key is forgotten. Default: none.
   */
  machineId?: pulumi.Input<string | undefined>;
}

/** Options of corosync's transport, knet. */
export interface TransportArgs {
  /** `ip_version`, `knet_pmtud_interval` and `link_mode`. Default: those of corosync. */
  options?: pulumi.Input<CorosyncOptions | undefined>;
  /** `cipher`, `hash` and `model`. Default: aes256 and sha256. */
  crypto?: pulumi.Input<CorosyncOptions | undefined>;
  /** `level`, `model` and `threshold`. Default: no compression. */
  compression?: pulumi.Input<CorosyncOptions | undefined>;
  /** The options of each link in order, such as `link_priority` and `mcastport`. Default: those of corosync. */
  links?: pulumi.Input<pulumi.Input<CorosyncOptions>[] | undefined>;
}

/** A machine outside the cluster that runs corosync-qnetd, and decides which nodes have quorum. */
export interface QuorumDeviceArgs {
  /** How to reach the machine by ssh. It has exactly one host. */
  connection: pulumi.Input<ConnectionArgs>;
  /** The address at which the nodes reach it. Default: the ssh address. */
  address?: pulumi.Input<string | undefined>;
  /** "ffsplit" gives one vote to the larger half of the nodes. "lms" keeps even the last node running. Default "ffsplit". */
  algorithm?: pulumi.Input<"ffsplit" | "lms" | undefined>;
  /**
   * How long a node and the device may be disconnected, in milliseconds, before the node loses the device's vote. A
   * change restarts corosync in maintenance mode. Default 10000.
   */
  timeout?: pulumi.Input<number | undefined>;
  /**
   * How long the nodes wait for the device's vote after they have lost a node, in milliseconds. It must be at least
   * twice `timeout`. The default of `watchdog.timeout` follows it, and so does the time of a takeover. Default 30000.
   */
  sync_timeout?: pulumi.Input<number | undefined>;
  /**
   * Whether the node with the promoted DRBD replica gets the vote if the two nodes lose each other. Otherwise the one
   * with the lower id gets it, even if it cannot serve. A change restarts nothing. Default false.
   */
  preferActiveReplica?: pulumi.Input<boolean | undefined>;
  /** Identifies the machine, as for a node. Default: none. */
  machineId?: pulumi.Input<string | undefined>;
}

/** Fencing by sbd without a shared disk. A node that loses quorum is reset by its watchdog. */
export interface WatchdogArgs {
  /** The watchdog device of every node. Default "/dev/watchdog". */
  device?: pulumi.Input<string | undefined>;
  /**
   * How long a node may be unhealthy before it is reset, in whole seconds. The other nodes take over after twice this
   * time. It must be longer than corosync's token timeout. Default "15s". With a quorum device it is a sixth longer
   * than that device's `sync_timeout`, and at least 2 s longer: "35s" unless that is set.
   */
  timeout?: pulumi.Input<string | undefined>;
  /**
   * Whether to use the kernel's software watchdog on a machine that has no other. It cannot reset a machine whose kernel
   * hangs. Default false.
   */
  softdog?: pulumi.Input<boolean | undefined>;
}

/** A sender that may reach the cluster's ports although it is not a node. */
export interface AllowedSenderArgs {
  /** Its IP address, or a network such as "192.0.2.0/28". */
  address: pulumi.Input<string>;
  /** The ports that it may reach, such as 9664 for the HA cluster exporter. Default: all ports of the cluster. */
  ports?: pulumi.Input<pulumi.Input<number>[] | undefined>;
}

export interface ClusterArgs {
  /**
   * How to reach the machines. Each host becomes a node: change `hosts` to add, remove or replace one. The user must be
   * root, or may run any command with sudo. Default: the stack's configuration `pacemaker:connection`.
   */
  connection?: pulumi.Input<ConnectionArgs> | undefined;
  /** The name of the cluster. It cannot change. Default: the Pulumi name. */
  clusterName?: pulumi.Input<string | undefined>;
  /**
   * The names and the corosync addresses of the hosts. Default: each node has the machine's host name and its ssh
   * address.
   *
   * @example
   * nodes: [{ host: "203.0.113.7", name: "mx1", addresses: ["10.0.0.7", "10.0.1.7"] }]
   */
  nodes?: pulumi.Input<pulumi.Input<ClusterHostArgs>[] | undefined>;
  /** Packages to install on every node besides Pacemaker, corosync and pcs. They are never removed. Default: none. */
  packages?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /**
   * Options of the totem protocol. Corosync reloads them, except `block_unlisted_ips`. Default: those of corosync.
   *
   * @example
   * totem: { token: 1000 }
   */
  totem?: pulumi.Input<CorosyncOptions | undefined>;
  /**
   * `auto_tie_breaker`, `last_man_standing`, `last_man_standing_window` and `wait_for_all`. A change restarts corosync
   * in maintenance mode. Default: none; two nodes without a quorum device get `two_node`.
   */
  quorum?: pulumi.Input<CorosyncOptions | undefined>;
  /** Options of the transport. Default: those of `pcs cluster setup`. */
  transport?: pulumi.Input<TransportArgs | undefined>;
  /** A quorum device. With it, two nodes survive the loss of any one of the three machines. Default: none. */
  quorumDevice?: pulumi.Input<QuorumDeviceArgs | undefined>;
  /**
   * Fences nodes by their watchdogs, so that no `StonithDevice` is needed. It needs three nodes, or two and a quorum
   * device. A change restarts corosync in maintenance mode. Default: sbd is not set up, and an existing one is left alone.
   *
   * @example
   * watchdog: {}
   */
  watchdog?: pulumi.Input<WatchdogArgs | undefined>;
  /** Whether corosync and Pacemaker start when a node boots. Default true. */
  startOnBoot?: pulumi.Input<boolean | undefined>;
  /**
   * Whether to accept the key that a host presents at first contact, if none is known for it. The key is recorded in
   * the state, and enforced from then on. Default false.
   */
  trustOnFirstUse?: pulumi.Input<boolean | undefined>;
  /**
   * Whether to open the ports of corosync, pcsd and the quorum device in firewalld or ufw, on the machines where one is
   * active. A port that was opened is closed when the cluster no longer uses it. Default false.
   */
  openFirewall?: pulumi.Input<boolean | undefined>;
  /**
   * The nodes of a cluster that this resource has formed close the ports of corosync, pcsd, the HA cluster exporter and
   * replicated disks to all but one another. This admits further senders. It opens nothing in another firewall, and has no
   * effect on an adopted cluster. Default: none.
   *
   * @example
   * allowFrom: [{ address: "192.0.2.15", ports: [9664] }]
   */
  allowFrom?: pulumi.Input<pulumi.Input<AllowedSenderArgs>[] | undefined>;
  /**
   * What to do if the hosts already form a cluster of this name. Default: it is taken over if it is as declared, and
   * refused with a list of the differences if it is not. "update": it is taken over and changed.
   */
  adopt?: pulumi.Input<"update" | undefined>;
  /**
   * What to do with mail in the queue of a node that leaves. Default: the change is refused. "leave": the mail stays in
   * the queue.
   */
  strandedMail?: pulumi.Input<"leave" | undefined>;
}

/** A node of a cluster. */
export interface ClusterNode {
  /** Its entry in `connection.hosts`. */
  host: string;
  /** Its name in the cluster. */
  name: string;
  /** Its id in corosync. */
  id: number;
  /** Its corosync addresses, one for each link. */
  addresses: string[];
  /** The versions of `pacemaker`, `corosync` and `pcs`. */
  versions: Record<string, string>;
}

/** The secrets that the nodes of a cluster share. */
export interface ClusterCredentials {
  /** The content of /etc/corosync/authkey, in base64. */
  corosyncKey: string;
  /** The content of /etc/pacemaker/authkey, in base64. */
  pacemakerKey: string;
  /** The password of the user hacluster, for `pcs host auth`. */
  haclusterPassword: string;
}

/** The outputs of the resource, in addition to its inputs. */
export interface ClusterOutputs {
  /** The connection for the other resources, with the host keys pinned. */
  connection: Connection;
  clusterName: string;
  /** The nodes, in the order of `connection.hosts`. */
  nodes: ClusterNode[];
  /** Whether this resource has created the cluster. A destroy leaves an adopted cluster running. */
  isCreated: boolean;
  /** A secret. An adopted cluster has it only after a node has been added; the password is then that of the added nodes. */
  credentials: ClusterCredentials | undefined;
  /** Nodes that were down during a change. The next `pulumi up` applies it to them. */
  pendingNodes: string[] | undefined;
  /** By node, or by the host of the quorum device: the differences from the declaration that a refresh found. The next `pulumi up` corrects them. */
  drift: Record<string, string[]> | undefined;
  /** The options that a refresh found in corosync.conf, and that the program does not declare. They are left alone. */
  undeclaredOptions: Record<string, string> | undefined;
}

/**
 * A Pacemaker cluster, from machines that have only an operating system and sshd. It installs the packages, forms the
 * cluster, and succeeds when every node is online with quorum. Give its `connection` output to the other resources.
 *
 * Fencing stays enabled, so nothing starts until the program declares a `StonithDevice` or `watchdog`, or sets
 * `stonith-enabled` to false.
 *
 * @example
 * const cluster = new Cluster("mail", {
 *   connection: { hosts: ["192.0.2.11", "192.0.2.12", "192.0.2.13"], privateKey },
 *   packages: ["postfix"],
 * });
 */
export class Cluster extends resourceClass<ClusterArgs, ClusterOutputs>({
  type: "Cluster",
  traits: clusterTraits,
  outputs: { isCreated: null, credentials: null, pendingNodes: null, drift: null, undeclaredOptions: null },
  secrets: (name) =>
    name === "quorumDevice"
      ? (field) => (field === "connection" ? connectionSecrets : undefined)
      : // Pulumi YAML can pass on an output that is secret as a whole, but not one with a secret inside.
        ["connection", "credentials"].includes(name) || undefined,
  // Pulumi resolves only the outputs that are named at registration.
  prepare: (args) => ({ clusterName: undefined, nodes: undefined, ...args }),
  secretOutputs: () => ["credentials"],
}) {
  constructor(name: string, args: ClusterArgs, options?: pulumi.CustomResourceOptions) {
    super(name, args, options);
    // The preview of a change returns the input `nodes` as the output. `isCreated` is unknown then, and hides it.
    const nodes = pulumi.all([this.isCreated, this.nodes]);
    Object.assign(this, { nodes: nodes.apply(([, list]) => list) });
  }
}
