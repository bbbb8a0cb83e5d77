/** Reads the host names, networks and next hops in the inputs of a MailRelay. */
import { isIP, isIPv6 } from "node:net";
import { canonicalAddress, networkKey } from "../../../pacemaker/model/network";

/** Whether the text is a name in DNS, in ASCII. Postfix refuses one whose last label is a number. */
export const isDomain = (text: string): boolean =>
  text.length <= 253 &&
  !/(^|\.)\d+$/.test(text) &&
  text.split(".").every((label) => /^(?!-)[\w-]{1,63}(?<!-)$/.test(label));

export const isPort = (value: unknown): boolean =>
  typeof value === "number" && Number.isInteger(value) && value >= 1 && value <= 65535;

export interface Network {
  readonly ip: string;
  readonly prefix: number;
}

/** Reads "ADDRESS/PREFIX" or a single address. An IPv6 address may have the brackets that Postfix needs. */
export function parseNetwork(text: string): Network | undefined {
  const [, bracketed, plain, prefix] = /^(?:\[([\da-f:.]+)\]|([\da-f:.]+))(?:\/(\d{1,3}))?$/i.exec(text) ?? [];
  const ip = bracketed ?? plain ?? "";
  const bits = isIPv6(ip) ? 128 : 32;
  if (isIP(ip) === 0 || Number(prefix ?? bits) > bits) return undefined;
  return { ip: canonicalAddress(ip), prefix: Number(prefix ?? bits) };
}

/** Postfix skips a network whose address has a bit set beyond its prefix. */
export const hasHostBits = ({ ip, prefix }: Network): boolean =>
  networkKey(ip, 128).split("/")[0]!.slice(prefix).includes("1");

export const postfixNetwork = ({ ip, prefix }: Network): string => `${isIPv6(ip) ? `[${ip}]` : ip}/${prefix}`;

/** The node itself, and the networks of `relayFrom`. */
export const relayingNetworks = (relayFrom: readonly string[] = []): Network[] =>
  ["127.0.0.0/8", "::1", ...relayFrom].map((text) => parseNetwork(text)!);

export interface NextHop {
  readonly host: string;
  readonly port?: number | undefined;
  /** Whether the host is used as it is, and not by its MX records. */
  readonly isDirect: boolean;
}

/** Reads "HOST" or "[HOST]", each with an optional ":PORT". */
export function parseNextHop(text: string): NextHop | undefined {
  if (isIP(text) !== 0 && !text.includes("%")) return { host: text, isDirect: true };
  const [, bracketed, plain, port] = /^(?:\[(?:ipv6:)?([\w.:-]+)\]|([\w.-]+))(?::(\d+))?$/i.exec(text) ?? [];
  const host = bracketed ?? plain ?? "";
  if ((!isDomain(host) && isIP(host) === 0) || (port !== undefined && !isPort(Number(port)))) return undefined;
  return { host, port: port === undefined ? undefined : Number(port), isDirect: !plain || isIP(host) !== 0 };
}

export function formatNextHop({ host, port, isDirect }: NextHop): string {
  const name = isIPv6(host) ? `ipv6:${host}` : host;
  return `${isDirect ? `[${name}]` : name}${port === undefined ? "" : `:${port}`}`;
}
