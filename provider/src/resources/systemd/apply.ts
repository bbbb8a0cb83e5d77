/** Creates and updates a SystemdResource. */
import { connectToAllHosts } from "../../pacemaker/nodes/nodeSet";
import { findUnit } from "../../pacemaker/systemd/findUnit";
import { reserveBatchSlot } from "../../pacemaker/transaction/batchWindow";
import type { BatchSlot } from "../../pacemaker/transaction/plan";
import { transact } from "../../pacemaker/transaction/transact";
import type { Applied, ChangeRequest } from "../../engine/lifecycle/resourceType";
import { isInHotStandbyClone } from "../../pacemaker/model/hotStandby";
import { changeUnit, stopAndDisableUnitHook } from "../../engine/changes/changeUnit";
import { awaitHandover } from "../../engine/changes/handover";
import {
  cleanUpBlocked,
  cleanUpFailedInstances,
  recordAppliedMember,
  prepareMember,
  cleanUpAfterChange,
} from "../../engine/changes/member";
import { checkCrashReport, withCrashReport } from "./crashReport/apply";
import { deriveChange, desiredPrimitive, planUnit, registrationOf, unitOfAgent } from "./plan";
import type { Inputs, State, UnitState } from "./schema";
import { findServiceNode, withoutNode } from "./takeover";

export async function applyUnit(
  request: ChangeRequest<Inputs, State | undefined>,
): Promise<Applied<Partial<UnitState>>> {
  const { session, inputs, previous } = request;
  if (previous && session.connection.membershipId !== undefined)
    await session.service.unit.checkNewNodes(session, inputs);
  const batchSlot = reserveBatchSlot(session);
  try {
    return await registerUnit(request, batchSlot);
  } finally {
    batchSlot.end();
  }
}

/** Creates or updates the primitive in the CIB, after stopping and disabling the unit in systemd on every node. */
async function registerUnit(
  { session, inputs, previous, planMarks }: ChangeRequest<Inputs, State | undefined>,
  batchSlot: BatchSlot,
): Promise<Applied<Partial<UnitState>>> {
  const { resourceId } = inputs;
  // Every node will be queried, so connect to all of them while the CIB is read from the first.
  void connectToAllHosts(session);
  const before = await awaitHandover(session, inputs);
  await session.service.unit.assertChangeLosesNothing(session, before.cib, inputs, previous);
  const units =
    session.journal.checks.takeUnit(resourceId, before.cib) ??
    (await findUnit(session, before, resourceId, inputs.unit, inputs.followWrapper === true, session.reporter.warn));
  await (session.isShadow && !previous ? session.service.unit.checkPlanned : session.service.unit.check)(
    session,
    before.status,
    inputs,
    units.unit,
  );
  const servingNode = await findServiceNode(session, before.cib, inputs, units);
  const wanted = { ...desiredPrimitive(inputs, previous, units), servingNode };
  const unitChange = deriveChange(before.cib, inputs, previous, wanted);
  const { agent, isOtherUnit } = unitChange;
  const plan = planUnit(session, inputs, units, unitChange);
  // Plan once and discard the result, so that a conflict throws before the unit is stopped.
  if (!isOtherUnit) plan(before, new Set());
  if (wanted.agents.includes(agent) && unitOfAgent(agent) !== units.unit)
    session.reporter.warn(
      resourceId,
      `runs ${agent}, which is an empty wrapper: it is reported as running regardless of the state of ${units.unit}. It is left unchanged. ` +
        `Set unit to "${units.unit}" to run that unit instead.`,
    );
  // A unit that goes on running needs the same reload as one that Pacemaker runs already.
  const registration = { ...registrationOf(agent, wanted, units.unit), ...(servingNode && { isRegistered: true }) };
  const crashReport = await checkCrashReport(session, inputs, previous, registration, session.reporter.warn);
  const serviceOutputs = session.service.unit.readOutputs(session, [...units.starters.keys()], units.unit);
  const disableUnitHook = stopAndDisableUnitHook(session, inputs, withoutNode(units, servingNode));
  session.journal.created.recordDisabledUnit(resourceId, disableUnitHook);
  const change = async () => {
    await prepareMember(session, inputs, previous);
    if (isOtherUnit) {
      // `changeUnit` runs its own transactions, which must not wait for the reserved batch slot.
      batchSlot.end();
      // Change one unit per group at a time, because each change stops and restarts the later members.
      await session.queue.locks.run(`units of ${inputs.group ?? resourceId}`, () =>
        changeUnit(session, resourceId, units, plan, disableUnitHook),
      );
    }
    const { cib } = await transact(session, resourceId, plan, {
      announcement: batchSlot,
      preparation: disableUnitHook,
      group: inputs.group,
      makes: resourceId,
      planMarks,
    });
    // The transaction skips the hook if the CIB needs no change, but the unit may still be enabled on a node.
    await disableUnitHook.run();
    await cleanUpAfterChange(session, resourceId, before.status);
    await cleanUpBlocked(session, before.status, [resourceId]);
    if (inputs.requiredBy !== undefined && isInHotStandbyClone(cib, resourceId))
      await cleanUpFailedInstances(session, before.status, [resourceId]);
    return recordAppliedMember(session, cib, inputs);
  };
  const outcome = await withCrashReport(session, crashReport, change);
  await session.service.unit.afterApply(session, inputs, previous, before.cib);
  const { existed, isStaged } = outcome.result;
  const pendingNodes = [...new Set([...units.pendingNodes, ...outcome.pendingNodes])];
  return {
    existed,
    isStaged,
    outputs: {
      ...(await serviceOutputs),
      // Recorded even if the unit fails to start, because the next change needs to know which unit to stop.
      registeredUnit: registration.unit,
      ...(pendingNodes.length > 0 ? { pendingNodes } : {}),
      ...outcome.state,
    },
  };
}
