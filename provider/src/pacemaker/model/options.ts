/**
 * Compares the options (instance attributes) of resources. Pacemaker passes most options to the resource agent
 * unchanged, so only the agent knows which values are equivalent.
 */
import { isIP } from "node:net";
import { parseDuration, sameDuration } from "./duration";
import { sameAddress } from "./network";
import { parseBoolean, sameValue, type Values } from "./values";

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
export function wasEqualInOldFormats(name: string, actual: string, declared: string): boolean {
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
