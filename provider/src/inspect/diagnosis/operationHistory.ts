/** Looks up the past operations and failures of a resource through indexes, without scanning the whole history. */
import type { ClusterInspection } from "./inspectCluster";
import type { PastOperation } from "../../pacemaker/model/history";
import { indexByResource } from "../../pacemaker/model/lookup";
import type { FailureStatus } from "../../pacemaker/model/status";

/** Returns the recorded operations of the resources, in the order in which they ended. */
export function pastOperationsOf({ cib, history }: ClusterInspection, resources: readonly string[]): PastOperation[] {
  return cib.memo(indexByResource<PastOperation>, history)(resources);
}

/** Returns the failed operations of the resources, in the order in which crm_mon lists them. */
export function listedFailuresOf({ cib, status }: ClusterInspection, resources: readonly string[]): FailureStatus[] {
  return cib.memo(indexByResource<FailureStatus>, status.failures)(resources);
}

/**
 * Returns when the oldest recorded operation on the node ended, in epoch milliseconds, or Infinity if there is none.
 */
export function oldestOperationTime({ cib, history }: ClusterInspection, node: string): number {
  return cib.memo(indexOldestOperationTimes, history).get(node) ?? Infinity;
}

function indexOldestOperationTimes(history: ClusterInspection["history"]): Map<string, number> {
  const oldest = new Map<string, number>();
  for (const { node, ended } of history) oldest.set(node, Math.min(ended, oldest.get(node) ?? Infinity));
  return oldest;
}
