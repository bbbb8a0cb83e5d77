import type * as pulumi from "@pulumi/pulumi";
import { resourceClass, type CommonOutputs } from "../../engine/sdk/resource";
import type { ConnectionArgs } from "../../engine/sdk/connection";
import type { GateArgs } from "../../engine/sdk/args";
import { assertContentSizes, secretContents, type SynchronizedFileArgs } from "../../resources/files/secretFiles";
import { filesTraits } from "../../pacemaker/model/traits";
import { isCertificateOnly } from "../../common/certificateOnly";

/**
 * A value of main.cf. The items of a list are joined by ", ". With null, the parameter is removed and Postfix's own
 * default applies.
 */
export type PostfixValue = string | number | boolean | string[] | null;

/** A value of main.cf for all nodes, or one for each node. */
export type PostfixSetting = PostfixValue | { perNode: Record<string, PostfixValue> };

/** A lookup table. */
export interface PostfixMapArgs {
  /**
   * The lines of the table. Indentation that all entries share is removed. An alias may have a colon after its name or
   * not. A line that Postfix would drop is refused. Marked as a secret and encrypted in Pulumi's state. At most 32 MiB.
   * A table needs either this or `path`.
   */
  content?: pulumi.Input<string | undefined>;
  /**
   * The file on the admin host that has the lines, relative to the project's folder. The state then has only a digest,
   * and a large table is much faster. At most 256 MiB, in UTF-8, or in UTF-16 with a byte order mark.
   */
  path?: pulumi.Input<string | undefined>;
  /**
   * The type of the table, such as "lmdb" or "regexp". Default: the node's own `default_database_type`, unless the
   * configuration only reads the file as text.
   */
  type?: pulumi.Input<string | undefined>;
  /** The user who owns the file. Default "root", but see `mode`. */
  owner?: pulumi.Input<string | undefined>;
  /** The group of the file. Default "postfix", but see `mode`. */
  group?: pulumi.Input<string | undefined>;
  /**
   * The file mode in octal digits. Without it, a new table gets 0640. One that exists keeps its owner and those of its
   * rights that are within 0750. It keeps its group too, unless every user could read it.
   */
  mode?: pulumi.Input<string | undefined>;
}

/** What Postfix must do with one envelope from one client. */
export interface PostfixExpectation {
  /** The IP address of the client. */
  client: pulumi.Input<string>;
  /** The address in MAIL FROM, or "" for that of a delivery notice. */
  sender: pulumi.Input<string>;
  /** The address in RCPT TO. */
  recipient: pulumi.Input<string>;
  /** Whether Postfix takes the recipient. A temporary refusal counts as "refused". */
  result: pulumi.Input<"accepted" | "refused">;
  /** The name with which the client has logged in. No password is needed or tested. Default: no login. */
  login?: pulumi.Input<string | undefined>;
  /** The port to which the client connects. Default 25, or 587 with `login`. */
  port?: pulumi.Input<number | undefined>;
  /**
   * Where accepted mail goes, as Postfix writes it: a next hop such as "[smtp.example.net]:587", a transport such as
   * "local", or both with a colon between them. Default: anywhere.
   */
  nextHop?: pulumi.Input<string | undefined>;
}

/**
 * The part of Postfix's configuration that is managed on every node. What is not named here stays as it is on each
 * node. Unless the program or the node says otherwise, the package adds the TLS level "may", and delivery status filters
 * that keep mail queued if a fixed next hop refuses the node.
 */
export interface PostfixArgs {
  /**
   * Parameters of main.cf by name. A value is a text, a number, true or false, a list of texts, null for Postfix's own
   * default, or `{ perNode: { NODE: value } }`. The preview refuses a parameter that Postfix does not know. Default:
   * none.
   *
   * @example
   * main: { myhostname: "mail.example.org", relayhost: "[relay.example.org]:587", mynetworks: ["127.0.0.0/8", "10.0.0.0/8"] }
   * main: { myhostname: { perNode: { "node-01": "mx1.example.org", "node-02": "mx2.example.org" } } }
   */
  main?: pulumi.Input<Record<string, pulumi.Input<PostfixSetting>> | undefined>;
  /**
   * Services of master.cf by "service/type": the fields after these two, or null to remove the service. Default:
   * none.
   *
   * @example
   * master: { "submission/inet": "n - n - - smtpd -o smtpd_tls_security_level=encrypt" }
   */
  master?: pulumi.Input<Record<string, pulumi.Input<string | null>> | undefined>;
  /**
   * Lookup tables, by name in /etc/postfix or by absolute path. Each node builds them with its own postmap. In
   * main.cf, `$default_database_type:/etc/postfix/NAME` refers to a table whatever type the node uses. Default: none.
   */
  maps?: pulumi.Input<Record<string, pulumi.Input<PostfixMapArgs>> | undefined>;
  /**
   * The certificate with its chain, and its key, both in PEM. They are written to smtpd-cert.pem and smtpd-key.pem in
   * /etc/postfix, and `smtpd_tls_cert_file` and `smtpd_tls_key_file` are set to them. Only root can read the key, and
   * it is marked as a secret. Default: none.
   */
  tls?: pulumi.Input<{ key: pulumi.Input<string>; cert: pulumi.Input<string> } | undefined>;
  /** Further files, by name in /etc/postfix or by absolute path. Default: none. */
  files?: pulumi.Input<Record<string, pulumi.Input<SynchronizedFileArgs>> | undefined>;
  /**
   * Whether a change is tried before it goes live. Each node runs a throw-away Postfix on the new files and holds an
   * SMTP dialogue with each of its services, also in the preview. A milter, filter or other server that the change adds
   * must answer. After the rollout, the running Postfix gets the same dialogue, and the old files are restored if it
   * answers worse. With false, all this is skipped, and `postfix check` still runs. Default true.
   */
  trial?: pulumi.Input<boolean | undefined>;
  /**
   * The policy that Postfix must follow, in at most 200 cases. The trial refuses a change that breaks one, and
   * `explain --check` holds the nodes to them. Default: none, but a `MailRelay` adds some that follow from its inputs.
   *
   * @example
   * expect: [{ client: "10.10.0.7", sender: "app@example.org", recipient: "a@example.net", result: "accepted", nextHop: "[smtp.example.net]:587" }]
   */
  expect?: pulumi.Input<pulumi.Input<PostfixExpectation>[] | undefined>;
  /**
   * The harms that a change may do. The trial refuses one that opens the relay to outsiders, takes most entries from a
   * list of recipients, or makes a next hop refuse the nodes. Its error has the name to put here, which stands for
   * exactly that harm. Default: none.
   */
  accept?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /**
   * Whether what leaves the program is undone. A parameter or a service gets the value that the node had before, and a
   * table or a file that the program has added is deleted. A destroy undoes nothing. Default false, and always true in a
   * `MailRelay`.
   */
  undoRemoved?: pulumi.Input<boolean | undefined>;
}

export interface PostfixConfigurationArgs extends PostfixArgs, GateArgs {
  /** How to reach the cluster. Default: the stack's configuration `pacemaker:connection`. */
  connection?: pulumi.Input<ConnectionArgs> | undefined;
  /** A part of the names of temporary files on the nodes. Default: the Pulumi name. */
  resourceId?: pulumi.Input<string> | undefined;
  /**
   * The id of the resource that runs Postfix, as a plain string. Passing its `resourceId` output would start Postfix
   * before it is configured. If a reload is not enough, the cluster restarts this resource. Default: none.
   */
  service?: pulumi.Input<string | undefined>;
  /** The id of the address that clients use. The node that holds it is changed last. Default: `service`. */
  address?: pulumi.Input<string | undefined>;
  /**
   * The ids of the cluster resources that Postfix needs, such as a milter. The trial does not connect to a Postfix
   * on whose node one of them is stopped, and gives their servers up to 60 s to start listening. `SmtpStack` sets it.
   * Default: none.
   */
  requires?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /**
   * The IP addresses for which Postfix is in hot standby. A change of the configuration is refused if Postfix could then
   * not run on a node without them. A change of this input alone is not an update. `SmtpStack` sets it. Default: none.
   */
  hotAddresses?: pulumi.Input<pulumi.Input<string>[] | undefined>;
  /**
   * The systemd service of a further instance of Postfix (postmulti), such as "postfix@mx". Everything said here
   * about /etc/postfix then applies to /etc/postfix-mx. Default: the default instance.
   */
  unit?: pulumi.Input<string | undefined>;
}

/** The outputs of the resource, in addition to its inputs. */
export interface PostfixConfigurationOutputs {
  /** Nodes that were offline and do not have the configuration yet. The next `pulumi up` writes it. */
  pendingNodes: string[] | undefined;
  /** Nodes that may run the service, but got no files because they are not among `connection.hosts`. */
  unlistedNodes: string[] | undefined;
  /**
   * Files that a refresh found changed, by node and path, without their content. The next `pulumi up` restores them.
   */
  drift: Record<string, Record<string, string>> | undefined;
}

const otherThanTls = Object.keys({
  connection: null,
  resourceId: null,
  service: null,
  address: null,
  requires: null,
  hotAddresses: null,
  unit: null,
  maxDisruption: null,
  main: null,
  master: null,
  maps: null,
  files: null,
  trial: null,
  expect: null,
  accept: null,
  undoRemoved: null,
} satisfies Record<Exclude<keyof PostfixConfigurationArgs, "tls">, null>);

/** Postfix's configuration on every node of the cluster. An `SmtpStack` with `postfix` creates one by itself. */
export class PostfixConfiguration extends resourceClass<
  PostfixConfigurationArgs,
  CommonOutputs & PostfixConfigurationOutputs
>({
  type: "PostfixConfiguration",
  traits: filesTraits,
  validateArgs: assertContentSizes,
  outputs: { pendingNodes: null, unlistedNodes: null, drift: null },
  secrets: (name) =>
    name === "maps" || name === "files"
      ? secretContents
      : name === "tls"
        ? (part) => part === "key" || undefined
        : undefined,
}) {
  constructor(name: string, args: PostfixConfigurationArgs, options?: pulumi.CustomResourceOptions) {
    // Pulumi keeps the stored value of an ignored input, so its change still waits for the next update.
    const ignoreChanges = [...(options?.ignoreChanges ?? []), ...otherThanTls];
    super(name, args, isCertificateOnly() ? { ...options, ignoreChanges } : options);
  }
}
