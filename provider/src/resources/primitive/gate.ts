/** What a Primitive does in addition if it is the gate of an SmtpStack with `waitForQuorum: false`. */
import { incomplete } from "../../engine/lifecycle/changedInputs";
import { asStrings } from "../../engine/lifecycle/schema";
import { hasGateMarks, planGateMarks } from "../../pacemaker/marks/gate";
import type { Cib } from "../../pacemaker/model/cib";
import { isGate } from "../../pacemaker/model/gate";
import type { PcsCommand } from "../../pacemaker/pcs/commands";
import type { ClusterSession } from "../../engine/session/clusterSession";

interface Declared {
  readonly resourceId: string;
  readonly agent: string;
  readonly options?: Parameters<typeof asStrings>[0];
}

export const declaresGate = ({ resourceId, agent, options }: Declared): boolean =>
  isGate({ id: resourceId, agent, options: asStrings(options) });

export const planGate = (cib: Cib, inputs: Declared): PcsCommand[] =>
  declaresGate(inputs) ? planGateMarks(cib, inputs.resourceId) : [];

/** No input stands for the marks, so a gate that lacks one is recorded as unfinished. */
export function readGateMarks({ reporter }: ClusterSession, cib: Cib, state: Declared): object {
  if (!declaresGate(state) || hasGateMarks(cib, state.resourceId)) return {};
  reporter.warn(
    state.resourceId,
    `a setting of "waitForQuorum: false" was removed or changed in the cluster. The next "pulumi up" restores it.`,
  );
  return { [incomplete]: true };
}
