/**
 * The SystemdResource resource type: a systemd unit that Pacemaker starts, and that is disabled in systemd on every
 * node.
 */
import { z } from "zod";
import { observeRecent, observeShared } from "../../cluster/cibReader";
import type { Observation } from "../../cluster/observation";
import type { Plan, BatchSlot } from "../../cluster/transaction/plan";
import type { Properties } from "../../manifest/inputs";
import {
  cleanUpBlocked,
  cleanUpFailedInstances,
  recordAppliedMember,
  prepareMember,
  cleanUpAfterChange,
} from "../../operations/member";
import { changeUnit, stopAndDisableUnitHook, checkUnitTakeover } from "../../operations/changeUnit";
import { earlyStartCommands, joinOnceStarted, prepareRemoval } from "../../operations/requiredService";
import type { ChangeStep } from "../../preview/pendingChange";
import { warmUpConnections } from "../../preview/warmUp";
import { connectToAllHosts } from "../../cluster/nodes/nodeSet";
import { awaitHandover, withoutReleasingResources } from "../../operations/handover";
import { restorePrimitiveCommands } from "../../operations/marks/restore";
import { ignoreWarning } from "../../common/reporter";
import { waitForStart } from "../../await/start";
import { waitForMember } from "../../await/hotStandby";
import { reserveBatchSlot } from "../../cluster/transaction/batchSlots";
import { transact } from "../../cluster/transaction/transact";
import { assertNoSecondManager } from "../../cluster/systemd/managers";
import { assertPostfixSupportsHotStandby, assertPostfixInstanceExists } from "../../remotePostfix/instance";
import { assertNewNodesCanShareSpool } from "../../remotePostfix/spool";
import { findUnit, type UnitOnNodes } from "../../cluster/systemd/findUnit";
import {
  assertNoMailStranded,
  findSystemdUnitName,
  warnOfMailLeftBehind,
  warnOfStrandedMail,
} from "../../remotePostfix/strandedMail";
import { withLaterGroupMembers } from "../../model/cib";
import { hotStandbyCloneId, isInHotStandbyClone } from "../../model/hotStandby";
import { holdStoppedCommands } from "../../marks/staged";
import type { ClusterStatus } from "../../model/status";
import { fullUnitName, shortUnitName } from "../../model/unit";
import type { SystemdResourceArgs, SystemdResourceOutputs } from "../../sdk/systemdResource";
import { maxDisruptionSchema, memberSchema } from "../commonSchema";
import {
  checkCrashReport,
  deleteCrashReport,
  describeCrashReport,
  involvesCrashReport,
  planCrashReportRemoval,
  withCrashReport,
  type CrashReportState,
  type Registration,
} from "./crashReport";
import { define, inputsOf } from "../../lifecycle/define";
import { previewPrimitiveChange } from "../../preview/resourcePreview";
import {
  asStrings,
  checkOwnId,
  flag,
  id,
  ip,
  standby,
  strandedMail,
  unit,
  withoutColdStandby,
  rejectInput,
} from "../../lifecycle/schema";
import { importedMemberInputs } from "./importedInputs";
import { takeEarlierIntake, warnIfServedNowhere } from "../../await/intake";
import { verifyStarted } from "./verify";
import {
  postfixInstanceOfResource,
  toOptionalQueuesOutput,
  readQueuesOutput,
  readResourceQueues,
  assertUnitChangeStrandsNoMail,
  previewStrandedMail,
} from "./mailQueues";
import { isBeingReplaced, replacedId, previousIfSameObject, withoutReplaced } from "../../lifecycle/replacements";
import { willMemberReturn, deleteDeclaredPrimitive } from "./lifecycle";
import { restoreHotStandbyCommands } from "../group/hotStandby";
import { planPrimitive, adoptedPrimitiveBaseline, readMetaState, type DeclaredPrimitive } from "../../plan/primitive";
import { operationsFromInputs, readMonitorInterval, readTimeouts } from "../../plan/operations";
import { releaseSurplusBans } from "../../plan/requiredServices";
import type { ClusterSession } from "../../session/clusterSession";
import type { Applied, ChangeRequest } from "../../lifecycle/resourceType";
import { withStartBlockers } from "../../operations/marks/startBlockers";
import { systemdUnitTraits } from "../../manifest/traits";
import { recordAcceptedDifferences, recordVerifySync } from "./acceptedDifferences";
import { unitPaths } from "./agentPaths";
import { warnIfNodesDiffer, warnOfPostfixSetup } from "./postfixWarnings";
import { checkServiceTakeover, findServiceNode, withoutNode } from "./takeover";
import { servingNodeOf } from "../../marks/serving";
import { readUnitDrift } from "./unitDrift";

const schema = inputsOf<SystemdResourceArgs>()({
  unit,
  followWrapper: flag.optional(),
  standby,
  requiredBy: id.optional(),
  addresses: z.array(ip).optional(),
  strandedMail: strandedMail.optional(),
  verifySync: flag.optional(),
  reportCrashes: flag.optional(),
  ...maxDisruptionSchema,
  ...memberSchema,
})
  .superRefine(checkOwnId)
  .superRefine(({ resourceId, group, requiredBy }, context) => {
    if (requiredBy !== undefined && (group === undefined || requiredBy === resourceId))
      rejectInput(context, ["requiredBy"], `must name another member of the resource's group`);
  });

type Inputs = z.output<typeof schema>;
type Outputs = Partial<SystemdResourceOutputs> & CrashReportState;

export const systemdResource = define<SystemdResourceOutputs & CrashReportState>()({
  name: "systemdResource",
  schema,
  traits: systemdUnitTraits,
  requiredFiles: ({ unit }) => unitPaths(String(unit)),
  cloneRefusal: ({ unit }) =>
    `is a SystemdResource, which runs its unit on one node, and stops and disables it on the others. ` +
    `Declare a Primitive with agent "systemd:${unit}" instead, and clone that.`,

  importPrimitive(primitive) {
    if (!primitive.agent.startsWith("systemd:")) return undefined;
    const unit = shortUnitName(primitive.agent.slice("systemd:".length));
    return { ...importedMemberInputs(primitive), unit };
  },

  normalize(inputs: Properties): Properties {
    const { unit: name } = inputs;
    const { reportCrashes, ...otherInputs } = inputs;
    return {
      ...withoutColdStandby(reportCrashes === false ? otherInputs : inputs),
      ...(typeof name === "string" ? { unit: name.replace(/(?<=.)\.service$/, "") } : {}),
    };
  },

  async preflight({ session, inputs, previous }) {
    if (!previous) warmUpConnections(session);
    const observation = await observeShared(session);
    const { cib, status } = observation;
    const { resourceId, followWrapper } = inputs;
    const previousOfSameObject = previousIfSameObject(inputs, previous);
    const cibWithoutReplaced = withoutReleasingResources(session, withoutReplaced(cib, inputs, previous), inputs);
    await assertUnitChangeStrandsNoMail(session, cib, inputs, previousOfSameObject);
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
      isQuiet ? ignoreWarning : session.reporter.warnOnce,
    );
    if (isCreatedNext) session.journal.checks.recordUnit(resourceId, cib, units);
    await checkPostfix(session, status, inputs, units.unit);
    await checkServiceTakeover(session, cib, inputs, units);
    // Otherwise `previewWarnings` looks at the nodes, with the inputs in the state.
    if (!previous || postfixInstanceOfResource(previous) !== postfixInstanceOfResource(inputs))
      await warnOfPostfixSetup(session, inputs, !previous);
    else if (previous.verifySync !== true) await warnIfNodesDiffer(session, inputs);
    const wanted = toDeclaredPrimitive(inputs, units.unit, units.declared);
    const agent = cibWithoutReplaced.primitives.get(resourceId)?.agent ?? "";
    const baseline = previousOfSameObject
      ? previousPrimitive(previousOfSameObject, previousOfSameObject.unit)
      : inputs.adopt === "update"
        ? adoptedPrimitiveBaseline
        : undefined;
    if (!baseline || !runsOtherUnit(agent, wanted)) planPrimitive(cibWithoutReplaced, wanted, baseline);
    await checkUnitTakeover({ ...observation, cib: cibWithoutReplaced }, inputs, units);
    // The create makes this check before it changes anything.
    if (isCreatedNext && !previous) return;
    const crashReport = await checkCrashReport(
      session,
      inputs,
      previousOfSameObject,
      registrationOf(agent, desiredPrimitive(inputs, previousOfSameObject, units), units.unit),
      session.pulumi.previewWasShown() ? ignoreWarning : session.reporter.warnOnce,
    );
    if (!session.pulumi.previewWasShown()) describeCrashReport(crashReport);
  },

  async beforeAnyChange({ session, needsCluster, unprovenId }) {
    await takeEarlierIntake(session, needsCluster);
    if (unprovenId !== undefined) session.earlierIntake.recordNotReady(unprovenId);
  },

  async apply(request) {
    const { session, inputs, previous } = request;
    const instance = postfixInstanceOfResource(inputs);
    if (instance !== undefined && previous && session.connection.membershipId !== undefined)
      await assertNewNodesCanShareSpool(session, await observeRecent(session), inputs.resourceId, instance);
    const batchSlot = reserveBatchSlot(session);
    try {
      return await registerUnit(request, batchSlot);
    } finally {
      batchSlot.end();
    }
  },

  async previewChange({ session, inputs, previous, isReplacement }) {
    await Promise.all([
      previewPrimitiveChange(session, previous.resourceId, isReplacement, (observation) =>
        planPreviewStep(session, observation, inputs, previous),
      ),
      // An error here is reported by the preflight check or by the update.
      previewCrashReport(session, inputs, previous, isReplacement).catch(() => undefined),
    ]);
  },

  async previewWarnings({ session, state, mayQueryNodes }) {
    if (postfixInstanceOfResource(state) !== undefined) await warnIfServedNowhere(session, state.resourceId);
    await previewStrandedMail(session, state, mayQueryNodes);
    if (mayQueryNodes) await warnOfPostfixSetup(session, state);
  },

  isUnfinished: (state) => (state.pendingNodes ?? []).length > 0 || state.drift !== undefined,

  async awaitReady({ session, inputs }) {
    await joinOnceStarted(session, inputs);
    const { cib } = await observeRecent(session);
    const agent = cib.primitives.get(inputs.resourceId)?.agent ?? "";
    const registeredUnit = unitOfAgent(agent);
    const { resourceId, group = resourceId } = inputs;
    // The resource may still be in its group's hot standby clone, although it no longer declares a group.
    if (inputs.group !== undefined || isInHotStandbyClone(cib, resourceId)) {
      const started = await waitForMember(session, resourceId, group);
      await verifyStarted(session, inputs, started);
      return { registeredUnit };
    }
    const started = await waitForStart(session, resourceId, [resourceId]);
    return { registeredUnit, activeNode: started?.node };
  },

  // Only the group reports the node of its members. Otherwise every failover would change each member's state.
  placedResources: ({ resourceId, group }) => (group === undefined ? [resourceId] : []),

  async read({ session, state }) {
    const { cib, status } = await observeShared(session);
    const primitive = cib.primitives.get(state.resourceId);
    if (!primitive?.agent.startsWith("systemd:")) return undefined;
    const registeredUnit = unitOfAgent(primitive.agent);
    const queues = await readResourceQueues(session, state, status);
    if (queues) {
      warnOfStrandedMail(session, state.resourceId, queues);
      await warnIfServedNowhere(session, state.resourceId);
    }
    await warnOfPostfixSetup(session, state);
    return {
      ...state,
      ...toOptionalQueuesOutput(queues),
      drift: await readUnitDrift(session, status, { ...state, registeredUnit }),
      unit: registeredUnit === state.registeredUnit ? state.unit : registeredUnit,
      registeredUnit,
      monitorInterval: readMonitorInterval(primitive, state.monitorInterval),
      timeouts: readTimeouts(primitive, state.timeouts),
      ...readMetaState(primitive, state),
      activeNode: state.group === undefined ? status.resources.get(state.resourceId)?.nodes[0] : undefined,
    };
  },

  async delete({ session, state, isRollback }) {
    const { resourceId } = state;
    const { cib } = await observeRecent(session);
    const primitive = cib.primitives.get(resourceId);
    const unit = findSystemdUnitName(cib, resourceId) ?? "";
    const keepsRunning = servingNodeOf(cib, resourceId) !== undefined;
    const skipsMailCheck =
      isRollback ||
      keepsRunning ||
      isBeingReplaced(session, state) ||
      !primitive ||
      session.journal.checks.wasMailQueueChecked(resourceId);
    if (!skipsMailCheck) await assertNoMailStranded(session, resourceId, unit, state.strandedMail);
    const crashReport = await planCrashReportRemoval(session, state, unit);
    const willReturn = willMemberReturn(session, state, isRollback === true);
    await prepareRemoval(session, state, isBeingReplaced(session, state) || willReturn);
    await deleteDeclaredPrimitive(session, toDeclaredPrimitive(state, state.registeredUnit ?? state.unit), willReturn);
    await deleteCrashReport(session, crashReport);
    await recordAcceptedDifferences(session, resourceId, false);
    // A rollback restores the unit as systemd ran it before the cluster took it over.
    const undoWarning = isRollback && (await session.journal.created.restoreUnit(resourceId));
    if (undoWarning) session.reporter.warn(resourceId, undoWarning);
    if (primitive && !isRollback && !keepsRunning && !isBeingReplaced(session, state))
      await warnOfMailLeftBehind(session, resourceId, unit);
  },
});

/** Returns the unit of an agent such as "systemd:postfix". */
function unitOfAgent(agent: string): string {
  return shortUnitName(agent.replace(/^systemd:/, ""));
}

/**
 * Throws if the unit's Postfix instance is missing. For hot standby, it also throws if Postfix cannot run on a node
 * that does not have the addresses.
 */
async function checkPostfix(
  session: ClusterSession,
  status: ClusterStatus,
  { resourceId, standby, addresses = [] }: Inputs,
  unit: string,
): Promise<void> {
  await assertPostfixInstanceExists(session, status, resourceId, unit);
  if (standby === "hot") await assertPostfixSupportsHotStandby(session, status, resourceId, unit, addresses);
}

/** Whether the resource is in the CIB with a different systemd unit, which then has to be changed in place. */
function runsOtherUnit(agent: string, wanted: DeclaredPrimitive): boolean {
  return agent.startsWith("systemd:") && !wanted.agents.includes(agent);
}

/**
 * Converts the inputs to the primitive that they declare.
 *
 * @param registered the unit that Pacemaker should run
 * @param wrapper a wrapper of that unit. It is accepted as the agent too, so that an adopted resource stays unchanged.
 */
function toDeclaredPrimitive(inputs: Inputs, registered: string, wrapper = registered): DeclaredPrimitive {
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
function desiredPrimitive(inputs: Inputs, previous: Inputs | undefined, units: UnitOnNodes): DeclaredPrimitive {
  const keepsWrapper = !previous || previous.followWrapper === inputs.followWrapper;
  return toDeclaredPrimitive(inputs, units.unit, keepsWrapper ? units.declared : units.unit);
}

/**
 * Returns the unit that Pacemaker will run: the unit in the CIB if the declaration accepts it, and otherwise `unit`.
 *
 * @param agent the resource's agent in the CIB, or "" if the resource does not exist
 */
function registrationOf(agent: string, wanted: DeclaredPrimitive, unit: string): Registration {
  const isRegistered = wanted.agents.includes(agent);
  return { unit: isRegistered ? unitOfAgent(agent) : unit, isRegistered };
}

/**
 * Previews the changes to the `reportCrashes` files that `preflight` does not cover: their removal for a replaced
 * resource, and unfinished work for unchanged inputs.
 */
async function previewCrashReport(
  session: ClusterSession,
  inputs: Inputs,
  previous: Inputs & Outputs,
  isReplacement: boolean,
): Promise<void> {
  if (!involvesCrashReport(inputs, previous)) return;
  const unit = previous.registeredUnit ?? previous.unit;
  if (isReplacement) describeCrashReport(await planCrashReportRemoval(session, previous, unit));
  else if (isSameUnit(inputs, previous))
    describeCrashReport(await checkCrashReport(session, inputs, previous, { unit, isRegistered: true }, ignoreWarning));
}

/**
 * Returns the primitive that the previous inputs declared. Any member may still be in a hot standby clone, because its
 * group is updated after it, and a run may have been interrupted in between.
 */
const previousPrimitive = (previous: Inputs, unit: string): DeclaredPrimitive => ({
  ...toDeclaredPrimitive(previous, unit),
  ...(previous.group === undefined ? {} : { clone: hotStandbyCloneId(previous.resourceId) }),
});

/** Creates or updates the primitive in the CIB, after stopping and disabling the unit in systemd on every node. */
async function registerUnit(
  { session, inputs, previous, planMarks }: ChangeRequest<Inputs, (Inputs & Outputs) | undefined>,
  batchSlot: BatchSlot,
): Promise<Applied<Outputs>> {
  const { resourceId } = inputs;
  // Every node will be queried, so connect to all of them while the CIB is read from the first.
  void connectToAllHosts(session);
  const before = await awaitHandover(session, inputs);
  await assertUnitChangeStrandsNoMail(session, before.cib, inputs, previous);
  const units =
    session.journal.checks.takeUnit(resourceId, before.cib) ??
    (await findUnit(
      session,
      before,
      resourceId,
      inputs.unit,
      inputs.followWrapper === true,
      session.reporter.warnOnce,
    ));
  await checkPostfix(session, before.status, inputs, units.unit);
  const servingNode = await findServiceNode(session, before.cib, inputs, units);
  const wanted = { ...desiredPrimitive(inputs, previous, units), servingNode };
  const baseline = previous
    ? previousPrimitive(previous, previous.registeredUnit ?? previous.unit)
    : inputs.adopt === "update"
      ? adoptedPrimitiveBaseline
      : undefined;
  const agent = before.cib.primitives.get(resourceId)?.agent ?? "";
  const isOtherUnit = baseline !== undefined && runsOtherUnit(agent, wanted);
  const plan: Plan = (current, createdInBatch) => {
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
  const crashReport = await checkCrashReport(session, inputs, previous, registration, session.reporter.warnOnce);
  const queues = readQueuesOutput(session, [...units.starters.keys()], units.unit);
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
  await recordVerifySync(session, inputs, previous, before.cib);
  const { existed, isStaged } = outcome.result;
  const pendingNodes = [...new Set([...units.pendingNodes, ...outcome.pendingNodes])];
  return {
    existed,
    isStaged,
    outputs: {
      ...(await queues),
      // Recorded even if the unit fails to start, because the next change needs to know which unit to stop.
      registeredUnit: registration.unit,
      ...(pendingNodes.length > 0 ? { pendingNodes } : {}),
      ...outcome.state,
    },
  };
}

/** Returns the commands that `registerUnit` would run, for the preview. */
async function planPreviewStep(
  session: ClusterSession,
  observation: Observation,
  inputs: Inputs,
  previous: Inputs & Outputs,
): Promise<ChangeStep> {
  const cib = withoutReleasingResources(session, observation.cib, inputs);
  const { resourceId: id, unit: name, followWrapper } = inputs;
  const registered = previous.registeredUnit ?? previous.unit;
  // An upgrade of the nodes can change what a wrapper leads to.
  const isSame = isSameUnit(inputs, previous) && !(followWrapper === true && registered !== name);
  const resolvedUnit = isSame
    ? registered
    : (await findUnit(session, { ...observation, cib }, id, name, followWrapper === true, ignoreWarning)).unit;
  const wanted = toDeclaredPrimitive(inputs, resolvedUnit, isSameUnit(inputs, previous) ? name : resolvedUnit);
  assertNoSecondManager(cib, id, { unit: resolvedUnit, names: new Set([resolvedUnit, name].map(fullUnitName)) });
  if (runsOtherUnit(cib.primitives.get(id)?.agent ?? "", wanted))
    return {
      commands: withLaterGroupMembers(cib, id).flatMap((member) => holdStoppedCommands(cib, member)),
      afterStop: "restart",
    };
  const baseline = previousPrimitive(previous, registered);
  return { commands: planPrimitive(cib, wanted, baseline) };
}

function isSameUnit(inputs: Inputs, previous: Inputs): boolean {
  return inputs.unit === previous.unit && inputs.followWrapper === previous.followWrapper;
}
