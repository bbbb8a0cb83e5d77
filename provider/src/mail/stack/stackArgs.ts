/** The inputs of the SmtpStack component. */
import type * as pulumi from "@pulumi/pulumi";
import type {
  AttributeValue,
  StandbyKind,
  TimeoutsArgs,
  VerifyArgs,
  GateArgs,
  SurvivalArgs,
} from "../../engine/sdk/args";
import type { ConnectionArgs } from "../../engine/sdk/connection";
import type { NodeScoreArgs } from "../../engine/sdk/placementArgs";
import type { PostfixArgs } from "../configuration/postfixConfiguration";

export interface SmtpStackArgs extends GateArgs, SurvivalArgs {
  /** How to reach the cluster. Default: the stack's configuration `pacemaker:connection`. */
  connection?: pulumi.Input<ConnectionArgs> | undefined;
  /** The address of the mail service, IPv4 or IPv6, without a prefix. */
  ip: pulumi.Input<string>;
  /** The length of the address's network prefix, in bits. */
  cidrNetmask: pulumi.Input<number>;
  /** The network interface for the address. Default: the interface of the node's route to the address. */
  nic?: pulumi.Input<string | undefined>;
  /**
   * The systemd service. For a further instance of Postfix (postmulti) it is that instance's unit, such as
   * "postfix@mx". Default: the real Postfix unit, which is found on the nodes.
   */
  unit?: pulumi.Input<string> | undefined;
  /**
   * The part of Postfix's configuration that is the same on every node. It is written before Postfix starts. Default:
   * the configuration on the nodes is not changed.
   */
  postfix?: PostfixArgs | undefined;
  /**
   * Makes the cluster itself notice when Postfix crashes, hangs or takes no mail, and when a node loses its network.
   * systemd reports a crash at once, and a monitor holds an SMTP dialogue with Postfix. If that fails repeatedly, the
   * address moves to a node where it passes. This installs a resource agent and a systemd drop-in on every node. False:
   * Pacemaker only asks systemd whether the unit is active. Only its fields can be Outputs. Default: on, unless
   * `timeouts.stop` is below 10 s or `listeningPorts` is empty.
   *
   * @example
   * healthCheck: { interval: "4s", timeout: "1s", failures: 2 }
   */
  healthCheck?: HealthCheckArgs | boolean | undefined;
  /**
   * Lets clients wait during a planned move or restart. New connections to `listeningPorts` wait until Postfix takes
   * mail again. Open sessions, and the delivery of their mail, get at most this time to finish: whole seconds, up to
   * "2min". Above "10s", waiting clients can time out. A session that is idle, or is between two messages, is reset,
   * upon which a sending Postfix or a pool connects again. So is one that outlasts the period. Recovery from a failure
   * does not wait. This installs a resource agent on every node, and needs nftables there. Default: a move breaks open
   * sessions, and new connections are refused meanwhile.
   *
   * @example
   * gracePeriod: "10s"
   */
  gracePeriod?: pulumi.Input<string> | undefined;
  /**
   * Whether the cluster delivers the mail that waits on a node where Postfix does not run, as `queues --drain` does.
   * This installs a resource agent on every node. It has no effect in hot standby, and cannot be an Output. False:
   * such mail waits until Postfix runs on that node again. Default: on, unless `unit` is not Postfix's, or a drain
   * cannot run the services of `requires`. True refuses such a stack.
   */
  autoDrain?: boolean | undefined;
  /**
   * False: another node takes over as soon as the active one is lost, and the fencing follows. Both may then accept mail
   * for some seconds, each into its own queue. This needs `healthCheck.network`, and is refused with a `spool` or other
   * storage, and where both sides of a split could go on. An IPv6 address still waits. It also raises the default of the
   * cluster's `load-threshold`, and turns off `startup-fencing` while no resource needs fencing. Changing it restarts
   * nothing. It cannot be an Output. Default true.
   */
  waitForFencing?: boolean | undefined;
  /**
   * False: the cluster has neither quorum nor fencing, so two machines are enough, and the last node that lives takes
   * mail. A node that has lost its peers takes the address only if it reaches its network and no other machine serves
   * there. Two nodes may have the address for some seconds, each with its own queue. This implies hot standby and
   * `healthCheck.network`. It is refused with storage, a watchdog or a fencing device, and if the cluster has other
   * resources that need quorum or fencing. Changing it restarts nothing. It cannot be an Output. Default true.
   */
  waitForQuorum?: boolean | undefined;
  /**
   * The systemd services that Postfix needs, such as a milter, a content filter or Dovecot. They start before Postfix,
   * in this order, and stop after it. In hot standby or with `everyNode` they run on every node, and the address is
   * only where all of them run. Adding or removing one does not restart Postfix. Default: none.
   *
   * @example
   * requires: ["opendkim", { unit: "amavis", monitorInterval: "10s" }]
   */
  requires?: (string | RequiredServiceArgs)[] | undefined;
  /**
   * Shared storage or a replicated disk for Postfix's queue, so that the queue moves with Postfix. It is mounted before
   * everything else in the group starts. It needs fencing and cold standby, and installs systemd units on every node.
   * Adding, changing or removing it restarts the stack. Default: each node has a queue of its own.
   *
   * @example
   * spool: { replicate: "/dev/vdb" }
   * @example
   * spool: { device: "198.51.100.5:/export/mail-spool", fstype: "nfs4", options: "hard,noatime" }
   */
  spool?: SpoolArgs | undefined;
  /**
   * Further members of the group, such as a second address: their `resourceId` outputs. Create them with
   * `group` set to the id of the group, `NAME-stack`. They start in this order, after Postfix unless they have another
   * `place`. `listeningPorts` are checked at every address of the group. Default: none.
   *
   * @example
   * members: [{ id: second.resourceId, place: "before" }, exporter.resourceId]
   * @example
   * members: [{ id: awsvip.resourceId, place: "beforeAddress" }]
   */
  members?: pulumi.Input<pulumi.Input<SmtpStackMember>[] | undefined>;
  /**
   * The first part of the ids in the cluster. Default: the Pulumi name. To rename a stack in Pulumi, keep its ids:
   * `new SmtpStack("mail", { idPrefix: "smtp", ... }, { aliases: [{ name: "smtp" }] })`. Without these two, the new
   * name is a new stack, and it is refused while the old one has the address. A change replaces the address, the
   * service and the group.
   */
  idPrefix?: pulumi.Input<string | undefined>;
  /**
   * Overrides individual ids in the cluster, so that the stack can adopt an existing group with other ids. Default:
   * `NAME_ip`, `NAME_service` and `NAME-stack`. Changing an id replaces that resource.
   *
   * @example
   * ids: { ip: "vip", service: "postfix", group: "mail" }
   */
  ids?:
    | {
        /** The id of the address. */
        ip?: pulumi.Input<string | undefined>;
        /** The id of the service. */
        service?: pulumi.Input<string | undefined>;
        /** The id of the group. */
        group?: pulumi.Input<string | undefined>;
        /** The id of the health check. Default `NAME_check`. */
        check?: pulumi.Input<string | undefined>;
        /** The id of the spool. Default `NAME_spool`. */
        spool?: pulumi.Input<string | undefined>;
      }
    | undefined;
  /**
   * "cold": Postfix runs on the node that holds the address, and nowhere else. "hot": Postfix runs on every node, as
   * the clone `NAME_service-clone`, and only the address moves, to a node where Postfix is healthy. A planned
   * failover is then shorter than a second, and each node goes on delivering its own queue. Hot standby needs
   * `inet_interfaces = all`. Changing this input does not interrupt the service. Default "cold", and "hot" with
   * `waitForQuorum: false`.
   */
  standby?: pulumi.Input<StandbyKind | undefined>;
  /**
   * The meta attributes of the group, or in hot standby of Postfix's clone. If `standby` is set, the address has them
   * too. Default: the address has a `resource-stickiness` of 1, unless this input, the resource defaults or an operator
   * have set one. With the value "", the stack sets none.
   *
   * @example
   * meta: { "resource-stickiness": 100 }
   */
  meta?: pulumi.Input<Record<string, pulumi.Input<AttributeValue>> | undefined>;
  /**
   * Nodes that the address prefers: names, or names with a score. The stack moves back to such a node, unless its
   * stickiness outweighs the score. It cannot be an Output. Default: none.
   */
  prefers?: string | NodeScoreArgs | (string | NodeScoreArgs)[] | undefined;
  /**
   * Nodes that the address avoids. Without a score, it never runs there. In hot standby, Postfix still does. It cannot
   * be an Output. Default: none.
   */
  avoids?: string | NodeScoreArgs | (string | NodeScoreArgs)[] | undefined;
  /**
   * The timeouts of Postfix, such as { start: "10s", stop: "10s" }. Before Pacemaker 2.1.10, and in 3.0.0, shorter
   * timeouts make a cold failover shorter. But a stop that takes longer than its timeout has failed, and Pacemaker then
   * fences the node. With `spool`, a timeout also applies to the mount and to the address, where it is longer than
   * their own. Default: the agent's own, 100 s.
   */
  timeouts?: pulumi.Input<TimeoutsArgs | undefined>;
  /** How often Pacemaker checks the address and the service. Default "30s". */
  monitorInterval?: pulumi.Input<string | undefined>;
  /** How often Pacemaker checks the address, if not as often as the service. Default: `monitorInterval`. */
  ipMonitorInterval?: pulumi.Input<string | undefined>;
  /**
   * What to do if the cluster already has resources with these ids that the program did not make. Default: the
   * program takes them over if they are the same as declared, and refuses them with a list of the differences if they
   * are not. "update": the program takes them over and changes them to what is declared.
   */
  adopt?: pulumi.Input<"update" | undefined>;
  /**
   * Whether to undo a change that does not succeed: the previous configuration is restored, or a new group is
   * removed. What others have changed in the meantime stays. Default false.
   */
  rollback?: pulumi.Input<boolean | undefined>;
  /**
   * TCP ports that must be open at each address of the stack after it has started, such as [25, 465, 587]. Default
   * [25].
   */
  listeningPorts?: pulumi.Input<pulumi.Input<number>[] | undefined>;
  /**
   * Checks the mail service by an SMTP dialogue, after each change of the stack and in a refresh. `{}` checks that it
   * greets and answers EHLO. Default: no check.
   *
   * @example
   * verify: { banner: "mail.example.org", certificate: { name: "mail.example.org", days: 14 } }
   */
  verify?: pulumi.Input<VerifyArgs | undefined>;
  /**
   * What to do with mail that is still in a node's queue when the stack is destroyed, gets another `unit`, or goes
   * from hot to cold standby, and with mail in the `spool` when that is removed or gets another device. Default: the
   * change is refused while there is such a message, also a deferred one. "leave": the mail stays in the queue. For a
   * destroy, run `pulumi up` with this input first.
   */
  strandedMail?: pulumi.Input<"leave" | undefined>;
  /**
   * When Postfix's parameters, services and tables are compared between the nodes. By default, a difference refuses the
   * create, unless the cluster has that Postfix already, and is a warning in `explain --check` and in `lint`. True:
   * every preview and refresh warns too. False: all differences are accepted.
   */
  verifySync?: pulumi.Input<boolean | undefined>;
}

/** A further member of the stack's group. A plain id is a member that starts after Postfix. */
export type SmtpStackMember =
  | string
  | {
      /** The id of the member. */
      id: pulumi.Input<string>;
      /**
       * "before": it starts between the address and Postfix. "after": it starts after Postfix. "beforeAddress" and
       * "afterAddress" are for an agent that only configures the network, such as awsvip or azure-lb: it starts next to
       * the address and moves with it, in hot standby too, and `autoDrain` works without it. Default "after".
       */
      place?: pulumi.Input<"beforeAddress" | "afterAddress" | "before" | "after" | undefined>;
    };

/** How the cluster checks that Postfix answers. Each field has a default. */
export interface HealthCheckArgs {
  /**
   * Whether a node is healthy only if it would accept a remote client's message. The check then holds such a client's
   * dialogue, which delivers nothing, and has a hung service of `requires` restarted. A
   * change that stops the stack from accepting mail fails. False: Postfix only has to greet and answer NOOP. Default
   * true, if `unit` is one of Postfix.
   */
  acceptsMail?: pulumi.Input<boolean | undefined>;
  /**
   * Whether the address leaves a node that has lost its link or its default route, or whose port passes no frames for
   * `timeout` (half of that with `waitForQuorum: false`), if another node is better. For another route or address, it
   * leaves after five minutes, by a planned move. Changing this restarts nothing. Default true.
   */
  network?: pulumi.Input<boolean | undefined>;
  /** The pause between two checks, in whole seconds. A node without clients or changes checks less often. Default "5s". */
  interval?: pulumi.Input<string | undefined>;
  /** How long the check waits for each reply of Postfix, in whole seconds. Default "3s". */
  timeout?: pulumi.Input<string | undefined>;
  /** How many dialogues must fail in a row before the address moves, from 1 to 100. Default 3. */
  failures?: pulumi.Input<number | undefined>;
  /**
   * The TCP port of the dialogue. With port 465, TLS is used from the first byte. Default: 25, or the first of
   * `listeningPorts` if 25 is not among them.
   */
  port?: pulumi.Input<number | undefined>;
}

/** A service that Postfix requires, with the settings of a `SystemdResource`. */
export interface RequiredServiceArgs {
  /** The systemd service, such as "opendkim". It must exist on every node, and cannot be an Output. */
  unit: string;
  /**
   * Whether the service runs on every node in cold standby too, so that a failover does not wait for it. It then starts
   * before the address and all other members: such entries come first, and cannot be combined with `spool`. Changing
   * this does not restart Postfix. It cannot be an Output. Default false.
   */
  everyNode?: boolean | undefined;
  /** The id in the cluster. Default `NAME_UNIT`. A change replaces the service, and Postfix stops meanwhile. */
  resourceId?: pulumi.Input<string> | undefined;
  /** How often Pacemaker checks the service. Default: the stack's `monitorInterval`. */
  monitorInterval?: pulumi.Input<string | undefined>;
  /** The timeouts of the service, such as { start: "10s", stop: "10s" }. Default: the agent's own, 100 s. */
  timeouts?: pulumi.Input<TimeoutsArgs | undefined>;
  /** Meta attributes. Default: none, and in hot standby the `migration-threshold` and `failure-timeout` of Postfix. */
  meta?: pulumi.Input<Record<string, pulumi.Input<AttributeValue>> | undefined>;
  /** Whether to use the real instance if `unit` is only a wrapper. Default false. */
  followWrapper?: pulumi.Input<boolean | undefined>;
  /** Whether systemd tells Pacemaker at once when the service ends. Default: true if the stack has a health check. */
  reportCrashes?: pulumi.Input<boolean | undefined>;
}

/** The storage for Postfix's queue: either `device` and `fstype`, or `replicate`. */
export interface SpoolArgs {
  /**
   * Storage that every node can mount: an NFS export such as "198.51.100.5:/export/spool", or a shared block device
   * that has a file system. It is never formatted or erased. Required unless `replicate` is set.
   */
  device?: pulumi.Input<string> | undefined;
  /** With `device`, and then required: the type of its file system, such as "nfs4" or "ext4". */
  fstype?: pulumi.Input<string> | undefined;
  /**
   * Instead of `device`: a disk that two nodes have at this path, such as "/dev/vdb". DRBD keeps the queue on both. A
   * blank disk is formatted, and any other is refused unless it is a replica of this spool. Default: none.
   */
  replicate?: pulumi.Input<string> | undefined;
  /**
   * With `replicate`: the names of the two nodes that have the disk. Postfix runs only on these. Default: the nodes of
   * the cluster, which must then be two.
   */
  nodes?: pulumi.Input<pulumi.Input<string>[]> | undefined;
  /** With `replicate`: the TCP port that DRBD uses. Each spool must have a different port. Default 7788. */
  port?: pulumi.Input<number> | undefined;
  /** The options of the mount, such as "hard,noatime". Default: none, and "noatime" with `replicate`. */
  options?: pulumi.Input<string | undefined>;
  /**
   * Postfix's `queue_directory`, which the preview compares with that of each node. Default: /var/spool/postfix, and
   * /var/spool/postfix-NAME for a further instance.
   */
  directory?: pulumi.Input<string | undefined>;
}
