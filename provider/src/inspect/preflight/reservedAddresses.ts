/** Collects the addresses that the nodes and the machines around them need, from the connection and from the nodes. */
import dns from "node:dns/promises";
import { isIP } from "node:net";
import type { AddressSurvey } from "../../pacemaker/cib/nodeCache";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import type { Observation } from "../../pacemaker/cib/cibReader";
import type { Connection } from "../../common/connection";
import { withTimeoutFallback } from "../../common/promises";
import { ofAnyDistribution } from "../../common/distributions";
import { PacemakerError } from "../../common/errors";
import { readNodeScript } from "../../common/nodeScripts";
import { scaleLimit } from "../../common/timeoutFactor";
import { quoteOutput } from "../../common/toolOutput";
import { floatingAddressesOf } from "../../pacemaker/model/addresses";
import { CorosyncConf } from "../../pacemaker/model/corosync/conf";
import {
  parseNodeNetwork,
  reservedByNodes,
  type NodeNetwork,
  type ReservedAddress,
} from "../../pacemaker/model/reservedAddresses";
import { connectToHost, isNodeLostError, parseToolOutput, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import { onEachHost } from "../../pacemaker/nodes/onEach";

interface SurveyedNode extends ClusterNode {
  readonly network: NodeNetwork;
}

/** How long to wait for a connection to a host, or for this machine's resolver. */
const answerTimeoutMs = 5000;

/** How long to wait for the remaining hosts after every online node has answered. */
const gracePeriodMs = 300;

/** Returns the hosts of a connection and its jump hosts. */
export function connectionAddresses({ hosts, proxy }: Pick<Connection, "hosts" | "proxy">): ReservedAddress[] {
  return [
    ...hosts.map((address) => ({ address, role: "a host in connection.hosts" })),
    ...(proxy ? connectionAddresses(proxy) : []).map(({ address }) => ({ address, role: "a jump host" })),
  ];
}

/** @throws PacemakerError if no node answers, or if a command fails on a node that does. */
export async function surveyAddresses(session: NodeClient, observation: Observation): Promise<AddressSurvey> {
  const online = observation.status.nodes.filter((node) => node.online && !node.isRemote).map(({ name }) => name);
  const nodes = await readNetworks(session, online);
  const corosync = await corosyncAddresses(nodes);
  const named = await resolveAll(session, nodes, [...(corosync ?? []), ...connectionAddresses(session.connection)]);
  const networks = new Map(nodes.map(({ node, network }) => [node, network]));
  return {
    networks,
    reserved: [...named.reserved, ...reservedByNodes(networks, floatingAddressesOf(observation.cib))],
    unknown: [
      ...online
        .filter((node) => !networks.has(node))
        .map((node) => `the addresses and gateways of ${node}, which is not reached through connection.hosts`),
      ...(corosync ? [] : [`the addresses of corosync, because the login user cannot read ${corosyncConfPath}`]),
      ...named.unknown,
      ...nodes
        .filter(({ network }) => !network.ssh)
        .map(({ node }) => `the address from which Pulumi connects, because ${node} does not set SSH_CONNECTION`),
    ],
  };
}

/** Asks each host that answers, also one whose Pacemaker is stopped. */
async function readNetworks(session: NodeClient, online: readonly string[]): Promise<SurveyedNode[]> {
  const answered = new Set<string>();
  const read = async (address: string): Promise<SurveyedNode[]> => {
    const attempt = await withTimeoutFallback(
      scaleLimit(session.connection, answerTimeoutMs),
      connectToHost(session, address),
      () => undefined,
    );
    const clusterNode =
      attempt &&
      ("clusterNode" in attempt ? attempt.clusterNode : attempt.host && { host: attempt.host, node: address });
    if (!clusterNode) return [];
    try {
      const network = await readNetwork(clusterNode);
      answered.add(clusterNode.node);
      return [{ ...clusterNode, network }];
    } catch (error) {
      if (isNodeLostError(error)) return [];
      throw error;
    }
  };
  const isEnough = (): boolean => online.every((node) => answered.has(node));
  const nodes = (await onEachHost(session, read, { isEnough, graceMs: gracePeriodMs })).flat();
  if (nodes.length > 0) return nodes;
  throw new PacemakerError(
    "connect",
    `no node answered the query for its addresses. Check the connection, and run this again. Nothing was changed.`,
  );
}

async function readNetwork(clusterNode: ClusterNode): Promise<NodeNetwork> {
  const patterns = ofAnyDistribution(({ networkFiles }) => networkFiles).join(" ");
  const argv = ["/bin/sh", "-c", `network_files="${patterns}"\n${readNodeScript(__dirname, "network.sh")}`, "network"];
  const { code, stdout, stderr } = await clusterNode.host.exec(argv, { reads: true, rights: "login" });
  if (code === 0) return parseToolOutput(clusterNode, "ip", stdout, parseNodeNetwork);
  throw new PacemakerError(
    "cluster",
    `the addresses and routes of ${clusterNode.node} cannot be read (exit code ${code}):\n${quoteOutput(clusterNode.host, stderr)}\n` +
      `Run "ip address" and "ip route" there to see why. Nothing was changed.`,
    clusterNode.host.address,
  );
}

const corosyncConfPath = "/etc/corosync/corosync.conf";

/** Returns the addresses of all links and of the quorum device, or undefined if no node lets us read them. */
async function corosyncAddresses(nodes: readonly SurveyedNode[]): Promise<ReservedAddress[] | undefined> {
  const parse = (clusterNode: ClusterNode, text: string | undefined): CorosyncConf[] =>
    text === undefined
      ? []
      : [parseToolOutput(clusterNode, `cat ${corosyncConfPath}`, text, () => new CorosyncConf(text))];
  const confs = nodes.flatMap((clusterNode) => parse(clusterNode, clusterNode.network.corosyncConf));
  for (const clusterNode of nodes)
    if (confs.length === 0) confs.push(...parse(clusterNode, await readConfAsRoot(clusterNode)));
  if (confs.length === 0) return undefined;
  return confs.flatMap(({ nodes: listed, device }) => [
    // Without an address, corosync resolves the node's name.
    ...listed.flatMap(({ name, addresses }) =>
      (addresses.length > 0 ? addresses : [name]).map((address) => ({
        address,
        role: `a corosync address of ${name}`,
      })),
    ),
    ...(device ? [{ address: device.address, role: "the quorum device" }] : []),
  ]);
}

async function readConfAsRoot({ host }: ClusterNode): Promise<string | undefined> {
  try {
    const { code, stdout } = await host.exec(["/bin/cat", corosyncConfPath], { reads: true, rights: "root" });
    return code === 0 ? stdout : undefined;
  } catch (error) {
    if (error instanceof PacemakerError && error.kind === "rights") return undefined;
    throw error;
  }
}

/** Replaces each host name with its addresses. Every node is asked, because on Debian its own name is 127.0.1.1. */
async function resolveAll(
  session: NodeClient,
  nodes: readonly SurveyedNode[],
  entries: readonly ReservedAddress[],
): Promise<Omit<AddressSurvey, "networks">> {
  const names = [...new Set(entries.map(({ address }) => address))].filter((address) => isIP(address) === 0);
  const resolve = async (name: string): Promise<string[]> => {
    const answers = await Promise.all([
      firstHop(session.connection).hosts.includes(name) ? resolveHere(session, name) : [],
      ...nodes.map((clusterNode) => resolveOn(clusterNode, name)),
    ]);
    const reachedAt = nodes.flatMap(({ host, network }) => (host.address === name ? (network.ssh?.server ?? []) : []));
    return [...answers.flat(), ...reachedAt];
  };
  const resolved = new Map(await Promise.all(names.map(async (name) => [name, await resolve(name)] as const)));
  return {
    reserved: entries.flatMap(
      (entry) =>
        resolved.get(entry.address)?.map((address) => ({ address, role: `${entry.role} (${entry.address})` })) ?? entry,
    ),
    unknown: names.filter((name) => resolved.get(name)?.length === 0).map((name) => `${name}, which does not resolve`),
  };
}

/** Returns the part of the connection whose names this machine resolves. A jump host resolves those behind it. */
const firstHop = (connection: Connection): Connection => (connection.proxy ? firstHop(connection.proxy) : connection);

/** Returns no address if the lookup fails. */
async function resolveHere({ connection }: NodeClient, name: string): Promise<string[]> {
  const lookup = dns.lookup(name, { all: true }).catch(() => []);
  const found = await withTimeoutFallback(scaleLimit(connection, answerTimeoutMs), lookup, () => []);
  return found.map(({ address }) => address);
}

/** Returns no address if the lookup fails. */
async function resolveOn({ host }: ClusterNode, name: string): Promise<string[]> {
  try {
    const { stdout } = await host.exec(["/usr/bin/getent", "ahosts", "--", name], { reads: true, rights: "login" });
    return stdout.split("\n").flatMap((line) => line.split(/\s/, 1).filter((word) => isIP(word) !== 0));
  } catch (error) {
    if (isNodeLostError(error)) return [];
    throw error;
  }
}
