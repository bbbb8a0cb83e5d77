/** Diagnoses a systemd unit that Pacemaker could not stop, and advises when the history of a resource may be cleared. */
import { unitOfAgent } from "../../../pacemaker/model/managers";
import type { ClusterStatus } from "../../../pacemaker/model/status";
import { quoteArgv } from "../../../common/quote";
import type { Diagnostic } from "../diagnostic";
import { subjectIs, commandRemedy, inlineRemedy, type Remedy } from "../../../common/finding";
import { isPending, type UnsettledUnit } from "../../../pacemaker/model/history";
import { primitivesIn, resourceAndAncestors, type Placement } from "../../../pacemaker/model/placement";
import { fullUnitName } from "../../../pacemaker/model/unit";
import { pcsCommandFor } from "./evidence";

export interface FailedUnitStop {
  readonly id: string;
  readonly node: string;
  readonly unit: string;
  /** The shell command that ends the unit and unblocks the resource. It has to run on `node`. */
  readonly command: string;
}

/** Returns an entry for each node on which the resource is blocked after a failed stop of its unit, without fencing. */
export function findFailedUnitStops({ resources, failures }: ClusterStatus, id: string): FailedUnitStop[] {
  const resource = resources.get(id);
  const unit = resource?.blocked ? unitOfAgent(resource.agent) : undefined;
  if (!resource || unit === undefined) return [];
  return resource.nodes
    .filter((node) => failures.some((one) => one.resource === id && one.node === node && one.task === "stop"))
    .map((node) => ({ id, node, unit, command: killAndCleanUpCommand(id, node, unit) }));
}

function killAndCleanUpCommand(id: string, node: string, unit: string): string {
  const quoted = quoteArgv([unit]);
  // "stop" waits until the unit has ended. The probe of a unit that is still stopping gets no result for minutes.
  // "kill" fails if the unit has ended already, so the commands are not joined by "&&".
  return `systemctl kill --signal=KILL ${quoted}; systemctl stop ${quoted}; pcs resource cleanup ${id} node=${node}`;
}

export function failedStopDiagnostic({ id, node, command }: FailedUnitStop): Diagnostic {
  return {
    code: "failed-stop",
    nodes: [node],
    ...subjectIs(
      id,
      `blocked until its unit has ended and the failure is cleared. Kill the unit on ${node}, which loses its unsaved data`,
    ),
    remedy: commandRemedy(command, "there"),
  };
}

/**
 * Returns the remedy that clears the history, or what has to come before it. The history must not be cleared while the
 * resource's unit starts or stops: pacemaker/systemd/settledUnits.ts says why.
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
