/** Models network members: the resources that make a network send an address's traffic to its node, such as awsvip. */
import type { Cib, Primitive } from "./cib";
import {
  colocationConstraint,
  constraintsReferencing,
  hotStandbyAddresses,
  orderConstraint,
  type StandbyConstraint,
  type StandbyMembers,
} from "./hotStandby";

/** The agents that are known to configure only the network. */
export const networkAgents = new RegExp(
  `^ocf:[^:]+:(${[
    "IPaddr2?|IPv6addr|AliasIP|IPsrcaddr|Route|SendArp|iface-.*|ethmonitor|portblock",
    "awsvip|awseip|aws-vpc-.*|azure-lb|gcp-vpc-.*|gcp-ilb|openstack-(info|virtual-ip|floating-ip)",
  ].join("|")})$`,
);

/** @param declared the ids that the program calls network members. That is not believed of a file system. */
export function isNetworkOnly({ id, agent }: Pick<Primitive, "id" | "agent">, declared: readonly string[]): boolean {
  return networkAgents.test(agent) || (declared.includes(id) && !agent.endsWith(":Filesystem"));
}

const colocationId = (member: string, address: string): string => `colocation-${member}-${address}-network`;
const orderId = (first: string, then: string): string => `order-${first}-${then}-network`;

/**
 * Returns the constraints that keep the network members of a hot standby with its first address, in the order of a
 * group. They need their own ids: a program that turns `with` and `after` into a membership deletes those afterwards.
 */
export function desiredNetworkConstraints(group: StandbyMembers): StandbyConstraint[] {
  const addresses = hotStandbyAddresses(group);
  const [address] = addresses;
  if (address === undefined) return [];
  const isNetwork = (id: string): boolean => group.networkMembers?.includes(id) === true;
  return group.members
    .filter((id) => isNetwork(id) || addresses.includes(id))
    .flatMap((id, index, ids) => [
      ...(isNetwork(id) ? [{ ...colocationConstraint(id, address), id: colocationId(id, address) }] : []),
      ...ids
        .slice(0, index)
        .filter((earlier) => isNetwork(earlier) || isNetwork(id))
        .map((earlier) => ({ ...orderConstraint(id, earlier), id: orderId(earlier, id) })),
    ])
    .map((constraint) => ({ ...constraint, needsOwnId: true }));
}

/** Returns the address in hot standby of which a resource is a network member, if it is one. */
export function addressOfNetworkMember(cib: Cib, member: string): string | undefined {
  return constraintsReferencing(cib, [member])
    .flatMap(({ attributes }) => attributes["with-rsc"] ?? [])
    .find((address) => cib.ids.has(colocationId(member, address)));
}

/** Returns the ids of a hot standby's IP resource and of its `networkMembers`, such as awsvip, in start order. */
export function withNetworkMembers(cib: Cib, address: string): string[] {
  const ids = constraintsReferencing(cib, [address])
    .flatMap(({ id, attributes: { rsc = "" } }) =>
      id === colocationId(rsc, address) && cib.primitives.has(rsc) ? [rsc] : [],
    )
    .concat(address);
  const position = (id: string): number => ids.filter((other) => cib.ids.has(orderId(other, id))).length;
  return ids.toSorted((left, right) => position(left) - position(right));
}
