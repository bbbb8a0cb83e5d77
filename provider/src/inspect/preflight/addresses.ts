/** Detects IP addresses that are already in use by a machine outside the cluster. */
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import {
  managedIpAddress,
  floatingAddressesOf,
  isUnannounced,
  placeKey,
  type FloatingAddress,
} from "../../pacemaker/model/addresses";
import {
  parseAddresses,
  sameAddress,
  showAddressesCommand,
  addressKey,
  isLinkLocal,
} from "../../pacemaker/model/network";
import { runPython } from "../../common/python";
import { readNodeScript } from "../../common/nodeScripts";
import { observeShared, type ClusterReader, type Observation } from "../../pacemaker/cib/cibReader";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import type { AddressSurvey } from "../../pacemaker/cib/nodeCache";
import type { NodeProgram } from "../../node/program";
import { tryCallNode } from "../../pacemaker/nodes/runProgram";

/**
 * A shell command that pings its arguments in parallel and prints those that answer, which takes one second in total.
 * It prints nothing if the node has neither Python nor ping.
 */
const pingAllCommand =
  `${runPython} - "$@" 2>/dev/null || ` +
  `{ for ip; do ping -c1 -W1 -n -- "$ip" >/dev/null 2>&1 && echo "$ip" & done; wait; }`;

/**
 * Returns the addresses that answer a ping, although no cluster resource manages them and no node has them.
 *
 * @throws PacemakerError if no node is reachable.
 */
export async function findAddressesInUse(session: ClusterReader, addresses: readonly string[]): Promise<string[]> {
  const { clusterNode, cib, status } = await observeShared(session);
  const managed = [...cib.primitives.values()].flatMap((primitive) => managedIpAddress(primitive) ?? []);
  const candidates = excludeAddresses(addresses, managed);
  if (candidates.length === 0) return [];
  const { stdout } = await clusterNode.host.exec(["/bin/sh", "-c", pingAllCommand, "ping", ...candidates], {
    reads: true,
    stdin: readNodeScript(__dirname, "echo.py"),
  });
  const answering = stdout.split("\n").filter((ip) => candidates.includes(ip));
  if (answering.length === 0) return [];
  // An address that is already on a node is not a conflict: Pacemaker's probe finds it there and takes it over.
  const nodes = status.nodes.filter(({ online, isRemote }) => online && !isRemote);
  const addressesByNode = await queryNodes(
    session,
    nodes.map(({ name }) => name),
    readNodeAddresses,
  );
  // A node that did not answer may have the address, so no conflict can be proved.
  if (nodes.some(({ name }) => !addressesByNode.has(name))) return [];
  return excludeAddresses(answering, [...addressesByNode.values()].flat());
}

const excludeAddresses = (addresses: readonly string[], excluded: readonly string[]): string[] =>
  addresses.filter((ip) => !excluded.some((other) => sameAddress(other, ip)));

async function readNodeAddresses({ host }: ClusterNode): Promise<string[]> {
  const { stdout } = await host.exec(["/usr/bin/env", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", ...showAddressesCommand], {
    reads: true,
  });
  return parseAddresses(stdout).map(({ ip }) => ip);
}

/** The reply has the Ethernet addresses of the machines that answer, by each address in `nics`. */
const claimsProgram: NodeProgram<
  { nics: Record<string, string>; floating: string[]; macs: string[] },
  Record<string, string[]>
> = {
  name: "the search for the address",
  entry: "network.claims",
  timeoutSeconds: 30,
};

/**
 * Returns the Ethernet addresses of the other machines that answer for the address by ARP or neighbour discovery. The
 * list is empty if the node could not ask, which needs root.
 *
 * @param others further addresses that the run will ask for. A free address costs a wait, which they then share.
 */
export async function findClaimants(
  session: ClusterReader,
  { clusterNode, cib }: Observation,
  { networks }: AddressSurvey,
  address: FloatingAddress,
  others: readonly FloatingAddress[],
): Promise<readonly string[]> {
  const { addressClaims, floatingAddresses } = session.nodeCache;
  const isAsked = (one: FloatingAddress): boolean => !isUnannounced(one.nic) && !isLinkLocal(one.ip);
  const nicOf = ({ nic = "" }: FloatingAddress): string => nic.split(":")[0]!;
  const keyOf = (one: FloatingAddress): string => `${addressKey(one.ip)} ${nicOf(one)}`;
  if (!isAsked(address)) return [];
  if (!addressClaims.has(keyOf(address))) {
    // The other addresses are most likely on the same interface.
    const asked = [...others.map(({ ip }) => ({ ip, nic: address.nic })), address].filter(
      (one) => isAsked(one) && !addressClaims.has(keyOf(one)) && !floatingAddresses.has(placeKey(one)),
    );
    const request = {
      nics: Object.fromEntries(asked.map((one) => [addressKey(one.ip), nicOf(one)])),
      floating: floatingAddressesOf(cib).map(({ ip }) => addressKey(ip)),
      macs: [...networks.values()].flatMap(({ macs }) => macs),
    };
    const claims = tryCallNode(session, clusterNode, claimsProgram, request).then((result) =>
      "output" in result ? result.output : {},
    );
    for (const one of asked) addressClaims.set(keyOf(one), claims);
  }
  return (await addressClaims.get(keyOf(address)))?.[addressKey(address.ip)] ?? [];
}
