import { clusterOf } from "../cluster/nodes/nodeSet";
import { checkWaitsForOperator } from "../cluster/await/operatorHold";
import { runsTogether } from "../cluster/await/start";
import type { CommonInputs, Kind } from "./handlers";

type Settling = Pick<
  Kind<CommonInputs, object>,
  "settle" | "placed" | "isOutside"
>;

/** A kind's `settle`, in which a failed check of an address, a port or a dialogue is a warning while the change waits. */
export function settleUnlessHeld(kind: Settling): Settling["settle"] {
  if (kind.isOutside) return kind.settle;
  return async (inputs) => {
    try {
      return await kind.settle(inputs);
    } catch (error) {
      const { connection, resourceId } = inputs;
      const { members = [resourceId] } = inputs as { members?: string[] };
      const cluster = clusterOf(connection);
      const status = await checkWaitsForOperator(
        cluster,
        resourceId,
        members,
        error,
      );
      if (!status) throw error;
      const activeNode = runsTogether(status, kind.placed(inputs));
      return activeNode === undefined ? {} : { activeNode };
    }
  };
}
