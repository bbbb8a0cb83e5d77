/** Finds the parameters that the server does not set, and that would have other values in the Postfix of a node. */
import { compareVersions, expandParameter } from "../../../mail/configuration/model/expansion";
import { parseServiceOverrides } from "../../../mail/configuration/model/masterCf";
import {
  affectsMail,
  behaviourWithoutParameters,
  haveSameWords,
  isCipherParameter,
  securityDefaults,
} from "../../../mail/comparison/model/versionDefaults";
import { readNodeReleases, type NodeRelease } from "./nodeReleases";
import { note, type Note } from "./note";
import { namesIn } from "./scopes";
import type { Configuration } from "./server";

type Values = ReadonlyMap<string, string>;

/**
 * Returns the raw values of all parameters: first in main.cf, then in each service that overrides some, and then in all
 * of these under overload, when the master daemon sets `stress`.
 */
export function listSituations({ main, master, defaults }: Configuration): Values[] {
  const services = [...master.values()].map(parseServiceOverrides).filter(({ size }) => size > 0);
  const usual = [new Map<string, string>(), ...services].map((own) => new Map([...defaults, ...main, ...own]));
  return [...usual, ...usual.map((values) => new Map(values).set("stress", "yes"))];
}

/** The server's defaults stand in for those that are not recorded. */
export const defaultsOnNode = (server: Values, { version, defaults }: NodeRelease): Values =>
  new Map([...server, ...behaviourWithoutParameters(version), ...defaults]);

/** Returns the defaults that the program must declare, and a note for each difference. */
export function compareDefaults(server: Configuration): { kept: Values; notes: Note[] } {
  const releases = readNodeReleases();
  const own = new Map([...behaviourWithoutParameters(server.defaults.get("mail_version") ?? ""), ...server.defaults]);
  const situations = listSituations({ ...server, defaults: own });
  const valuesOf = (name: string): string[] => situations.map((values) => expandParameter(name, values));
  const nodes = releases.map((release) => {
    const defaults = defaultsOnNode(own, release);
    return { version: release.version, defaults, situations: listSituations({ ...server, defaults }) };
  });
  const kept = new Map<string, string>();
  const notes: Note[] = [];
  const ciphers: string[] = [];
  for (const [name, value] of own) {
    if (server.main.has(name)) continue;
    // A default that is written alike differs only through another one, which is found by itself.
    const differing = nodes.filter(
      (node) =>
        node.defaults.get(name) !== value &&
        valuesOf(name).some((one, at) => !haveSameWords(one, expandParameter(name, node.situations[at]!))),
    );
    if (differing.length === 0 || !affectsMail(name, valuesOf)) continue;
    if (isCipherParameter(name)) {
      ciphers.push(name);
      continue;
    }
    const fix = adoptSecurityDefault(name, value, server, releases);
    if (fix) {
      if (fix.declared !== undefined) kept.set(name, fix.declared);
      notes.push(note("default", name, fix.text));
      continue;
    }
    const others = differing.map(({ version, defaults }) => describeOnNode(name, version, defaults, server)).join(" ");
    // A rollout refuses a parameter that its node does not know, and the server may become a node.
    const isKnown = (one: string): boolean =>
      server.defaults.has(one) && releases.every(({ defaults }) => defaults.has(one));
    const isKept = isKnown(name) && namesIn(value).every((one) => isKnown(one) || isOfMachine(one));
    if (isKept) kept.set(name, value);
    const text = isKept
      ? `It is set to "${value}", the server's default. ${others}`
      : `The server behaves as with "${value}". ${others} The module does not set it, because not every Postfix has it.`;
    notes.push(note("default", name, text));
  }
  const risk = "The module keeps none of them, so a peer that has only outdated protocols or ciphers may fail.";
  if (ciphers.length > 0) notes.push(note("default", "TLS", `The defaults of ${ciphers.join(", ")} differ. ${risk}`));
  return { kept, notes };
}

/**
 * Decides on a parameter whose default in the newest Postfix is a security fix that the server lacks. The program declares
 * that default if the releases disagree, so that every node has the defence and all behave alike.
 *
 * @param value the server's default
 */
function adoptSecurityDefault(
  name: string,
  value: string,
  server: Configuration,
  releases: readonly NodeRelease[],
): { declared?: string; text: string } | undefined {
  const { version, defaults } = releases.at(-1)!;
  const [threat, safer] = [securityDefaults.get(name), defaults.get(name)];
  const isOlder = compareVersions(server.defaults.get("mail_version") ?? "", version) < 0;
  if (threat === undefined || safer === undefined || safer === value || !isOlder) return undefined;
  const isOnEveryNode = releases.every((release) => release.defaults.get(name) === safer);
  // The server may become a node. The value "normalize" came with the parameter for the reply code.
  const canRead = server.defaults.has(name === "smtpd_forbid_bare_newline" ? `${name}_reject_code` : name);
  if (!isOnEveryNode && canRead)
    return {
      declared: safer,
      text: `It is set to "${safer}", the default of Postfix ${version}, which defends against ${threat}. The server's default is "${value}".`,
    };
  const advice = isOnEveryNode ? "" : " Declare it once every node has a Postfix that knows this value.";
  return {
    text: `The server behaves as with "${value}". That is not kept, because the default of Postfix ${version}, "${safer}", defends against ${threat}.${advice}`,
  };
}

/** Every Postfix can expand these, although they are not recorded. */
const isOfMachine = (name: string): boolean =>
  /^(my(hostname|domain|networks)|(config|data|queue)_directory)$/.test(name);

/** Expands the default with nothing of the server's but its compatibility level, so that it can have no password. */
function describeOnNode(name: string, version: string, defaults: Values, { main }: Configuration): string {
  const values = new Map([...defaults, ...[...main].filter(([one]) => one === "compatibility_level")]);
  return `Postfix ${version} would use "${expandParameter(name, values)}".`;
}
