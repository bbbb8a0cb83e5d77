/**
 * The advice to clear the history of a resource. It must not be followed while the resource's unit starts or stops:
 * pacemaker/systemd/settledUnits.ts says why.
 */
import { isPending, type UnsettledUnit } from "../../../pacemaker/model/history";
import { primitivesIn, resourceAndAncestors, type Placement } from "../../../pacemaker/model/placement";
import { fullUnitName } from "../../../pacemaker/model/unit";
import { commandRemedy, inlineRemedy, type Remedy } from "../diagnostic";
import { pcsCommandFor } from "./evidence";
import { killAndCleanUpCommand } from "./failedStop";

/**
 * Returns the remedy that clears the history, or what has to come before it.
 *
 * @param id the resource, or undefined for all resources
 * @param effect as for `commandRemedy`
 */
export function clearHistoryRemedy(
  placement: Placement,
  verb: "cleanup" | "refresh",
  id: string | undefined,
  effect?: string,
): Remedy {
  const unsettled = findUnsettledUnit(placement, verb, id);
  if (!unsettled)
    return commandRemedy(
      id === undefined ? `pcs resource ${verb}` : `${pcsCommandFor(placement, id)} ${verb} ${id}`,
      effect,
    );
  const { resource, node, task, unit } = unsettled;
  return isPending(unsettled)
    ? inlineRemedy(
        [],
        () => `; wait for the ${task} of ${resource} on ${node} to end, because a ${verb} now would stall the cluster`,
      )
    : inlineRemedy(
        [killAndCleanUpCommand(resource, node, fullUnitName(unit))],
        (command) => `; the stop of ${resource} has failed. Run ${command} on ${node}, which loses its unsaved data`,
      );
}

/** pcs clears the whole group or clone. A cleanup leaves the history alone on a node where it has no failure. */
function findUnsettledUnit(
  placement: Placement,
  verb: "cleanup" | "refresh",
  id: string | undefined,
): UnsettledUnit | undefined {
  const cleared =
    id === undefined ? undefined : primitivesIn(placement, resourceAndAncestors(placement, id).at(-1)?.id ?? id);
  return placement.unsettledUnits.find(
    ({ resource, hasFailed }) => (cleared?.includes(resource) ?? true) && (hasFailed || verb === "refresh"),
  );
}
