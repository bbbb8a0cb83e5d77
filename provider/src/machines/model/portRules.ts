/** The nftables table with which a node closes the cluster's ports to all but the nodes. */
import { isIPv6 } from "node:net";

/** machines/setup/safeguards.sh, inspect.sh and keepRules.py have this name too. */
const table = "inet pulumi_pacemaker_ports";

/** A host or a network that is admitted besides the nodes. */
export interface AllowedSender {
  readonly address: string;
  /** The default is every port of the rules. */
  readonly ports?: readonly number[] | undefined;
}

export interface PortRules {
  readonly tcpPorts: readonly number[];
  readonly udpPorts: readonly number[];
  /** The IP addresses from which the nodes send. */
  readonly nodeAddresses: readonly string[];
  readonly allowed: readonly AllowedSender[];
}

const familyOf = (network: string): string => (isIPv6(network.split("/")[0]!) ? "ip6" : "ip");

const listOf = (items: readonly (string | number)[]): string => `{ ${[...new Set(items)].sort().join(", ")} }`;

function setOf(name: string, type: string, elements: readonly (string | number)[]): string {
  return `set ${name} { type ${type};${elements.length > 0 ? ` elements = ${listOf(elements)};` : ""} }`;
}

function rulesOf({ address, ports }: AllowedSender): string[] {
  const sender = `${familyOf(address)} saddr ${address}`;
  if (!ports) return [`${sender} accept`];
  return ["tcp", "udp"].map((protocol) => `${sender} ${protocol} dport ${listOf(ports)} accept`);
}

/**
 * Returns the script that replaces the table in one transaction. The table only drops, so it opens nothing that another
 * firewall has closed. keepRules.py adds elements to its sets.
 */
export function renderPortRules({ tcpPorts, udpPorts, nodeAddresses, allowed }: PortRules): string {
  const nodes = (family: string): string[] => nodeAddresses.filter((address) => familyOf(address) === family);
  const chain = (name: string, rules: readonly string[]): string[] => [
    `chain ${name} {`,
    ...rules.map((rule) => `  ${rule}`),
    "}",
  ];
  const content = [
    setOf("tcp_ports", "inet_service", tcpPorts),
    setOf("udp_ports", "inet_service", udpPorts),
    setOf("nodes_ip", "ipv4_addr", nodes("ip")),
    setOf("nodes_ip6", "ipv6_addr", nodes("ip6")),
    ...chain("senders", [
      'iifname "lo" accept',
      "ip saddr @nodes_ip accept",
      "ip6 saddr @nodes_ip6 accept",
      ...allowed.flatMap(rulesOf),
      "drop",
    ]),
    ...chain("input", [
      "type filter hook input priority 0; policy accept;",
      // An outgoing connection may have one of the ports as its own, so only requests for a connection are filtered.
      "tcp dport @tcp_ports tcp flags & (syn | ack) == syn goto senders",
      "udp dport @udp_ports goto senders",
    ]),
  ];
  const lines = [`add table ${table}`, `delete table ${table}`, `table ${table} {`];
  return [...lines, ...content.map((line) => `  ${line}`), "}", ""].join("\n");
}

/** Returns a text such as "2224/tcp, 5405/udp". */
export const describePorts = ({ tcpPorts, udpPorts }: PortRules): string =>
  [...new Set([...tcpPorts.map((port) => `${port}/tcp`), ...udpPorts.map((port) => `${port}/udp`)])].sort().join(", ");
