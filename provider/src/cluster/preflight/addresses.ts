/** Which addresses another machine has already. */
import { managedIpAddress } from "../../model/addresses";
import {
  parseAddresses,
  sameAddress,
  showAddressesCommand,
} from "../../model/network";
import { runPython } from "../../common/python";
import { readNodeScript } from "../../common/nodeScripts";
import type { Member } from "../nodes/nodeSet";
import { observeShared } from "../cibReader";
import { lookedAt } from "./agents";
import type { ClusterSession } from "../../session/clusterSession";

/** All at once: it takes a second, however many they are. Where there is neither Python nor ping, none answers. */
const echoAll =
  `${runPython} - "$@" 2>/dev/null || ` +
  `{ for ip; do ping -c1 -W1 -n -- "$ip" >/dev/null 2>&1 && echo "$ip" & done; wait; }`;

/**
 * Those of the addresses that answer, though neither the cluster's configuration nor a node has them.
 *
 * @throws PacemakerError where no node can be asked.
 */
export async function takenElsewhere(
  session: ClusterSession,
  addresses: readonly string[],
): Promise<string[]> {
  const { member, cib, status } = await observeShared(session);
  const held = [...cib.primitives.values()].flatMap(
    (one) => managedIpAddress(one) ?? [],
  );
  const asked = without(addresses, held);
  if (asked.length === 0) return [];
  const { stdout } = await member.host.exec(
    ["/bin/sh", "-c", echoAll, "ping", ...asked],
    { reads: true, stdin: readNodeScript(__dirname, "echo.py") },
  );
  const answering = stdout.split("\n").filter((ip) => asked.includes(ip));
  if (answering.length === 0) return [];
  // What a node has already, Pacemaker finds there, and takes over.
  const nodes = status.nodes.filter(
    ({ online, isRemote }) => online && !isRemote,
  );
  const looked = await lookedAt(
    session,
    nodes.map(({ name }) => name),
    addressesOn,
  );
  // One that could not be asked may have it.
  if (nodes.some(({ name }) => !looked.has(name))) return [];
  return without(answering, [...looked.values()].flat());
}

const without = (all: readonly string[], some: readonly string[]): string[] =>
  all.filter((ip) => !some.some((one) => sameAddress(one, ip)));

async function addressesOn({ host }: Member): Promise<string[]> {
  const { stdout } = await host.exec(
    [
      "/usr/bin/env",
      "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
      ...showAddressesCommand,
    ],
    { reads: true },
  );
  return parseAddresses(stdout).map(({ ip }) => ip);
}
