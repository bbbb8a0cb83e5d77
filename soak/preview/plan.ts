/** Derives from the seed the operator's changes and the program's changes of each round. */
import { evolve, idOf, type Handmade, type StackState } from "../chaos/stacks";
import { Random } from "../../harness/random";

/** The changes that an operator makes before the update, and undoes after it. */
export const manualChangeKinds = [
  "standby",
  "avoids",
  "prefers",
  "stickiness",
  "depends",
  "unmanaged",
  "disabled",
  "failed",
] as const;
export type ManualChangeKind = (typeof manualChangeKinds)[number];

export interface ManualChange {
  readonly kind: ManualChangeKind;
  /** The index of the node. */
  readonly node: number;
  /** The id of a group or an ungrouped resource before the update. */
  readonly resource: string;
}

export interface PreviewRound {
  readonly number: number;
  readonly manualChanges: readonly ManualChange[];
  readonly state: StackState;
  /** Each operation with its target. */
  readonly operations: readonly string[];
  readonly handmade: readonly Handmade[];
}

/** Returns the ids of the groups and the ungrouped resources. */
export function topLevelIds(state: StackState): string[] {
  const alone = Object.keys(state.resources)
    .filter((name) => state.resources[name]!.group === undefined)
    .map((name) => idOf(state, name));
  return [...Object.keys(state.groups), ...alone].sort();
}

export function planRound(seed: number, number: number, before: StackState, nodes: number): PreviewRound {
  const random = new Random(seed, number, "preview");
  const count = random.pick([0, 1, 1, 2]);
  const manualChanges = random
    .shuffle(manualChangeKinds)
    .slice(0, count)
    .map((kind) => ({ kind, node: random.between(0, nodes - 1), resource: random.pick(topLevelIds(before)) }));
  const groups = Object.keys(before.groups);
  if (groups.length > 0 && random.chance(0.1)) {
    const group = random.pick(groups);
    const state = dissolved(before, group);
    const operations = [`dissolve ${group}`];
    return { number, manualChanges, state, operations, handmade: [] };
  }
  // `evolve` may change nothing, which would leave nothing to predict.
  let evolution = evolve("a", before, random);
  while (evolution.operations.length === 0) evolution = evolve("a", before, random);
  return { number, manualChanges, ...evolution };
}

/** Removes a group and keeps its members. */
function dissolved(before: StackState, group: string): StackState {
  const state = structuredClone(before);
  for (const name of state.groups[group] ?? []) delete state.resources[name]!.group;
  delete state.groups[group];
  return state;
}

/** Describes a round in one line. */
export function describe({ manualChanges, operations }: PreviewRound): string {
  const by = manualChanges.map(({ kind, node, resource }) => `${kind} (${resource}, node ${String(node + 1)})`);
  return `${operations.join(", ")}${by.length > 0 ? `; by hand: ${by.join(", ")}` : ""}`;
}
