/** The SmtpStack component: Postfix behind a floating IP address. */
import { isIPv6 } from "node:net";
import * as pulumi from "@pulumi/pulumi";
import { collectParts } from "../componentParts";
import type { ConnectionArgs } from "../connection";
import type { GateArgs, SurvivalArgs } from "../disruption";
import type { VerifyArgs } from "../args";
import type { Queue } from "../args";
import { FloatingIp } from "../floatingIp";
import type { PostfixConfiguration, PostfixArgs } from "../postfixConfiguration";
import { ResourceGroup } from "../resourceGroup";
import { SystemdResource } from "../systemdResource";
import type { StandbyKind, TimeoutsArgs } from "../args";
import { agentOwner } from "./agentResources";
import { declareAutoDrain, validateAutoDrain, wantsAutoDrain } from "./autoDrain";
import { declareConfiguration } from "./configuration";
import { declareGracePeriod, validateGracePeriod } from "./gracePeriod";
import { declareHealthCheck, validateHealthCheck, type HealthCheckArgs } from "./healthCheck";
import { declareRequiredServices, parseRequires, type RequiredServiceArgs } from "./requiredServices";
import { declareSpool, validateSpool, type SpoolArgs } from "./spool";
import { smtpPort, stackContext } from "./stackContext";
import { addressInputs, groupInputs, serviceInputs } from "./stackInputs";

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
   * Makes the cluster itself notice when Postfix crashes or hangs. systemd reports a crash at once, and a monitor holds
   * an SMTP dialogue with Postfix. If that fails repeatedly, the address moves to a node where it passes. This installs
   * a resource agent and a systemd drop-in on every node. Default: Pacemaker only asks systemd whether the unit is
   * active.
   *
   * @example
   * healthCheck: { acceptsMail: true }
   */
  healthCheck?: HealthCheckArgs | undefined;
  /**
   * Makes a planned move or restart cost no client an error. New connections wait until Postfix takes mail again. Open
   * sessions, and the delivery of their mail, get at most this time to finish: whole seconds, up to "2min". Recovery
   * from a failure does not wait. This installs a resource agent on every node, and needs nftables there. Default: a
   * move breaks open sessions, and new connections are refused meanwhile.
   *
   * @example
   * gracePeriod: "10s"
   */
  gracePeriod?: pulumi.Input<string> | undefined;
  /**
   * Whether the cluster delivers the mail that waits on a node where Postfix does not run, as `queues --drain` does.
   * This installs a resource agent on every node. It has no effect in hot standby, and cannot be an Output. Default
   * false: such mail waits until Postfix runs on that node again.
   */
  autoDrain?: boolean | undefined;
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
   * `group` set to the id of the group, `NAME-stack`. They start after Postfix, in this order. A member with
   * `place: "before"` starts between the address and Postfix. `listeningPorts` are checked at every address of the
   * group. Default: none.
   *
   * @example
   * members: [{ id: second.resourceId, place: "before" }, exporter.resourceId]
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
   * `inet_interfaces = all`. Changing this input does not interrupt the service. Default "cold".
   */
  standby?: pulumi.Input<StandbyKind | undefined>;
  /**
   * The timeouts of Postfix, such as { start: "10s", stop: "10s" }. Before Pacemaker 3.0.1, shorter timeouts make a
   * cold failover shorter. But a stop that takes longer than its timeout has failed, and Pacemaker then fences the
   * node. With `spool`, a timeout also applies to the mount and to the address, where it is longer than their own.
   * Default: the agent's own, 100 s.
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
   * Whether the preview and a refresh compare Postfix on all nodes and report each difference: main.cf, master.cf,
   * the sources of maps, certificates and the version. It is for a Postfix that the program does not configure by
   * `postfix`. Default false.
   */
  verifySync?: pulumi.Input<boolean | undefined>;
}

/** A further member of the stack's group. A plain id is a member that starts after Postfix. */
export type SmtpStackMember =
  | string
  | {
      /** The id of the member. */
      id: pulumi.Input<string>;
      /** Whether it starts before or after Postfix. Default "after". */
      place?: pulumi.Input<"before" | "after" | undefined>;
    };

/**
 * Postfix behind a floating address. In Pulumi and in the cluster there are `NAME_ip`, `NAME_service` and the group
 * `NAME-stack`; `idPrefix` and `ids` give them other ids in the cluster.
 *
 * The address starts before Postfix, and stops after it. Postfix's own unit is stopped and disabled on every node,
 * because only Pacemaker may start it. `pulumi up` succeeds when both run on one node, the address is on it, and port
 * 25 is open there. If not, it fails and says what it found.
 *
 * @example
 * new SmtpStack("smtp", { connection, ip: "192.0.2.25", cidrNetmask: 24 });
 */
export class SmtpStack extends pulumi.ComponentResource {
  readonly ip: pulumi.Output<string>;
  readonly cidrNetmask: pulumi.Output<number>;
  readonly nic: pulumi.Output<string | undefined>;
  readonly unit: pulumi.Output<string>;
  readonly monitorInterval: pulumi.Output<string>;
  /** The node that runs Postfix, at the time of the last change or refresh. */
  readonly activeNode: pulumi.Output<string | undefined>;
  /** The address with its prefix, such as "192.0.2.25/24". */
  readonly address: pulumi.Output<string>;
  /** The address and port that accept mail, such as "192.0.2.25:25". */
  readonly endpoint: pulumi.Output<string>;
  /**
   * The mail queue of each node, also of nodes where Postfix does not run, at the time of the last change or refresh.
   * Nodes that could not be queried are missing.
   */
  readonly queues: pulumi.Output<Record<string, Queue> | undefined>;
  /** The address. */
  readonly floatingIp: FloatingIp;
  /** The service. */
  readonly service: SystemdResource;
  /** The group of the address and the service. */
  readonly group: ResourceGroup;
  /** Postfix's configuration. Undefined unless `postfix` is set. */
  readonly configuration: PostfixConfiguration | undefined;

  constructor(name: string, args: SmtpStackArgs, options?: pulumi.ComponentResourceOptions) {
    const requires = validateArgs(name, args);
    // The arguments are not passed on, because the state would then store them a second time.
    super("pacemaker:index:SmtpStack", name, {}, options);
    const stack = stackContext(name, args, this);
    const endParts = collectParts(this, stack.connection);

    // 1. The address. A spool comes first, because its checks can refuse the whole stack.
    const spool = args.spool && declareSpool(stack, args.spool, requires);
    const afterSpool = spool ? childOptions(this, spool.checked) : { parent: this };
    const address = new FloatingIp(`${name}_ip`, addressInputs(stack), afterSpool);

    // 2. The service, after everything that must exist when Postfix starts.
    const required = declareRequiredServices(stack, requires, spool ? [address, spool.files] : [address]);
    const configuration = args.postfix && declareConfiguration(stack, args.postfix, required, afterSpool);
    const owner = agentOwner(stack, spool?.checked);
    const grace = args.gracePeriod === undefined ? undefined : declareGracePeriod(owner, stack);
    const check = args.healthCheck && declareHealthCheck(owner, stack, args.healthCheck, address);
    const drain = wantsAutoDrain(args) ? declareAutoDrain(owner, stack, requires, required.ids) : undefined;
    const needs = [spool?.files, required.services, configuration, check?.beforeService, grace?.beforeService, drain];
    const service = new SystemdResource(`${name}_service`, serviceInputs(stack), childOptions(this, needs));

    // 3. The group, which starts the two in that order. The constraints exist for as long as it does.
    const constraints = [spool?.constraints, check?.bindTo(address, service), grace?.bindTo(address, service)];
    const members = { spool, address, required, service };
    const group = new ResourceGroup(`${name}-stack`, groupInputs(stack, members), childOptions(this, constraints));
    endParts();

    this.floatingIp = address;
    this.service = service;
    this.group = group;
    this.configuration = configuration;
    this.ip = address.ip;
    this.cidrNetmask = address.cidrNetmask as pulumi.Output<number>;
    this.nic = address.nic;
    this.unit = service.unit;
    this.monitorInterval = service.monitorInterval;
    this.activeNode = group.activeNode;
    this.queues = service.queues;
    this.address = pulumi.interpolate`${args.ip}/${args.cidrNetmask}`;
    this.endpoint = pulumi.output(args.ip).apply((ip) => `${isIPv6(ip) ? `[${ip}]` : ip}:${smtpPort}`);
    const { activeNode, endpoint, queues } = this;
    this.registerOutputs({ activeNode, address: this.address, endpoint, queues });
  }
}

/**
 * Validates the inputs that decide which resources the stack has, and returns the entries of `requires`.
 *
 * @throws RunError that names the invalid input.
 */
function validateArgs(name: string, args: SmtpStackArgs): RequiredServiceArgs[] {
  // JavaScript callers have no type check, and a missing value would give the address the prefix "undefined".
  if (args.cidrNetmask === undefined)
    throw new pulumi.RunError(
      `${name}: cidrNetmask is missing: it must be the length of the address's network prefix in bits, such as 24.`,
    );
  if (args.healthCheck !== undefined) validateHealthCheck(name, args.healthCheck);
  if (args.spool !== undefined) validateSpool(name, args.spool, args.standby);
  const requiredEntries = parseRequires(name, args.requires, args.spool !== undefined);
  if (args.gracePeriod !== undefined) validateGracePeriod(name, args.gracePeriod);
  validateAutoDrain(name, args, requiredEntries);
  return requiredEntries;
}

/** Returns the options of a child that depends on those of the given parts that the stack has. */
function childOptions(
  parent: SmtpStack,
  parts: readonly (pulumi.Resource | pulumi.Resource[] | undefined)[],
): pulumi.CustomResourceOptions {
  return { parent, dependsOn: parts.flatMap((part) => part || []) };
}
