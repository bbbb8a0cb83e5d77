/** Describes one ssh server of a connection, and computes the cache keys of the connection pool. */
import { createHash } from "node:crypto";
import { isIPv6 } from "node:net";
import { agentSocketOf, portOf, userOf, type Connection } from "../common/connection";

/** One ssh server to connect to. */
export interface Endpoint {
  host: string;
  port: number;
  user: string;
  /** The address and port as messages show them, such as "192.0.2.11:22" or "[2001:db8::1]:22". */
  label: string;
}

/** Returns the endpoint for one of the connection's hosts, with the default port and user filled in. */
export function endpointOf(connection: Connection, host: string): Endpoint {
  const port = portOf(connection);
  return { host, port, user: userOf(connection), label: `${isIPv6(host) ? `[${host}]` : host}:${port}` };
}

/**
 * Returns the pool's cache key for a host. Two callers get the same key only if they may share a connection: the
 * server, the jump hosts, the credentials, the host key settings and the time limits are all equal. The key is a hash,
 * because its inputs include secrets.
 */
export function connectionCacheKey(connection: Connection, host: string): string {
  return createHash("sha256")
    .update(JSON.stringify(connectionKeyParts(connection, [host])))
    .digest("hex");
}

/**
 * Returns a cache key for the connection's host list, user and password. It is a hash, because it includes the
 * password.
 */
export function passwordCacheKey(connection: Connection): string {
  const { hosts, password } = connection;
  const text = JSON.stringify([hosts, userOf(connection), password]);
  return createHash("sha256").update(text).digest("hex");
}

/** Lists the settings that decide whether two ssh connections to the given hosts are interchangeable. */
function connectionKeyParts(connection: Connection, hosts: readonly string[]): unknown[] {
  return [
    hosts,
    portOf(connection),
    userOf(connection),
    connection.privateKey ?? null,
    connection.privateKeyPassword ?? null,
    connection.password ?? null,
    agentSocketOf(connection) ?? null,
    Object.entries(connection.hostKeys ?? {})
      .filter(([host]) => hosts.some((candidate) => candidate.toLowerCase() === host.toLowerCase()))
      .sort(([a], [b]) => (a < b ? -1 : 1)),
    connection.knownHosts ?? null,
    connection.insecureIgnoreHostKey === true,
    connection.timeoutFactor ?? 1,
    connection.proxy ? connectionKeyParts(connection.proxy, connection.proxy.hosts) : null,
  ];
}
