/** Checks a new or changed SystemdResource against the cluster, and previews the change. Nothing is changed. */
import { observeShared, type Observation } from "../../pacemaker/cib/cibReader";
import { findUnit } from "../../pacemaker/systemd/findUnit";
import { ignoreWarning } from "../../common/reporter";
import { previousIfSameObject, withoutReplaced } from "../../engine/lifecycle/replacements";
import type { ChangeRequest } from "../../engine/lifecycle/resourceType";
import { checkUnitTakeover } from "../../engine/changes/changeUnit";
import { withComingGate } from "../../engine/changes/gate";
import { withoutReleasingResources } from "../../engine/changes/handover";
import { planPrimitive } from "../../pacemaker/plan/primitive";
import { warmUpConnections } from "../../engine/preview/warmUp";
import {
  checkCrashReport,
  describeCrashReport,
  involvesCrashReport,
  planCrashReportRemoval,
} from "./crashReport/apply";
import {
  deriveChange,
  desiredPrimitive,
  isSameUnit,
  registrationOf,
  toDeclaredPrimitive,
  registeredUnitOf,
} from "./plan";
import type { Inputs, State } from "./schema";
import { checkServiceTakeover } from "./takeover";
import { assertNoSecondManager } from "../../pacemaker/systemd/managedUnits";
import { holdStoppedCommands } from "../../pacemaker/marks/staged";
import { withLaterGroupMembers } from "../../pacemaker/model/cib";
import { fullUnitName } from "../../pacemaker/model/unit";
import type { ChangeStep } from "../../engine/preview/pendingChange";
import { previewPrimitiveChange } from "../../engine/preview/resourcePreview";
import type { ClusterSession } from "../../engine/session/clusterSession";

export async function preflightUnit({
  session,
  inputs,
  previous,
}: ChangeRequest<Inputs, Inputs | undefined>): Promise<void> {
  if (!previous) warmUpConnections(session);
  const observation = await observeShared(session);
  const { cib, status } = observation;
  const { resourceId, followWrapper } = inputs;
  const previousOfSameObject = previousIfSameObject(inputs, previous);
  const cibWithoutReplaced = withoutReleasingResources(session, withoutReplaced(cib, inputs, previous), inputs);
  await session.service.unit.assertChangeLosesNothing(session, cib, inputs, previousOfSameObject);
  // The create follows at once, so it can use the result of this check.
  const isCreatedNext =
    session.pulumi.engine?.isUpdating() === true && !cib.primitives.has(resourceId) && cibWithoutReplaced === cib;
  // Otherwise the update reports the warnings about an unchanged unit, and those that the preview has shown.
  const isQuiet = !isCreatedNext && ((previous && isSameUnit(inputs, previous)) || session.pulumi.previewWasShown());
  const units = await findUnit(
    session,
    { cib: cibWithoutReplaced, status },
    resourceId,
    inputs.unit,
    followWrapper === true,
    isQuiet ? ignoreWarning : session.reporter.warn,
  );
  if (isCreatedNext) session.journal.checks.recordUnit(resourceId, cib, units);
  await (previous ? session.service.unit.check : session.service.unit.checkPlanned)(
    session,
    status,
    inputs,
    units.unit,
  );
  await checkServiceTakeover(session, cib, inputs, units, !previous);
  await session.service.unit.warnOfChange(session, inputs, previous);
  const wanted = toDeclaredPrimitive(inputs, units.unit, units.declared);
  const { agent, baseline, isOtherUnit } = deriveChange(cibWithoutReplaced, inputs, previousOfSameObject, wanted);
  // The result is discarded: the plan throws if there is a conflict.
  if (!isOtherUnit) planPrimitive(cibWithoutReplaced, wanted, baseline);
  await checkUnitTakeover({ ...withComingGate(session, observation), cib: cibWithoutReplaced }, inputs, units);
  // The create makes this check before it changes anything.
  if (isCreatedNext && !previous) return;
  const crashReport = await checkCrashReport(
    session,
    inputs,
    previousOfSameObject,
    registrationOf(agent, desiredPrimitive(inputs, previousOfSameObject, units), units.unit),
    session.pulumi.previewWasShown() ? ignoreWarning : session.reporter.warn,
  );
  if (!session.pulumi.previewWasShown()) describeCrashReport(crashReport);
}

// Reports what the cluster will do after an update or a replacement of a SystemdResource.

export async function previewUnitChange({
  session,
  inputs,
  previous,
  isReplacement,
}: ChangeRequest<Inputs, State> & { isReplacement: boolean }): Promise<void> {
  await Promise.all([
    previewPrimitiveChange(session, previous.resourceId, isReplacement, (observation) =>
      planPreviewStep(session, observation, inputs, previous),
    ),
    // An error here is reported by the preflight check or by the update.
    previewCrashReport(session, inputs, previous, isReplacement).catch(() => undefined),
  ]);
}

/** Returns the commands that `applyUnit` would run, for the preview. */
async function planPreviewStep(
  session: ClusterSession,
  observation: Observation,
  inputs: Inputs,
  previous: State,
): Promise<ChangeStep> {
  const cib = withoutReleasingResources(session, observation.cib, inputs);
  const { resourceId: id, unit: name, followWrapper } = inputs;
  const registered = registeredUnitOf(previous);
  // An upgrade of the nodes can change what a wrapper leads to.
  const isSame = isSameUnit(inputs, previous) && !(followWrapper === true && registered !== name);
  const resolvedUnit = isSame
    ? registered
    : (await findUnit(session, { ...observation, cib }, id, name, followWrapper === true, ignoreWarning)).unit;
  const wanted = toDeclaredPrimitive(inputs, resolvedUnit, isSameUnit(inputs, previous) ? name : resolvedUnit);
  assertNoSecondManager(cib, id, { unit: resolvedUnit, names: new Set([resolvedUnit, name].map(fullUnitName)) });
  const { baseline, isOtherUnit } = deriveChange(cib, inputs, previous, wanted);
  if (isOtherUnit)
    return {
      commands: withLaterGroupMembers(cib, id).flatMap((member) => holdStoppedCommands(cib, member)),
      afterStop: "restart",
    };
  return { commands: planPrimitive(cib, wanted, baseline) };
}

/**
 * Previews the changes to the `reportCrashes` files that `preflight` does not cover: their removal for a replaced
 * resource, and unfinished work for unchanged inputs.
 */
async function previewCrashReport(
  session: ClusterSession,
  inputs: Inputs,
  previous: State,
  isReplacement: boolean,
): Promise<void> {
  if (!involvesCrashReport(inputs, previous)) return;
  const unit = registeredUnitOf(previous);
  if (isReplacement) describeCrashReport(await planCrashReportRemoval(session, previous, unit));
  else if (isSameUnit(inputs, previous))
    describeCrashReport(await checkCrashReport(session, inputs, previous, { unit, isRegistered: true }, ignoreWarning));
}
