/** The `connection` input that every resource class has. */
import * as pulumi from "@pulumi/pulumi";
import { maxJumpHosts, tooManyJumpHosts } from "../../common/connection";
import { markSecrets, type Secrets } from "./secrets";

/** By host: its public key line ("ssh-ed25519 AAAA...") or fingerprint ("SHA256:..."), one or a list. */
export interface HostKeys {
  [host: string]: pulumi.Input<string | pulumi.Input<string>[]>;
}

/**
 * How to reach the cluster's nodes by ssh. A change of the connection alone does not touch the cluster, except that an
 * additional host gets the program's files, and has its units disabled.
 */
export interface ConnectionArgs {
  /** The ssh address of every cluster node, in order of preference. */
  hosts: pulumi.Input<pulumi.Input<string>[]>;
  /** The ssh port of every host. Default 22. */
  port?: pulumi.Input<number | undefined>;
  /** The login user. Default root. */
  user?: pulumi.Input<string | undefined>;
  /**
   * The text of a private key. The text of a public key selects that key from the ssh agent. Marked as a secret.
   * Default: none.
   */
  privateKey?: pulumi.Input<string | undefined>;
  /** The passphrase of an encrypted `privateKey`. Marked as a secret. Default: none. */
  privateKeyPassword?: pulumi.Input<string | undefined>;
  /** The login user's password. Marked as a secret. Default: none. */
  password?: pulumi.Input<string | undefined>;
  /** The path of the ssh agent's socket. Default: the environment's SSH_AUTH_SOCK. */
  agentSocketPath?: pulumi.Input<string | undefined>;
  /**
   * By host, as it is written in `hosts`: the public key line ("ssh-ed25519 AAAA...") or the fingerprint
   * ("SHA256:..."), one or a list. Default: the keys in `knownHosts`.
   */
  hostKeys?: pulumi.Input<HostKeys | undefined>;
  /** The text of a known_hosts file. Default: the user's and the system's files. */
  knownHosts?: pulumi.Input<string | undefined>;
  /**
   * Whether to accept any key from a host that has none in `hostKeys`. Somebody between you and the host can then
   * read and change everything. A warning says so. Default false.
   */
  insecureIgnoreHostKey?: pulumi.Input<boolean | undefined>;
  /**
   * A jump host, with the same fields. If it names several hosts, the first one that answers is used. Default: none.
   */
  proxy?: pulumi.Input<ConnectionArgs> | undefined;
  /**
   * Whether to run commands by sudo: true for all of them, false for none. Default: only commands that need more
   * rights than the user has.
   */
  sudo?: pulumi.Input<boolean | undefined>;
  /**
   * For slow nodes: a number from 1 to 100 that multiplies this package's own time limits, such as those of a login, a
   * command or a wait. It does not change Pacemaker's operation timeouts or the health check. Default 1.
   */
  timeoutFactor?: pulumi.Input<number | undefined>;
  /**
   * A `Cluster` sets this in its `connection` output, and changes it when a node joins. Files and systemd units are
   * then applied to the new node. Default: none.
   */
  membershipId?: pulumi.Input<string | undefined>;
}

const secretFields = ["privateKey", "privateKeyPassword", "password"];

/** Selects the credentials of a connection and of its jump hosts. */
export const connectionSecrets: Secrets = (name) =>
  secretFields.includes(name) || (name === "proxy" ? connectionSecrets : undefined);

/** Returns the error for a resource that has no connection, neither as an input nor in the stack's configuration. */
export function missingConnectionError(resource: string): Error {
  return new pulumi.RunError(
    `${resource}: no connection is configured. Set the input "connection", or configure it for the whole stack: ` +
      `pulumi config set --path 'pacemaker:connection.hosts[0]' ADDRESS, and so on for each node.`,
  );
}

/**
 * Returns the connection for a resource: its input, or else the stack's `pacemaker:connection`. The credentials are
 * marked as secrets, so that they are encrypted in the state.
 *
 * @throws Error if neither is set, or if the connection has too many jump hosts.
 */
export function connectionInput(
  input: pulumi.Input<ConnectionArgs> | undefined,
  resource: string,
): pulumi.Input<ConnectionArgs> {
  const connection = input ?? new pulumi.Config("pacemaker").getObject<ConnectionArgs>("connection");
  if (connection === undefined) throw missingConnectionError(resource);
  const marked = markSecrets(checkJumpHostLimit(connection, resource), connectionSecrets);
  return pulumi.Output.isInstance(marked)
    ? Object.assign(marked, { [sourceKey]: connectionSource(connection) })
    : marked;
}

const sourceKey = Symbol("source of a connection");

/** Returns the value that the program has passed as a connection, such as the output of a Cluster. */
export const connectionSource = (connection: object): object =>
  (connection as { [sourceKey]?: object })[sourceKey] ?? connection;

/** Returns the connection, or throws if its `proxy` chain is too long. This must happen before Pulumi serializes it. */
function checkJumpHostLimit<Value>(hop: Value, resource: string, depth = 0): Value {
  if (hop instanceof Promise) return hop.then((value: unknown) => checkJumpHostLimit(value, resource, depth)) as Value;
  if (pulumi.Output.isInstance(hop)) return hop.apply((value) => checkJumpHostLimit(value, resource, depth)) as Value;
  if (typeof hop !== "object" || hop === null) return hop;
  if (depth > maxJumpHosts) throw new pulumi.RunError(`${resource}: connection.proxy ${tooManyJumpHosts}.`);
  return "proxy" in hop ? { ...hop, proxy: checkJumpHostLimit(hop.proxy, resource, depth + 1) } : hop;
}
