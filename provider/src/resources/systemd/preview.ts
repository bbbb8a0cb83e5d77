/** Reports what the cluster will do after an update or a replacement of a SystemdResource. */
import type { Observation } from "../../pacemaker/cib/cibReader";
import { findUnit } from "../../pacemaker/systemd/findUnit";
import { assertNoSecondManager } from "../../pacemaker/systemd/managedUnits";
import { ignoreWarning } from "../../common/reporter";
import type { ChangeRequest } from "../../engine/lifecycle/resourceType";
import { holdStoppedCommands } from "../../pacemaker/marks/staged";
import { withLaterGroupMembers } from "../../pacemaker/model/cib";
import { fullUnitName } from "../../pacemaker/model/unit";
import { withoutReleasingResources } from "../../engine/changes/handover";
import { planPrimitive } from "../../pacemaker/plan/primitive";
import type { ChangeStep } from "../../engine/preview/pendingChange";
import { previewPrimitiveChange } from "../../engine/preview/resourcePreview";
import type { ClusterSession } from "../../engine/session/clusterSession";
import {
  checkCrashReport,
  describeCrashReport,
  involvesCrashReport,
  planCrashReportRemoval,
} from "./crashReport/apply";
import { deriveChange, isSameUnit, registeredUnitOf, toDeclaredPrimitive } from "./plan";
import type { Inputs, State } from "./schema";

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
