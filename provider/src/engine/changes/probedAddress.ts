/**
 * Pacemaker stops a changed resource with the parameters that it was started with. A node that has only found the resource
 * by a probe, for example after `pcs resource refresh`, does not know these and passes the new ones. The agent would then
 * leave the old address on the interface.
 */
import type { Observation } from "../../pacemaker/cib/cibReader";
import type { Plan } from "../../pacemaker/transaction/plan";
import type { ClusterWriter } from "../../pacemaker/transaction/writer";
import { parseOperationHistory } from "../../pacemaker/model/history";
import { releaseHeldStoppedCommands, idsWaitingOnlyFor } from "../../pacemaker/marks/staged";
import type { DeclaredPrimitive } from "../../pacemaker/plan/primitive";
import { validateOnCopy, transact } from "../../pacemaker/transaction/transact";
import { changesAddress } from "./heldAddress";
import { withStoppedResourcesInError, stopResources } from "./stop";

/**
 * Commits a change to a primitive. If the change alters an address that its node knows only from a probe, the address
 * is stopped first.
 *
 * @param plan the change, which also starts the primitive again
 * @param commit writes the change
 */
export async function withProbedAddressStopped<Result>(
  session: ClusterWriter,
  observation: Observation,
  desired: DeclaredPrimitive,
  plan: Plan,
  commit: () => Promise<Result>,
): Promise<Result> {
  if (!changesProbedAddress(observation, desired)) return commit();
  const { id } = desired;
  // Validate the change on a copy of the CIB first, so that nothing is stopped for a change that pcs would reject.
  await validateOnCopy(session, plan);
  return withStoppedResourcesInError(session, [id], async () => {
    await stopResources(session, id, () => [id], id);
    try {
      return await commit();
    } catch (error) {
      await transact(session, `start ${id} again`, ({ cib }) =>
        releaseHeldStoppedCommands(idsWaitingOnlyFor(cib, id)),
      ).catch(() => undefined);
      throw error;
    }
  });
}

/**
 * Whether the change alters an address that runs on a node whose operation history has a successful probe but no start.
 */
function changesProbedAddress(
  { cib, status, fullXml: whole }: Observation,
  { id, group, options }: DeclaredPrimitive,
): boolean {
  const primitive = cib.primitives.get(id);
  if (!primitive || primitive.group !== group || !changesAddress(primitive, options)) return false;
  // An address that Pacemaker does not manage cannot be stopped.
  const { nodes = [], managed } = status.resources.get(id) ?? {};
  if (!managed) return false;
  const history = parseOperationHistory(whole).filter(
    ({ resource, interval, exitCode }) => resource === id && interval === 0 && exitCode === 0,
  );
  return nodes.some((node) => {
    const tasks = history.filter((operation) => operation.node === node).map(({ task }) => task);
    return tasks.includes("monitor") && !tasks.includes("start");
  });
}
