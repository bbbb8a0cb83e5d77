/** Verifies on a node that a started resource has its IP addresses and listens on its TCP ports. */
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import type { NetworkState } from "../../pacemaker/cib/nodeCache";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { PacemakerError, errorMessage } from "../../common/errors";
import { listensOn, parseAddresses, sameAddress, type NodeAddress } from "../../pacemaker/model/network";
import { findNodeByName, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import { poll } from "../../common/poll";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import { quoteOutput } from "../../common/toolOutput";
import { formatArgvForMessage } from "../../ssh/command";

/** An IP address that must be configured on the node, with its prefix length if that is known. */
export interface ExpectedAddress {
  readonly resource: string;
  readonly ip: string;
  readonly cidrNetmask?: number;
}

const pathAssignment = "PATH=/usr/sbin:/usr/bin:/sbin:/bin";

/** How long a service may take to listen on its ports after Pacemaker has started it. */
const listenTimeoutSeconds = 20;

/**
 * Verifies that the addresses are configured on the node. Only warns if the node cannot be reached.
 *
 * @throws PacemakerError (cluster) if an address is missing or has another prefix length.
 */
export async function checkAddresses(
  session: NodeClient,
  node: string,
  expected: readonly ExpectedAddress[],
): Promise<void> {
  if (expected.length === 0) return;
  const network = await readNetworkState(session, node, expected[0]!.resource);
  if (!network) return;
  const [mismatch] = findAddressMismatches(network.addresses, node, expected);
  if (mismatch) throw new PacemakerError("cluster", `${mismatch.resource} ${mismatch.text}`);
}

/**
 * Waits until the TCP ports are open on the node, at each of the addresses. Only warns if the node cannot be reached.
 *
 * @throws PacemakerError (cluster) that lists the ports that are still closed after `listenTimeoutSeconds`.
 */
export async function checkPorts(
  session: NodeClient,
  resource: string,
  node: string,
  ports: readonly number[],
  addresses: readonly string[],
): Promise<void> {
  if (ports.length === 0) return;
  const limitSeconds = scaleLimit(session.connection, listenTimeoutSeconds);
  for await (const round of poll({ intervalMs: 100, nodes: session.connection })) {
    const network = await readNetworkState(session, node, resource);
    const closed = network && describeClosedPorts(network.socketTables, ports, addresses);
    if (closed === undefined) return;
    if (round.isPast(limitSeconds))
      throw new PacemakerError(
        "cluster",
        `${resource} is Started on ${node}, but nothing listens on port ${closed} after ${limitSeconds} s. ` +
          `See "ss -lntp" and the service's log on ${node}, fix its configuration, and run this again. ${timeoutAdvice}`,
      );
  }
}

/** The addresses and listening ports that a resource must have on its node. */
export interface ExpectedEndpoints {
  readonly resource: string;
  readonly node: string;
  readonly addresses: readonly ExpectedAddress[];
  readonly ports: readonly number[];
}

/**
 * Repeats the address and port checks, as a refresh does, and logs a warning for each one that fails. Resources on the
 * same node share one read of its network state.
 *
 * @returns false if a check failed; true if all passed or the node could not be inspected
 */
export async function recheckEndpoints(
  session: ClusterReader,
  { resource, node, addresses, ports }: ExpectedEndpoints,
): Promise<boolean> {
  if (addresses.length === 0 && ports.length === 0) return true;
  for await (const round of poll({ intervalMs: recheckDelayMs })) {
    const network = await readNetworkStateCached(session, node, resource);
    if (!network) return true;
    const mismatches = findAddressMismatches(network.addresses, node, addresses);
    const closed = describeClosedPorts(
      network.socketTables,
      ports,
      addresses.map(({ ip }) => ip),
    );
    if (mismatches.length === 0 && closed === undefined) return true;
    // Right after a failover, the service may not be listening yet, so check once more.
    if (round.elapsedMs() < scaleLimit(session.connection, recheckDelayMs)) continue;
    for (const { resource: id, text } of mismatches) session.reporter.warn(id, text);
    if (closed !== undefined)
      session.reporter.warn(
        resource,
        `is Started on ${node}, but nothing listens on port ${closed}: clients are refused. See "ss -lntp" and the ` +
          `service's log on ${node}, and fix its configuration; the next "pulumi up" checks again.`,
      );
    break;
  }
  return false;
}

/** Whether all the ports are open now, without waiting. Returns true if the node cannot be inspected. */
export async function arePortsOpen(
  session: ClusterReader,
  { resource, node, addresses, ports }: ExpectedEndpoints,
): Promise<boolean> {
  const network = await readNetworkStateCached(session, node, resource);
  const ips = addresses.map(({ ip }) => ip);
  return !network || describeClosedPorts(network.socketTables, ports, ips) === undefined;
}

/** The delay before a refresh repeats a failed check. */
const recheckDelayMs = 1500;

/**
 * How long a node's network state is cached. It is less than `recheckDelayMs`, so that the repeated check reads the
 * node again.
 */
const networkStateTtlMs = 1000;

/**
 * Returns the node's network state from the session's cache, or reads it again. If the read fails, warns and returns
 * undefined.
 */
function readNetworkStateCached(
  session: ClusterReader,
  node: string,
  resource: string,
): Promise<NetworkState | undefined> {
  const cache = session.nodeCache.networkState;
  const cached = cache.get(node);
  if (cached && Date.now() - cached.readAt < networkStateTtlMs) return cached.state;
  const reading = readNetworkState(session, node, resource).catch((error: unknown) => {
    session.reporter.warn(resource, `could not check whether it responds on ${node}: ${errorMessage(error)}`);
    return undefined;
  });
  cache.set(node, { readAt: Date.now(), state: reading });
  return reading;
}

/**
 * Reads the node's IP addresses and TCP socket tables with one command. Returns undefined if the node cannot be
 * reached.
 */
async function readNetworkState(
  session: NodeClient,
  node: string,
  resource: string,
): Promise<NetworkState | undefined> {
  const clusterNode = await connectOrWarn(session, node, resource);
  if (!clusterNode) return undefined;
  // /proc/net/tcp6 does not exist on a node without IPv6.
  const script = `ip -json address show && echo && cat /proc/net/tcp && { cat /proc/net/tcp6 2>/dev/null || true; }`;
  const output = await runReadOnly(clusterNode, ["/usr/bin/env", pathAssignment, "sh", "-c", script]);
  const [json = "", ...tables] = output.split("\n");
  return { addresses: parseAddresses(json), socketTables: tables.join("\n") };
}

/** Returns an error for each expected address that is missing on the node, or has another prefix length. */
function findAddressMismatches(
  actual: readonly NodeAddress[],
  node: string,
  expected: readonly ExpectedAddress[],
): { resource: string; text: string }[] {
  const formatAddresses = (addresses: readonly NodeAddress[]): string =>
    addresses.map(({ ip, prefix, nic }) => `${ip}/${prefix} on ${nic}`).join(", ");
  return expected.flatMap(({ resource, ip, cidrNetmask }) => {
    const matching = actual.filter((address) => sameAddress(address.ip, ip));
    if (matching.length === 0)
      return [
        {
          resource,
          text:
            `is Started on ${node}, but ${ip} is not on any interface there. Found: ${formatAddresses(actual)}. ` +
            `Run "ip address show" on ${node} for details.`,
        },
      ];
    const isAsDeclared = cidrNetmask === undefined || matching.some(({ prefix }) => prefix === cidrNetmask);
    return isAsDeclared
      ? []
      : [
          {
            resource,
            text:
              `is Started on ${node}, but the address there is ${formatAddresses(matching)}, while the program declares ` +
              `${ip}/${cidrNetmask}. Declare the existing prefix length, or remove that address from the node and run this again.`,
          },
        ];
  });
}

/**
 * Describes the closed ports for a message, for example "25, 587 there at 192.0.2.25". Returns undefined if all ports
 * are open.
 */
function describeClosedPorts(
  socketTables: string,
  ports: readonly number[],
  addresses: readonly string[],
): string | undefined {
  const portsByLocation = new Map<string, number[]>();
  for (const port of ports) {
    const closed = addresses.filter((address) => !listensOn(socketTables, port, [address]));
    if (addresses.length > 0 ? closed.length === 0 : listensOn(socketTables, port, [])) continue;
    const location = `there${closed.length > 0 ? ` at ${closed.join(", ")}` : ""}`;
    portsByLocation.set(location, [...(portsByLocation.get(location) ?? []), port]);
  }
  const phrases = [...portsByLocation].map(([location, closed]) => `${closed.join(", ")} ${location}`);
  return phrases.length > 0 ? phrases.join(", nor on port ") : undefined;
}

/**
 * Returns the connection to the node. If no host of the connection is that node, warns that the check is skipped and
 * returns undefined.
 */
async function connectOrWarn(session: NodeClient, node: string, resource: string): Promise<ClusterNode | undefined> {
  const clusterNode = await findNodeByName(session, node);
  if (!clusterNode)
    session.reporter.warn(
      resource,
      `runs on ${node}, which is not reachable through connection.hosts: could not check whether it responds there.`,
    );
  return clusterNode;
}

async function runReadOnly(clusterNode: ClusterNode, argv: readonly string[]): Promise<string> {
  const result = await clusterNode.host.exec(argv, { reads: true });
  if (result.code === 0) return result.stdout;
  throw new PacemakerError(
    "cluster",
    `"${formatArgvForMessage(argv)}" failed on ${clusterNode.node} with exit code ${result.code}:\n${quoteOutput(clusterNode.host, result.stderr)}`,
    clusterNode.host.address,
  );
}
