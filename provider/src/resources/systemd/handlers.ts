/**
 * The SystemdResource resource type: a systemd unit that Pacemaker starts, and that is disabled in systemd on every
 * node.
 */
import { define } from "../../engine/lifecycle/define";
import { systemdUnitTraits } from "../../pacemaker/model/traits";
import { unitPaths } from "../primitive/agentPaths";
import { applyUnit } from "./apply";
import { preflightUnit, previewUnitChange } from "./preflight";
import { normalize, schema, type UnitState, type State, type Inputs } from "./schema";
import { observeRecent, observeShared } from "../../pacemaker/cib/cibReader";
import { isBeingReplaced } from "../../engine/lifecycle/replacements";
import type { DeleteRequest, ReadRequest, Request } from "../../engine/lifecycle/resourceType";
import { servingNodeOf } from "../../pacemaker/marks/serving";
import { prepareRemoval, joinOnceStarted } from "../../engine/changes/requiredService";
import { deleteDeclaredPrimitive, willMemberReturn } from "../primitive/lifecycle";
import { deleteCrashReport, planCrashReportRemoval } from "./crashReport/apply";
import { registeredUnitOf, toDeclaredPrimitive, unitOfAgent } from "./plan";
import { findSystemdUnitName, shortUnitName } from "../../pacemaker/model/unit";
import type { Properties } from "../../engine/manifest/inputs";
import type { Primitive } from "../../pacemaker/model/cib";
import { readMonitorInterval, readTimeouts } from "../../pacemaker/plan/operations";
import { readMetaState } from "../../pacemaker/plan/primitive";
import { importedMemberInputs } from "../primitive/importedInputs";
import { readUnitDrift } from "./unitDrift";
import { waitForMember } from "../../engine/waits/hotStandby";
import { waitForStart } from "../../engine/waits/start";
import { isInHotStandbyClone } from "../../pacemaker/model/hotStandby";

// Waits until a SystemdResource runs.

async function awaitUnitReady({ session, inputs }: Request<Inputs>): Promise<Partial<UnitState>> {
  await joinOnceStarted(session, inputs);
  const { cib } = await observeRecent(session);
  const agent = cib.primitives.get(inputs.resourceId)?.agent ?? "";
  const registeredUnit = unitOfAgent(agent);
  const { resourceId, group = resourceId } = inputs;
  // The resource may still be in its group's hot standby clone, although it no longer declares a group.
  if (inputs.group !== undefined || isInHotStandbyClone(cib, resourceId)) {
    const started = await waitForMember(session, resourceId, group);
    await session.service.address.verifyStarted(session, inputs, started);
    return { registeredUnit };
  }
  const started = await waitForStart(session, resourceId, [resourceId]);
  return { registeredUnit, activeNode: started?.node };
}

// Reads a SystemdResource from the cluster, for a refresh or an import.

async function readUnit({ session, state, isInputsOnly }: ReadRequest<State>): Promise<State | undefined> {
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

function importUnit(primitive: Primitive): Properties | undefined {
  if (!primitive.agent.startsWith("systemd:")) return undefined;
  const unit = shortUnitName(primitive.agent.slice("systemd:".length));
  return { ...importedMemberInputs(primitive), unit };
}

// Deletes a SystemdResource.

async function deleteUnit({ session, state, isRollback }: DeleteRequest<State>): Promise<void> {
  const { resourceId } = state;
  const { cib } = await observeRecent(session);
  const primitive = cib.primitives.get(resourceId);
  const unit = findSystemdUnitName(cib, resourceId) ?? "";
  const keepsRunning = servingNodeOf(cib, resourceId) !== undefined;
  const stopsForGood = (): boolean =>
    primitive !== undefined && !isRollback && !keepsRunning && !isBeingReplaced(session, state);
  if (stopsForGood()) await session.service.unit.assertDeleteLosesNothing(session, state, unit);
  const crashReport = await planCrashReportRemoval(session, state, unit);
  const willReturn = willMemberReturn(session, state, isRollback === true);
  await prepareRemoval(session, state, isBeingReplaced(session, state) || willReturn);
  await deleteDeclaredPrimitive(session, toDeclaredPrimitive(state, registeredUnitOf(state)), willReturn);
  await deleteCrashReport(session, crashReport);
  await session.service.unit.afterDelete(session, resourceId);
  // A rollback restores the unit as systemd ran it before the cluster took it over.
  const undoWarning = isRollback && (await session.journal.created.restoreUnit(resourceId));
  if (undoWarning) session.reporter.warn(resourceId, undoWarning);
  if (stopsForGood()) await session.service.unit.warnOfLeftovers(session, resourceId, unit);
}

export const systemdResource = define<UnitState>()({
  name: "systemdResource",
  schema,
  normalize,
  traits: systemdUnitTraits,
  requiredFiles: ({ unit }) => unitPaths(String(unit)),
  cloneRefusal: ({ unit }) =>
    `is a SystemdResource, which runs its unit on one node, and stops and disables it on the others. ` +
    `Declare a Primitive with agent "systemd:${unit}" instead, and clone that.`,

  // Only the group reports the node of its members. Otherwise every failover would change each member's state.
  placedResources: ({ resourceId, group }) => (group === undefined ? [resourceId] : []),
  isUnfinished: (state) => (state.pendingNodes ?? []).length > 0 || state.drift !== undefined,

  preflight: preflightUnit,
  previewChange: previewUnitChange,
  apply: applyUnit,
  awaitReady: awaitUnitReady,
  read: readUnit,
  importPrimitive: importUnit,
  delete: deleteUnit,
});
