/** The past operations and failures of single resources, without a scan of those of the whole cluster. */
import type { Situation } from "./inspectCluster";
import type { PastOperation } from "../model/history";
import { indexByResource } from "../model/lookup";
import type { FailureStatus } from "../model/status";

/** In the order in which they ended. */
export function pastOperationsOf(
  { cib, history }: Situation,
  resources: readonly string[],
): PastOperation[] {
  return cib.memo(indexByResource<PastOperation>, history)(resources);
}

/** In the order in which crm_mon lists them. */
export function listedFailuresOf(
  { cib, status }: Situation,
  resources: readonly string[],
): FailureStatus[] {
  return cib.memo(indexByResource<FailureStatus>, status.failures)(resources);
}

/** When the oldest operation that the node remembers ended, in milliseconds since the epoch; Infinity if there is none. */
export function firstOperationOn(
  { cib, history }: Situation,
  node: string,
): number {
  return cib.memo(firstOperations, history).get(node) ?? Infinity;
}

function firstOperations(history: Situation["history"]): Map<string, number> {
  const first = new Map<string, number>();
  for (const { node, ended } of history)
    first.set(node, Math.min(ended, first.get(node) ?? Infinity));
  return first;
}
