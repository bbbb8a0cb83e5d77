/** Parses and compares IP addresses, and finds listening sockets in the kernel's TCP tables. */
import { isIPv6 } from "node:net";

/** An IP address that is assigned to a network interface of a node. */
export interface NodeAddress {
  readonly ip: string;
  readonly prefix: number;
  readonly nic: string;
}

/** One network interface in the output of `ip -json address show`. */
export interface IpLink {
  ifname?: string;
  /** The Ethernet address. */
  address?: string;
  addr_info?: { local?: string; prefixlen?: number; scope?: string; dynamic?: boolean }[];
}

/** The command that lists the IP addresses of a node as JSON. */
export const showAddressesCommand = ["ip", "-json", "address", "show"] as const;

/** Parses the output of `ip -json address show`. */
export function parseAddresses(json: string): NodeAddress[] {
  return (JSON.parse(json) as IpLink[]).flatMap((link) =>
    (link.addr_info ?? []).map(({ local, prefixlen }) => ({
      ip: local ?? "",
      prefix: prefixlen ?? 0,
      nic: link.ifname ?? "",
    })),
  );
}

/** Whether two strings are the same IP address, although an IPv6 address can be written in several ways. */
export function sameAddress(a: string, b: string): boolean {
  return canonicalAddress(a) === canonicalAddress(b);
}

/** Returns an IPv6 address in the canonical short form that URLs use. Any other string is returned unchanged. */
export function canonicalAddress(ip: string): string {
  if (!isIPv6(ip)) return ip;
  // A URL cannot contain a zone id such as "%eth0", so remove it and append it again afterwards.
  const [address, ...zone] = ip.split("%");
  const short = new URL(`http://[${address}]`).hostname.slice(1, -1);
  return [short, ...zone].join("%");
}

/**
 * Returns a key that is equal for all spellings of an address on the wire: also with a zone id, as an IPv4-mapped IPv6
 * address, or with the octal and hexadecimal numbers that `ip` accepts. Any other string is its own key.
 */
export function addressKey(text: string): string {
  const [ip = ""] = text.split("%");
  if (isIPv6(ip)) {
    const short = canonicalAddress(ip);
    return /^::ffff:\w+:\w+$/.test(short) ? ipv6Bytes(short).slice(12).join(".") : short;
  }
  const isDotted = /^((\d+|0x[\da-f]+)\.){3}(\d+|0x[\da-f]+)$/i.test(ip);
  return isDotted && URL.canParse(`http://${ip}`) ? new URL(`http://${ip}`).hostname : text;
}

/** Whether the address is IPv6 link-local (fe80::/10). Such an address is unique only on its own interface. */
export const isLinkLocal = (ip: string): boolean => /^fe[89ab]/i.test(ip);

/** Returns a key for the network of an address. Addresses in the same network have equal keys. */
export function networkKey(ip: string, prefix: number): string {
  const bits = addressBytes(ip)
    .map((byte) => byte.toString(2).padStart(8, "0"))
    .join("");
  return `${bits.slice(0, prefix)}/${bits.length}`;
}

/** The value of the state TCP_LISTEN in /proc/net/tcp and /proc/net/tcp6. */
const tcpListenState = "0A";

/**
 * Whether the TCP port is open on each of the given addresses. If no address is given, any listener on the port counts.
 *
 * @param tables the contents of /proc/net/tcp and /proc/net/tcp6
 */
export function listensOn(tables: string, port: number, addresses: readonly string[]): boolean {
  const listeners = tables
    .split("\n")
    .map((line) => line.trim().split(/\s+/))
    .filter((fields) => fields[3] === tcpListenState)
    .map((fields) => (fields[1] ?? "").split(":"))
    .filter(([, hex]) => parseInt(hex ?? "", 16) === port)
    .map(([address]) => address ?? "");
  if (addresses.length === 0) return listeners.length > 0;
  return addresses.every((address) =>
    listeners.some((listener) => isWildcardFor(listener, address) || procNetForms(address).includes(listener)),
  );
}

/**
 * Whether the listener is bound to a wildcard address that covers `address`. The IPv6 wildcard covers both address
 * families, and the IPv4 wildcard covers only IPv4.
 */
function isWildcardFor(listener: string, address: string): boolean {
  return (isIPv6(address) ? /^0{32}$/ : /^(0{8}|0{32})$/).test(listener);
}

/**
 * Returns the forms that an address can have in /proc/net/tcp and tcp6. The kernel prints 32-bit words in the node's
 * byte order, which is unknown here, so both byte orders are returned.
 */
function procNetForms(ip: string): string[] {
  const hex = addressBytes(ip).map((byte) => byte.toString(16).padStart(2, "0").toUpperCase());
  const words = hex.flatMap((_, index) => (index % 4 === 0 ? [hex.slice(index, index + 4)] : []));
  const littleEndian = words.map((word) => [...word].reverse().join("")).join("");
  const bigEndian = hex.join("");
  return isIPv6(ip)
    ? [littleEndian, bigEndian]
    : // An IPv6 socket shows an IPv4 address as ::ffff:a.b.c.d.
      [littleEndian, bigEndian, `${"0".repeat(16)}FFFF0000${littleEndian}`, `${"0".repeat(16)}0000FFFF${bigEndian}`];
}

function addressBytes(ip: string): number[] {
  return isIPv6(ip) ? ipv6Bytes(ip) : ip.split(".").map(Number);
}

function ipv6Bytes(ip: string): number[] {
  const [head = "", tail] = canonicalAddress(ip).split("::");
  const left = head.split(":").filter((part) => part !== "");
  const right = (tail ?? "").split(":").filter((part) => part !== "");
  const parts = [...left, ...Array<string>(8 - left.length - right.length).fill("0"), ...right];
  return parts.flatMap((part) => {
    const value = parseInt(part, 16);
    return [value >> 8, value & 0xff];
  });
}
