/** Deletes a SystemdResource. */
import { observeRecent } from "../../pacemaker/cib/cibReader";
import { isBeingReplaced } from "../../engine/lifecycle/replacements";
import type { DeleteRequest } from "../../engine/lifecycle/resourceType";
import { servingNodeOf } from "../../pacemaker/marks/serving";
import { prepareRemoval } from "../../engine/changes/requiredService";
import { deleteDeclaredPrimitive, willMemberReturn } from "../primitive/lifecycle";
import { deleteCrashReport, planCrashReportRemoval } from "./crashReport/apply";
import { registeredUnitOf, toDeclaredPrimitive } from "./plan";
import type { State } from "./schema";
import { findSystemdUnitName } from "../../pacemaker/model/unit";

export async function deleteUnit({ session, state, isRollback }: DeleteRequest<State>): Promise<void> {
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
