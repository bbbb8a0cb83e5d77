/** The kinds of change that a round makes to a program. */
import type { Random } from "../../harness/random";
import {
  lastManStanding,
  refusedByCorosync,
  refusedBySchema,
  reloadedOptions,
  restartedOptions,
  tieBreaker,
  token,
  waitForAll,
  type Setting,
  type SoakOption,
} from "./options";
import { optionalNodes, serviceNode, type Program } from "./program";
import { conflictsWithDevice, lacksWaitForAll, settingsIn } from "./validity";

type Change = (program: Program, random: Random) => Program;

function withSettings(program: Program, ...settings: Setting[]): Program {
  return { ...program, options: { ...program.options, ...Object.fromEntries(settings) } };
}

function without(program: Program, ...paths: string[]): Program {
  const kept = Object.entries(program.options).filter(([path]) => !paths.includes(path));
  return { ...program, options: Object.fromEntries(kept) };
}

/** Makes a program valid, and keeps as much of it as it can. */
export function corrected(program: Program): Program {
  const wrong = [...settingsIn(program, [...refusedBySchema, ...refusedByCorosync]), ...conflictsWithDevice(program)];
  const rest = without(program, ...wrong);
  return lacksWaitForAll(rest, rest.nodes.length) ? withSettings(rest, [waitForAll.path, true]) : rest;
}

/** Gives the option another value, or removes it. */
function changeOption(program: Program, random: Random, { path, values }: SoakOption): Program {
  const others = values.filter((value) => value !== program.options[path]);
  const isRemoved = path in program.options && (others.length === 0 || random.chance(0.5));
  return isRemoved ? without(program, path) : withSettings(program, [path, random.pick(others)]);
}

/** Other timers are derived from the token, so it changes often. So does an option that is declared already. */
const reload: Change = (program, random) => {
  const declared = reloadedOptions.filter(({ path }) => path in program.options);
  const options = new Set([
    ...random.shuffle(reloadedOptions).slice(0, random.between(1, 2)),
    ...random.shuffle(declared).slice(0, 1),
    ...(random.chance(0.5) ? [token] : []),
  ]);
  return [...options].reduce((changed, option) => changeOption(changed, random, option), program);
};

const restart: Change = (program, random) => {
  const possible = restartedOptions
    .map((option) => changeOption(program, random, option))
    .filter((changed) => conflictsWithDevice(changed).length === 0);
  return random.pick(possible);
};

/** Adds or removes as few nodes as are needed. */
function withNodeCount(program: Program, random: Random, count: number): Program {
  const shuffled = random.shuffle(optionalNodes);
  const isMember = (node: number): boolean => program.nodes.includes(node);
  const preferred = [serviceNode, ...shuffled.filter(isMember), ...shuffled.filter((node) => !isMember(node))];
  return { ...program, nodes: preferred.slice(0, count).sort() };
}

/** Changes the number of nodes, or replaces one node by another. */
const nodes: Change = (program, random) => {
  const count = program.nodes.length;
  const spare = optionalNodes.filter((node) => !program.nodes.includes(node));
  if (spare.length === 0 || random.chance(0.75))
    return withNodeCount(program, random, random.pick([2, 3, 4].filter((other) => other !== count)));
  return { ...program, nodes: [...withNodeCount(program, random, count - 1).nodes, random.pick(spare)].sort() };
};

const device: Change = (program, random) => {
  if (!program.device) return { ...program, device: random.pick(["ffsplit", "lms"] as const) };
  const other = program.device === "lms" ? "ffsplit" : "lms";
  return { ...program, device: random.chance(0.25) ? other : undefined };
};

const several: Change = (program, random) =>
  random
    .shuffle([reload, restart, nodes, device])
    .slice(0, random.between(2, 3))
    .reduce((changed, change) => corrected(change(changed, random)), program);

/** These options are valid on an even number of nodes only. */
const withTieBreaker = (program: Program): Program =>
  withSettings(
    without({ ...program, device: undefined }, waitForAll.path),
    [tieBreaker.path, true],
    [lastManStanding.path, true],
  );

const valid =
  (change: Change): Change =>
  (program, random) =>
    corrected(change(program, random));

/** A valid change often comes with the invalid one. It must not be applied either. */
const invalid =
  (change: Change): Change =>
  (program, random) =>
    change(random.chance(0.6) ? valid(random.pick([reload, restart, nodes]))(program, random) : program, random);

export const changes = {
  // This one does not correct the program, so that a refused program can be refused again.
  reload,
  restart: valid(restart),
  nodes: valid(nodes),
  device: valid(device),
  several,
  "unknown setting": invalid((program, random) =>
    random.chance(0.2)
      ? withSettings({ ...program, device: "ffsplit" }, [lastManStanding.path, true])
      : withSettings(program, random.pick(refusedBySchema)),
  ),
  "impossible value": invalid((program, random) => withSettings(program, random.pick(refusedByCorosync))),
  "tie breaker on three nodes": (program, random) => withTieBreaker(withNodeCount(program, random, 3)),
  "even nodes": (program, random) =>
    withNodeCount(
      without(program, tieBreaker.path),
      random,
      random.pick([2, 4].filter((count) => count !== program.nodes.length)),
    ),
  "tie breaker": withTieBreaker,
  "three nodes": (program, random) => withNodeCount(program, random, 3),
} satisfies Record<string, Change>;

export type ChangeKind = keyof typeof changes;
