/** How much the resources of a program let themselves be disturbed, whoever does it. */
import {
  disruptions,
  isBeyond,
  type Disruption,
  type Effect,
} from "../effects";
import type { Cib } from "../../model/cib";
import { mostFor, type Excess } from "./error";
import type { ClusterSession } from "../../session/clusterSession";

/** What counts for the others when these are changed. A destroy takes away what has a limit, and asks nobody. */
export function limitsBeside(
  session: ClusterSession,
  changed: readonly string[],
): (readonly [id: string, most: Disruption])[] {
  const all = Object.entries(session.program.limits);
  if (all.length === 0 || session.pulumi.isDestroy()) return [];
  return all.flatMap(([id, declared]) => {
    const most = mostFor(declared)!;
    return changed.includes(id) || most === disruptions.at(-1)
      ? []
      : [[id, most] as const];
  });
}

/**
 * What a change would do to the others beyond their limits.
 *
 * @param gone what the change takes away: what becomes of that is no matter of the group that holds it
 */
export function excessesBeside(
  cib: Cib,
  beside: ReturnType<typeof limitsBeside>,
  effects: readonly Effect[],
  gone: readonly string[],
): Excess[] {
  return beside.flatMap(([id, most]) => {
    const inside = cib.clones.get(id)?.content ?? id;
    const own = [id, inside, ...(cib.groups.get(inside)?.members ?? [])];
    const isDisturbed = effects.some(
      (effect) =>
        own.includes(effect.resource) &&
        !gone.includes(effect.resource) &&
        isBeyond(effect, most),
    );
    return isDisturbed ? [{ ids: [id], most, effects }] : [];
  });
}
