/** Hands a systemd unit over to Pacemaker, and changes the unit of an existing systemd resource. */
import { observe, observeRecent, type Observation } from "../../pacemaker/cib/cibReader";
import type { Plan, PreCommitHook } from "../../pacemaker/transaction/plan";
import type { ClusterWriter } from "../../pacemaker/transaction/writer";
import { withLaterGroupMembers, type Cib, type Primitive } from "../../pacemaker/model/cib";
import { releaseHeldStoppedCommands, idsWaitingOnlyFor } from "../../pacemaker/marks/staged";
import { changeAgentType } from "../../pacemaker/pcs/commands";
import { refusedChange } from "../../common/errors";
import {
  formatChangedUnits,
  restoreUnits,
  formatRestoreCommands,
  disableUnit,
  findUnitsRunningOutsideCluster,
  type UnitChange,
} from "../../pacemaker/systemd/disable";
import type { UnitOnNodes } from "../../pacemaker/systemd/findUnit";
import { findOperatorHold } from "../../inspect/diagnosis/explain";
import { explainNoEligibleNode } from "../../inspect/diagnosis/noEligibleNode";
import { validateOnCopy, transact } from "../../pacemaker/transaction/transact";
import { earlyStartNodes, type Member } from "./requiredService";
import { assertStoppable, withStoppedResourcesInError, stopResources } from "./stop";
import type { ClusterSession } from "../session/clusterSession";
import { hasReplaced } from "../../pacemaker/systemd/inspect";

/**
 * Checks whether stopping a unit that runs outside Pacemaker's control would leave the service down, because Pacemaker
 * would not start it afterwards.
 *
 * @returns the reason why Pacemaker would not start an existing resource, or undefined if it would start it or if no
 *   unit has to be stopped
 * @throws PacemakerError (conflict) with the reasons, if the resource is new and Pacemaker would not start it.
 */
export async function checkUnitTakeover(
  observation: Observation,
  { resourceId: id, group }: Member,
  units: UnitOnNodes,
): Promise<string | undefined> {
  const { cib, status } = observation;
  const resourceStatus = status.resources.get(id);
  const isInCib = cib.primitives.has(id);
  const strayUnits = findUnitsRunningOutsideCluster(units, new Set(resourceStatus?.nodes ?? []));
  if (strayUnits.size === 0) return undefined;
  const operatorHold = isInCib && findOperatorHold(status, cib, [id]);
  if (operatorHold) return operatorHold.why;
  const { unit } = units;
  const reasons = await explainNoEligibleNode(observation, { id, unit, group });
  if (reasons.length === 0) return undefined;
  if (isInCib) return reasons[0];
  throw refusedChange(
    `${id}: Pacemaker would not start it in the cluster's current state, so the service would be down: it now runs outside the cluster (` +
      [...strayUnits].map(([name, nodes]) => `${name} on ${nodes.join(", ")}`).join("; ") +
      `) and would be stopped there first.\n${reasons.map((line) => `- ${line}`).join("\n")}\n` +
      `Fix that, or stop the service there yourself, and run this again.`,
  );
}

/**
 * Returns the pre-commit step that gives Pacemaker sole control of a unit. It stops and disables the unit on every
 * node, but does not stop an instance that Pacemaker already runs. Its `undo` restores the units, unless a resource in
 * the CIB manages the unit by then.
 */
export function stopAndDisableUnitHook(session: ClusterSession, service: Member, units: UnitOnNodes): PreCommitHook {
  const { resourceId: id } = service;
  const changedUnits: UnitChange[] = [];
  let running: Promise<void> | undefined;
  const run = async (): Promise<void> => {
    const before = await observeRecent(session);
    const isInCib = before.cib.primitives.has(id);
    // Read the status again for an existing resource. Pacemaker may have moved it, and its instance must not be
    // stopped.
    const current = isInCib ? await observe(session) : before;
    // A required service may be in use already. Where it is to run, Pacemaker's probe finds it running.
    const activeNodes = new Set([
      ...(current.status.resources.get(id)?.nodes ?? []),
      ...earlyStartNodes(session, current, service),
    ]);
    const downReason = await checkUnitTakeover(current, service, units);
    await disableUnit(session, id, units, activeNodes, downReason, changedUnits);
  };
  return {
    run: () => (running ??= run()),
    async undo() {
      if (changedUnits.length === 0) return "";
      const { cib } = await observe(session);
      const manager = findUnitManager(cib, units.unit);
      if (manager)
        return (
          `These units were stopped or disabled, and were not restored because ${manager.id} now manages the service: ${formatChangedUnits(changedUnits)}. ` +
          `To restore them anyway, run ${formatRestoreCommands(changedUnits)}.`
        );
      const failed = await restoreUnits(changedUnits);
      return failed.length === 0
        ? `The units that were stopped or disabled for this change were restored: ${formatChangedUnits(changedUnits)}.`
        : `The units that were stopped or disabled for this change could not be restored on every node. Run ${formatRestoreCommands(failed)}.`;
    },
    describe: () =>
      changedUnits.length === 0
        ? ""
        : `These units were stopped or disabled for this change: ${formatChangedUnits(changedUnits)}. If you no longer want Pacemaker to manage the service, run ${formatRestoreCommands(changedUnits)}.`,
  };
}

/** Returns the primitive that manages the systemd unit, if there is one. */
function findUnitManager(cib: Cib, unit: string): Primitive | undefined {
  return [...cib.primitives.values()].find(({ agent }) => /^systemd:(.+?)(\.service)?$/.exec(agent)?.[1] === unit);
}

/**
 * Changes the unit of a systemd resource in place. Pacemaker stops the resource and the later members of its group, and
 * then starts them in order with the new unit. Resources that were already held stopped for another object stay
 * stopped.
 *
 * @param followUp the caller's next change, which is only validated here, against the CIB with the new unit
 * @param preparation prepares the new unit. Unless that is only renamed, it runs after the old unit has stopped.
 * @throws PacemakerError if a resource does not stop, with a list of the resources left stopped. Also throws if the
 *   change is rejected, in which case the stopped resources are started again with the old unit.
 */
export async function changeUnit(
  session: ClusterWriter,
  id: string,
  units: UnitOnNodes,
  followUp: Plan,
  preparation: PreCommitHook,
): Promise<void> {
  const { unit } = units;
  const description = `${id} to systemd:${unit}`;
  const change: Plan = ({ cib }) => {
    const primitive = cib.primitives.get(id);
    if (!primitive || primitive.agent === `systemd:${unit}`) return [];
    return [changeAgentType(id, "systemd", unit), ...releaseHeldStoppedCommands(idsWaitingOnlyFor(cib, id))];
  };
  // Validate both changes on a copy of the CIB first, so that nothing is stopped for a change that would be rejected.
  await validateOnCopy(session, (observation, createdInBatch) => [
    ...change(observation, createdInBatch),
    ...followUp({ ...observation, cib: withUnit(observation.cib, id, unit) }, createdInBatch),
  ]);
  const { cib: cibBefore } = await observeRecent(session);
  if (isRenamed(cibBefore, id, units)) {
    const restart: Plan = (observation, createdInBatch) => {
      assertStoppable(observation, id, withLaterGroupMembers(observation.cib, id));
      return change(observation, createdInBatch);
    };
    await transact(session, description, restart, { preparation });
    return;
  }
  await withStoppedResourcesInError(session, withLaterGroupMembers(cibBefore, id), async () => {
    await stopResources(session, id, (cib) => withLaterGroupMembers(cib, id), id);
    try {
      await transact(session, description, change, { preparation });
    } catch (error) {
      await transact(session, `start ${id} again`, ({ cib }) =>
        releaseHeldStoppedCommands(idsWaitingOnlyFor(cib, id)),
      ).catch(() => undefined);
      throw error;
    }
  });
}

/**
 * Whether the new unit has replaced the present one on every node, and runs nowhere. Nothing has to be done between the
 * stop and the start then, so Pacemaker can restart the service in one transition.
 */
function isRenamed(cib: Cib, id: string, { starters }: UnitOnNodes): boolean {
  const present = cib.primitives.get(id)?.agent.replace(/^systemd:/, "") ?? "";
  return [...starters.values()].flat().every((unit) => hasReplaced(unit, present) && !unit.isActive);
}

/** Returns a copy of the parsed CIB in which the primitive manages the given unit. */
function withUnit(cib: Cib, id: string, unit: string): Cib {
  const primitive = cib.primitives.get(id);
  if (!primitive) return cib;
  const changed = { ...primitive, agent: `systemd:${unit}` };
  return { ...cib, primitives: new Map(cib.primitives).set(id, changed) };
}
