/** Asks the network by ARP or neighbour discovery whether a machine outside the cluster has an address. */
import type { AddressSurvey } from "../../pacemaker/cib/nodeCache";
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import type { Observation } from "../../pacemaker/cib/observation";
import { floatingAddressesOf, isUnannounced, placeKey, type FloatingAddress } from "../../pacemaker/model/addresses";
import { addressKey, isLinkLocal } from "../../pacemaker/model/network";
import { programOf } from "../../node/program";
import { runNodeProgram } from "../../pacemaker/nodes/runProgram";

/**
 * Returns the Ethernet addresses of the other machines that answer for the address. The list is empty if the node could
 * not ask, which needs root.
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
    const claims = runNodeProgram<Record<string, string[]>>(session, clusterNode, {
      name: "the search for the address",
      source: programOf("network.claims", clusterNode.host, [JSON.stringify(request)]),
      timeoutSeconds: 30,
      shownFields: [],
    }).then((result) => ("output" in result ? result.output : {}));
    for (const one of asked) addressClaims.set(keyOf(one), claims);
  }
  return (await addressClaims.get(keyOf(address)))?.[addressKey(address.ip)] ?? [];
}
