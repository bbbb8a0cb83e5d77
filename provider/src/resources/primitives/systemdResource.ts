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
import {
  clusterOf,
  reachEach,
  type Cluster,
} from "../../cluster/nodes/nodeSet";
import { awaitHandover, withoutLeaving } from "../../operations/handover";
import { returnToPlace } from "../../operations/restore";
import { sayNothing, warn, warnOnce } from "../../common/reporter";
import { turns } from "../../common/keyedMutex";
import { startedOn } from "../../cluster/await/start";
import { memberSettles } from "../../cluster/await/hotStandby";
import {
  announce,
  type Announcement,
} from "../../cluster/transaction/batchSlots";
import type { Plan } from "../../cluster/transaction/changes";
import type { Preparation } from "../../cluster/transaction/preCommit";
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
  wasLooked,
} from "../../postfix/remote/strandedMail";
import { previewWasSeen } from "../../pulumi/engine";
import { withFollowers } from "../../model/cib";
import { cloneOf } from "../../model/hotStandby";
import { stopCommand } from "../../model/staging";
import type { ClusterStatus } from "../../model/status";
import { usualInstance } from "../../postfix/instance";
import { fullName, shortName } from "../../model/unit";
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
import type { Applied, Properties } from "../../lifecycle/handlers";
import { verifyStarted } from "./verify";
import {
  instanceIn,
  outputOf,
  queuesOn,
  queuesSeen,
  refuseToStrandByUnit,
  remindOfMail,
} from "./mailQueues";
import { withAwaited } from "../../manifest/manifest";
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
  takenOver,
  unfinished,
  waiting,
  type Declared,
} from "../../plan/primitive";
import {
  operationsFor,
  readInterval,
  readTimeouts,
} from "../../plan/operations";

/** By group: changes of units. */
const inTurn = turns();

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

  normalise(inputs: Properties): Properties {
    const { unit: name } = inputs;
    const { reportCrashes, ...others } = inputs;
    return {
      ...withoutCold(reportCrashes === false ? others : inputs),
      ...(typeof name === "string"
        ? { unit: name.replace(/(?<=.)\.service$/, "") }
        : {}),
    };
  },

  async examine(inputs, previous) {
    const cluster = clusterOf(inputs.connection);
    const observation = await observeShared(cluster);
    const { cib, status } = observation;
    const { resourceId, followWrapper } = inputs;
    const known = sameObject(inputs, previous);
    const others = withoutLeaving(
      cluster,
      withoutReplaced(cib, inputs, previous),
      inputs,
    );
    await refuseToStrandByUnit(cluster, cib, inputs, known);
    const units = await findUnit(
      cluster,
      { cib: others, status },
      resourceId,
      inputs.unit,
      followWrapper === true,
      // Of a unit that stays, the change tells.
      (previous && isSameUnit(inputs, previous)) || previewWasSeen()
        ? sayNothing
        : warnOnce(cluster),
    );
    await checkPostfix(cluster, status, inputs, units.unit);
    // Of what is in the state, preview reminds.
    if (!previous) await compareNodes(inputs);
    const wanted = declared(inputs, units.unit, units.declared);
    const agent = others.primitives.get(resourceId)?.agent ?? "";
    const last = known
      ? lastDeclared(known, known.unit)
      : inputs.adopt === "update"
        ? takenOver
        : undefined;
    if (!last || !runsOtherUnit(agent, wanted))
      planPrimitive(others, wanted, last);
    await whyDown({ ...observation, cib: others }, inputs, units);
    const crashReport = await checkCrashReport(
      inputs,
      known,
      registrationOf(agent, declaredAfter(inputs, known, units), units.unit),
      previewWasSeen() ? sayNothing : warnOnce(cluster),
    );
    if (!previewWasSeen()) describeCrashReport(crashReport);
  },

  async apply(inputs, previous) {
    const cluster = clusterOf(inputs.connection);
    const announcement = announce(cluster);
    try {
      return await register(cluster, inputs, previous, announcement);
    } finally {
      announcement.end();
    }
  },

  async foretell(inputs, previous, isReplacement) {
    const cluster = clusterOf(inputs.connection);
    await Promise.all([
      foretellPrimitive(
        cluster,
        previous.resourceId,
        isReplacement,
        (observation) => foresee(cluster, observation, inputs, previous),
      ),
      // The check, or the change itself, reports an error.
      previewCrashReport(inputs, previous, isReplacement).catch(
        () => undefined,
      ),
    ]);
  },

  async remind(state, mayAsk) {
    await remindOfMail(state, mayAsk);
    if (mayAsk) await compareNodes(state);
  },

  isUnfinished: (state) =>
    (state.pendingNodes ?? []).length > 0 || state.drift !== undefined,

  async settle(inputs) {
    const cluster = clusterOf(inputs.connection);
    const { cib } = await observeRecent(cluster);
    const agent = cib.primitives.get(inputs.resourceId)?.agent ?? "";
    const registeredUnit = unitOf(agent);
    const { resourceId, group = resourceId } = inputs;
    // Its group may still have it stand by hot, though it is declared to be in none any more.
    const isHot =
      cib.primitives.get(resourceId)?.parent?.id === cloneOf(resourceId);
    if (inputs.group !== undefined || isHot) {
      const started = await memberSettles(cluster, resourceId, group);
      await verifyStarted(cluster, inputs, started);
      return { registeredUnit };
    }
    const started = await startedOn(cluster, resourceId, [resourceId]);
    return { registeredUnit, activeNode: started?.node };
  },

  // A member's node is told by its group alone: it changes with every failover.
  placed: ({ resourceId, group }) => (group === undefined ? [resourceId] : []),

  async read(state) {
    const cluster = clusterOf(state.connection);
    const { cib, status } = await observeShared(cluster);
    const found = cib.primitives.get(state.resourceId);
    if (!found?.agent.startsWith("systemd:")) return undefined;
    const registeredUnit = unitOf(found.agent);
    const queues = await queuesSeen(cluster, state, status);
    if (queues) warnOfStranded(cluster, state.resourceId, queues);
    await compareNodes(state);
    return {
      ...state,
      ...outputOf(queues),
      ...(await readCrashReport({ ...state, registeredUnit })),
      unit:
        registeredUnit === state.registeredUnit ? state.unit : registeredUnit,
      registeredUnit,
      monitorInterval: readInterval(found, state.monitorInterval),
      timeouts: readTimeouts(found, state.timeouts),
      meta: readAttributes(found.meta, state.meta),
      ...unfinished(found),
      ...waiting(found, state.group),
      activeNode:
        state.group === undefined
          ? status.resources.get(state.resourceId)?.nodes[0]
          : undefined,
    };
  },

  async remove(state, undoes) {
    const cluster = clusterOf(state.connection);
    const { resourceId } = state;
    const { cib } = await observeRecent(cluster);
    const found = cib.primitives.get(resourceId);
    const unit = unitIn(cib, resourceId) ?? "";
    const isLooked =
      undoes || isMadeAnew(state) || !found || wasLooked(cluster, resourceId);
    if (!isLooked)
      await refuseToStrand(cluster, resourceId, unit, state.strandedMail);
    const crashReport = await planCrashReportRemoval(state, unit);
    await removeDeclared(
      cluster,
      declared(state, state.registeredUnit ?? state.unit),
      isBackSoon(state, undoes === true),
    );
    await deleteCrashReport(crashReport);
    // What ran by itself before it was the cluster's does so again.
    const said =
      undoes && (await prepared.get(cluster)?.get(resourceId)?.undo());
    if (said) warn(resourceId, said);
    if (found && !undoes && !isMadeAnew(state))
      await warnOfLeft(cluster, resourceId, unit);
  },
});

/** Tells where the nodes' Postfix differ, where that is to be looked at. Who cannot be asked is told elsewhere. */
async function compareNodes(inputs: Inputs & Outputs): Promise<void> {
  const { connection, resourceId, verifySync } = inputs;
  if (verifySync !== true) return;
  const instance = instanceIn(inputs) ?? usualInstance;
  const cluster = clusterOf(connection);
  const seen = await observeShared(cluster).catch(() => undefined);
  if (seen) await warnOfDifferences(cluster, seen.status, resourceId, instance);
}

/** The unit of an agent such as "systemd:postfix". */
function unitOf(agent: string): string {
  return shortName(agent.replace(/^systemd:/, ""));
}

/** Whether that Postfix is there; and where it stands by hot, whether it can run where the addresses are not. */
async function checkPostfix(
  cluster: Cluster,
  status: ClusterStatus,
  { resourceId, standby, addresses = [] }: Inputs,
  unit: string,
): Promise<void> {
  await refuseMissingInstance(cluster, status, resourceId, unit);
  if (standby === "hot")
    await checkStandsHot(cluster, status, resourceId, unit, addresses);
}

/** Whether the unit is to be changed where the resource stands. */
function runsOtherUnit(agent: string, wanted: Declared): boolean {
  return agent.startsWith("systemd:") && !wanted.agents.includes(agent);
}

/** @param wrapper serves as well as the unit to register, where it is given: what was taken over stays as it is */
function declared(
  inputs: Inputs,
  registered: string,
  wrapper = registered,
): Declared {
  return {
    id: inputs.resourceId,
    agents: [...new Set([registered, wrapper])].flatMap((unit) => [
      `systemd:${unit}`,
      `systemd:${unit}.service`,
    ]),
    options: {},
    operations: operationsFor(inputs.monitorInterval, inputs.timeouts),
    meta: asStrings(inputs.meta),
    ...(inputs.group === undefined ? {} : { group: inputs.group }),
    ...(inputs.standby === "hot" ? { clone: cloneOf(inputs.resourceId) } : {}),
  };
}

/** What was taken over stays as it is, until the program says otherwise. */
function declaredAfter(
  inputs: Inputs,
  previous: Inputs | undefined,
  units: UnitOnNodes,
): Declared {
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
  wanted: Declared,
  unit: string,
): Registration {
  const isRegistered = wanted.agents.includes(agent);
  return { unit: isRegistered ? unitOf(agent) : unit, isRegistered };
}

/** Describes what `examine` does not see: the files of a resource that is replaced, and what is left to do for the same inputs. */
async function previewCrashReport(
  inputs: Inputs,
  previous: Inputs & Outputs,
  isReplacement: boolean,
): Promise<void> {
  if (!involvesCrashReport(inputs, previous)) return;
  const unit = previous.registeredUnit ?? previous.unit;
  if (isReplacement)
    describeCrashReport(await planCrashReportRemoval(previous, unit));
  else if (isSameUnit(inputs, previous))
    describeCrashReport(
      await checkCrashReport(
        inputs,
        previous,
        { unit, isRegistered: true },
        sayNothing,
      ),
    );
}

/** What it was. A member may stand in our clone still: its group comes after it, and a run may have ended in between. */
const lastDeclared = (was: Inputs, unit: string): Declared => ({
  ...declared(was, unit),
  ...(was.group === undefined ? {} : { clone: cloneOf(was.resourceId) }),
});

/** By id: what this process has stopped and disabled for it. */
const prepared = new WeakMap<Cluster, Map<string, Preparation>>();

/** Registers the unit with the cluster, once it is stopped and disabled on every node. */
async function register(
  cluster: Cluster,
  inputs: Inputs,
  previous: (Inputs & Outputs) | undefined,
  announcement: Announcement,
): Promise<Applied<Outputs>> {
  const { resourceId } = inputs;
  // Every node will be asked: the others are connected to while the first one says what the cluster is.
  void reachEach(cluster);
  const before = await awaitHandover(cluster, inputs);
  await refuseToStrandByUnit(cluster, before.cib, inputs, previous);
  const units = await findUnit(
    cluster,
    before,
    resourceId,
    inputs.unit,
    inputs.followWrapper === true,
    warnOnce(cluster),
  );
  await checkPostfix(cluster, before.status, inputs, units.unit);
  const wanted = declaredAfter(inputs, previous, units);
  const last = previous
    ? lastDeclared(previous, previous.registeredUnit ?? previous.unit)
    : inputs.adopt === "update"
      ? takenOver
      : undefined;
  const agent = before.cib.primitives.get(resourceId)?.agent ?? "";
  const isOtherUnit = last !== undefined && runsOtherUnit(agent, wanted);
  const plan: Plan = ({ cib }, coming) => {
    refuseSecondManager(cib, resourceId, units);
    return [
      ...planPrimitive(
        cib,
        withAwaited(cluster, cib, inputs, wanted, coming),
        last,
      ),
      ...returnToPlace(cluster, cib, inputs, coming, replacedId(inputs)),
      ...returnToStandby(cluster, cib, inputs, coming),
    ];
  };
  // Whatever forbids the change must be known before anything is stopped.
  if (!isOtherUnit) plan(before, new Set());
  if (wanted.agents.includes(agent) && unitOf(agent) !== units.unit)
    warn(
      resourceId,
      `runs ${agent}, which is an empty wrapper: it counts as running whatever becomes of ${units.unit}; left so. ` +
        `Set unit to "${units.unit}" to have that one run instead.`,
    );
  const registration = registrationOf(agent, wanted, units.unit);
  const crashReport = await checkCrashReport(
    inputs,
    previous,
    registration,
    warnOnce(cluster),
  );
  const queues = queuesOn(cluster, [...units.starters.keys()], units.unit);
  const preparation = unitOff(cluster, inputs, units);
  const all = prepared.get(cluster) ?? new Map<string, Preparation>();
  prepared.set(cluster, all.set(resourceId, preparation));
  const change = async () => {
    await prepareMember(cluster, inputs, previous);
    if (isOtherUnit) {
      // It changes the cluster itself.
      announcement.end();
      // Each stops what comes after it in its group, and starts that again.
      await inTurn(`${cluster.key} ${inputs.group ?? resourceId}`, () =>
        changeUnit(cluster, resourceId, units.unit, plan, preparation),
      );
    }
    const { cib } = await transact(cluster, resourceId, plan, {
      announcement,
      preparation,
      group: inputs.group,
      makes: resourceId,
    });
    // Where the configuration is as it should be, the nodes may not be.
    await preparation.run();
    await tryAgain(cluster, resourceId, before.status);
    await freeLeftAlone(cluster, before.status, [resourceId]);
    return madeMember(cluster, cib, inputs);
  };
  const done = await withCrashReport(crashReport, change);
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
  cluster: Cluster,
  seen: Observation,
  inputs: Inputs,
  previous: Inputs & Outputs,
): Promise<Step> {
  const cib = withoutLeaving(cluster, seen.cib, inputs);
  const { resourceId: id, unit: name, followWrapper } = inputs;
  const registered = previous.registeredUnit ?? previous.unit;
  const isSame = isSameUnit(inputs, previous);
  const found = isSame
    ? registered
    : (
        await findUnit(
          cluster,
          { ...seen, cib },
          id,
          name,
          followWrapper === true,
          sayNothing,
        )
      ).unit;
  const wanted = declared(inputs, found, isSame ? name : found);
  refuseSecondManager(cib, id, {
    unit: found,
    names: new Set([found, name].map(fullName)),
  });
  if (runsOtherUnit(cib.primitives.get(id)?.agent ?? "", wanted))
    return {
      commands: withFollowers(cib, id).flatMap((one) => stopCommand(cib, one)),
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
