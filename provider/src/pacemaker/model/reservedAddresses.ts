/** Decides which addresses a machine needs or holds outside the cluster's control, so that they cannot float. */
import { isIP } from "node:net";
import { isUnannounced, type FloatingAddress } from "./addresses";
import { addressKey, isLinkLocal, networkKey, type NodeAddress, type IpLink } from "./network";

/** An address that a machine needs. Before it is resolved, `address` may be a host name. */
export interface ReservedAddress {
  readonly address: string;
  /** The interface, which tells equal link-local addresses apart. */
  readonly nic?: string | undefined;
  /** What the address is, such as "a gateway of node-01". */
  readonly role: string;
}

interface InterfaceAddress extends NodeAddress {
  /** The address family and the scope. Each kind has its own primary address. */
  readonly kind: string;
  /** Whether it comes from DHCP or a router advertisement. */
  readonly isDynamic: boolean;
}

/** An address in a file of keepalived or of a node's network configuration. */
interface ConfiguredAddress {
  /** Undefined if the login user cannot read the file. */
  readonly ip: string | undefined;
  readonly file: string;
  readonly isKeepalived: boolean;
}

/** What one node reports about its network. */
export interface NodeNetwork {
  readonly interfaces: readonly string[];
  /** The addresses of one kind on one interface are in the order in which they were added. */
  readonly addresses: readonly InterfaceAddress[];
  /** The Ethernet addresses. */
  readonly macs: readonly string[];
  readonly configured: readonly ConfiguredAddress[];
  readonly gateways: readonly FloatingAddress[];
  /** The two ends of our ssh connection, as the node sees them. */
  readonly ssh: { readonly client: string; readonly server: string } | undefined;
  /** The text of corosync.conf, if the login user can read it. */
  readonly corosyncConf: string | undefined;
}

/**
 * Parses the output of inspect/preflight/network.sh.
 *
 * @throws SyntaxError if it does not list the interfaces.
 */
export function parseNodeNetwork(output: string): NodeNetwork {
  const [, head = output, corosyncConf] = /^([^]*?)^corosync\n([^]*)/m.exec(output) ?? [];
  const valuesOf = (name: string): string[] =>
    head.split("\n").flatMap((line) => (line.startsWith(`${name} `) ? [line.slice(name.length + 1)] : []));
  const links = JSON.parse(valuesOf("interfaces")[0] ?? "") as IpLink[];
  const [client, , server] = valuesOf("ssh")[0]?.split(" ") ?? [];
  return {
    interfaces: links.flatMap(({ ifname }) => ifname ?? []),
    addresses: links.flatMap(addressesByAge),
    macs: links.flatMap(({ address }) => address ?? []),
    configured: ["keepalived", "configured"].flatMap((kind) =>
      valuesOf(kind).map((value) => {
        const [word, ...path] = value.split(" ");
        return { ip: word === "?" ? undefined : word, file: path.join(" "), isKeepalived: kind === "keepalived" };
      }),
    ),
    gateways: valuesOf("gateway").map((value) => {
      const [ip = "", nic] = value.split(" ");
      return { ip, nic };
    }),
    ssh: client && server ? { client, server } : undefined,
    corosyncConf,
  };
}

/** Linux lists the oldest IPv4 address of an interface first, and the oldest IPv6 address last. */
function addressesByAge({ ifname: nic = "", addr_info: entries = [] }: IpLink): InterfaceAddress[] {
  const ofFamily = (family: number): InterfaceAddress[] =>
    entries.flatMap(({ local: ip = "", prefixlen: prefix = 0, scope = "global", dynamic: isDynamic = false }) =>
      isIP(ip) === family ? [{ ip, prefix, nic, kind: `${family} ${scope}`, isDynamic }] : [],
    );
  return [...ofFamily(4), ...ofFamily(6).reverse()];
}

/**
 * Returns the primary addresses of the nodes, their gateways, and both ends of the ssh connections to them.
 *
 * @param floating the addresses that the cluster manages. None of them is a node's primary address.
 */
export function reservedByNodes(
  networks: ReadonlyMap<string, NodeNetwork>,
  floating: readonly FloatingAddress[],
): ReservedAddress[] {
  const floatingKeys = new Set(floating.map(({ ip }) => addressKey(ip)));
  const nodes = [...networks].map(([node, network]) => ({
    ...network,
    node,
    addresses: network.addresses.filter(({ ip }) => !floatingKeys.has(addressKey(ip))),
  }));
  return nodes.flatMap(({ node, addresses, gateways, ssh }): ReservedAddress[] => {
    const others = nodes.filter((other) => other.node !== node);
    return [
      ...addresses
        .filter((address) => isPrimary(address, addresses, others))
        .map(({ ip, nic }) => ({ address: ip, nic, role: `the primary address of ${node} on ${nic}` })),
      ...gateways.map(({ ip, nic }) => ({ address: ip, nic, role: `a gateway of ${node}` })),
      ...(ssh
        ? [
            { address: ssh.server, role: `the address at which ssh reaches ${node}` },
            { address: ssh.client, role: `the address from which Pulumi connects to ${node}` },
          ]
        : []),
    ];
  });
}

/**
 * Tells a node's own address from a floating address that somebody has added by hand. The kernel's flag "secondary"
 * cannot: IPv6 does not have it, and the only address of a subnet lacks it too. So the other nodes are compared, which
 * have an address of their own wherever this node has one.
 */
function isPrimary(
  address: InterfaceAddress,
  ofNode: readonly InterfaceAddress[],
  otherNodes: readonly Pick<NodeNetwork, "interfaces" | "addresses">[],
): boolean {
  if (address.isDynamic) return true;
  const subnet = networkKey(address.ip, address.prefix);
  const isInSubnet = ({ ip }: InterfaceAddress): boolean => networkKey(ip, address.prefix) === subnet;
  const isAlike = ({ nic, kind }: InterfaceAddress): boolean => nic === address.nic && kind === address.kind;
  const hasAnother = (addresses: readonly InterfaceAddress[], matches: typeof isAlike): boolean =>
    addresses.some((other) => other.ip !== address.ip && matches(other));

  const onInterface = ofNode.filter(isAlike);
  if (onInterface.find(isInSubnet) !== address) return false;
  if (otherNodes.some(({ addresses }) => hasAnother(addresses, isInSubnet))) return true;
  const peers = otherNodes.filter(({ interfaces }) => interfaces.includes(address.nic));
  const isOnlyForFloating = peers.length > 0 && !peers.some(({ addresses }) => hasAnother(addresses, isAlike));
  return onInterface[0] === address && !isOnlyForFloating;
}

/** Returns the first reserved address that is the given one. */
export function findReserved(
  reserved: readonly ReservedAddress[],
  { ip, nic }: FloatingAddress,
): ReservedAddress | undefined {
  const key = addressKey(ip);
  // IPaddr2 accepts a label after the name of the interface.
  const device = nic?.split(":")[0];
  return reserved.find(
    (other) =>
      addressKey(other.address) === key &&
      (!isLinkLocal(key) || device === undefined || other.nic === undefined || other.nic === device),
  );
}

// Judges an address that the nodes have, or would add, outside the cluster's control.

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
