/** Parses and compares values as Pacemaker interprets them: booleans, durations, scores and the options of agents. */
import { isIP } from "node:net";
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

/** Milliseconds per unit. Pacemaker matches only the beginning of a unit's name, and ignores case. */
const millisecondsPerUnit: readonly (readonly [RegExp, number])[] = [
  [/^(ms|msec)/i, 1],
  [/^(us|usec)/i, 0.001],
  [/^($|s)/i, 1000],
  [/^m/i, 60_000],
  [/^h/i, 3_600_000],
];

const isoDurationPattern = /^P(?:(\d+)W)?(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)S)?)?$/i;

/**
 * Parses a Pacemaker duration ("30", "30s", "5min", "500ms", or ISO 8601 "PT30S") into milliseconds. A number without a
 * unit means seconds ("Pacemaker Explained", time specification). Returns undefined if the text is not a duration.
 */
export function parseDuration(text: string): number | undefined {
  const period = isoDurationPattern.exec(text.trim());
  if (period) {
    const parts = period.slice(1).map((part) => Number(part ?? 0));
    const [weeks = 0, days = 0, hours = 0, minutes = 0, seconds = 0] = parts;
    return period.slice(1).every((part) => part === undefined)
      ? undefined
      : ((((weeks * 7 + days) * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000;
  }
  const match = /^(\d+)\s*([a-z]*)$/i.exec(text.trim());
  if (!match) return undefined;
  const unit = millisecondsPerUnit.find(([pattern]) => pattern.test(match[2] ?? ""));
  return unit && Number(match[1]) * unit[1];
}

/** Whether the text is a duration in a form that pcs also accepts: a whole number with an optional unit. */
export function isPcsDuration(text: string): boolean {
  return /^\d+\s*(us|usec|ms|msec|s|sec|m|min|h|hr)?$/.test(text.trim()) && parseDuration(text) !== undefined;
}

/**
 * Whether two durations are equal, such as "60" and "60s", or "1min" and "PT1M". Invalid durations are compared as
 * text.
 */
export function sameDuration(a: string, b: string): boolean {
  const [left, right] = [parseDuration(a), parseDuration(b)];
  return left === undefined || right === undefined ? a === b : left === right;
}

/** The number that Pacemaker uses for the score INFINITY. */
export const infinityScore = 1_000_000;

const namedScores: Readonly<Record<string, number>> = {
  INFINITY: infinityScore,
  "+INFINITY": infinityScore,
  "-INFINITY": -infinityScore,
};

/** Parses a score as Pacemaker does, limited to ±INFINITY. A missing or non-numeric score is 0. */
export function parseScore(text: string | undefined): number {
  if (text === undefined) return 0;
  const value = namedScores[text.toUpperCase()] ?? Number.parseInt(text, 10);
  return Number.isNaN(value) ? 0 : Math.max(-infinityScore, Math.min(infinityScore, value));
}

/**
 * Returns attribute sets in order of precedence: highest score first and, among equal scores, the last in the document
 * first. This order was verified with `crm_resource --get-parameter` on Pacemaker 2.1.5 and 3.0.0.
 */
export function sortByPrecedence<Set>(sets: readonly Set[], scoreOf: (set: Set) => number): Set[] {
  return [...sets].reverse().sort((a, b) => scoreOf(b) - scoreOf(a));
}

export function formatScore(score: number): string {
  return score <= -infinityScore ? "-INFINITY" : score >= infinityScore ? "INFINITY" : String(score);
}

// Converts CIB values, which are all strings, to the booleans and numbers that a user would write in a program.

type Value = string | number | boolean;

/** Converts "true", "false" and integers such as "10". Other text stays a string, including "010" and "yes". */
export function toTypedValue(text: string): Value {
  if (text === "true" || text === "false") return text === "true";
  const number = Number(text);
  return Number.isSafeInteger(number) && String(number) === text ? number : text;
}

export function toTypedValues(values: Readonly<Record<string, string>>): Record<string, Value> {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, toTypedValue(value)]));
}

// Compares the options (instance attributes) of resources. Pacemaker passes most options to the resource agent
// unchanged, so only the agent knows which values are equivalent.

/** Whether Pacemaker interprets the option itself, or the option is the address or netmask of an IPaddr2 resource. */
function hasKnownMeaning(agent: string, name: string): boolean {
  if (agent.startsWith("stonith:")) return name.startsWith("pcmk_");
  if (agent === "ocf:pacemaker:remote") return name === "reconnect_interval";
  return agent === "ocf:heartbeat:IPaddr2" && ["ip", "cidr_netmask"].includes(name);
}

/** Whether an option has the declared value. Values are compared as text unless the option's meaning is known. */
export function sameOption(agent: string, name: string, actual: string | undefined, declared: string): boolean {
  return hasKnownMeaning(agent, name) ? sameValue(name, actual, declared) : actual === declared;
}

/**
 * Whether the provider versions that wrote state formats 1 and 2 treated two values of an option as equal. They parsed
 * every value as a possible boolean, duration, score or address, so such a state can have "no" while the CIB has
 * "false".
 */
function wasEqualInOldFormats(name: string, actual: string, declared: string): boolean {
  if (sameValue(name, actual, declared)) return true;
  const both = [actual, declared];
  if (both.every((text) => /^\+?INFINITY$/.test(text))) return true;
  if (both.every((text) => isIP(text) !== 0)) return sameAddress(actual, declared);
  if (!both.some((text) => /[a-z]/i.test(text))) return false;
  const [left, right] = both.map(parseBoolean);
  if (left !== undefined && right !== undefined) return left === right;
  return parseDuration(actual) !== undefined && sameDuration(actual, declared);
}

/**
 * Returns the names of the options whose value in the CIB differs from the declared value, but which the provider
 * versions that wrote state formats 1 and 2 treated as equal.
 */
export function respelledOptions({ agent, options }: { agent: string; options: Values }, declared: Values): string[] {
  return Object.entries(declared)
    .filter(([name, value]) => {
      const actual = options[name];
      return (
        actual !== undefined && !sameOption(agent, name, actual, value) && wasEqualInOldFormats(name, actual, value)
      );
    })
    .map(([name]) => name);
}
