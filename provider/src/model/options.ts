/** Compares the options of resources. Pacemaker passes them to the agent as they are, and only the agent knows their meaning. */
import { isIP } from "node:net";
import { parseDuration, sameDuration } from "./duration";
import { sameAddress } from "./network";
import { parseBoolean, sameValue } from "./values";

/** Whether the option is one that Pacemaker reads itself, or the address of an IPaddr2 resource. */
function hasKnownMeaning(agent: string, name: string): boolean {
  if (agent.startsWith("stonith:")) return name.startsWith("pcmk_");
  if (agent === "ocf:pacemaker:remote") return name === "reconnect_interval";
  return (
    agent === "ocf:heartbeat:IPaddr2" && ["ip", "cidr_netmask"].includes(name)
  );
}

export function sameOption(
  agent: string,
  name: string,
  found: string | undefined,
  declared: string,
): boolean {
  return hasKnownMeaning(agent, name)
    ? sameValue(name, found, declared)
    : found === declared;
}

/**
 * Whether the providers that wrote state formats 1 and 2 took two values of an option for equal. They read every value as a
 * possible boolean, duration, score or address, so such a state can say "no" while the CIB says "false".
 */
export function wasTakenForEqual(
  name: string,
  found: string,
  declared: string,
): boolean {
  if (sameValue(name, found, declared)) return true;
  const both = [found, declared];
  if (both.every((text) => /^\+?INFINITY$/.test(text))) return true;
  if (both.every((text) => isIP(text) !== 0))
    return sameAddress(found, declared);
  if (!both.some((text) => /[a-z]/i.test(text))) return false;
  const [left, right] = both.map(parseBoolean);
  if (left !== undefined && right !== undefined) return left === right;
  return parseDuration(found) !== undefined && sameDuration(found, declared);
}

/** Returns the names of the options that differ from the declared ones in a way that `wasTakenForEqual` did not see. */
export function respelledOptions(
  { agent, options }: { agent: string; options: Values },
  declared: Values,
): string[] {
  return Object.entries(declared)
    .filter(([name, value]) => {
      const found = options[name];
      return (
        found !== undefined &&
        !sameOption(agent, name, found, value) &&
        wasTakenForEqual(name, found, value)
      );
    })
    .map(([name]) => name);
}

type Values = Readonly<Record<string, string>>;
