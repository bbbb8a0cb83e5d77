/** The inputs of the MailRelay component. */
import type * as pulumi from "@pulumi/pulumi";
import type { ClusterArgs, ClusterHostArgs } from "../../machines/cluster/cluster";
import type { ConnectionArgs } from "../../engine/sdk/connection";
import type { GateArgs } from "../../engine/sdk/args";
import type { PostfixArgs } from "../configuration/postfixConfiguration";
import type { RequiredServiceArgs, SmtpStackArgs } from "../stack/stackArgs";

export interface MailRelayArgs
  extends GateArgs, Pick<ClusterArgs, "allowFrom" | "openFirewall" | "trustOnFirstUse">, Pick<SmtpStackArgs, "nic"> {
  /**
   * The machines, at least two: the ssh address of each, or an object with its name or its addresses for corosync.
   * Change the list to add, remove or replace a node.
   *
   * @example
   * nodes: ["192.0.2.11", { host: "192.0.2.12", machineId: "rebuilt" }]
   */
  nodes: pulumi.Input<pulumi.Input<string | ClusterHostArgs>[]>;
  /** The address at which clients reach the relay, with the length of its prefix, such as "192.0.2.25/24". */
  address: pulumi.Input<string>;
  /** The name with which the relay greets, such as "mail.example.org". Required unless `postfix.main` has `myhostname`. */
  hostname?: pulumi.Input<string | undefined>;
  /**
   * The addresses and networks whose mail is relayed without a login, such as ["10.10.0.0/24", "2001:db8::/64"].
   * Default: only the nodes' own mail.
   */
  relayFrom?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /** The server that gets all mail without another route. Default: mail goes by the MX records of its recipients. */
  smarthost?: pulumi.Input<SmarthostArgs | undefined>;
  /** The relay's certificate with its chain, and its key, both in PEM. Default: each node's self-signed certificate. */
  tls?: PostfixArgs["tls"];
  /**
   * Lets users send mail after a login, on port 587 with STARTTLS and on port 465. It needs `tls`, and installs Dovecot.
   * An Output must not resolve to undefined. Default: neither port is open.
   *
   * @example
   * submission: { users: { alice: config.requireSecret("alicePassword") } }
   */
  submission?: pulumi.Input<SubmissionArgs> | undefined;
  /**
   * By domain: the keys that sign mail with exactly this domain in its From header, if it comes from `relayFrom`, a
   * login or a node. It installs OpenDKIM. An Output must not resolve to undefined. Default: nothing is signed.
   *
   * @example
   * dkim: { "example.org": { keys: { s2026, s2027 }, signWith: "s2026" } }
   */
  dkim?: pulumi.Input<Record<string, pulumi.Input<DkimDomainArgs>>> | undefined;
  /**
   * By domain: mail that is accepted from everybody, and passed on to a backend. Default: none.
   *
   * @example
   * inbound: { "example.org": { to: "backend.example.org", recipients: ["alice", "bob"] } }
   */
  inbound?: pulumi.Input<Record<string, pulumi.Input<InboundDomainArgs>> | undefined>;
  /**
   * The next hop for a domain, for its subdomains (".partner.example") or for an address. As in Postfix, a host without
   * brackets is looked up by its MX records. A route lets nobody relay. Default: none.
   *
   * @example
   * transports: { "partner.example": "[mx.partner.example]:25" }
   */
  transports?: pulumi.Input<Record<string, pulumi.Input<string>> | undefined>;
  /**
   * The longest pause of a node that moves nothing, such as that of a live migration: from "600ms" to "60s". The times
   * of corosync, Pacemaker and the health check follow from it, and a takeover takes at least this long. Default "1s".
   */
  toleratedPause?: pulumi.Input<string | undefined>;
  /**
   * Further configuration of Postfix. It overrides the relay's defaults, and adds to its lists, such as `transport_maps`
   * and `smtpd_milters`. What another input sets is refused here. What leaves the program is undone. Default: none.
   */
  postfix?: PostfixArgs | undefined;
  /** Further systemd services that Postfix needs, as for an `SmtpStack`. It cannot be an Output. Default: none. */
  requires?: (string | RequiredServiceArgs)[] | undefined;
  /** Packages to install besides those that the other inputs need. They are never removed. Default: none. */
  packages?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /**
   * How to log in to the nodes. Default: the stack's configuration `pacemaker:connection`, or else root with the ssh
   * agent and known_hosts.
   */
  connection?: pulumi.Input<RelayConnectionArgs> | undefined;
  /**
   * What to do with queued mail when a node leaves or the relay is destroyed. Default: the change is refused. "leave":
   * the mail stays in the queue. For a destroy, run `pulumi up` with this input first.
   */
  strandedMail?: pulumi.Input<"leave" | undefined>;
  /**
   * The first part of the ids in the cluster. The relay takes over an `SmtpStack` of this name, and a `Cluster` of its
   * own name, which have had the same parent. It cannot be an Output. Default "smtp".
   */
  idPrefix?: string | undefined;
}

/** A connection whose hosts are the relay's `nodes`. */
export interface RelayConnectionArgs extends Omit<ConnectionArgs, "hosts" | "membershipId"> {
  /** If it is set, it must list the relay's `nodes`, in their order. Default: those. */
  hosts?: pulumi.Input<pulumi.Input<string>[] | undefined>;
}

/** The server to which a relay hands its mail. */
export interface SmarthostArgs {
  /** Its name or its address. With `user` or `ca`, it must be the name in the server's certificate. */
  host: pulumi.Input<string>;
  /** Its TCP port. With 465, TLS is used from the first byte. Default 25, and 587 with `user`. */
  port?: pulumi.Input<number | undefined>;
  /** The name for the login. The relay then sends only inside TLS, to a server that it has verified. Default: no login. */
  user?: pulumi.Input<string | undefined>;
  /** The password of `user`. Marked as a secret. Default: none. */
  password?: pulumi.Input<string | undefined>;
  /**
   * The certificates of a private authority, in PEM. The server is then verified, and Postfix trusts no other authority
   * for outgoing mail. Default: the authorities of each node's system.
   */
  ca?: pulumi.Input<string | undefined>;
}

/** Who may send mail after a login. */
export interface SubmissionArgs {
  /** The password of each login. The nodes get only its hash. The case of a login does not matter. */
  users: pulumi.Input<Record<string, pulumi.Input<string>>>;
}

/** The DKIM keys of a domain. */
export interface DkimDomainArgs {
  /** By selector: an RSA private key in PEM. Marked as a secret. A key that leaves the program is deleted on the nodes. */
  keys: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /** The selector that signs. Publish its record from `dnsRecords` first. Default: the only key. */
  signWith?: pulumi.Input<string | undefined>;
}

/** A domain for which a relay accepts mail. */
export interface InboundDomainArgs {
  /** The backend, with an optional port, such as "backend.example.org:2525". It is not looked up by MX records. */
  to: pulumi.Input<string>;
  /**
   * The valid recipients, each with or without the domain. All others are refused. "@DOMAIN" stands for every one. A long
   * list is better kept in a file.
   */
  recipients: pulumi.Input<pulumi.Input<string>[] | RecipientTableArgs>;
}

/** The recipients of a domain in a file. */
export interface RecipientTableArgs {
  /** A Postfix table on the admin host, relative to the project's folder, with lines such as "alice@example.org OK". */
  path: pulumi.Input<string>;
}

/** A record to publish in DNS. */
export interface DnsRecord {
  /** The full name, without a final dot. */
  name: string;
  /** "A", "AAAA" or "TXT". */
  type: string;
  /** The address or the text. In a zone file, a text must be split into strings of at most 255 characters. */
  value: string;
}
