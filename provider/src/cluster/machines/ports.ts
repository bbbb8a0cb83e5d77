/** Checks that machines can reach one another on the ports of the cluster stack. */
import { PacemakerError } from "../../common/errors";
import { readNodeScript } from "../../common/nodeScripts";
import { findPython, pythonCommand } from "../../common/python";
import { linkPort, qnetdPort } from "../../model/corosync/conf";
import { outputOf, type Machine } from "./scripts";

const pcsdPort = 2224;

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
 * It does nothing while a machine has no Python, which the package pcs brings.
 *
 * @throws PacemakerError (conflict) that names each blocked path with its port.
 */
export async function checkPorts(check: PortCheck): Promise<void> {
  const paths = listPaths(check);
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
  throw new PacemakerError(
    "conflict",
    `some nodes cannot reach one another:\n${blocked.join("\n")}\n` +
      `Open these ports in the firewalls, or correct the addresses in "nodes".`,
  );
}

function listPaths({ peers, options, deviceAddress }: PortCheck): NetworkPath[] {
  return peers.flatMap((from) => {
    const tcp = { from, source: from.addresses[0]!, protocol: "TCP" } as const;
    const toPeers = peers
      .filter((to) => to !== from && (to.isNew || from.isNew))
      .flatMap((to): NetworkPath[] => [
        ...from.addresses.slice(0, to.addresses.length).map((source, link) => ({
          ...{ from, source, to, destination: to.addresses[link]! },
          ...{ port: linkPort(options, link), service: "corosync" },
          protocol: "UDP" as const,
        })),
        { ...{ ...tcp, to, destination: to.addresses[0]! }, ...{ port: pcsdPort, service: "pcsd" } },
      ]);
    if (deviceAddress === undefined) return toPeers;
    return toPeers.concat({
      ...{ ...tcp, to: undefined, destination: deviceAddress },
      ...{ port: qnetdPort, service: "corosync-qnetd" },
    });
  });
}

async function hasPython({ machine }: Peer): Promise<boolean> {
  const { code } = await machine.host.exec(["/bin/sh", "-c", `command -v "$(${findPython})"`], { reads: true });
  return code === 0;
}

/** Returns the blocked paths that this peer can see: incoming UDP and outgoing TCP. */
async function probe(peer: Peer, paths: readonly NetworkPath[]): Promise<NetworkPath[]> {
  const udp = paths.filter(({ from, to, protocol }) => protocol === "UDP" && [from, to].includes(peer));
  const tcp = paths.filter(({ from, protocol }) => protocol === "TCP" && from === peer);
  const request = JSON.stringify({
    udp: udp.map(({ from, source, destination, port }) => [...[source, destination, port, from === peer]]),
    tcp: tcp.map(({ destination, port }) => [destination, port]),
  });
  const { host } = peer.machine;
  const result = await host.exec(pythonCommand("-c", readNodeScript(__dirname, "ports.py"), request), {
    rights: "root",
    reads: true,
  });
  const blocked = JSON.parse(outputOf(host, "check ports", result)) as Record<"udp" | "tcp", number[]>;
  return [...blocked.udp.map((index) => udp[index]!), ...blocked.tcp.map((index) => tcp[index]!)];
}
