import { isIP } from "node:net";
import { sameDuration } from "./duration";
import { sameAddress } from "./network";

/** The bits of a prefix, as the agents for addresses take it: "24", or the netmask "255.255.255.0". */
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

/** A boolean as Pacemaker spells it (crm_str_to_boolean); undefined where the text is none. */
export function parseBoolean(text: string): boolean | undefined {
  if (/^(true|on|yes|y|1)$/i.test(text)) return true;
  if (/^(false|off|no|n|0)$/i.test(text)) return false;
  return undefined;
}

/** A role by today's word for it, whichever a schema has. */
export function roleOf(text: string): string {
  const role = text.toLowerCase();
  return { master: "promoted", slave: "unpromoted" }[role] ?? role;
}

/** The cluster properties, meta attributes and operation attributes that Pacemaker reads as booleans. */
const booleans: ReadonlySet<string> = new Set([
  ...["symmetric-cluster", "maintenance-mode", "start-failure-is-fatal"],
  ...["enable-startup-probes", "shutdown-lock", "enable-acl", "have-watchdog"],
  ...["stonith-enabled", "fencing-enabled", "concurrent-fencing"],
  ...["startup-fencing", "fence-remote-without-quorum", "stop-all-resources"],
  ...["stop-orphan-resources", "stop-orphan-actions", "remove-after-stop"],
  ...["stop-removed-resources", "cancel-removed-actions"],
  ...["critical", "is-managed", "maintenance", "standby", "allow-migrate"],
  ...["allow-unhealthy-nodes", "remote-allow-migrate", "notify", "ordered"],
  ...["globally-unique", "interleave", "promotable", "collocated"],
  ...["enabled", "record-pending"],
]);

/** Those that it reads as durations, with the options of fencing devices and remote nodes that it reads itself. */
const durations: ReadonlySet<string> = new Set([
  ...["shutdown-lock-limit", "stonith-timeout", "fencing-timeout"],
  ...["stonith-watchdog-timeout", "fencing-watchdog-timeout", "cluster-delay"],
  ...["priority-fencing-delay", "node-pending-timeout", "dc-deadtime"],
  ...["cluster-recheck-interval", "election-timeout", "shutdown-escalation"],
  ...["join-integration-timeout", "join-finalization-timeout"],
  ...["transition-delay", "failure-timeout", "remote-connect-timeout"],
  ...["interval", "timeout", "start-delay", "reconnect_interval"],
  ...["pcmk_delay_max", "pcmk_delay_base"],
  ...["reboot", "off", "on", "list", "monitor", "status"].map(
    (action) => `pcmk_${action}_timeout`,
  ),
]);

/** Those that it reads as scores. */
const scores: ReadonlySet<string> = new Set([
  ...["priority", "resource-stickiness", "migration-threshold"],
  ...["stonith-max-attempts", "fencing-max-attempts"],
  ...["base", "green", "yellow", "red"].map((one) => `node-health-${one}`),
]);

/** What may stand between the nodes that a fencing device is for. */
const hostSeparators: ReadonlyMap<string, RegExp> = new Map([
  ["pcmk_host_list", /[\s,;]+/g],
  ["pcmk_host_map", /[\s;]+/g],
]);

/** Compares two values of an attribute. */
export type Comparison = (
  name: string,
  found: string | undefined,
  declared: string,
) => boolean;

/** For values that Pacemaker passes on without reading them. */
export const sameText: Comparison = (_name, found, declared) =>
  found === declared;

/**
 * Whether two spellings of an attribute mean the same. The name decides which spellings are equal, and the value of an unknown
 * name is compared as text. The options of a resource have names of the agent's choice: compare them with `sameOption`.
 */
export function sameValue(
  name: string,
  found: string | undefined,
  declared: string,
): boolean {
  if (found === undefined) return false;
  if (found === declared) return true;
  const sameAs = (parse: (text: string) => unknown): boolean =>
    parse(found) !== undefined && parse(found) === parse(declared);
  if (booleans.has(name)) return sameAs(parseBoolean);
  if (durations.has(name)) return sameDuration(found, declared);
  if (scores.has(name)) return sameAs((text) => text.replace(/^\+/, ""));
  if (name === "role") return sameAs(roleOf);
  if (name === "cidr_netmask") return sameAs(parsePrefix);
  if (name === "ip")
    return (
      isIP(found) !== 0 && isIP(declared) !== 0 && sameAddress(found, declared)
    );
  const separators = hostSeparators.get(name);
  return (
    separators !== undefined &&
    sameAs((text) =>
      text
        .replace(separators, " ")
        .replace(/=/g, ":")
        .trim()
        .split(" ")
        .sort()
        .join(" "),
    )
  );
}
