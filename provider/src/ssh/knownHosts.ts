/** Parses OpenSSH's known_hosts format, and matches its entries against host names. */
import { createHmac } from "node:crypto";
import { isIPv6, SocketAddress } from "node:net";
import { withoutByteOrderMarks, withUnixLineEnds } from "../common/textEncoding";
import { parseHostKey, type HostKey } from "./hostKey";

/** A line of a known_hosts file (sshd(8), "SSH_KNOWN_HOSTS FILE FORMAT"). */
export interface KnownHost {
  /** The line number, starting at 1. */
  line: number;
  marker: "none" | "revoked" | "cert-authority";
  /** The host field as written: comma-separated patterns, or one hashed name. */
  hosts: string;
  key: HostKey;
}

/**
 * Parses the text of a known_hosts file. Skips the lines that ssh would skip, such as comments and malformed entries.
 */
export function parseKnownHosts(text: string): KnownHost[] {
  const lines = withUnixLineEnds(withoutByteOrderMarks(text)).split("\n");
  return lines.flatMap((line, index) => {
    const entry = parseLine(line, index + 1);
    return entry ? [entry] : [];
  });
}

function parseLine(text: string, line: number): KnownHost | undefined {
  // As in ssh, only spaces and tabs separate fields. Any other whitespace is part of a field.
  const words = text.replace(/^[ \t]+|[ \t]+$/g, "").split(/[ \t]+/);
  if (words[0] === "" || words[0]?.startsWith("#")) return undefined;
  let marker: KnownHost["marker"] = "none";
  if (words[0]?.startsWith("@")) {
    if (words[0] === "@revoked") marker = "revoked";
    else if (words[0] === "@cert-authority") marker = "cert-authority";
    else return undefined;
    words.shift();
  }
  const [hosts, type, base64] = words;
  if (hosts === undefined || type === undefined || base64 === undefined) return undefined;
  const key = parseHostKey(type, base64);
  return key && { line, marker, hosts, key };
}

/**
 * Returns the name under which known_hosts lists a host, such as "node-01" or "[node-01]:2222". As in ssh, an IPv6
 * address is written in its canonical short form.
 */
export function knownHostsName(host: string, port: number): string {
  const name = isIPv6(host) ? canonicalIpv6(host) : host.toLowerCase();
  return port === 22 ? name : `[${name}]:${port}`;
}

function canonicalIpv6(ipv6: string): string {
  const [address = "", ...zone] = ipv6.split("%");
  const short = new SocketAddress({ address, family: "ipv6" }).address;
  return [short, ...zone].join("%");
}

/** Whether the host field of a known_hosts entry matches a name from `knownHostsName`. */
export function knownHostMatches(hosts: string, name: string): boolean {
  return hosts.startsWith("|") ? hashMatches(hosts, name) : patternsMatch(hosts, name);
}

/** Whether a hashed host field, "|1|salt|hash" as written by HashKnownHosts, matches the name. */
function hashMatches(field: string, name: string): boolean {
  const [empty, hashVersion, salt, hash, rest] = field.split("|");
  if (empty !== "" || hashVersion !== "1" || !salt || !hash || rest !== undefined) return false;
  const key = Buffer.from(salt, "base64");
  if (key.length !== 20) return false;
  return createHmac("sha1", key).update(name).digest().equals(Buffer.from(hash, "base64"));
}

/**
 * Whether the name matches a comma-separated pattern list: at least one pattern must match, and no negated pattern may.
 */
function patternsMatch(list: string, name: string): boolean {
  let matched = false;
  for (const pattern of list.toLowerCase().split(",")) {
    const negated = pattern.startsWith("!");
    if (!globMatches(negated ? pattern.slice(1) : pattern, name)) continue;
    if (negated) return false;
    matched = true;
  }
  return matched;
}

/**
 * Matches a glob in which `*` is any sequence of characters and `?` is one character. Only the latest `*` is
 * backtracked to, so no pattern takes exponential time.
 */
function globMatches(pattern: string, text: string): boolean {
  let patternIndex = 0;
  let textIndex = 0;
  let lastStarIndex = -1;
  let starMatchEnd = 0;
  while (textIndex < text.length) {
    if (pattern[patternIndex] === "*") {
      lastStarIndex = patternIndex++;
      starMatchEnd = textIndex;
    } else if (
      patternIndex < pattern.length &&
      (pattern[patternIndex] === "?" || pattern[patternIndex] === text[textIndex])
    ) {
      patternIndex++;
      textIndex++;
    } else if (lastStarIndex >= 0) {
      patternIndex = lastStarIndex + 1;
      textIndex = ++starMatchEnd;
    } else {
      return false;
    }
  }
  while (pattern[patternIndex] === "*") patternIndex++;
  return patternIndex === pattern.length;
}
