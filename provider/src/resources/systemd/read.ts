/** Reads a SystemdResource from the cluster, for a refresh or an import. */
import { observeShared } from "../../pacemaker/cib/cibReader";
import type { ReadRequest } from "../../engine/lifecycle/resourceType";
import type { Properties } from "../../engine/manifest/inputs";
import type { Primitive } from "../../pacemaker/model/cib";
import { shortUnitName } from "../../pacemaker/model/unit";
import { readMonitorInterval, readTimeouts } from "../../pacemaker/plan/operations";
import { readMetaState } from "../../pacemaker/plan/primitive";
import { importedMemberInputs } from "../primitive/importedInputs";
import { unitOfAgent } from "./plan";
import type { State } from "./schema";
import { readUnitDrift } from "./unitDrift";

export async function readUnit({ session, state, isInputsOnly }: ReadRequest<State>): Promise<State | undefined> {
  const { cib, status } = await observeShared(session);
  const primitive = cib.primitives.get(state.resourceId);
  if (!primitive?.agent.startsWith("systemd:")) return undefined;
  const registeredUnit = unitOfAgent(primitive.agent);
  const serviceOutputs = isInputsOnly ? {} : await session.service.unit.refresh(session, state, status);
  return {
    ...state,
    ...serviceOutputs,
    drift: isInputsOnly ? state.drift : await readUnitDrift(session, status, { ...state, registeredUnit }),
    unit: registeredUnit === state.registeredUnit ? state.unit : registeredUnit,
    registeredUnit,
    monitorInterval: readMonitorInterval(primitive, state.monitorInterval),
    timeouts: readTimeouts(primitive, state.timeouts),
    ...readMetaState(primitive, state),
    activeNode: state.group === undefined ? status.resources.get(state.resourceId)?.nodes[0] : undefined,
  };
}

export function importUnit(primitive: Primitive): Properties | undefined {
  if (!primitive.agent.startsWith("systemd:")) return undefined;
  const unit = shortUnitName(primitive.agent.slice("systemd:".length));
  return { ...importedMemberInputs(primitive), unit };
}
