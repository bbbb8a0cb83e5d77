import { parseCib } from "../model/cib";
import { changesAddress } from "../operations/heldAddress";
import { findMaintenanceHold } from "../diagnosis/explain";
import type { Effect } from "./effects";
import type { Paper } from "./shadow/cluster";

/**
 * The addresses that change in the same run that makes them unmanaged. Pacemaker's monitor does not find the new address, and
 * shows the resource as stopped. In maintenance, no monitor runs.
 */
export function lostFromSight({ first, now }: Paper): Effect[] {
  const { status, text } = now();
  const monitored = [...status.resources.values()].filter(
    ({ id, managed, active }) =>
      !managed && active && !findMaintenanceHold(status, [id]),
  );
  if (monitored.length === 0) return [];
  const [before, after] = [parseCib(first.text), parseCib(text)];
  return monitored.flatMap(({ id, nodes }): Effect[] => {
    const [old, changed] = [
      before.primitives.get(id),
      after.primitives.get(id),
    ];
    return old && changed && changesAddress(old, changed.options)
      ? [{ resource: id, what: "is lost from sight", from: nodes, to: [] }]
      : [];
  });
}
