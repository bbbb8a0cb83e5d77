import type * as pulumi from "@pulumi/pulumi";
import type { ConnectionArgs } from "./connection";

/** What an instance or a meta attribute may be given as; Pacemaker keeps all as texts. */
export type AttributeValue = string | number | boolean;

/** How long a resource's operations may take, as a program gives it. */
export interface TimeoutsArgs {
  /** How long a start may take, such as "60s". Default: the agent's own. */
  start?: pulumi.Input<string | undefined>;
  /** How long a stop may take, such as "60s". Default: the agent's own. */
  stop?: pulumi.Input<string | undefined>;
  /** How long a monitor may take, such as "20s". Default: the agent's own. */
  monitor?: pulumi.Input<string | undefined>;
}

/** The same as outputs. */
export interface Timeouts {
  start?: string;
  stop?: string;
  monitor?: string;
}

/** How a service waits on the nodes that do not hold the address: "cold", it is stopped there; "hot", it runs there. */
export type StandbyKind = "cold" | "hot";

/** What every resource takes. */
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
 * An SMTP dialogue, held by a node that does not run the service, and by the machine that runs Pulumi if that one can
 * reach the address. Nothing is sent.
 */
export interface VerifyArgs {
  /** The TCP port. With port 465, TLS is used from the first byte. Default 25. */
  port?: pulumi.Input<number | undefined>;
  /** A text that the greeting must contain, such as the host name. Default: any greeting with code 220. */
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
   * Where the dialogue is held from. "passive": an online node that does not run the service, or the active node if
   * there is no other. "pulumi": the machine that runs Pulumi. Default: both, but "pulumi" only if it can reach the
   * address.
   */
  from?: pulumi.Input<pulumi.Input<"passive" | "pulumi">[] | undefined>;
}

/** The same as outputs. */
export interface Verify {
  port?: number;
  banner?: string;
  ehlo?: string[];
  starttls?: boolean;
  certificate?: { name: string; days?: number };
  from?: ("passive" | "pulumi")[];
}

/** What every resource takes that may be a group's member. */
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
  /** Arriving, or handed in by a program on the node and not picked up yet. */
  incoming: number;
  /** How long ago the oldest of them arrived, in seconds; 0 where there are none. */
  oldestSeconds: number;
}
