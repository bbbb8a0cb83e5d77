import { isIP, isIPv6 } from "node:net";
import { PacemakerError } from "../common/errors";
import { sameAddress } from "../model/network";
import { joinFields, overridesOf } from "./masterCf";
import { expandReferences } from "./references";

/**
 * What only a Postfix that stands by hot is given. Once it has failed on a node, the address leaves that node at once, and
 * Postfix is tried there again a minute later; else it would be started again there first, with the address waiting for it.
 */
export const hotMeta = { "migration-threshold": 1, "failure-timeout": "60s" };

/** What a node's Postfix says of itself: `postconf -x NAME...`, and `postconf -M -x`. */
export interface PostfixSettings {
  readonly parameters: ReadonlyMap<string, string>;
  /** The lines of master.cf that stand for services. */
  readonly services: readonly string[];
  /** By the name of a service that refers to parameters: that name with their values. postconf does not expand names. */
  readonly expandedNames?: ReadonlyMap<string, string>;
}

/** The parameters that give a delivery agent the address to send from. */
const sourceParameters = [
  "smtp_bind_address",
  "smtp_bind_address6",
  "lmtp_bind_address",
  "lmtp_bind_address6",
] as const;

/** The parameters that decide whether Postfix can stand by hot. */
export const hotParameters = [
  "inet_interfaces",
  "inet_protocols",
  ...sourceParameters,
] as const;

/** The parameters that decide where Postfix listens, and as whom it answers. */
export const greetingParameters = [
  "inet_interfaces",
  "inet_protocols",
  "smtpd_banner",
] as const;

/** What a client is greeted with, after the number. */
export const greetingOf = ({ parameters }: PostfixSettings): string =>
  parameters.get("smtpd_banner") ?? "";

/** @param text what `postconf` prints: `name = value`, a line each */
export function parseParameters(text: string): Map<string, string> {
  return new Map(
    text.split("\n").flatMap((line) => {
      const [, name, value] = /^(\w+) =(.*)$/.exec(line) ?? [];
      return name === undefined ? [] : [[name, value!.trim()] as const];
    }),
  );
}

/**
 * Why Postfix cannot run on a node that does not hold the address, or would not answer there once the address comes: one
 * sentence each, with what to set. Source: postconf(5), master(5).
 */
export function whyNotHot(
  { parameters, services, expandedNames }: PostfixSettings,
  ip: string,
): string[] {
  const interfaces = words(parameters.get("inet_interfaces") ?? "all");
  const protocols = words(parameters.get("inet_protocols") ?? "all");
  const needed = isIPv6(ip) ? "ipv6" : "ipv4";
  return [
    ...(interfaces.includes("all")
      ? []
      : [
          interfaces.some((one) => isAddress(one, ip))
            ? `inet_interfaces names ${ip}, and where that is not, Postfix cannot bind to it and does not start: set inet_interfaces = all`
            : `inet_interfaces is "${interfaces.join(" ")}", so it would not listen at ${ip} when that comes: set inet_interfaces = all`,
        ]),
    ...(protocols.includes("all") || protocols.includes(needed)
      ? []
      : [notInProtocols(protocols, ip)]),
    ...sourceParameters
      .filter((name) => isAddress(parameters.get(name) ?? "", ip))
      .map(
        (name) =>
          `${name} is ${ip}, from which it cannot send where that is not: set it to nothing`,
      ),
    ...services.flatMap((line) => whyServiceNotHot(line, ip, expandedNames)),
  ];
}

function whyServiceNotHot(
  line: string,
  ip: string,
  expandedNames: PostfixSettings["expandedNames"],
): string[] {
  const [service = "", kind] = line.trim().split(/\s+/);
  const subject = `the service ${service} in master.cf`;
  const name = expandedNames?.get(service) ?? service;
  if (kind === "inet" && isAddress(name.slice(0, name.lastIndexOf(":")), ip))
    return [
      `${subject} is bound to ${ip}, and where that is not, Postfix does not start: leave the address out there`,
    ];
  if (kind === "inet" && service.includes("$"))
    return [
      `${subject} has a parameter in its name, with which Postfix does not start: leave the parameter out there`,
    ];
  const overrides = overridesOf(line);
  const namesAddress = (parameter: string): boolean =>
    words(overrides.get(parameter) ?? "").some((one) => isAddress(one, ip));
  return [
    ...sourceParameters
      .filter(namesAddress)
      .map(
        (parameter) =>
          `${subject} sends from ${ip} (${parameter}), which fails where that is not: leave it out there`,
      ),
    ...(namesAddress("inet_interfaces")
      ? [
          `${subject} names ${ip} (inet_interfaces), and does not start where that is not: leave it out there`,
        ]
      : []),
  ];
}

/** The error that refuses hot standby. @param nodes by reason: the nodes for which it holds */
export function notHotError(
  resource: string,
  nodes: ReadonlyMap<string, readonly string[]>,
): PacemakerError {
  const lines = [...nodes].map(
    ([reason, where]) => `- on ${[...where].sort().join(", ")}: ${reason}`,
  );
  return new PacemakerError(
    "conflict",
    `${resource}: Postfix cannot stand by hot:\n` +
      lines.join("\n") +
      `\nOr set standby to "cold". Nothing was changed.`,
  );
}

/** Why Postfix would not listen at an address that its node holds when it starts: one sentence each, with what to set. */
export function whyNotListening(
  { parameters, services }: PostfixSettings,
  ip: string,
): string[] {
  const interfaces = words(parameters.get("inet_interfaces") ?? "all");
  const protocols = words(parameters.get("inet_protocols") ?? "all");
  const needed = isIPv6(ip) ? "ipv6" : "ipv4";
  // What a name stands for, only the node knows.
  const mayListen = interfaces.some(
    (one) => one === "all" || isName(one) || isAddress(one, ip),
  );
  const isBound = services.some((line) => {
    const [service = "", kind] = line.trim().split(/\s+/);
    const host = service.slice(0, service.lastIndexOf(":"));
    return kind === "inet" && isAddress(host, ip);
  });
  return [
    ...(mayListen || isBound
      ? []
      : [
          `inet_interfaces is "${interfaces.join(" ")}", which leaves out ${ip}: set it to all, or name the address`,
        ]),
    ...(protocols.includes("all") || protocols.includes(needed)
      ? []
      : [notInProtocols(protocols, ip)]),
  ];
}

/** What names an address, so that Postfix does not start where that is not. */
export function boundTo(
  { parameters, services }: PostfixSettings,
  ip: string,
): string[] {
  const interfaces = words(parameters.get("inet_interfaces") ?? "all");
  return [
    ...(interfaces.some((one) => isAddress(one, ip))
      ? ["inet_interfaces"]
      : []),
    ...services.flatMap((line) => {
      const [service = "", kind] = line.trim().split(/\s+/);
      const host = service.slice(0, service.lastIndexOf(":"));
      return kind === "inet" && isAddress(host, ip)
        ? [`${service} in master.cf`]
        : [];
    }),
  ];
}

/** The addresses in a value of inet_interfaces; what a name stands for, only the node knows. */
export const addressesIn = (interfaces: string): string[] =>
  words(interfaces)
    .map((one) => one.replace(/^\[(.*)\]$/, "$1"))
    .filter((one) => isIP(one) !== 0);

/**
 * How an address that Postfix names is changed. Not in one go: each new process of a Postfix that runs reads main.cf, and ends where an
 * address that it names is not there. So neither the files nor the address can come first.
 */
export const inSteps =
  `Change it in three steps, each by a "pulumi up" of its own: have Postfix name no address (inet_interfaces = all), change the ` +
  `address, then name the new one. Nothing was changed.`;

const notInProtocols = (protocols: readonly string[], ip: string): string =>
  `inet_protocols is "${protocols.join(" ")}", so it would not listen at ${ip}: set inet_protocols = all`;

/**
 * The same of what is declared of main.cf and master.cf, whatever the nodes have now. A value that refers to a parameter which is
 * not declared passes here: the nodes are asked about it.
 *
 * @param main a value, null for Postfix's own, or `{ perNode: { NODE: value } }`
 */
export function whyDeclaredNotHot(
  main: Readonly<Record<string, unknown>>,
  master: Readonly<Record<string, string | null>>,
  ip: string,
): string[] {
  const nodes = new Set(
    Object.values(main).flatMap((value) => Object.keys(perNodeOf(value) ?? {})),
  );
  const reasons = (nodes.size > 0 ? [...nodes] : [""]).flatMap((node) =>
    whyNotHot(declaredSettings(declaredValues(main, node), master), ip),
  );
  return [...new Set(reasons)];
}

/** The program's inputs have not been validated yet. */
function perNodeOf(value: unknown): Record<string, unknown> | undefined {
  return (value as { perNode?: Record<string, unknown> } | null)?.perNode;
}

function declaredValues(
  main: Readonly<Record<string, unknown>>,
  node: string,
): Map<string, string> {
  return new Map(
    Object.entries(main).flatMap(([name, given]) => {
      const value = perNodeOf(given) ? perNodeOf(given)![node] : given;
      return value === undefined || value === null
        ? []
        : [[name, [value].flat().join(", ").trim()] as const];
    }),
  );
}

function declaredSettings(
  values: ReadonlyMap<string, string>,
  master: Readonly<Record<string, string | null>>,
): PostfixSettings {
  const parameters = hotParameters.flatMap((name) => {
    const value = expandReferences(`$${name}`, values);
    return value === undefined ? [] : [[name, value] as const];
  });
  const expandedNames = new Map<string, string>();
  const services = Object.entries(master).flatMap(([key, fields]) => {
    if (typeof fields !== "string") return [];
    const slash = key.lastIndexOf("/");
    const [name, kind] = [key.slice(0, slash), key.slice(slash + 1)];
    const expanded = expandReferences(name, values);
    if (expanded === undefined) return [];
    expandedNames.set(name, expanded);
    const overrides = overridesOf(joinFields(fields));
    const visible = new Map([...values, ...overrides]);
    const options = [...overrides].map(
      ([parameter, value]) =>
        `-o {${parameter}=${expandReferences(value, visible) ?? ""}}`,
    );
    return [[name, kind, ...options].join(" ")];
  });
  return { parameters: new Map(parameters), services, expandedNames };
}

function words(text: string): string[] {
  return text.split(/[\s,]+/).filter((word) => word !== "");
}

function isName(one: string): boolean {
  const isOwn = ["localhost", "loopback-only"].includes(one);
  return !isOwn && isIP(one.replace(/^\[(.*)\]$/, "$1")) === 0;
}

/** IPv6 addresses stand in brackets. */
function isAddress(text: string, ip: string): boolean {
  return sameAddress(text.replace(/^\[(.*)\]$/, "$1"), ip);
}
