import { z } from "zod";
import {
  type Observation,
  observeRecent,
  observeShared,
} from "../../cluster/cibReader";
import {
  freeLeftAlone,
  madeMember,
  prepareMember,
  tryAgain,
} from "../../operations/member";
import { changeUnit, unitOff, whyDown } from "../../operations/changeUnit";
import type { Step } from "../../preview/changePreview";
import { reachEach } from "../../cluster/nodes/nodeSet";
import { awaitHandover, withoutLeaving } from "../../operations/handover";
import { returnToPlace } from "../../operations/restore";
import { ignoreWarning } from "../../common/reporter";
import { startedOn } from "../../cluster/await/start";
import { memberSettles } from "../../cluster/await/hotStandby";
import {
  announce,
  type Announcement,
} from "../../cluster/transaction/batchSlots";
import type { Plan } from "../../cluster/transaction/changes";
import { transact } from "../../cluster/transaction/transact";
import { refuseSecondManager } from "../../cluster/systemd/managers";
import {
  checkStandsHot,
  refuseMissingInstance,
} from "../../postfix/remote/instance";
import { warnOfDifferences } from "../../postfix/remote/configDifferences";
import { findUnit, type UnitOnNodes } from "../../cluster/systemd/findUnit";
import {
  refuseToStrand,
  unitIn,
  warnOfLeft,
  warnOfStranded,
} from "../../postfix/remote/strandedMail";
import { withLaterGroupMembers } from "../../model/cib";
import { hotStandbyCloneId } from "../../model/hotStandby";
import { holdStoppedCommands } from "../../model/staging";
import type { ClusterStatus } from "../../model/status";
import { defaultPostfixInstance } from "../../postfix/instance";
import { fullUnitName, shortUnitName } from "../../model/unit";
import type {
  SystemdResourceArgs,
  SystemdResourceOutputs,
} from "../../sdk/systemdResource";
import { gateSchema, memberSchema } from "../../lifecycle/commonSchema";
import {
  checkCrashReport,
  deleteCrashReport,
  describeCrashReport,
  involvesCrashReport,
  planCrashReportRemoval,
  readCrashReport,
  withCrashReport,
  type CrashReportState,
  type Registration,
} from "./crashReport";
import { define, inputsOf } from "../../lifecycle/define";
import { foretellPrimitive } from "../../preview/resourcePreview";
import {
  asStrings,
  checkOwnId,
  flag,
  ip,
  standby,
  strandedMail,
  unit,
  withoutCold,
} from "../../lifecycle/schema";
import { verifyStarted } from "./verify";
import {
  instanceIn,
  outputOf,
  queuesOn,
  queuesSeen,
  refuseToStrandByUnit,
  remindOfMail,
} from "./mailQueues";
import {
  isMadeAnew,
  replacedId,
  sameObject,
  withoutReplaced,
} from "../../lifecycle/replacements";
import { isBackSoon, removeDeclared } from "./lifecycle";
import { returnToStandby } from "../group/hotStandby";
import {
  planPrimitive,
  readAttributes,
  adoptedPrimitiveBaseline,
  incompleteIfInterrupted,
  incompleteIfHeldStopped,
  type DeclaredPrimitive,
} from "../../plan/primitive";
import {
  operationsFromInputs,
  readMonitorInterval,
  readTimeouts,
} from "../../plan/operations";
import type { ClusterSession } from "../../session/clusterSession";
import type { Applied, Properties } from "../../lifecycle/resourceType";
import { withAwaited } from "../../operations/startBlockers";
import { systemdUnitTraits } from "../../manifest/traits";
import { unitPaths } from "./agentPaths";

const schema = inputsOf<SystemdResourceArgs>()({
  unit,
  followWrapper: flag.optional(),
  standby,
  addresses: z.array(ip).optional(),
  strandedMail: strandedMail.optional(),
  verifySync: flag.optional(),
  reportCrashes: flag.optional(),
  ...gateSchema,
  ...memberSchema,
}).superRefine(checkOwnId);

type Inputs = z.output<typeof schema>;
type Outputs = Partial<SystemdResourceOutputs> & CrashReportState;

export const systemdResource = define<
  SystemdResourceOutputs & CrashReportState
>()({
  name: "systemdResource",
  schema,
  traits: systemdUnitTraits,
  requiredFiles: ({ unit }) => unitPaths(String(unit)),
  cloneRefusal: ({ unit }) =>
    `is a SystemdResource, which runs its unit on one node, and stops and disables it on the others. ` +
    `Declare a Primitive with agent "systemd:${unit}" instead, and clone that.`,

  normalize(inputs: Properties): Properties {
    const { unit: name } = inputs;
    const { reportCrashes, ...others } = inputs;
    return {
      ...withoutCold(reportCrashes === false ? others : inputs),
      ...(typeof name === "string"
        ? { unit: name.replace(/(?<=.)\.service$/, "") }
        : {}),
    };
  },

  async preflight({ session, inputs, previous }) {
    const observation = await observeShared(session);
    const { cib, status } = observation;
    const { resourceId, followWrapper } = inputs;
    const known = sameObject(inputs, previous);
    const others = withoutLeaving(
      session,
      withoutReplaced(cib, inputs, previous),
      inputs,
    );
    await refuseToStrandByUnit(session, cib, inputs, known);
    const units = await findUnit(
      session,
      { cib: others, status },
      resourceId,
      inputs.unit,
      followWrapper === true,
      // Of a unit that stays, the change tells.
      (previous && isSameUnit(inputs, previous)) ||
        session.pulumi.previewWasShown()
        ? ignoreWarning
        : session.reporter.warnOnce,
    );
    await checkPostfix(session, status, inputs, units.unit);
    // Of what is in the state, preview reminds.
    if (!previous) await compareNodes(session, inputs);
    const wanted = declared(inputs, units.unit, units.declared);
    const agent = others.primitives.get(resourceId)?.agent ?? "";
    const last = known
      ? lastDeclared(known, known.unit)
      : inputs.adopt === "update"
        ? adoptedPrimitiveBaseline
        : undefined;
    if (!last || !runsOtherUnit(agent, wanted))
      planPrimitive(others, wanted, last);
    await whyDown({ ...observation, cib: others }, inputs, units);
    const crashReport = await checkCrashReport(
      session,
      inputs,
      known,
      registrationOf(agent, declaredAfter(inputs, known, units), units.unit),
      session.pulumi.previewWasShown()
        ? ignoreWarning
        : session.reporter.warnOnce,
    );
    if (!session.pulumi.previewWasShown()) describeCrashReport(crashReport);
  },

  async apply({ session, inputs, previous }) {
    const announcement = announce(session);
    try {
      return await register(session, inputs, previous, announcement);
    } finally {
      announcement.end();
    }
  },

  async previewChange({ session, inputs, previous, isReplacement }) {
    await Promise.all([
      foretellPrimitive(
        session,
        previous.resourceId,
        isReplacement,
        (observation) => foresee(session, observation, inputs, previous),
      ),
      // The check, or the change itself, reports an error.
      previewCrashReport(session, inputs, previous, isReplacement).catch(
        () => undefined,
      ),
    ]);
  },

  async previewWarnings({ session, state, mayQueryNodes: mayAsk }) {
    await remindOfMail(session, state, mayAsk);
    if (mayAsk) await compareNodes(session, state);
  },

  isUnfinished: (state) =>
    (state.pendingNodes ?? []).length > 0 || state.drift !== undefined,

  async awaitReady({ session, inputs }) {
    const { cib } = await observeRecent(session);
    const agent = cib.primitives.get(inputs.resourceId)?.agent ?? "";
    const registeredUnit = unitOf(agent);
    const { resourceId, group = resourceId } = inputs;
    // Its group may still have it stand by hot, though it is declared to be in none any more.
    const isHot =
      cib.primitives.get(resourceId)?.parent?.id ===
      hotStandbyCloneId(resourceId);
    if (inputs.group !== undefined || isHot) {
      const started = await memberSettles(session, resourceId, group);
      await verifyStarted(session, inputs, started);
      return { registeredUnit };
    }
    const started = await startedOn(session, resourceId, [resourceId]);
    return { registeredUnit, activeNode: started?.node };
  },

  // A member's node is told by its group alone: it changes with every failover.
  placedResources: ({ resourceId, group }) =>
    group === undefined ? [resourceId] : [],

  async read({ session, state }) {
    const { cib, status } = await observeShared(session);
    const found = cib.primitives.get(state.resourceId);
    if (!found?.agent.startsWith("systemd:")) return undefined;
    const registeredUnit = unitOf(found.agent);
    const queues = await queuesSeen(session, state, status);
    if (queues) warnOfStranded(session, state.resourceId, queues);
    await compareNodes(session, state);
    return {
      ...state,
      ...outputOf(queues),
      ...(await readCrashReport(session, { ...state, registeredUnit })),
      unit:
        registeredUnit === state.registeredUnit ? state.unit : registeredUnit,
      registeredUnit,
      monitorInterval: readMonitorInterval(found, state.monitorInterval),
      timeouts: readTimeouts(found, state.timeouts),
      meta: readAttributes(found.meta, state.meta),
      ...incompleteIfInterrupted(found),
      ...incompleteIfHeldStopped(found, state.group),
      activeNode:
        state.group === undefined
          ? status.resources.get(state.resourceId)?.nodes[0]
          : undefined,
    };
  },

  async delete({ session, state, isRollback: undoes }) {
    const { resourceId } = state;
    const { cib } = await observeRecent(session);
    const found = cib.primitives.get(resourceId);
    const unit = unitIn(cib, resourceId) ?? "";
    const isLooked =
      undoes ||
      isMadeAnew(session, state) ||
      !found ||
      session.journal.checks.mailQueuesChecked.has(resourceId);
    if (!isLooked)
      await refuseToStrand(session, resourceId, unit, state.strandedMail);
    const crashReport = await planCrashReportRemoval(session, state, unit);
    await removeDeclared(
      session,
      declared(state, state.registeredUnit ?? state.unit),
      isBackSoon(session, state, undoes === true),
    );
    await deleteCrashReport(session, crashReport);
    // What ran by itself before it was the cluster's does so again.
    const said =
      undoes && (await session.journal.disabledUnits.get(resourceId)?.undo());
    if (said) session.reporter.warn(resourceId, said);
    if (found && !undoes && !isMadeAnew(session, state))
      await warnOfLeft(session, resourceId, unit);
  },
});

/** Tells where the nodes' Postfix differ, where that is to be looked at. Who cannot be asked is told elsewhere. */
async function compareNodes(
  session: ClusterSession,
  inputs: Inputs & Outputs,
): Promise<void> {
  const { connection, resourceId, verifySync } = inputs;
  if (verifySync !== true) return;
  const instance = instanceIn(inputs) ?? defaultPostfixInstance;
  const seen = await observeShared(session).catch(() => undefined);
  if (seen) await warnOfDifferences(session, seen.status, resourceId, instance);
}

/** The unit of an agent such as "systemd:postfix". */
function unitOf(agent: string): string {
  return shortUnitName(agent.replace(/^systemd:/, ""));
}

/** Whether that Postfix is there; and where it stands by hot, whether it can run where the addresses are not. */
async function checkPostfix(
  session: ClusterSession,
  status: ClusterStatus,
  { resourceId, standby, addresses = [] }: Inputs,
  unit: string,
): Promise<void> {
  await refuseMissingInstance(session, status, resourceId, unit);
  if (standby === "hot")
    await checkStandsHot(session, status, resourceId, unit, addresses);
}

/** Whether the unit is to be changed where the resource stands. */
function runsOtherUnit(agent: string, wanted: DeclaredPrimitive): boolean {
  return agent.startsWith("systemd:") && !wanted.agents.includes(agent);
}

/** @param wrapper serves as well as the unit to register, where it is given: what was taken over stays as it is */
function declared(
  inputs: Inputs,
  registered: string,
  wrapper = registered,
): DeclaredPrimitive {
  return {
    id: inputs.resourceId,
    agents: [...new Set([registered, wrapper])].flatMap((unit) => [
      `systemd:${unit}`,
      `systemd:${unit}.service`,
    ]),
    options: {},
    operations: operationsFromInputs(inputs.monitorInterval, inputs.timeouts),
    meta: asStrings(inputs.meta),
    ...(inputs.group === undefined ? {} : { group: inputs.group }),
    ...(inputs.standby === "hot"
      ? { clone: hotStandbyCloneId(inputs.resourceId) }
      : {}),
  };
}

/** What was taken over stays as it is, until the program says otherwise. */
function declaredAfter(
  inputs: Inputs,
  previous: Inputs | undefined,
  units: UnitOnNodes,
): DeclaredPrimitive {
  const keepsWrapper =
    !previous || previous.followWrapper === inputs.followWrapper;
  return declared(
    inputs,
    units.unit,
    keepsWrapper ? units.declared : units.unit,
  );
}

/** @param agent the resource's agent in the CIB; empty if it is not there */
function registrationOf(
  agent: string,
  wanted: DeclaredPrimitive,
  unit: string,
): Registration {
  const isRegistered = wanted.agents.includes(agent);
  return { unit: isRegistered ? unitOf(agent) : unit, isRegistered };
}

/** Describes what `examine` does not see: the files of a resource that is replaced, and what is left to do for the same inputs. */
async function previewCrashReport(
  session: ClusterSession,
  inputs: Inputs,
  previous: Inputs & Outputs,
  isReplacement: boolean,
): Promise<void> {
  if (!involvesCrashReport(inputs, previous)) return;
  const unit = previous.registeredUnit ?? previous.unit;
  if (isReplacement)
    describeCrashReport(await planCrashReportRemoval(session, previous, unit));
  else if (isSameUnit(inputs, previous))
    describeCrashReport(
      await checkCrashReport(
        session,
        inputs,
        previous,
        { unit, isRegistered: true },
        ignoreWarning,
      ),
    );
}

/** What it was. A member may stand in our clone still: its group comes after it, and a run may have ended in between. */
const lastDeclared = (was: Inputs, unit: string): DeclaredPrimitive => ({
  ...declared(was, unit),
  ...(was.group === undefined
    ? {}
    : { clone: hotStandbyCloneId(was.resourceId) }),
});

/** Registers the unit with the cluster, once it is stopped and disabled on every node. */
async function register(
  session: ClusterSession,
  inputs: Inputs,
  previous: (Inputs & Outputs) | undefined,
  announcement: Announcement,
): Promise<Applied<Outputs>> {
  const { resourceId } = inputs;
  // Every node will be asked: the others are connected to while the first one says what the cluster is.
  void reachEach(session);
  const before = await awaitHandover(session, inputs);
  await refuseToStrandByUnit(session, before.cib, inputs, previous);
  const units = await findUnit(
    session,
    before,
    resourceId,
    inputs.unit,
    inputs.followWrapper === true,
    session.reporter.warnOnce,
  );
  await checkPostfix(session, before.status, inputs, units.unit);
  const wanted = declaredAfter(inputs, previous, units);
  const last = previous
    ? lastDeclared(previous, previous.registeredUnit ?? previous.unit)
    : inputs.adopt === "update"
      ? adoptedPrimitiveBaseline
      : undefined;
  const agent = before.cib.primitives.get(resourceId)?.agent ?? "";
  const isOtherUnit = last !== undefined && runsOtherUnit(agent, wanted);
  const plan: Plan = ({ cib }, coming) => {
    refuseSecondManager(cib, resourceId, units);
    return [
      ...planPrimitive(
        cib,
        withAwaited(session, cib, inputs, wanted, coming),
        last,
      ),
      ...returnToPlace(
        session,
        cib,
        inputs,
        coming,
        replacedId(session, inputs),
      ),
      ...returnToStandby(session, cib, inputs, coming),
    ];
  };
  // Whatever forbids the change must be known before anything is stopped.
  if (!isOtherUnit) plan(before, new Set());
  if (wanted.agents.includes(agent) && unitOf(agent) !== units.unit)
    session.reporter.warn(
      resourceId,
      `runs ${agent}, which is an empty wrapper: it counts as running whatever becomes of ${units.unit}; left so. ` +
        `Set unit to "${units.unit}" to have that one run instead.`,
    );
  const registration = registrationOf(agent, wanted, units.unit);
  const crashReport = await checkCrashReport(
    session,
    inputs,
    previous,
    registration,
    session.reporter.warnOnce,
  );
  const queues = queuesOn(session, [...units.starters.keys()], units.unit);
  const preparation = unitOff(session, inputs, units);
  session.journal.disabledUnits.set(resourceId, preparation);
  const change = async () => {
    await prepareMember(session, inputs, previous);
    if (isOtherUnit) {
      // It changes the cluster itself.
      announcement.end();
      // Each stops what comes after it in its group, and starts that again.
      await session.queue.locks.run(
        `units of  ${inputs.group ?? resourceId}`,
        () => changeUnit(session, resourceId, units.unit, plan, preparation),
      );
    }
    const { cib } = await transact(session, resourceId, plan, {
      announcement,
      preparation,
      group: inputs.group,
      makes: resourceId,
    });
    // Where the configuration is as it should be, the nodes may not be.
    await preparation.run();
    await tryAgain(session, resourceId, before.status);
    await freeLeftAlone(session, before.status, [resourceId]);
    return madeMember(session, cib, inputs);
  };
  const done = await withCrashReport(session, crashReport, change);
  const { existed, isStaged } = done.result;
  const pendingNodes = [
    ...new Set([...units.pendingNodes, ...done.pendingNodes]),
  ];
  return {
    existed,
    isStaged,
    outputs: {
      ...(await queues),
      // Also where it does not start: what the next change stops depends on it.
      registeredUnit: registration.unit,
      ...(pendingNodes.length > 0 ? { pendingNodes } : {}),
      ...done.state,
    },
  };
}

/** What `register` will amount to. */
async function foresee(
  session: ClusterSession,
  seen: Observation,
  inputs: Inputs,
  previous: Inputs & Outputs,
): Promise<Step> {
  const cib = withoutLeaving(session, seen.cib, inputs);
  const { resourceId: id, unit: name, followWrapper } = inputs;
  const registered = previous.registeredUnit ?? previous.unit;
  const isSame = isSameUnit(inputs, previous);
  const found = isSame
    ? registered
    : (
        await findUnit(
          session,
          { ...seen, cib },
          id,
          name,
          followWrapper === true,
          ignoreWarning,
        )
      ).unit;
  const wanted = declared(inputs, found, isSame ? name : found);
  refuseSecondManager(cib, id, {
    unit: found,
    names: new Set([found, name].map(fullUnitName)),
  });
  if (runsOtherUnit(cib.primitives.get(id)?.agent ?? "", wanted))
    return {
      commands: withLaterGroupMembers(cib, id).flatMap((one) =>
        holdStoppedCommands(cib, one),
      ),
      afterStop: "restart",
    };
  const last = lastDeclared(previous, registered);
  return { commands: planPrimitive(cib, wanted, last) };
}

function isSameUnit(inputs: Inputs, previous: Inputs): boolean {
  return (
    inputs.unit === previous.unit &&
    inputs.followWrapper === previous.followWrapper
  );
}
