/** Checks that machines can resolve one another's names, and reach the ports of the cluster stack. */
import { isIP } from "node:net";
import { PacemakerError } from "../../common/errors";
import { findPython } from "../../common/python";
import { timeoutAdvice } from "../../common/timeoutFactor";
import { linkPort, qnetdPort } from "../../pacemaker/model/corosync/conf";
import type { Port } from "../model/firewall";
import { isLoopback } from "../formation/plan/checks";
import { stepError, allFinished, runAction, type Machine } from "./scripts";
import type { NodeProgram } from "../../node/program";
import { callNode } from "../../pacemaker/nodes/runProgram";

export const pcsdPort = 2224;

export interface Peer {
  readonly machine: Machine;
  readonly name: string;
  readonly addresses: readonly string[];
  /** Paths between two peers that are not new are in use, and are not checked. */
  readonly isNew: boolean;
}

export interface PortCheck {
  readonly peers: readonly Peer[];
  /** The options of corosync, by path. */
  readonly options: ReadonlyMap<string, string>;
  /** The address of a quorum device that the peers must reach. */
  readonly deviceAddress: string | undefined;
  /** The nodes in corosync.conf when a new peer joins. It must also resolve the names of those that are down or leave. */
  readonly listedNodes?: readonly Pick<Peer, "name" | "addresses">[];
  /** The input `openFirewall`. */
  readonly opensFirewall?: boolean | undefined;
}

/** A port that has yet to be opened in a firewall. */
export interface ClosedPort {
  /** Undefined for the quorum device. */
  readonly node: string | undefined;
  readonly port: Port;
}

interface NetworkPath {
  readonly from: Peer;
  readonly source: string;
  /** Undefined for the quorum device. */
  readonly to: Peer | undefined;
  readonly destination: string;
  readonly protocol: "UDP" | "TCP";
  readonly port: number;
  readonly service: string;
}

/**
 * It checks only the host names while a machine has no Python, which the package pcs brings.
 *
 * @param closed the paths to these ports are left out
 * @throws PacemakerError (conflict) that names each host name that does not resolve, or else each blocked path with its port.
 */
export async function checkPorts(check: PortCheck, closed: readonly ClosedPort[] = []): Promise<void> {
  const allPaths = listPaths(check);
  const resolve = await resolveNames(listNeededAddresses(check, allPaths));
  const paths = allPaths
    .filter((path) => !isClosed(path, closed))
    .map((path) => withIpAddresses(path, resolve, check.options));
  const peers = check.peers.filter((peer) => paths.some(({ from }) => from === peer));
  if (!(await Promise.all(peers.map(hasPython))).every(Boolean)) return;
  const found = await Promise.all(peers.map((peer) => probe(peer, paths)));
  const blocked = paths
    .filter((path) => found.flat().includes(path))
    .map(
      ({ from, to, destination, protocol, port, service }) =>
        `- ${from.name} cannot reach ${to?.name ?? "the quorum device"} (${destination}) on ${protocol} port ${port} (${service})`,
    );
  if (blocked.length === 0) return;
  const remedy = check.opensFirewall
    ? `"openFirewall" only adds rules for incoming traffic to firewalld and ufw, and overrides no rule that denies it. ` +
      `Open these ports in whatever else filters them, such as nftables or a security group, or correct the addresses in "nodes".`
    : `Open these ports in the firewalls, or correct the addresses in "nodes". With "openFirewall: true", the Cluster opens them in firewalld and ufw.`;
  throw new PacemakerError(
    "conflict",
    `some nodes cannot reach one another:\n${blocked.join("\n")}\n${remedy} ${timeoutAdvice}`,
  );
}

/** UDP is left out in both directions, because a machine sends only for as long as it waits for the others. */
function isClosed({ from, to, protocol, port }: NetworkPath, closed: readonly ClosedPort[]): boolean {
  const ends = protocol === "UDP" ? [from, to] : [to];
  return closed.some(
    (one) => one.port === `${port}/${protocol.toLowerCase()}` && ends.some((end) => end?.name === one.node),
  );
}

function listNeededAddresses({ peers, listedNodes = [] }: PortCheck, paths: readonly NetworkPath[]): NeededAddress[] {
  const need = ({ name: node, machine }: Peer, address: string, owner: string | undefined): NeededAddress => ({
    node,
    machine,
    address,
    role: owner === undefined ? "the address of the quorum device" : `a corosync address of ${owner}`,
  });
  return [
    ...paths.flatMap(({ from, source, to, destination }) => [
      need(from, source, from.name),
      need(from, destination, to?.name),
    ]),
    ...peers
      .filter(({ isNew }) => isNew)
      .flatMap((peer) =>
        listedNodes.flatMap(({ name, addresses }) => addresses.map((address) => need(peer, address, name))),
      ),
  ];
}

/** Replaces host names by what they stand for on the sender, in a family that both ends have. */
function withIpAddresses(path: NetworkPath, resolve: Resolver, options: PortCheck["options"]): NetworkPath {
  const sources = resolve(path.from.machine, path.source).filter((address) => !isLoopback(address));
  const destinations = resolve(path.from.machine, path.destination);
  // corosync prefers IPv6 unless ip_version is "ipv4" or "ipv4-6".
  const families = options.get("transport.options.ip_version")?.startsWith("ipv4") ? [4, 6] : [6, 4];
  for (const family of families) {
    const [source, destination] = [sources, destinations].map((all) => all.find((one) => isIP(one) === family));
    if (source !== undefined && destination !== undefined) return { ...path, source, destination };
  }
  return path;
}

function listPaths({ peers, options, deviceAddress }: PortCheck): NetworkPath[] {
  return peers.flatMap((from) => {
    const tcp = { from, source: from.addresses[0]!, protocol: "TCP" } as const;
    const toPeers = peers
      .filter((to) => to !== from && (to.isNew || from.isNew))
      .flatMap((to): NetworkPath[] => [
        ...from.addresses.slice(0, to.addresses.length).map((source, link) => ({
          from,
          source,
          to,
          destination: to.addresses[link]!,
          port: linkPort(options, link),
          service: "corosync",
          protocol: "UDP" as const,
        })),
        { ...tcp, to, destination: to.addresses[0]!, port: pcsdPort, service: "pcsd" },
      ]);
    if (deviceAddress === undefined) return toPeers;
    return toPeers.concat({
      ...tcp,
      to: undefined,
      destination: deviceAddress,
      port: qnetdPort,
      service: "corosync-qnetd",
    });
  });
}

async function hasPython({ machine }: Peer): Promise<boolean> {
  const { code } = await machine.host.exec(["/bin/sh", "-c", `command -v "$(${findPython})"`], { reads: true });
  return code === 0;
}

/** network/reachability.py describes the request and the reply. */
const portsProgram: NodeProgram<Record<"udp" | "tcp", unknown[]>, Record<"udp" | "tcp", number[]>> = {
  name: "the check of the ports",
  entry: "network.reachability",
  needsRoot: true,
  timeoutSeconds: 30,
};

/** Returns the blocked paths that this peer can see: incoming UDP and outgoing TCP. */
async function probe(peer: Peer, paths: readonly NetworkPath[]): Promise<NetworkPath[]> {
  const udp = paths.filter(({ from, to, protocol }) => protocol === "UDP" && [from, to].includes(peer));
  const tcp = paths.filter(({ from, protocol }) => protocol === "TCP" && from === peer);
  const request = {
    udp: udp.map(({ from, source, destination, port }) => [source, destination, port, from === peer]),
    tcp: tcp.map(({ destination, port }) => [destination, port]),
  };
  const { host } = peer.machine;
  const blocked = await callNode({ host, node: peer.name }, portsProgram, request, (result) =>
    stepError(host, "check ports", result),
  );
  return [...blocked.udp.map((index) => udp[index]!), ...blocked.tcp.map((index) => tcp[index]!)];
}

// Checks that machines can resolve the host names in corosync.conf. It needs no Python.

/** An address that a node needs, which may be a host name. */
export interface NeededAddress {
  readonly node: string;
  readonly machine: Machine;
  readonly address: string;
  /** What it is, such as "a corosync address of node-01". */
  readonly role: string;
}

/** Returns the IP addresses that one of the needed addresses stands for on a machine. There is at least one. */
export type Resolver = (machine: Machine, address: string) => readonly string[];

/** @throws PacemakerError (conflict) that lists each name with the machine on which it does not resolve. */
async function resolveNames(needed: readonly NeededAddress[]): Promise<Resolver> {
  const indexOf = (machine: Machine, address: string): number =>
    needed.findIndex((one) => one.machine === machine && one.address === address);
  const resolved = await allFinished(
    needed.map(async ({ machine, address }, index): Promise<string[] | undefined> => {
      if (indexOf(machine, address) < index) return undefined;
      if (isIP(address)) return [address];
      return (await runAction(machine, ["resolve", address])).split("\n").filter((line) => isIP(line) !== 0);
    }),
  );
  const unresolved = needed
    .filter((_, index) => resolved[index]?.length === 0)
    .map(
      ({ node, machine, address, role }) =>
        `- ${node} (${machine.host.address}) cannot resolve ${address}, which is ${role}`,
    );
  if (unresolved.length === 0) return (machine, address) => resolved[indexOf(machine, address)]!;
  throw new PacemakerError(
    "conflict",
    `some host names do not resolve:\n${unresolved.join("\n")}\n` +
      `Every node looks up the names in corosync.conf itself. Add them to DNS or to /etc/hosts on these machines, and check ` +
      `with "getent ahosts NAME" there. Or declare IP addresses instead, in "addresses" of "nodes" and "address" of "quorumDevice".`,
  );
}
