/** Detects IP addresses that are already in use by a machine outside the cluster. */
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { managedIpAddress } from "../../pacemaker/model/addresses";
import { parseAddresses, sameAddress, showAddressesCommand } from "../../pacemaker/model/network";
import { runPython } from "../../common/python";
import { readNodeScript } from "../../common/nodeScripts";
import { observeShared, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { queryNodes } from "../../pacemaker/nodes/onEach";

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
