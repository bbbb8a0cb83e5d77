/** Finds and describes the corosync addresses that a machine lacks, or that the program has ceased to name. */
import { isIP } from "node:net";
import { addressKey } from "../network";

/** The corosync addresses of a node, beside those of its machine. */
export interface NodeAddressing {
  readonly node: string;
  /** Its entry in `connection.hosts`. */
  readonly host: string;
  /** One for each link, as in corosync.conf. */
  readonly listed: readonly string[];
  /** The addresses of its interfaces. */
  readonly present: readonly string[];
  /** The addresses that corosync took from `connection.hosts`, and that have left it since. */
  readonly unnamed: readonly string[];
}

export interface AddressFault {
  /** With "unnamed", corosync still works. */
  readonly kind: "lacking" | "unnamed";
  readonly nodes: readonly string[];
  /** The cause and the remedy, without a final period. */
  readonly text: string;
}

export const includesAddress = (addresses: readonly string[], wanted: string): boolean =>
  addresses.some((address) => addressKey(address) === addressKey(wanted));

/** A host name is not judged, because only the machine knows what it stands for. */
export const lackingAddresses = ({ listed, present }: Pick<NodeAddressing, "listed" | "present">): string[] =>
  listed.filter((address) => isIP(address) !== 0 && !includesAddress(present, address));

const unnamedAddresses = ({ listed, unnamed }: NodeAddressing): string[] =>
  listed.filter((address) => includesAddress(unnamed, address));

const faultyAddresses = (node: NodeAddressing): string[] => [...lackingAddresses(node), ...unnamedAddresses(node)];

/** Returns one finding for all nodes, because one update has to correct them together. */
export function findAddressFault(nodes: readonly NodeAddressing[]): AddressFault | undefined {
  const faulty = nodes.filter((node) => faultyAddresses(node).length > 0);
  if (faulty.length === 0) return undefined;
  const lacking = faulty.filter((node) => lackingAddresses(node).length > 0);
  const list = (addressesOf: (node: NodeAddressing) => string[]): string =>
    faulty.flatMap((one) => addressesOf(one).map((address) => `${address} on ${one.node}`)).join(", ");
  // If another node keeps corosync apart from ssh, the ssh address is in the wrong network.
  const followsSsh = nodes.every((node) => faulty.includes(node) || includesAddress(node.listed, node.host));
  const declaration = `nodes: [${faulty.map((node) => suggestEntry(node, followsSsh)).join(", ")}]`;
  const change = `give the Cluster ${declaration} and run "pulumi up", which restarts corosync`;
  const names = (some: readonly NodeAddressing[]): string[] => some.map(({ node }) => node);
  return lacking.length > 0
    ? {
        kind: "lacking",
        nodes: names(lacking),
        text: `corosync uses an address that its machine lacks: ${list(lackingAddresses)}. Add it there again, or ${change}`,
      }
    : {
        kind: "unnamed",
        nodes: names(faulty),
        text:
          `corosync still uses an address that the program no longer names: ${list(unnamedAddresses)}. ` +
          `Before you remove it from its machine, ${change}. If it stays, declare it in "addresses" instead`,
      };
}

function suggestEntry(node: NodeAddressing, followsSsh: boolean): string {
  const { host, listed, present } = node;
  const faulty = faultyAddresses(node);
  const isUsable = followsSsh && includesAddress(present, host) && !includesAddress(listed, host);
  const first = listed.find((address) => faulty.includes(address));
  const addresses = listed.map((address) =>
    !faulty.includes(address) ? address : isUsable && address === first ? host : "NEW_ADDRESS",
  );
  return `{ host: "${host}", addresses: [${addresses.map((address) => `"${address}"`).join(", ")}] }`;
}
