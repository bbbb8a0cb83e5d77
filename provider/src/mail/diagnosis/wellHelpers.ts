/** Finds the package's own agents that need no attention, so that a report can give them one line together. */
import { isPackageAgent } from "../../pacemaker/model/healthCheck";
import { usableNodes } from "../../inspect/diagnosis/causes/evidence";
import type { Diagnostic } from "../../inspect/diagnosis/diagnostic";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import { isRunningCorrectly, onlineLocationsOf } from "../../inspect/diagnosis/locations";

/** Returns the ids of the agents that run wherever they should, and that no remark is about. */
export function findWellHelpers(inspection: ClusterInspection, remarks: readonly Diagnostic[]): string[] {
  const ready = usableNodes(inspection.evidence);
  return [...inspection.cib.primitives.values()]
    .filter((primitive) => isPackageAgent(primitive) && isRunningCorrectly(inspection, primitive.id))
    .filter(({ id, parent }) => !parent || ready.every((node) => onlineLocationsOf(inspection, id).includes(node)))
    .filter(({ id, parent }) => !remarks.some(({ subject }) => subject === id || subject === parent?.id))
    .map(({ id }) => id);
}
