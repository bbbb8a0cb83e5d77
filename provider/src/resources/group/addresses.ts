/** Finds the IP addresses among the members of a ResourceGroup. */
import type { Cib } from "../../pacemaker/model/cib";
import { isInNetworkNamespace } from "../../pacemaker/model/addresses";
import { parsePrefix } from "../../pacemaker/model/values";

/**
 * Returns the IP address of an IPaddr2 member as a list of one. The list is empty for other agents, and for an address
 * in a network namespace.
 */
export function addressOf(cib: Cib, member: string) {
  const primitive = cib.primitives.get(member);
  if (primitive?.agent !== "ocf:heartbeat:IPaddr2") return [];
  const { ip, cidr_netmask: netmask } = primitive.options;
  if (ip === undefined || isInNetworkNamespace(primitive)) return [];
  const prefix = netmask === undefined ? netmask : parsePrefix(netmask);
  return [{ resource: member, ip, ...(prefix === undefined ? {} : { cidrNetmask: prefix }) }];
}
