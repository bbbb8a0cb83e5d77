/** Compares the Postfix of the nodes. Previews, the refusal of a first update, `lint` and `explain` all use this. */
import { printableName } from "../../../common/toolOutput";
import { isParameterOfReleases, isServiceOfReleases } from "./debianReleases";
import { adviseOnDefault, describeDefault, findDifferingDefaults, isSameDefault } from "./defaultDifferences";
import { findDifferingParameters } from "../../configuration/model/mainCf";
import { isOwnFile } from "../../configuration/model/ownFiles";
import { isSameFile, isSameParameter, isSameService } from "../../configuration/model/sameValue";
import { describeFile, describeParameter, describeService, hiddenParametersOf } from "./setupTexts";
import { listSurroundingAspects } from "./surroundingAspects";
import type { PerNodeValues, PostfixSetup } from "./sync";

/** One parameter, service, file, package, account, authority or next hop in which the nodes differ. */
export interface SetupDifference {
  /** What differs, in words that contain no value. */
  readonly subject: string;
  /** The nodes that differ from the reference node. */
  readonly nodes: readonly string[];
  /** A line that lists each value with the nodes that have it. The caller must mask the declared secrets. */
  readonly text: string;
  /** Set if no input of the program ends the difference. `text` then says what does. */
  readonly isOutside?: true;
}

export interface ComparisonOptions {
  /** The node that the others are compared with. The default is the first by name. */
  readonly reference?: string | undefined;
  /** The declared per-node values. Undefined if neither the program nor the state is known to configure the instance. */
  readonly perNode?: PerNodeValues | undefined;
}

/** One thing to compare. */
interface Aspect {
  readonly subject: string;
  /** The start of its line, if that is more than the subject. */
  readonly heading?: string;
  /** The end of its line, for something outside of Postfix. */
  readonly advice?: string;
  /** The end of its line, if one of the values is the better one. */
  readonly hint?: string | undefined;
  /** Whether a node takes part. By default all do. */
  readonly concerns?: (setup: PostfixSetup) => boolean;
  readonly isSame: (a: PostfixSetup, b: PostfixSetup) => boolean;
  readonly describe: (setup: PostfixSetup, earlier: readonly PostfixSetup[]) => string;
}

type Setups = ReadonlyMap<string, PostfixSetup>;

/** Returns "NODE: PATH: REASON" for each file that was not compared in full because a user other than root controls it. */
export function listOmissions(setups: Setups): string[] {
  return [...setups].flatMap(([node, { omissions = {} }]) =>
    Object.entries(omissions).map(([path, reason]) => printableName(`${node}: ${path}: ${reason}`)),
  );
}

/** @param setups the setup of each node that could be read, keyed by node name */
export function findSetupDifferences(setups: Setups, options: ComparisonOptions = {}): SetupDifference[] {
  const sorted = [...setups.keys()].sort();
  const { reference = sorted[0] } = options;
  const nodes = [...sorted.filter((node) => node === reference), ...sorted.filter((node) => node !== reference)];
  return listAspects(setups, options.perNode).flatMap((aspect) => {
    const { subject, heading = subject, advice, hint, concerns, isSame, describe } = aspect;
    const groups: { readonly setup: PostfixSetup; readonly nodes: string[] }[] = [];
    for (const node of nodes) {
      const setup = setups.get(node)!;
      if (concerns?.(setup) === false) continue;
      const group = groups.find((one) => isSame(one.setup, setup));
      if (group) group.nodes.push(node);
      else groups.push({ setup, nodes: [node] });
    }
    if (groups.length < 2) return [];
    const firsts = groups.map(({ setup }) => setup);
    const values = groups.map(
      (one, at) => `${describe(one.setup, firsts.slice(0, at))} on ${one.nodes.sort().join(", ")}`,
    );
    const others = groups.slice(1).flatMap((one) => one.nodes);
    const isReferenceIn = groups[0]!.nodes.includes(reference!);
    const text = `${heading}: ${values.join("; ")}${hint === undefined ? "" : `. ${hint}`}`;
    const found = { subject, nodes: isReferenceIn ? others.sort() : [], text };
    return [advice === undefined ? found : { ...found, text: `${found.text}. ${advice}`, isOutside: true as const }];
  });
}

function listAspects(setups: Setups, perNode: PerNodeValues | undefined): Aspect[] {
  const all = [...setups.values()];
  const keysOf = (part: "main" | "master" | "files" | "needs"): string[] =>
    [...new Set(all.flatMap((setup) => Object.keys(setup[part])))].sort();
  const secret = hiddenParametersOf(all);
  const intended = findIntendedDifferences(setups, perNode);
  const parameters = keysOf("main")
    .filter((name) => !intended.includes(name))
    .map((name): Aspect => ({
      subject: name,
      heading: `main.cf, ${name}`,
      isSame: (a, b) =>
        isSameParameter(name, a, b) ||
        isParameterOfReleases(name, a, b) ||
        (perNode === undefined && [a, b].every((setup) => mayBeUnrecordedPerNode(name, setup))),
      describe: (setup) => describeParameter(name, setup, secret),
    }));
  const defaults = findDifferingDefaults(all).map((name): Aspect => ({
    subject: name,
    heading: `main.cf, ${name}`,
    hint: adviseOnDefault(name, all),
    concerns: (setup) => !(name in setup.main),
    isSame: (a, b) => isSameDefault(name, a, b),
    describe: (setup) => describeDefault(name, setup),
  }));
  const services = keysOf("master").map((key): Aspect => ({
    subject: `the service ${key}`,
    heading: `master.cf, ${key}`,
    isSame: (a, b) => isSameService(key, a, b) || isServiceOfReleases(key, a, b),
    describe: (setup) => describeService(key, setup, secret),
  }));
  // If only some nodes name a file or have a need, a parameter differs. That is reported, unless it is intended.
  const files = keysOf("files").map((path): Aspect => ({
    subject: printableName(path),
    concerns: (setup) => path in setup.files,
    isSame: (a, b) =>
      isOwnFile(path, a) && isOwnFile(path, b) ? !a.files[path] === !b.files[path] : isSameFile(path, a, b),
    describe: (setup, earlier) => describeFile(path, setup, !earlier.some((one) => one.files[path])),
  }));
  const needs = keysOf("needs").map((what): Aspect => ({
    subject: what,
    concerns: (setup) => what in setup.needs,
    isSame: (a, b) => a.needs[what]!.isMet === b.needs[what]!.isMet,
    describe: (setup) => (setup.needs[what]!.isMet ? "installed" : "missing"),
  }));
  return [...parameters, ...defaults, ...services, ...files, ...needs, ...listSurroundingAspects(all)];
}

/**
 * Returns the `perNode` parameters. One whose values are known counts only if every node has its declared value. Of the
 * others, the rollouts have recorded the names.
 */
function findIntendedDifferences(setups: Setups, perNode: PerNodeValues = new Map()): string[] {
  const declared = [...perNode.values()].flatMap(Object.keys);
  const isAsDeclared = (name: string): boolean =>
    [...setups].every(([node, { main }]) => {
      const value = perNode.get(node)?.[name];
      return (
        value !== undefined && findDifferingParameters(new Map(Object.entries(main)), { [name]: value }).length === 0
      );
    });
  const recorded = [...setups.values()].flatMap(({ rollouts }) => rollouts.flatMap((one) => one.perNode ?? []));
  return [...declared.filter(isAsDeclared), ...recorded.filter((name) => !declared.includes(name))];
}

/** Version 0.5.0 did not record the `perNode` parameters, so any value that its rollout has left in main.cf may be one. */
function mayBeUnrecordedPerNode(name: string, { main, indirect, rollouts }: PostfixSetup): boolean {
  return (
    name in main &&
    !(name in indirect) &&
    rollouts.some(({ perNode, isMainUntouched }) => perNode === null && isMainUntouched)
  );
}
