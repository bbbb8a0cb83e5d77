import { PacemakerError } from "../common/errors";
import type { Cib, Primitive } from "./cib";
import { isLinkLocal, sameAddress } from "./network";

/** The agents that put an address on an interface, or take it off; IPsrcaddr only uses one. */
const agents = /^ocf:(heartbeat|percona):(IPaddr2?|IPv6addr|AliasIP)$/;

/** The address that a resource of the cluster puts on its node's interface, where it is one of these. */
export function heldAddress({ agent, options }: Primitive): string | undefined {
  const held = options.ip ?? options.ipv6addr;
  return agents.test(agent) ? held?.split("/")[0] : undefined;
}

/** Whether a resource makes the interface, such as a VLAN's: it is only where that is active, and other nodes know nothing of it. */
export function isMadeByCluster(
  primitives: ReadonlyMap<string, Pick<Primitive, "agent" | "options">>,
  nic: string | undefined,
): boolean {
  return [...primitives.values()].some(
    ({ agent, options }) =>
      nic !== undefined &&
      agent.startsWith("ocf:heartbeat:iface-") &&
      [
        options.vlan_name ?? `${options.vlan_interface}.${options.vlan_id}`,
        ...[options.bridge_name, options.name],
      ].includes(nic),
  );
}

/** Whether it is in a network namespace of its own, of which the node's own tables show nothing. */
export const isInNamespace = ({
  options,
}: Pick<Primitive, "options">): boolean =>
  options.network_namespace !== undefined;

/**
 * An address is held once in a cluster: a second resource would take it away from the first. What runs in a container has an
 * address of its own network.
 *
 * @throws PacemakerError (conflict) that names the resource that holds it.
 */
export function refuseSecondHolder(
  { primitives }: Pick<Cib, "primitives">,
  id: string,
  ip: string,
  nic?: string,
): void {
  for (const other of primitives.values()) {
    const held = heldAddress(other);
    const nics = [nic, other.options.nic];
    const isApart =
      (isLinkLocal(ip) && nics[0] !== nics[1]) ||
      // Servers behind a balancer hold its address on their loopback.
      nics.some((one) => /^(lo|dummy)/.test(one ?? ""));
    if (
      other.id === id ||
      held === undefined ||
      isApart ||
      other.parent?.kind === "bundle" ||
      !sameAddress(held, ip)
    )
      continue;
    throw new PacemakerError(
      "conflict",
      `${id}: the cluster's resource ${other.id} holds the address ${ip} already. ` +
        (other.parent
          ? `It is in the ${other.parent.kind} ${other.parent.id}: leave the address to that, or remove it first. `
          : primitives.has(id)
            ? `Choose another address, or take it from ${other.id} first. Where resources are to exchange their addresses, give one of ` +
              `them a free address first, in a run of its own. `
            : `Set resourceId to "${other.id}" to take it over, or remove it first ("pcs resource delete ${other.id}"). Where it ` +
              `is this one under another Pulumi name, keep its id (an SmtpStack's: idPrefix) and name the old one in aliases. `) +
        `Nothing was changed.`,
    );
  }
}
