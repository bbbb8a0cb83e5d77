/** Checks whether Postfix's settings allow hot standby, and whether Postfix would listen at a floating IP address. */
import { isIP, isIPv6 } from "node:net";
import { PacemakerError, refusedChange } from "../../common/errors";
import { sameAddress } from "../../pacemaker/model/network";
import { joinServiceFields, parseServiceOverrides } from "../configuration/model/masterCf";
import { expandReferences } from "../configuration/model/references";

/**
 * The meta attributes of a Postfix in hot standby. After one failure the address leaves the node at once, and Pacemaker
 * retries Postfix on that node a minute later. Without them, Pacemaker would restart Postfix in place while the address
 * waits.
 */
export const hotStandbyMeta = { "migration-threshold": 1, "failure-timeout": "60s" };

/** The settings of a node's Postfix, as `postconf -x NAME...` and `postconf -M -x` report them. */
export interface PostfixSettings {
  readonly parameters: ReadonlyMap<string, string>;
  /** The service lines of master.cf. */
  readonly services: readonly string[];
  /**
   * Maps each service name that refers to parameters to its expanded form. `postconf -M -x` does not expand service
   * names.
   */
  readonly expandedNames?: ReadonlyMap<string, string>;
}

/** The parameters that set the source address of a delivery agent's outgoing connections. */
const sourceParameters = [
  "smtp_bind_address",
  "smtp_bind_address6",
  "lmtp_bind_address",
  "lmtp_bind_address6",
] as const;

/** The parameters that decide whether Postfix can run in hot standby. */
export const hotStandbyParameters = ["inet_interfaces", "inet_protocols", ...sourceParameters] as const;

/** The parameters that decide where Postfix listens and which banner it sends. */
export const greetingParameters = ["inet_interfaces", "inet_protocols", "smtpd_banner"] as const;

/** Returns the banner: the text of the SMTP greeting after the reply code. */
export const smtpBannerOf = ({ parameters }: PostfixSettings): string => parameters.get("smtpd_banner") ?? "";

/** Parses the output of `postconf`, which has one `name = value` line for each parameter. */
export function parsePostconfOutput(text: string): Map<string, string> {
  return new Map(
    text.split("\n").flatMap((line) => {
      const [, name, value] = /^(\w+) =(.*)$/.exec(line) ?? [];
      return name === undefined ? [] : [[name, value!.trim()] as const];
    }),
  );
}

/**
 * Returns the reasons why Postfix cannot run on a node that does not hold the address `ip`, or would not answer once
 * the address moves to that node. Each reason is a sentence that includes the fix. See postconf(5) and master(5).
 */
export function findHotStandbyProblems({ parameters, services, expandedNames }: PostfixSettings, ip: string): string[] {
  const interfaces = splitList(parameters.get("inet_interfaces") ?? "all");
  return [
    ...(interfaces.includes("all")
      ? []
      : [
          interfaces.some((entry) => matchesAddress(entry, ip))
            ? `inet_interfaces contains ${ip}, so on a node without that address Postfix cannot bind to it and does not start: set inet_interfaces = all`
            : `inet_interfaces is "${interfaces.join(" ")}", so Postfix would not listen at ${ip} when that address moves to the node: set inet_interfaces = all`,
        ]),
    ...findProtocolProblems(parameters, ip),
    ...sourceParameters
      .filter((name) => matchesAddress(parameters.get(name) ?? "", ip))
      .map(
        (name) => `${name} is ${ip}, so Postfix cannot send from a node without that address: set it to an empty value`,
      ),
    ...services.flatMap((line) => findServiceProblems(line, ip, expandedNames)),
  ];
}

/** Returns the reasons why one service line of master.cf prevents hot standby for the address `ip`. */
function findServiceProblems(line: string, ip: string, expandedNames: PostfixSettings["expandedNames"]): string[] {
  const [service = "", serviceType] = line.trim().split(/\s+/);
  const subject = `the service ${service} in master.cf`;
  const name = expandedNames?.get(service) ?? service;
  if (serviceType === "inet" && matchesAddress(name.slice(0, name.lastIndexOf(":")), ip))
    return [
      `${subject} is bound to ${ip}, so Postfix does not start on a node without that address: remove the address from the service name`,
    ];
  if (serviceType === "inet" && service.includes("$"))
    return [
      `${subject} has a parameter in its name, which prevents Postfix from starting: remove the parameter from the service name`,
    ];
  const overrides = parseServiceOverrides(line);
  const namesAddress = (parameter: string): boolean =>
    splitList(overrides.get(parameter) ?? "").some((entry) => matchesAddress(entry, ip));
  return [
    ...sourceParameters
      .filter(namesAddress)
      .map(
        (parameter) =>
          `${subject} sends from ${ip} (${parameter}), which fails on a node without that address: remove the address from the service`,
      ),
    ...(namesAddress("inet_interfaces")
      ? [
          `${subject} has ${ip} in inet_interfaces, so it does not start on a node without that address: remove the address from the service`,
        ]
      : []),
  ];
}

/** Returns the error that refuses hot standby, with one line for each reason and the nodes that it applies to. */
export function hotStandbyError(
  resource: string,
  nodesByReason: ReadonlyMap<string, readonly string[]>,
): PacemakerError {
  const lines = [...nodesByReason].map(([reason, nodes]) => `- on ${[...nodes].sort().join(", ")}: ${reason}`);
  return refusedChange(
    `${resource}: Postfix cannot run as a hot standby:\n` +
      lines.join("\n") +
      `\nAlternatively, set standby to "cold".`,
  );
}

/**
 * Returns the reasons why Postfix would not listen at `ip`, even if its node holds that address when Postfix starts.
 * Each has the parameter that causes it, and a sentence that includes the fix.
 */
export function findListeningProblems(
  { parameters, services }: PostfixSettings,
  ip: string,
): { readonly parameter: string; readonly text: string }[] {
  const interfaces = splitList(parameters.get("inet_interfaces") ?? "all");
  // Only the node can resolve a host name, so assume that any host name may resolve to the address.
  const mayListen = [...interfaces, ...services.flatMap(hostOfService)].some(
    (entry) => isHostName(entry) || [ip, isIPv6(ip) ? "::" : "0.0.0.0"].some((one) => matchesAddress(entry, one)),
  );
  return [
    ...(mayListen || interfaces.includes("all")
      ? []
      : [
          {
            parameter: "inet_interfaces",
            text: `inet_interfaces is "${interfaces.join(" ")}", which does not include ${ip}: set it to all, or add the address`,
          },
        ]),
    ...findProtocolProblems(parameters, ip).map((text) => ({ parameter: "inet_protocols", text })),
  ];
}

/**
 * Returns the settings that bind Postfix to `ip`. With any of them, Postfix does not start on a node without that
 * address.
 */
export function findSettingsBoundTo({ parameters, services }: PostfixSettings, ip: string): string[] {
  const interfaces = splitList(parameters.get("inet_interfaces") ?? "all");
  return [
    ...(interfaces.some((entry) => matchesAddress(entry, ip)) ? ["inet_interfaces"] : []),
    ...services.flatMap((line) => {
      const [service = "", serviceType] = line.trim().split(/\s+/);
      const host = service.slice(0, service.lastIndexOf(":"));
      return serviceType === "inet" && matchesAddress(host, ip) ? [`${service} in master.cf`] : [];
    }),
  ];
}

/**
 * Returns the IP addresses in a value of inet_interfaces. Host names are skipped, because only the node can resolve
 * them.
 */
export const parseInterfaceAddresses = (interfaces: string): string[] =>
  splitList(interfaces)
    .map((entry) => entry.replace(/^\[(.*)\]$/, "$1"))
    .filter((entry) => isIP(entry) !== 0);

/**
 * The advice for changing an address that Postfix's configuration names. One update cannot do it: each new process of a
 * running Postfix reads main.cf, and exits if the node lacks an address named there. So neither the files nor the
 * address can change first.
 */
export const addressChangeAdvice =
  `Change it in three steps, each with its own "pulumi up": remove the address from the Postfix configuration (inet_interfaces = all), change the ` +
  `address, then add the new one to the configuration. Nothing was changed.`;

/** Returns the host in the name of an inet service. Such a service does not depend on inet_interfaces. */
function hostOfService(line: string): string[] {
  const [service = "", serviceType] = line.trim().split(/\s+/);
  return serviceType === "inet" && service.includes(":") ? [service.slice(0, service.lastIndexOf(":"))] : [];
}

function findProtocolProblems(parameters: PostfixSettings["parameters"], ip: string): string[] {
  const protocols = splitList(parameters.get("inet_protocols") ?? "all");
  if (protocols.includes("all") || protocols.includes(isIPv6(ip) ? "ipv6" : "ipv4")) return [];
  return [`inet_protocols is "${protocols.join(" ")}", so it would not listen at ${ip}: set inet_protocols = all`];
}

/**
 * Returns the reasons why the declared main.cf and master.cf entries prevent hot standby, without looking at the nodes.
 * A value that refers to an undeclared parameter passes here, and is checked on the nodes later.
 *
 * @param main The declared parameters. Each is a value, null for Postfix's default, or `{ perNode: { NODE: value } }`.
 */
export function findDeclaredHotStandbyProblems(
  main: Readonly<Record<string, unknown>>,
  master: Readonly<Record<string, string | null>>,
  ip: string,
): string[] {
  const nodes = new Set(Object.values(main).flatMap((value) => Object.keys(perNodeOf(value) ?? {})));
  const reasons = (nodes.size > 0 ? [...nodes] : [""]).flatMap((node) =>
    findHotStandbyProblems(declaredSettings(declaredValues(main, node), master), ip),
  );
  return [...new Set(reasons)];
}

/**
 * Returns the `perNode` map of a declared value, if it has one. The value has not been validated yet, so it can have
 * any type.
 */
function perNodeOf(value: unknown): Record<string, unknown> | undefined {
  return (value as { perNode?: Record<string, unknown> } | null)?.perNode;
}

/**
 * Returns the declared main.cf values for one node as strings, without the parameters that are null or not set for the
 * node.
 */
function declaredValues(main: Readonly<Record<string, unknown>>, node: string): Map<string, string> {
  return new Map(
    Object.entries(main).flatMap(([name, declared]) => {
      const value = perNodeOf(declared) ? perNodeOf(declared)![node] : declared;
      return value === undefined || value === null ? [] : [[name, [value].flat().join(", ").trim()] as const];
    }),
  );
}

/**
 * Converts declared entries to the form that postconf reports, leaving out whatever cannot be expanded without a node.
 */
function declaredSettings(
  values: ReadonlyMap<string, string>,
  master: Readonly<Record<string, string | null>>,
): PostfixSettings {
  const parameters = hotStandbyParameters.flatMap((name) => {
    const value = expandReferences(`$${name}`, values);
    return value === undefined ? [] : [[name, value] as const];
  });
  const expandedNames = new Map<string, string>();
  const services = Object.entries(master).flatMap(([key, fields]) => {
    if (typeof fields !== "string") return [];
    const slash = key.lastIndexOf("/");
    const [name, serviceType] = [key.slice(0, slash), key.slice(slash + 1)];
    const expanded = expandReferences(name, values);
    if (expanded === undefined) return [];
    expandedNames.set(name, expanded);
    const overrides = parseServiceOverrides(joinServiceFields(fields));
    const valuesWithOverrides = new Map([...values, ...overrides]);
    const options = [...overrides].map(
      ([parameter, value]) => `-o {${parameter}=${expandReferences(value, valuesWithOverrides) ?? ""}}`,
    );
    return [[name, serviceType, ...options].join(" ")];
  });
  return { parameters: new Map(parameters), services, expandedNames };
}

function splitList(text: string): string[] {
  return text.split(/[\s,]+/).filter((word) => word !== "");
}

/** Whether an entry of inet_interfaces is a name that may resolve to a non-loopback address. */
function isHostName(entry: string): boolean {
  const isLoopback = ["localhost", "loopback-only"].includes(entry);
  return !isLoopback && isIP(entry.replace(/^\[(.*)\]$/, "$1")) === 0;
}

/** Whether `text` is the address `ip`. Postfix writes IPv6 addresses in brackets. */
function matchesAddress(text: string, ip: string): boolean {
  return sameAddress(text.replace(/^\[(.*)\]$/, "$1"), ip);
}
