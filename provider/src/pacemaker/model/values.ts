/**
 * Parses and compares attribute values as Pacemaker interprets them, so that "yes" equals "true" and "60s" equals
 * "1min".
 */
import { isIP } from "node:net";
import { sameDuration } from "./duration";
import { sameAddress } from "./network";

/**
 * Returns the prefix length for a `cidr_netmask` value, which is a length ("24") or a netmask ("255.255.255.0").
 * Returns undefined if the text is neither.
 */
export function parsePrefix(text: string): number | undefined {
  if (/^\d{1,3}$/.test(text)) return Number(text);
  if (isIP(text) !== 4) return undefined;
  const bits = text
    .split(".")
    .map((byte) => Number(byte).toString(2).padStart(8, "0"))
    .join("");
  const [ones, zeros] = [bits.lastIndexOf("1") + 1, bits.indexOf("0")];
  return zeros < 0 || zeros === ones ? ones : undefined;
}

/** Parses a boolean as Pacemaker's crm_str_to_boolean does. Returns undefined if the text is not a boolean. */
export function parseBoolean(text: string): boolean | undefined {
  if (/^(true|on|yes|y|1)$/i.test(text)) return true;
  if (/^(false|off|no|n|0)$/i.test(text)) return false;
  return undefined;
}

/** Returns a role in lower case, with the legacy names "master" and "slave" replaced by "promoted" and "unpromoted". */
export function normalizeRole(text: string): string {
  const role = text.toLowerCase();
  return { master: "promoted", slave: "unpromoted" }[role] ?? role;
}

/** The cluster properties, meta attributes and operation attributes that Pacemaker reads as booleans. */
const booleanAttributes: ReadonlySet<string> = new Set([
  "symmetric-cluster",
  "maintenance-mode",
  "start-failure-is-fatal",
  "enable-startup-probes",
  "shutdown-lock",
  "enable-acl",
  "have-watchdog",
  "stonith-enabled",
  "fencing-enabled",
  "concurrent-fencing",
  "startup-fencing",
  "fence-remote-without-quorum",
  "stop-all-resources",
  "stop-orphan-resources",
  "stop-orphan-actions",
  "remove-after-stop",
  "stop-removed-resources",
  "cancel-removed-actions",
  "critical",
  "is-managed",
  "maintenance",
  "standby",
  "allow-migrate",
  "allow-unhealthy-nodes",
  "remote-allow-migrate",
  "notify",
  "ordered",
  "globally-unique",
  "interleave",
  "promotable",
  "collocated",
  "enabled",
  "record-pending",
]);

/**
 * The cluster properties, meta attributes, operation attributes, and options of fencing devices and remote nodes that
 * Pacemaker reads as durations.
 */
const durationAttributes: ReadonlySet<string> = new Set([
  "shutdown-lock-limit",
  "stonith-timeout",
  "fencing-timeout",
  "stonith-watchdog-timeout",
  "fencing-watchdog-timeout",
  "cluster-delay",
  "priority-fencing-delay",
  "node-pending-timeout",
  "dc-deadtime",
  "cluster-recheck-interval",
  "election-timeout",
  "shutdown-escalation",
  "join-integration-timeout",
  "join-finalization-timeout",
  "transition-delay",
  "failure-timeout",
  "remote-connect-timeout",
  "interval",
  "timeout",
  "start-delay",
  "reconnect_interval",
  "pcmk_delay_max",
  "pcmk_delay_base",
  ...["reboot", "off", "on", "list", "monitor", "status"].map((action) => `pcmk_${action}_timeout`),
]);

export const isDurationAttribute = (name: string): boolean => durationAttributes.has(name);

/** The cluster properties and meta attributes that Pacemaker reads as scores. */
const scoreAttributes: ReadonlySet<string> = new Set([
  "priority",
  "resource-stickiness",
  "migration-threshold",
  "stonith-max-attempts",
  "fencing-max-attempts",
  ...["base", "green", "yellow", "red"].map((level) => `node-health-${level}`),
]);

/** The characters that may separate entries in the host list and the host map of a fencing device. */
const hostSeparators: ReadonlyMap<string, RegExp> = new Map([
  ["pcmk_host_list", /[\s,;]+/g],
  ["pcmk_host_map", /[\s;]+/g],
]);

/** Tests whether an attribute's value in the CIB is equivalent to its declared value. */
export type ValueComparison = (name: string, actual: string | undefined, declared: string) => boolean;

/** Compares values as plain text. Use it for values that Pacemaker passes on without interpreting them. */
export const sameText: ValueComparison = (_name, actual, declared) => actual === declared;

/**
 * Whether two values of an attribute mean the same to Pacemaker. The attribute's name determines how the values are
 * parsed, and values of unknown attributes are compared as text. For resource options, whose names the agent defines,
 * use `sameOption`.
 */
export function sameValue(name: string, actual: string | undefined, declared: string): boolean {
  if (actual === undefined) return false;
  if (actual === declared) return true;
  const equalWhenParsedBy = (parse: (text: string) => unknown): boolean =>
    parse(actual) !== undefined && parse(actual) === parse(declared);
  if (booleanAttributes.has(name)) return equalWhenParsedBy(parseBoolean);
  if (isDurationAttribute(name)) return sameDuration(actual, declared);
  if (scoreAttributes.has(name)) return equalWhenParsedBy((text) => text.replace(/^\+/, ""));
  if (name === "role") return equalWhenParsedBy(normalizeRole);
  if (name === "cidr_netmask") return equalWhenParsedBy(parsePrefix);
  if (name === "ip") return isIP(actual) !== 0 && isIP(declared) !== 0 && sameAddress(actual, declared);
  const separators = hostSeparators.get(name);
  return (
    separators !== undefined &&
    equalWhenParsedBy((text) => text.replace(separators, " ").replace(/=/g, ":").trim().split(" ").sort().join(" "))
  );
}

export type Values = Readonly<Record<string, string>>;

/** Returns the actual value of each declared name that has one. A value that means the same keeps its declared spelling. */
export function readDeclared<Value>(
  declared: Readonly<Record<string, Value>>,
  actualOf: (name: string) => string | undefined,
  isSame: (name: string, actual: string, declared: string) => boolean = sameValue,
): Record<string, Value | string> {
  const entries = Object.entries(declared).flatMap(([name, value]) => {
    const actual = actualOf(name);
    return actual === undefined ? [] : [[name, isSame(name, actual, String(value)) ? value : actual] as const];
  });
  return Object.fromEntries(entries);
}
