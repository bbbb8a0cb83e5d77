/** What a Primitive does in addition if it is the gate of an SmtpStack with `waitForQuorum: false`. */
import { transact } from "../../cluster/transaction/transact";
import { asStrings } from "../../lifecycle/schema";
import { planGateMarks } from "../../marks/gate";
import type { Cib } from "../../model/cib";
import { isGate } from "../../model/gate";
import type { PcsCommand } from "../../pcs/commands";
import type { ClusterSession } from "../../session/clusterSession";

interface Declared {
  readonly resourceId: string;
  readonly agent: string;
  readonly options?: Parameters<typeof asStrings>[0];
}

export const declaresGate = ({ resourceId, agent, options }: Declared): boolean =>
  isGate({ id: resourceId, agent, options: asStrings(options) });

export const planGate = (cib: Cib, inputs: Declared): PcsCommand[] =>
  declaresGate(inputs) ? planGateMarks(cib, inputs.resourceId, true) : [];

/** Runs after the delete. A gate that has stayed in the cluster keeps its marks. */
export async function removeGateMarks(session: ClusterSession, state: Declared): Promise<void> {
  if (!declaresGate(state)) return;
  const id = state.resourceId;
  await transact(session, `delete ${id}`, ({ cib }) => (cib.primitives.has(id) ? [] : planGateMarks(cib, id, false)));
}
