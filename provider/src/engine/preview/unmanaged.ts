/** Finds the effects of a dry run on unmanaged resources, for which the scheduler plans no action. */
import { parseCib } from "../../pacemaker/model/cib";
import { changesAddress } from "../changes/heldAddress";
import { findMaintenanceHold } from "../../inspect/diagnosis/explain";
import type { Effect } from "./effects";
import type { ShadowCluster } from "./shadow/cluster";

/**
 * Returns an effect for each address that changes in the same run that makes it unmanaged. Pacemaker's monitor does not
 * find the new address, and shows the resource as stopped. Resources in maintenance are left out, because no monitor
 * runs for them.
 */
export function unmanagedAddressEffects({ initial, now }: ShadowCluster): Effect[] {
  const { status, text } = now();
  const monitored = [...status.resources.values()].filter(
    ({ id, managed, active }) => !managed && active && !findMaintenanceHold(status, [id]),
  );
  if (monitored.length === 0) return [];
  const [before, after] = [parseCib(initial.text), parseCib(text)];
  return monitored.flatMap(({ id, nodes }): Effect[] => {
    const [old, changed] = [before.primitives.get(id), after.primitives.get(id)];
    return old && changed && changesAddress(old, changed.options)
      ? [{ resource: id, what: "is lost from sight", from: nodes, to: [] }]
      : [];
  });
}
