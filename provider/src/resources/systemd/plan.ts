/** Derives from the inputs of a SystemdResource what changes in the CIB. Nothing here asks a node. */
import type { UnitOnNodes } from "../../pacemaker/systemd/findUnit";
import { assertNoSecondManager } from "../../pacemaker/systemd/managedUnits";
import type { Plan } from "../../pacemaker/transaction/plan";
import { replacedId } from "../../engine/lifecycle/replacements";
import { asStrings } from "../../engine/lifecycle/schema";
import type { Cib } from "../../pacemaker/model/cib";
import { hotStandbyCloneId } from "../../pacemaker/model/hotStandby";
import { shortUnitName } from "../../pacemaker/model/unit";
import { restorePrimitiveCommands } from "../../engine/changes/marks/restore";
import { withStartBlockers } from "../../engine/changes/marks/startBlockers";
import { earlyStartCommands } from "../../engine/changes/requiredService";
import { operationsFromInputs } from "../../pacemaker/plan/operations";
import {
  adoptedPrimitiveBaseline,
  planPrimitive,
  type DeclaredPrimitive,
  type PreviousPrimitive,
} from "../../pacemaker/plan/primitive";
import { releaseSurplusBans } from "../../pacemaker/plan/requiredServices";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { restoreHotStandbyCommands } from "../group/hotStandby";
import type { Registration } from "./crashReport/apply";
import type { Inputs, State } from "./schema";

/** How the declared primitive relates to the one in the CIB. The check, the preview and the update all start from it. */
export interface UnitChange {
  /** The resource's agent in the CIB, or "" if the resource does not exist. */
  readonly agent: string;
  readonly wanted: DeclaredPrimitive;
  /** The previous declaration. It is undefined for a new resource, unless that may update an existing primitive. */
  readonly baseline: PreviousPrimitive | undefined;
  /** Whether the resource is in the CIB with a different systemd unit, which then has to be changed in place. */
  readonly isOtherUnit: boolean;
}

/** @param previous undefined if the resource is new or is being replaced */
export function deriveChange(
  cib: Cib,
  inputs: Inputs,
  previous: State | undefined,
  wanted: DeclaredPrimitive,
): UnitChange {
  const agent = cib.primitives.get(inputs.resourceId)?.agent ?? "";
  const baseline = baselineOf(inputs, previous);
  const isOtherUnit = baseline !== undefined && agent.startsWith("systemd:") && !wanted.agents.includes(agent);
  return { agent, wanted, baseline, isOtherUnit };
}

/** Plans the transaction that creates or updates the primitive. */
export function planUnit(
  session: ClusterSession,
  inputs: Inputs,
  units: UnitOnNodes,
  { wanted, baseline }: UnitChange,
): Plan {
  const { resourceId } = inputs;
  return (current, createdInBatch) => {
    const { cib } = current;
    assertNoSecondManager(cib, resourceId, units);
    return [
      ...planPrimitive(cib, withStartBlockers(session, cib, inputs, wanted, createdInBatch), baseline),
      ...restorePrimitiveCommands(session, cib, inputs, createdInBatch, replacedId(session, inputs)),
      ...restoreHotStandbyCommands(session, cib, inputs, createdInBatch),
      // The program may have taken back a change to cold standby that was interrupted. Its group then has no update.
      ...(inputs.standby === "hot" ? releaseSurplusBans(cib, [resourceId]) : []),
      ...earlyStartCommands(session, current, inputs),
    ];
  };
}

/**
 * Converts the inputs to the primitive that they declare.
 *
 * @param registered the unit that Pacemaker should run
 * @param wrapper a wrapper of that unit. It is accepted as the agent too, so that an adopted resource stays unchanged.
 */
export function toDeclaredPrimitive(inputs: Inputs, registered: string, wrapper = registered): DeclaredPrimitive {
  return {
    id: inputs.resourceId,
    agents: [...new Set([registered, wrapper])].flatMap((unit) => [`systemd:${unit}`, `systemd:${unit}.service`]),
    options: {},
    operations: operationsFromInputs(inputs.monitorInterval, inputs.timeouts),
    meta: asStrings(inputs.meta),
    ...(inputs.group === undefined ? {} : { group: inputs.group }),
    // A required service joins its group in the mode that the CIB has, which the same run may be about to change.
    ...(inputs.standby === "hot" || inputs.requiredBy !== undefined
      ? { clone: hotStandbyCloneId(inputs.resourceId) }
      : {}),
  };
}

/**
 * Returns the primitive to write. A resource that was adopted with a wrapper unit keeps it until `followWrapper`
 * changes.
 */
export function desiredPrimitive(inputs: Inputs, previous: Inputs | undefined, units: UnitOnNodes): DeclaredPrimitive {
  const keepsWrapper = !previous || previous.followWrapper === inputs.followWrapper;
  return toDeclaredPrimitive(inputs, units.unit, keepsWrapper ? units.declared : units.unit);
}

/**
 * Returns the unit that Pacemaker will run: the unit in the CIB if the declaration accepts it, and otherwise `unit`.
 *
 * @param agent the resource's agent in the CIB, or "" if the resource does not exist
 */
export function registrationOf(agent: string, wanted: DeclaredPrimitive, unit: string): Registration {
  const isRegistered = wanted.agents.includes(agent);
  return { unit: isRegistered ? unitOfAgent(agent) : unit, isRegistered };
}

function baselineOf(inputs: Inputs, previous: State | undefined): PreviousPrimitive | undefined {
  if (!previous) return inputs.adopt === "update" ? adoptedPrimitiveBaseline : undefined;
  return {
    ...toDeclaredPrimitive(previous, registeredUnitOf(previous)),
    // A group member may still be inside its hot standby clone, even if the program now declares cold standby. The group
    // removes that clone in a later step, which an interrupted `pulumi up` may not have reached.
    ...(previous.group === undefined ? {} : { clone: hotStandbyCloneId(previous.resourceId) }),
  };
}

/** Returns the unit that Pacemaker runs according to the state. */
export function registeredUnitOf(state: State): string {
  return state.registeredUnit ?? state.unit;
}

/** Returns the unit of an agent such as "systemd:postfix". */
export function unitOfAgent(agent: string): string {
  return shortUnitName(agent.replace(/^systemd:/, ""));
}

export function isSameUnit(inputs: Inputs, previous: Inputs): boolean {
  return inputs.unit === previous.unit && inputs.followWrapper === previous.followWrapper;
}
