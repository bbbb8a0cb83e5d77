/** Checks a new or changed SystemdResource against the cluster, without changing anything. */
import { observeShared } from "../../pacemaker/cib/cibReader";
import { findUnit } from "../../pacemaker/systemd/findUnit";
import { ignoreWarning } from "../../common/reporter";
import { previousIfSameObject, withoutReplaced } from "../../engine/lifecycle/replacements";
import type { ChangeRequest } from "../../engine/lifecycle/resourceType";
import { checkUnitTakeover } from "../../engine/changes/changeUnit";
import { withComingGate } from "../../engine/changes/gate";
import { withoutReleasingResources } from "../../engine/changes/handover";
import { planPrimitive } from "../../pacemaker/plan/primitive";
import { warmUpConnections } from "../../engine/preview/warmUp";
import { checkCrashReport, describeCrashReport } from "./crashReport/apply";
import { deriveChange, desiredPrimitive, isSameUnit, registrationOf, toDeclaredPrimitive } from "./plan";
import type { Inputs } from "./schema";
import { checkServiceTakeover } from "./takeover";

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
