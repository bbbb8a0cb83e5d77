/** Which of the changes that are at hand travel in one transaction, and what each of them does there. */
import type { Cib } from "../../model/cib";
import type { PcsCommand } from "../../pcs/commands";
import { noteMade } from "./replay";
import { confirm, refuse, type Change } from "./changes";
import type { Observation } from "../cibReader";
import type { ClusterSession } from "../../session/clusterSession";

export interface Planned {
  readonly change: Change;
  readonly commands: readonly PcsCommand[];
}

/** Has a change wait until what it needs is made by another one: it travels with that one. */
export function holdBack(change: Change): void {
  change.session.transactions.blocked.add(change);
}

/** The changes that wait for what they need. */
export function heldBack(session: ClusterSession): Change[] {
  return [...session.transactions.blocked];
}

/** Whether it waits, and is no part of a transaction. */
export function isHeldBack(change: Change): boolean {
  return change.session.transactions.blocked.has(change);
}

/** @returns whether it was waiting */
export function letGo(change: Change): boolean {
  return change.session.transactions.blocked.delete(change);
}

/**
 * The commands of the changes, in the order in which they must be given. A change that needs what is neither there nor made by
 * one of these is held back; one that has nothing to do, or is refused, has its answer.
 */
export function planTogether(
  changes: readonly Change[],
  observation: Observation,
): Planned[] {
  const open = new Set(changes);
  for (;;) {
    const able = ableAmong([...open], observation.cib);
    const coming = new Set(able.flatMap(({ makes }) => makes ?? []));
    const planned = able.flatMap((change) => plan(change, observation, coming));
    const withCommands = new Set(planned.map(({ change }) => change));
    const answered = able.filter((change) => !withCommands.has(change));
    for (const change of answered) {
      open.delete(change);
      letGo(change);
    }
    const isLess = answered.some(
      ({ makes }) => makes !== undefined && !observation.cib.ids.has(makes),
    );
    // What counted on one that is refused is not to be made with it.
    if (isLess) continue;
    for (const change of open) holdBack(change);
    for (const { change } of planned) letGo(change);
    return planned;
  }
}

/** Those that need nothing but what is there, or what comes with those before them. */
function ableAmong(changes: readonly Change[], cib: Cib): Change[] {
  const needs = new Map(
    changes.map((change) => [
      change,
      change.isDue ? [] : (change.needs?.(cib) ?? []),
    ]),
  );
  const able = new Set<Change>();
  const made = new Set<string>();
  for (;;) {
    const more = changes.filter(
      (change) =>
        !able.has(change) && needs.get(change)!.every((id) => made.has(id)),
    );
    if (more.length === 0) return [...able];
    for (const change of more) {
      able.add(change);
      if (change.makes !== undefined) made.add(change.makes);
    }
  }
}

/** The commands of one change; it has its answer already where there are none, or where it is refused. */
function plan(
  change: Change,
  observation: Observation,
  coming: ReadonlySet<string>,
): Planned[] {
  try {
    const commands = change.plan(observation, coming);
    // Where it was sent without an answer, and nothing is left to do, it had arrived.
    const { sentAfter: before = observation } = change;
    // What was sent may still arrive.
    if (commands.length > 0) return [{ change, commands }];
    delete change.sentAfter;
    if (before !== observation) noteMade(change, before.cib);
    confirm(change, before);
  } catch (error) {
    void refuse(change, error);
  }
  return [];
}

/** The change that a command of the batch belongs to. */
export function ownerOf(planned: readonly Planned[], command: number): Change {
  let end = 0;
  for (const { change, commands } of planned) {
    end += commands.length;
    if (command < end) return change;
  }
  throw new Error(`there is no command ${command} in the batch`);
}
