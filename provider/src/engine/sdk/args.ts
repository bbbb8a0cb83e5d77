import type * as pulumi from "@pulumi/pulumi";
import type { ConnectionArgs } from "./connection";

/** The value of an instance or meta attribute. Pacemaker stores every value as a string. */
export type AttributeValue = string | number | boolean;

/** The timeouts of a resource's operations. */
export interface TimeoutsArgs {
  /** How long a start may take, such as "60s". Default: the agent's own. */
  start?: pulumi.Input<string | undefined>;
  /** How long a stop may take, such as "60s". Default: the agent's own. */
  stop?: pulumi.Input<string | undefined>;
  /** How long a monitor may take, such as "20s". Default: the agent's own. */
  monitor?: pulumi.Input<string | undefined>;
}

/** `TimeoutsArgs` as an output. */
export interface Timeouts {
  start?: string;
  stop?: string;
  monitor?: string;
}

/** Whether a service is stopped ("cold") or runs ("hot") on the nodes that do not hold the address. */
export type StandbyKind = "cold" | "hot";

/** The inputs that all cluster resources share. */
export interface ResourceArgs {
  /** How to reach the cluster. Default: the stack's configuration `pacemaker:connection`. */
  connection?: pulumi.Input<ConnectionArgs> | undefined;
  /** The id in the cluster's configuration. Default: the Pulumi name. A change replaces the resource. */
  resourceId?: pulumi.Input<string> | undefined;
  /**
   * Meta attributes, such as `migration-threshold`. Not `target-role`, which belongs to the operator (`pcs resource
   * disable`). A change restarts nothing.
   */
  meta?: pulumi.Input<Record<string, pulumi.Input<AttributeValue>> | undefined>;
  /**
   * What to do if the cluster already has an object with this id that the program did not make. Default: the program
   * takes it over if it is the same as declared, and refuses it with a list of the differences if it is not.
   * "update": the program takes it over and changes it to what is declared. Members that others have put into a group
   * stay in it.
   */
  adopt?: pulumi.Input<"update" | undefined>;
  /**
   * Whether to undo a change that does not succeed, such as a start that fails: the previous configuration is
   * restored, or the new resource is removed. What others have changed in the meantime stays. Default false: the
   * change is kept, and the next `pulumi up` goes on from there.
   */
  rollback?: pulumi.Input<boolean | undefined>;
  /**
   * Checks a mail service by an SMTP dialogue, after each change of the resource and in a refresh. The dialogue is
   * held with the address of the resource, or with those of its group. `{}` checks that the service greets and
   * answers EHLO. If the check fails, the update fails and shows the dialogue. Default: no check.
   */
  verify?: pulumi.Input<VerifyArgs | undefined>;
}

/**
 * An SMTP check from a node that does not run the service, and from the machine that runs Pulumi if it can reach the
 * address. No mail is sent.
 */
export interface VerifyArgs {
  /** The TCP port. With port 465, TLS is used from the first byte. Default 25. */
  port?: pulumi.Input<number | undefined>;
  /** A string that the greeting must contain, such as the host name. Default: any greeting with code 220. */
  banner?: pulumi.Input<string | undefined>;
  /**
   * Extensions that the server must offer, such as ["SIZE", "8BITMIME"]. With `starttls`, what it offers after
   * encryption counts. Default: none.
   */
  ehlo?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /** Whether the server must offer STARTTLS, and the TLS handshake must succeed. Default false. */
  starttls?: pulumi.Input<boolean | undefined>;
  /**
   * The name that the certificate must be valid for, and for how many more days (default 7). Its issuer is not
   * checked. This implies `starttls`.
   */
  certificate?: pulumi.Input<{ name: pulumi.Input<string>; days?: pulumi.Input<number | undefined> } | undefined>;
  /**
   * Where the check connects from. "passive": an online node that does not run the service, or the active node if
   * there is no other. "pulumi": the machine that runs Pulumi. Default: both, but "pulumi" only if it can reach the
   * address.
   */
  from?: pulumi.Input<pulumi.Input<"passive" | "pulumi">[] | undefined>;
}

/** `VerifyArgs` as an output. */
export interface Verify {
  port?: number;
  banner?: string;
  ehlo?: string[];
  starttls?: boolean;
  certificate?: { name: string; days?: number };
  from?: ("passive" | "pulumi")[];
}

/** The inputs of a resource that can be a member of a group. */
export interface MemberArgs extends ResourceArgs {
  /** How often Pacemaker checks that the resource runs. Default "30s". A change restarts nothing. */
  monitorInterval?: pulumi.Input<string | undefined>;
  /**
   * How long operations may take, such as { start: "60s" }. Default: the agent's own, which is 20 s for an address
   * and 100 s for a service. A timeout that is removed from the program goes back to that; a monitor's goes back to
   * Pacemaker's 20 s. A change restarts nothing.
   */
  timeouts?: pulumi.Input<TimeoutsArgs | undefined>;
  /**
   * The id of the group that the resource is a member of. The resource stays stopped until the group starts it.
   * Default: no group, and the resource starts at once.
   */
  group?: pulumi.Input<string | undefined>;
}

/** The mail queue of one node, in messages. */
export interface Queue {
  /** Being delivered. */
  active: number;
  /** Waiting for another attempt. */
  deferred: number;
  /** On hold: Postfix does not try to deliver these until somebody runs "postsuper -H". */
  hold: number;
  /** Arriving, or submitted locally and not picked up yet. */
  incoming: number;
  /** The age of the oldest message in seconds, or 0 if the queue is empty. */
  oldestSeconds: number;
}

/** The effect of a change on a running service, from least to most disruptive. A start counts as "none". */
export type Disruption = "none" | "reload" | "restart" | "move" | "stop";

/** The input that limits the disruption that a change may cause. */
export interface GateArgs {
  /**
   * The most disruption that a change may cause to any running resource, declared or not: "none", "reload", "restart",
   * "move" or "stop", in ascending order. A change that exceeds it is refused in the preview, and again before the
   * update changes anything. `PACEMAKER_MAX_DISRUPTION=move pulumi up` overrides it once. Default: no limit.
   */
  maxDisruption?: pulumi.Input<Disruption | undefined>;
}

/** The input that checks whether a group tolerates the loss of nodes. */
export interface SurvivalArgs {
  /**
   * How many nodes may be lost at once while the members still run: 1 or 2. The preview tries each loss on a copy of
   * the cluster. It warns of every loss that would stop a member, with the reason. Default: not checked.
   */
  survives?: pulumi.Input<number | undefined>;
}
