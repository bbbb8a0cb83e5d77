/** Parses what machines/setup/firewall.sh reports, and finds the rules that let a cluster's traffic in. */
import { BlockList, isIP } from "node:net";

/** A port as both firewalls spell it, such as "5405/udp". */
export type Port = `${number}/${"tcp" | "udp"}`;

export interface FirewallRule {
  readonly port: Port;
  /** firewalld has a runtime and a permanent configuration. A rule of ufw is both. */
  readonly place: "runtime" | "permanent" | "ufw";
  /** "-" for ufw. */
  readonly zone: string;
}

/** A rule that a Cluster has added, with one of the clusters that use it. */
export interface RecordedRule extends FirewallRule {
  readonly clusterName: string;
}

export interface Route {
  /** The address or the host name that was asked for. */
  readonly given: string;
  readonly address: string;
  /** Both are undefined if the machine has no route to the address. */
  readonly device: string | undefined;
  readonly localAddress: string | undefined;
}

interface ZoneBinding {
  readonly zone: string;
  readonly value: string;
}

export interface FirewallFacts {
  readonly hasUfw: boolean;
  /** Undefined unless firewalld is active. */
  readonly defaultZone: string | undefined;
  readonly interfaces: readonly ZoneBinding[];
  readonly sources: readonly ZoneBinding[];
  /** The ports and port ranges that have a rule. In ufw, that may also be a rule that denies. */
  readonly listed: readonly { readonly place: string; readonly zone: string; readonly ports: string }[];
  readonly routes: readonly Route[];
  readonly recorded: readonly RecordedRule[];
}

export function parseRecordedRule(line: string): RecordedRule {
  const [port, place, zone, ...name] = line.split(" ");
  return { port, place, zone, clusterName: name.join(" ") } as RecordedRule;
}

export function parseFirewallFacts(output: string): FirewallFacts {
  const lines = output.split("\n").map((line) => line.split(" "));
  const all = (name: string): string[][] => lines.filter(([first]) => first === name).map((words) => words.slice(1));
  const bindings = (name: string): ZoneBinding[] => all(name).map(([zone = "", value = ""]) => ({ zone, value }));
  const after = (words: readonly string[], key: string): string | undefined =>
    words.includes(key) ? words[words.indexOf(key) + 1] : undefined;
  return {
    hasUfw: all("active").some(([name]) => name === "ufw"),
    defaultZone: all("default-zone")[0]?.[0],
    interfaces: bindings("interface"),
    sources: bindings("source"),
    listed: all("listed").map(([place = "", zone = "", ports = ""]) => ({ place, zone, ports })),
    routes: all("route").map(([given = "", address = "", ...words]) => ({
      given,
      address,
      device: after(words, "dev"),
      localAddress: after(words, "src"),
    })),
    recorded: all("recorded").map((words) => parseRecordedRule(words.join(" "))),
  };
}

export const isSameRule = (a: FirewallRule, b: FirewallRule): boolean =>
  a.port === b.port && a.place === b.place && a.zone === b.zone;

/** Returns the rules with which the active firewalls accept the port from these senders. */
export function rulesFor(facts: FirewallFacts, port: Port, senders: readonly string[]): FirewallRule[] {
  const routes = facts.routes.filter(({ given }) => senders.includes(given));
  const zones = new Set(routes.flatMap((route) => zoneOf(facts, route) ?? []));
  return [
    ...[...zones].flatMap((zone): FirewallRule[] => [
      { port, place: "runtime", zone },
      { port, place: "permanent", zone },
    ]),
    ...(facts.hasUfw && senders.length > 0 ? [{ port, place: "ufw", zone: "-" } as const] : []),
  ];
}

/** firewalld chooses by the sender's address, among the zones in the order of their names, and then by the interface. */
function zoneOf({ sources, interfaces, defaultZone }: FirewallFacts, { address, device }: Route): string | undefined {
  const [bySource] = sources
    .filter(({ value }) => isInSource(address, value))
    .map(({ zone }) => zone)
    .sort();
  // A "+" at the end of an interface's name is a wildcard.
  const byInterface =
    interfaces.find(({ value }) => value === device) ??
    interfaces.find(({ value }) => value.endsWith("+") && device?.startsWith(value.slice(0, -1)));
  return bySource ?? byInterface?.zone ?? defaultZone;
}

/** @param source an address, a network or a range. Any other source, such as a MAC address, contains nothing. */
function isInSource(address: string, source: string): boolean {
  const [, first = "", separator, rest = ""] = /^([^/-]*)([/-])?(.*)$/.exec(source)!;
  if (isIP(first) === 0 || isIP(first) !== isIP(address)) return false;
  const family = isIP(first) === 6 ? "ipv6" : "ipv4";
  const list = new BlockList();
  if (separator === undefined) list.addAddress(first, family);
  else if (separator === "-" && isIP(rest) !== 0) list.addRange(first, rest, family);
  else if (separator === "/" && isIP(rest) === 4) list.addSubnet(first, prefixLengthOf(rest), family);
  else if (separator === "/" && /^\d+$/.test(rest)) list.addSubnet(first, Number(rest), family);
  return list.check(address, family);
}

const prefixLengthOf = (netmask: string): number =>
  netmask
    .split(".")
    .map((byte) => Number(byte).toString(2).replaceAll("0", ""))
    .join("").length;

/** Whether the firewall has a rule for the port in that place, alone or as part of a range. */
export function isListed({ listed }: FirewallFacts, { port, place, zone }: FirewallRule): boolean {
  const [number, protocol] = port.split("/");
  return listed.some((entry) => {
    const [range = "", listedProtocol] = entry.ports.split("/");
    const [low, high = low] = range.split("-");
    const isInRange = Number(low) <= Number(number) && Number(number) <= Number(high);
    return entry.place === place && entry.zone === zone && listedProtocol === protocol && isInRange;
  });
}

/** Returns a text such as "2224/tcp, 5405/udp in the zone public of firewalld". */
export function describeRules(rules: readonly FirewallRule[]): string {
  const firewallOf = ({ place, zone }: FirewallRule): string =>
    place === "ufw" ? "ufw" : `the zone ${zone} of firewalld`;
  return [...new Set(rules.map(firewallOf))]
    .map((firewall) => {
      const ports = new Set(rules.filter((rule) => firewallOf(rule) === firewall).map(({ port }) => port));
      return `${[...ports].sort().join(", ")} in ${firewall}`;
    })
    .join(" and ");
}
