/** Which changes disturb more than their resources let them. */
import {
  disruptions,
  isBeyond,
  type Disruption,
  type Effect,
} from "../effects";
import { mostFor, type Excess } from "./error";
import type { Operation } from "../dryRun";

interface Gated {
  readonly operation: Operation;
  readonly most: Disruption;
  /** The resources that it is, or is made of. */
  readonly own: readonly string[];
}

/** Whether one of the operations may not do everything. */
export function isGated(operations: readonly Operation[]): boolean {
  return gatedOf(operations).length > 0;
}

function gatedOf(operations: readonly Operation[]): Gated[] {
  return operations.flatMap((operation): Gated[] => {
    const { verb, inputs, type } = operation;
    // A rollout of files is judged when its nodes have said what it comes to.
    const isJudged = verb !== "delete" && !type.traits.managesFiles;
    const most = isJudged ? mostFor(inputs.maxDisruption) : undefined;
    // What may do everything needs no look.
    if (most === undefined || most === disruptions.at(-1)) return [];
    const { resourceId, members, resource } = inputs;
    // A clone is of a group, whose members are what runs.
    const inside = operations.flatMap(({ inputs: other }) =>
      resource !== undefined && other.resourceId === resource
        ? other.members
        : [],
    );
    const own = [resourceId, resource, members, inside].flat();
    return [
      {
        operation,
        most,
        own: own.filter((id): id is string => typeof id === "string"),
      },
    ];
  });
}

/**
 * What a resource does not let happen: to itself, whoever causes it, and by its own change to anybody. Where others change beside
 * it, what its own change does is found by a rehearsal of that alone, with what it is made of.
 *
 * @param effects of all the operations together
 * @param rehearse finds those of some of them
 */
export async function excessesOf(
  operations: readonly Operation[],
  effects: readonly Effect[],
  rehearse: (operations: readonly Operation[]) => Promise<readonly Effect[]>,
): Promise<Excess[]> {
  const found = new Map<string, Excess>();
  const note = (
    { operation, most }: Gated,
    effects: readonly Effect[],
  ): void => {
    const key = JSON.stringify([most, effects]);
    const ids = found.get(key)?.ids ?? [];
    const id = String(operation.inputs.resourceId);
    found.set(key, { ids: [...ids, id], most, effects });
  };
  const changes = operations.filter(({ verb }) => verb !== "same");
  for (const gated of gatedOf(operations)) {
    const beyond = effects.filter((one) => isBeyond(one, gated.most));
    if (beyond.length === 0) continue;
    const { operation, own } = gated;
    const isSame = operation.verb === "same";
    const needed = isSame ? [] : withWhatItNeeds(operation, changes);
    // Where nothing else changes, all of it is its own doing.
    const isAlone = needed.length === changes.length;
    const mine = effects.filter(({ resource }) => own.includes(resource));
    if (mine.some((one) => isBeyond(one, gated.most))) {
      note(gated, isAlone ? effects : mine);
      continue;
    }
    if (isSame) continue;
    const alone = isAlone ? effects : await rehearse(needed);
    if (alone.some((one) => isBeyond(one, gated.most))) note(gated, alone);
  }
  return [...found.values()];
}

/** A change with those that come before it, and what is replaced by one of them. */
function withWhatItNeeds(
  operation: Operation,
  changes: readonly Operation[],
): Operation[] {
  const urns = new Set([operation.urn]);
  for (const urn of urns)
    for (const one of changes)
      if (one.urn === urn && one.verb !== "delete")
        for (const before of one.after) urns.add(before);
  return changes.filter(({ urn }) => urns.has(urn));
}
