/** The ssh connection settings of a cluster, their defaults and limits, and comparisons between connections. */

/** How to reach a cluster's nodes by ssh. */
export interface Connection {
  /** The ssh address of every cluster node, in order of preference. */
  hosts: string[];
  /** The ssh port of every host. Default 22. */
  port?: number;
  /** The login user. Default root. */
  user?: string;
  /** The text of a private key. A public key is also accepted, and selects the matching key in the ssh agent. */
  privateKey?: string;
  /** The passphrase of an encrypted privateKey. */
  privateKeyPassword?: string;
  password?: string;
  /** The path of the ssh agent's socket. Default: the environment variable SSH_AUTH_SOCK. */
  agentSocketPath?: string;
  /**
   * Pins each host to a public key line ("ssh-ed25519 AAAA...") or a fingerprint ("SHA256:..."), or to a list of them.
   */
  hostKeys?: Record<string, string | string[]>;
  /** The text of a known_hosts file. Default: the user's and the system's files. */
  knownHosts?: string;
  /**
   * Accept any key from a host that has no pinned key. An attacker on the network path can then read and change all
   * traffic.
   */
  insecureIgnoreHostKey?: boolean;
  /** The jump host. If it lists several hosts, the first that answers is used. */
  proxy?: Connection;
  /** Whether to run commands with sudo. Default: only the commands that need more rights than the login user has. */
  sudo?: boolean;
  /** Multiplies all of our own time limits, for slow nodes. From 1 to 100. Default 1. */
  timeoutFactor?: number;
  /** Set by a `Cluster`. It changes when a node joins, so that files and systemd units are applied to that node. */
  membershipId?: string;
}

/**
 * The `membershipId` in the inputs of a Cluster. While Pulumi previews a change of a resource, it returns the inputs as its
 * outputs. This value tells the other resources that their connection leads to a cluster that is not ready yet.
 */
export const pendingMembership = "pending";

/** Returns the connection's ssh port, or the default. */
export function portOf(connection: Connection): number {
  return connection.port ?? 22;
}

/** Returns the connection's login user, or the default. */
export function userOf(connection: Connection): string {
  return connection.user ?? "root";
}

/**
 * Returns the path of the ssh agent's socket, if any. SSH_AUTH_SOCK is read at connection time, so that the Pulumi
 * state holds only the user's input. An empty path disables the agent. It is for internal use, and is rejected as an
 * input.
 */
export function agentSocketOf(connection: Connection): string | undefined {
  return (connection.agentSocketPath ?? process.env.SSH_AUTH_SOCK) || undefined;
}

/**
 * Whether two connections have a host in common. If both use jump hosts, they must also have a jump host in common,
 * because the same private address can be a different machine behind another jump host. This is only a guess for code
 * that cannot ask the cluster (engine/session/sameCluster.ts), and must never decide a delete.
 */
export function haveCommonHost({ hosts = [], proxy }: Partial<Connection>, other: Connection): boolean {
  return (
    hosts.some((host) => other.hosts.includes(host)) && (!proxy || !other.proxy || haveCommonHost(proxy, other.proxy))
  );
}

/**
 * Names the addresses, the port and the jump hosts of a connection, such as "10.0.0.1,10.0.0.2/2222@bastion". The same
 * private addresses can be other machines behind another jump host.
 */
export function routeName({ hosts, port = 22, proxy }: Connection): string {
  return `${[...hosts].sort().join(",")}${port === 22 ? "" : `/${port}`}${proxy ? `@${routeName(proxy)}` : ""}`;
}

/**
 * Whether a connection still has more than half of the former addresses, at the same port and jump host. Fewer prove
 * nothing, because a node may have moved to another cluster. This counts only if the cluster cannot say who it is.
 */
export function keepsMostAddresses(previous: Connection, current: Connection): boolean {
  const remainingHosts = previous.hosts.filter((host) => current.hosts.includes(host));
  return (
    2 * remainingHosts.length > previous.hosts.length &&
    portOf(previous) === portOf(current) &&
    (previous.proxy === undefined) === (current.proxy === undefined) &&
    haveCommonHost(previous, current)
  );
}

/**
 * The maximum length of a `proxy` chain. Both this package and Pulumi traverse a connection recursively, so every entry
 * point checks this limit first. This file has no imports, because Pulumi programs load it.
 */
export const maxJumpHosts = 16;

/** The error text for a chain that is too long. Callers put the property name, `connection.proxy`, before it. */
export const tooManyJumpHosts =
  `is nested more than ${maxJumpHosts} deep: a connection can go through at most ${maxJumpHosts} jump hosts in a row. ` +
  `List alternative jump hosts in the \`hosts\` of one proxy`;

/**
 * Whether the `proxy` chain of an unvalidated connection is longer than `maxJumpHosts`. A circular chain counts as too
 * long.
 *
 * @param unwrap Returns the value inside a wrapper, such as a Pulumi secret.
 */
export function hasTooManyJumpHosts(
  connection: unknown,
  unwrap: (value: unknown) => unknown = (value) => value,
): boolean {
  let hop = unwrap(connection);
  for (let depth = 0; typeof hop === "object" && hop !== null; depth++) {
    if (depth > maxJumpHosts) return true;
    hop = unwrap((hop as { proxy?: unknown }).proxy);
  }
  return false;
}
