/** Finds the IP addresses and network interfaces that the cluster's resources manage. */
import { isIP } from "node:net";
import { PacemakerError } from "../../common/errors";
import type { Cib, Primitive } from "./cib";
import { addressKey, isLinkLocal, sameAddress } from "./network";

/**
 * The resource agents that add an IP address to an interface. IPsrcaddr is not listed, because it only uses an existing
 * address.
 */
const addressAgentPattern = /^ocf:(heartbeat|percona):(IPaddr2?|IPv6addr|AliasIP)$/;

export const isAddressAgent = (agent: string): boolean => addressAgentPattern.test(agent);

/**
 * Returns the IP address that a primitive adds to its node, without the prefix length. Returns undefined if the
 * primitive does not use an IP address agent.
 */
export function managedIpAddress({ agent, options }: Pick<Primitive, "agent" | "options">): string | undefined {
  const address = options.ip ?? options.ipv6addr;
  return isAddressAgent(agent) ? address?.split("/")[0] : undefined;
}

/** An address that a resource adds to an interface of its node. */
export interface FloatingAddress {
  readonly ip: string;
  readonly nic?: string | undefined;
}

/** Returns the address that a primitive adds to the node's own network namespace, if its options name one. */
export function floatingAddressOf(primitive: Pick<Primitive, "agent" | "options">): FloatingAddress | undefined {
  const ip = managedIpAddress(primitive);
  if (ip === undefined || isIP(addressKey(ip)) === 0 || isInNetworkNamespace(primitive)) return undefined;
  return { ip, nic: primitive.options.nic };
}

/** Returns the floating addresses of a cluster. A container in a bundle has its own network. */
export function floatingAddressesOf({ primitives }: Pick<Cib, "primitives">): FloatingAddress[] {
  return [...primitives.values()].flatMap((primitive) =>
    primitive.parent?.kind === "bundle" ? [] : (floatingAddressOf(primitive) ?? []),
  );
}

/** Servers behind a load balancer also hold the balancer's address, on a loopback or dummy interface. */
export const isUnannounced = (nic: string | undefined): boolean => /^(lo(?![a-zA-Z])|loop|dummy)/.test(nic ?? "");

/** Returns a key that changes if a resource takes another address, or announces it to a network that did not have it. */
export function placeKey({ ip, nic }: FloatingAddress): string {
  return JSON.stringify([addressKey(ip), isUnannounced(nic), isLinkLocal(ip) ? nic : undefined]);
}

/** Whether the CIB does not yet give this address to the primitive `id`. */
export function isNewAddress({ primitives }: Pick<Cib, "primitives">, id: string, address: FloatingAddress): boolean {
  const primitive = primitives.get(id);
  const ip = primitive && managedIpAddress(primitive);
  return ip === undefined || placeKey({ ip, nic: primitive?.options.nic }) !== placeKey(address);
}

/**
 * Whether a cluster resource creates the network interface `nic`, such as a VLAN or a bridge. Such an interface exists
 * only on the nodes where that resource is active.
 */
export function isClusterManagedInterface(
  primitives: ReadonlyMap<string, Pick<Primitive, "agent" | "options">>,
  nic: string | undefined,
): boolean {
  return [...primitives.values()].some(
    ({ agent, options }) =>
      nic !== undefined &&
      agent.startsWith("ocf:heartbeat:iface-") &&
      [options.vlan_name ?? `${options.vlan_interface}.${options.vlan_id}`, options.bridge_name, options.name].includes(
        nic,
      ),
  );
}

/**
 * Whether an IP address resource uses a separate network namespace, so that the node's own address and routing tables
 * do not show it.
 */
export const isInNetworkNamespace = ({ options }: Pick<Primitive, "options">): boolean =>
  options.network_namespace !== undefined;

/**
 * Checks that no primitive other than `id` manages the IP address `ip`. A second resource with the same address would
 * take it away from the first. Primitives in a bundle are ignored, because a container has its own network.
 *
 * @throws PacemakerError (conflict) that names the resource that already has the address.
 */
export function assertAddressNotInUse(
  { primitives }: Pick<Cib, "primitives">,
  id: string,
  ip: string,
  nic?: string,
): void {
  for (const other of primitives.values()) {
    const address = managedIpAddress(other);
    const nics = [nic, other.options.nic];
    const mayShareAddress = (isLinkLocal(ip) && nics[0] !== nics[1]) || nics.some(isUnannounced);
    if (
      other.id === id ||
      address === undefined ||
      mayShareAddress ||
      other.parent?.kind === "bundle" ||
      !sameAddress(address, ip)
    )
      continue;
    throw new PacemakerError(
      "conflict",
      `${id}: the cluster's resource ${other.id} already manages the address ${ip}. ` +
        (other.parent
          ? `It is in the ${other.parent.kind} ${other.parent.id}: let that ${other.parent.kind} manage the address, or remove it first. `
          : primitives.has(id)
            ? `Choose another address, or remove it from ${other.id} first. To swap addresses between resources, give one of ` +
              `them a free address first, in a separate run. `
            : `Set resourceId to "${other.id}" to adopt it, or remove it first ("pcs resource delete ${other.id}"). If it ` +
              `is the same resource under another Pulumi name, keep its id (idPrefix for an SmtpStack) and list the old name in aliases. `) +
        `Nothing was changed.`,
    );
  }
}
