/** Judges an address that the nodes have, or would add, outside the cluster's control. */
import { isUnannounced, type FloatingAddress } from "./addresses";
import { addressKey, isLinkLocal, networkKey, type NodeAddress } from "./network";
import type { NodeNetwork } from "./reservedAddresses";

export type HeldAddress = NodeAddress & { readonly node: string };

type Networks = ReadonlyMap<string, NodeNetwork>;

/** IPaddr2 accepts a label after the name of the interface. */
const deviceOf = ({ nic }: FloatingAddress): string | undefined => nic?.split(":")[0];

/** Returns where the nodes have the address. Each of them may have one on a loopback or dummy interface. */
export function findHolders(networks: Networks, address: FloatingAddress): HeldAddress[] {
  const key = addressKey(address.ip);
  if (isUnannounced(address.nic)) return [];
  return [...networks].flatMap(([node, { addresses }]) =>
    addresses
      .filter(({ ip, nic }) => addressKey(ip) === key && !isUnannounced(nic))
      .filter(({ nic }) => !isLinkLocal(key) || nic === deviceOf(address))
      .map(({ ip, prefix, nic }) => ({ node, ip, prefix, nic })),
  );
}

/**
 * Returns why Pacemaker cannot take the address over as the nodes have it, and what to do. IPaddr2 finds an address only
 * with its own prefix length and interface. It would add it a second time, and leave the first one behind in a failover.
 *
 * @param online the names of the online nodes
 */
export function findTakeoverProblem(
  networks: Networks,
  online: readonly string[],
  declared: FloatingAddress & { readonly prefix: number | undefined },
): string | undefined {
  const holders = findHolders(networks, declared);
  const nodes = [...new Set(holders.map(({ node }) => node))];
  const [node] = nodes;
  if (node === undefined) return undefined;
  if (nodes.length > 1)
    return `${declared.ip} is on ${nodes.join(" and ")} at once. Remove it from all nodes but the one that serves the clients.`;
  if (!online.includes(node))
    return `${node} has ${declared.ip}, but is not online in the cluster. Start Pacemaker there, or remove the address.`;
  const neighbour = networks
    .get(node)!
    .addresses.filter(({ ip }) => addressKey(ip) !== addressKey(declared.ip))
    .filter(({ ip, prefix }) => networkKey(ip, prefix) === networkKey(declared.ip, prefix))
    .sort((left, right) => right.prefix - left.prefix)[0];
  const prefix = declared.prefix ?? neighbour?.prefix ?? holders[0]!.prefix;
  const nic = deviceOf(declared) ?? neighbour?.nic ?? holders[0]!.nic;
  const other = holders.find((held) => held.prefix !== prefix || held.nic !== nic);
  if (!other) return undefined;
  const addition = holders.length > 1 ? "" : `; ip address add ${other.ip}/${prefix} dev ${nic}`;
  return (
    `${node} has ${other.ip}/${other.prefix} on ${other.nic}, but the cluster would look for ${other.ip}/${prefix} on ${nic}. ` +
    `Run "ip address delete ${other.ip}/${other.prefix} dev ${other.nic}${addition}" there, or correct cidrNetmask or nic.`
  );
}

/** Returns a warning for keepalived, and for each file of a network configuration, that would add the address again. */
export function describeOtherManagers(networks: Networks, { ip }: FloatingAddress): string[] {
  const found = [...networks].flatMap(([node, { configured }]) =>
    configured
      .filter((one) => one.ip === undefined || addressKey(one.ip) === addressKey(ip))
      .map((one) => ({ ...one, node })),
  );
  const nodesOf = (entries: typeof found): string => [...new Set(entries.map(({ node }) => node))].join(", ");
  const keepalived = found.filter(({ isKeepalived }) => isKeepalived);
  const files = found.filter(({ isKeepalived }) => !isKeepalived);
  const certainty = keepalived.some((one) => one.ip !== undefined) ? "manages" : "may manage";
  return [
    ...(keepalived.length > 0
      ? [
          `keepalived ${certainty} ${ip} on ${nodesOf(keepalived)}, and would add and remove it against the cluster. ` +
            `First run "systemctl disable --now keepalived" on its backups. Then run that on its master, and add the ` +
            `address there with "ip address add". See docs/getting-started/migration.md.`,
        ]
      : []),
    ...[...new Set(files.map(({ file }) => file))].map(
      (file) =>
        `${file} on ${nodesOf(files.filter((one) => one.file === file))} names ${ip}, so a boot would add it there while ` +
        `another node has it. Remove it from that file, without restarting the network.`,
    ),
  ];
}
