/** What is in effect in a folder with Postfix's configuration, according to the node's postconf. */
import { PacemakerError } from "../common/errors";
import {
  hotParameters,
  notHotError,
  parseParameters,
  whyNotHot,
  type PostfixSettings,
} from "./hotStandby";
import { noNetworks } from "./instance";
import { differingNames, mainValues, type MainChanges } from "./mainCf";
import { expansionArguments } from "./references";

/** What a command on a node has printed. */
interface Output {
  readonly code: number;
  readonly words: string;
}

export interface Effective extends PostfixSettings {
  /** The parameters that main.cf sets, with their references not expanded. */
  readonly set: ReadonlyMap<string, string>;
}

const heading = "effective configuration";

/**
 * Prints a heading and four parts, each after a line "--". postconf ends where inet_interfaces names an address that is on
 * another node, unless it is given that parameter or mynetworks. So it is asked once with each, and the given one is left out.
 */
const script = `folder=$1
ask() { /usr/sbin/postconf -c "$folder" "$@" 2>/dev/null; }
one=$(ask ${noNetworks} -n) && other=$(ask -oinet_interfaces=loopback-only -n) &&
  parameters=$(ask ${noNetworks} -x ${hotParameters.join(" ")}) && services=$(ask ${noNetworks} -M -x) || exit
printf '%s\\n' '${heading}' --
printf '%s\\n' "$one" | grep -av '^mynetworks ='
printf '%s\\n' "$other" | grep -av '^inet_interfaces ='
printf '%s\\n' -- "$parameters" -- "$services" --
printf '%s\\n' "$services" | while read -r name _; do
  case $name in *\\$*) printf '%s %s\\n' "$name" "$(ask ${noNetworks} ${expansionArguments('"$name"').join(" ")})";; esac
done`;

/** The command whose output `effectiveIn` reads. */
export function askEffective(folder: string): string[] {
  return ["/bin/sh", "-c", script, "the settings of Postfix", folder];
}

/** Finds the output of `askEffective` among those of a node's commands. Undefined if postconf could not read the files. */
export function effectiveIn(outputs: readonly Output[]): Effective | undefined {
  const output = outputs.find(
    ({ code, words }) => code === 0 && words.startsWith(`${heading}\n`),
  );
  if (!output) return undefined;
  const [, set = "", parameters = "", services = "", names = ""] =
    output.words.split(/(?<=\n)--\n/);
  const linesOf = (text: string): string[] => text.split("\n").filter(Boolean);
  return {
    set: mainValues(set),
    parameters: parseParameters(parameters),
    services: linesOf(services),
    expandedNames: new Map(
      linesOf(names).map((line) => {
        const [name = "", expanded = ""] = line.split(" ");
        return [name, expanded];
      }),
    ),
  };
}

/** The declared parameters that do not have their values according to postconf. */
export function ineffectiveNames(
  effective: Effective | undefined,
  declared: MainChanges,
): string[] {
  // postconf lists config_directory whenever it is given a folder.
  return (effective ? differingNames(effective.set, declared) : []).filter(
    (name) => name !== "config_directory" || declared[name] !== null,
  );
}

/** What a node's new files have to fulfil. */
export interface Requirements {
  readonly resource: string;
  readonly node: string;
  readonly main: MainChanges;
  /** The addresses for which Postfix is in hot standby. */
  readonly hotAddresses: readonly string[];
}

/**
 * Checks what postconf says of a node's private copy, in which the declared and the node's own settings are combined.
 *
 * @throws PacemakerError (conflict) if a declared parameter would not be in effect, or Postfix could not be in hot standby.
 */
export function checkEffective(
  { resource, node, main, hotAddresses }: Requirements,
  effective: Effective | undefined,
): void {
  // The check of the files has refused what postconf cannot read.
  if (!effective) return;
  const names = ineffectiveNames(effective, main);
  if (names.length > 0)
    throw new PacemakerError(
      "conflict",
      `${resource}: ${names.join(", ")} would not be in effect as declared on ${node}, according to "postconf -n". Postfix sets ` +
        `some parameters itself, such as process_name: remove these from main. Nothing was changed.`,
    );
  const reasons = hotAddresses.flatMap((ip) => whyNotHot(effective, ip));
  if (reasons.length > 0)
    throw notHotError(resource, new Map(reasons.map((one) => [one, [node]])));
}
