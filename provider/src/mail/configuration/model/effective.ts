/**
 * Reads the settings that are in effect in a Postfix configuration directory, according to postconf, and checks them.
 */
import { refusedChange } from "../../../common/errors";
import {
  hotStandbyParameters,
  hotStandbyError,
  parsePostconfOutput,
  findHotStandbyProblems,
  type PostfixSettings,
} from "../../model/listening";
import { emptyMynetworksOption } from "../../model/instance";
import { findDifferingParameters, parseMainCf, type MainChanges } from "./mainCf";
import { expansionArguments } from "./references";

/** The exit code and the output (`words`) of a command on a node. */
interface CommandOutput {
  readonly code: number;
  readonly words: string;
}

export interface EffectiveSettings extends PostfixSettings {
  /** The parameters that main.cf sets explicitly, with their references not expanded. */
  readonly set: ReadonlyMap<string, string>;
}

const heading = "effective configuration";

/**
 * Prints a heading and four sections, each after a line "--": the parameters that main.cf sets, the parameters that
 * affect hot standby, the services, and the expanded service names.
 *
 * postconf fails if inet_interfaces names an address that is on another node, unless inet_interfaces or mynetworks is
 * overridden. So `postconf -n` runs once with each override, and the overridden parameter is dropped from that output.
 */
const script = `folder=$1
ask() { /usr/sbin/postconf -c "$folder" "$@" 2>/dev/null; }
one=$(ask ${emptyMynetworksOption} -n) && other=$(ask -oinet_interfaces=loopback-only -n) &&
  parameters=$(ask ${emptyMynetworksOption} -x ${hotStandbyParameters.join(" ")}) && services=$(ask ${emptyMynetworksOption} -M -x) || exit
printf '%s\\n' '${heading}' --
printf '%s\\n' "$one" | grep -av '^mynetworks ='
printf '%s\\n' "$other" | grep -av '^inet_interfaces ='
printf '%s\\n' -- "$parameters" -- "$services" --
printf '%s\\n' "$services" | while read -r name _; do
  case $name in *\\$*) printf '%s %s\\n' "$name" "$(ask ${emptyMynetworksOption} ${expansionArguments('"$name"').join(" ")})";; esac
done`;

/** Returns the command that prints the effective settings of a configuration directory for `parseEffectiveSettings`. */
export function effectiveSettingsCommand(folder: string): string[] {
  return ["/bin/sh", "-c", script, "the settings of Postfix", folder];
}

/**
 * Finds and parses the output of `effectiveSettingsCommand` among the outputs of a node's commands. Returns undefined
 * if postconf could not read the configuration.
 */
export function parseEffectiveSettings(outputs: readonly CommandOutput[]): EffectiveSettings | undefined {
  const output = outputs.find(({ code, words }) => code === 0 && words.startsWith(`${heading}\n`));
  if (!output) return undefined;
  const [, set = "", parameters = "", services = "", names = ""] = output.words.split(/(?<=\n)--\n/);
  const linesOf = (text: string): string[] => text.split("\n").filter(Boolean);
  return {
    set: parseMainCf(set),
    parameters: parsePostconfOutput(parameters),
    services: linesOf(services),
    expandedNames: new Map(
      linesOf(names).map((line) => {
        const [name = "", expanded = ""] = line.split(" ");
        return [name, expanded];
      }),
    ),
  };
}

/** Returns the declared parameters that do not have their declared values according to postconf. */
export function findIneffectiveParameters(effective: EffectiveSettings | undefined, declared: MainChanges): string[] {
  // `postconf -c` always lists config_directory, so its presence is no difference when it is declared as null.
  return (effective ? findDifferingParameters(effective.set, declared) : []).filter(
    (name) => name !== "config_directory" || declared[name] !== null,
  );
}

/** The requirements that a node's new configuration must meet. */
export interface EffectiveRequirements {
  readonly resource: string;
  readonly node: string;
  readonly main: MainChanges;
  /** The addresses for which Postfix is in hot standby. */
  readonly hotAddresses: readonly string[];
}

/**
 * Checks the settings that postconf reports for the staged copy of a node's configuration, which combines the declared
 * settings with the node's own.
 *
 * @throws PacemakerError (conflict) if a declared parameter would not take effect, or Postfix could not run in hot
 *   standby.
 */
export function assertEffectiveSettings(
  { resource, node, main, hotAddresses }: EffectiveRequirements,
  effective: EffectiveSettings | undefined,
): void {
  // If postconf cannot read the configuration, check.sh has already refused it.
  if (!effective) return;
  const names = findIneffectiveParameters(effective, main);
  if (names.length > 0)
    throw refusedChange(
      `${resource}: ${names.join(", ")} would not be in effect as declared on ${node}, according to "postconf -n". Postfix sets ` +
        `some parameters itself, such as process_name: remove these from main.`,
    );
  const reasons = hotAddresses.flatMap((ip) => findHotStandbyProblems(effective, ip));
  if (reasons.length > 0) throw hotStandbyError(resource, new Map(reasons.map((reason) => [reason, [node]])));
}
