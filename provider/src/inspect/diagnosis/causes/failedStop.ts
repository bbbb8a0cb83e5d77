/** Diagnoses a systemd unit that Pacemaker could not stop, and that blocks its resource because no node is fenced. */
import { unitOfAgent } from "../../../pacemaker/model/managers";
import type { ClusterStatus } from "../../../pacemaker/model/status";
import { quoteArgv } from "../../../common/quote";
import { commandRemedy, subjectIs, type Diagnostic } from "../diagnostic";

export interface FailedUnitStop {
  readonly id: string;
  readonly node: string;
  readonly unit: string;
  /** The shell command that ends the unit and unblocks the resource. It has to run on `node`. */
  readonly command: string;
}

/** Returns an entry for each node on which the resource is blocked after a failed stop of its unit. */
export function findFailedUnitStops({ resources, failures }: ClusterStatus, id: string): FailedUnitStop[] {
  const resource = resources.get(id);
  const unit = resource?.blocked ? unitOfAgent(resource.agent) : undefined;
  if (!resource || unit === undefined) return [];
  return resource.nodes
    .filter((node) => failures.some((one) => one.resource === id && one.node === node && one.task === "stop"))
    .map((node) => ({ id, node, unit, command: killAndCleanUpCommand(id, node, unit) }));
}

export function killAndCleanUpCommand(id: string, node: string, unit: string): string {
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
