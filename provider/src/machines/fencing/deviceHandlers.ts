/** The StonithDevice resource type: a fencing device, which is tried before it is written. */
import { z } from "zod";
import { isDeepStrictEqual } from "node:util";
import { assertOptionsMatchMetadata } from "../../inspect/preflight/agents";
import { observeRecent, observeShared, type Observation } from "../../pacemaker/cib/cibReader";
import { sameValue } from "../../pacemaker/model/values";
import { readOperations } from "../../pacemaker/plan/operations";
import { readMetaState, type DeclaredPrimitive } from "../../pacemaker/plan/primitive";
import type { StonithDeviceArgs, StonithDeviceOutputs } from "./stonithDevice";
import { objectSchema } from "../../resources/commonSchema";
import { define, inputsOf } from "../../engine/lifecycle/define";
import { asStrings, attributes, holdsUnknown, text } from "../../engine/lifecycle/schema";
import { operationsSchema, declaredOperations } from "../../resources/primitive/operationsSchema";
import { hasRecordedReplacement } from "../../engine/lifecycle/replacements";
import { readOptions } from "../../resources/primitive/optionSpellings";
import { primitiveLifecycle } from "../../resources/primitive/lifecycle";
import { fencingDeviceNodes } from "../../resources/nodeInputs";
import { transact } from "../../pacemaker/transaction/transact";
import { faultsOf, describeFailure, tryDevice, type DeviceTrial } from "../../inspect/fencing/trial";
import { fencingDeviceTraits } from "../../pacemaker/model/traits";
import { planUnfencedNodes } from "../../pacemaker/marks/unfenced";
import { refusedChange, type PacemakerError } from "../../common/errors";
import type { Properties } from "../../engine/manifest/inputs";
import {
  describeWatchdogMisuse,
  misusesWatchdogName,
  enabledFencingDevices,
  type FencingDevice,
} from "../../pacemaker/model/fencing";
import type { ClusterSession } from "../../engine/session/clusterSession";
import { PromiseCache } from "../../common/promises";
import { describeDevices } from "../../inspect/fencing/agents";
import { objectMark, ownerOf } from "../../pacemaker/marks/owner";
import type { Cib } from "../../pacemaker/model/cib";
import {
  describeSharedMachine,
  findSharedMachines,
  sameMachineRule,
  type DescribedDevice,
} from "../../pacemaker/model/fenceAgent";
import { parsePlacement } from "../../pacemaker/model/placement";

// Tries a StonithDevice before it is written, and compares the result with the devices whose place it takes.

class DeviceTrials {
  /** By id: the devices of the program that Pulumi has checked so far. */
  readonly declared = new Map<string, FencingDevice>();
  /** Those of them that are new or changed, each with the cluster's nodes. */
  readonly changed = new Map<string, { device: DescribedDevice; nodes: readonly string[] }>();
  /** The preflight check and the change share one trial, because a device may lock a user out after failed logins. */
  readonly results = new PromiseCache<DeviceTrial | undefined>();
}

export interface TrialRequest {
  readonly device: FencingDevice;
  /** The id that the resource has in the state. */
  readonly previousId: string | undefined;
  readonly acceptsFailure: boolean;
}

/** Records a device of the program. Returns an error if a changed device that was checked earlier has its machine. */
function declareDevice(session: ClusterSession, device: FencingDevice): PacemakerError | undefined {
  const { declared, changed } = session.stateOf(DeviceTrials);
  declared.set(device.id, device);
  return [...changed.values()].flatMap((one) => findSharedMachineError(one.device, [device], one.nodes) ?? [])[0];
}

function findSharedMachineError(
  device: DescribedDevice,
  others: readonly FencingDevice[],
  nodes: readonly string[],
): PacemakerError | undefined {
  const alike = others.filter(({ id, agent }) => id !== device.id && agent === device.agent);
  const all = [device, ...alike.map((other) => ({ ...other, metadata: device.metadata }))];
  const shared = findSharedMachines(all, nodes).find(({ devices }) => devices.includes(device));
  if (!shared) return undefined;
  const { problem, advice } = describeSharedMachine(shared);
  return refusedChange(
    `${problem}. ${advice} If the agent does switch different machines, add "${sameMachineRule}" to the stack's ` +
      `setting pacemaker:ignore.`,
  );
}

/**
 * Warns of each node whose power status fails. Returns undefined if the device cannot be tried.
 *
 * @throws PacemakerError (conflict) if a new or changed device would switch one machine for different nodes, or fails for
 *   a node for which the present device works.
 */
async function reviewDevice(session: ClusterSession, request: TrialRequest): Promise<DeviceTrial | undefined> {
  if (session.isShadow) return undefined;
  return session.stateOf(DeviceTrials).results.get(JSON.stringify(request.device), async () => {
    const observation = await observeShared(session);
    const { cib, status } = observation;
    const [device] = await describeDevices(session, status, [request.device]);
    if (!device) return undefined;
    const { replaced, foreign } = classifyDevices(session, cib, request);
    const isChanged = ![cib.primitives.get(device.id), ...replaced].some(
      (one) => one?.agent === device.agent && isDeepStrictEqual({ ...one.options }, device.options),
    );
    if (isChanged && !session.program.ignoredLintRules().includes(sameMachineRule))
      assertOwnMachines(session, observation, device, foreign);
    const trial = await tryDevice(session, status, device);
    if (isChanged && !request.acceptsFailure) await assertNotWorse(session, observation, trial, replaced);
    warnOfFaults(session, trial);
    return trial;
  });
}

/** Returns the devices in the CIB that this run changes or deletes for the declared one, and those of other owners. */
function classifyDevices(
  { program, deployment }: ClusterSession,
  cib: Cib,
  { device, previousId }: TrialRequest,
): Record<"replaced" | "foreign", FencingDevice[]> {
  const devices = enabledFencingDevices(cib, parsePlacement(cib.text), Date.now());
  const isUndeclared = (id: string): boolean => program.lifetimeOf(id) === undefined;
  const isOwn = (id: string): boolean => !!deployment.stack && ownerOf(cib, objectMark(id)) === deployment.stack;
  const replaced = devices.filter(({ id }) => id === device.id || id === previousId || (isOwn(id) && isUndeclared(id)));
  const isOfOtherStack = (id: string): boolean => ownerOf(cib, objectMark(id)) !== undefined && !isOwn(id);
  return { replaced, foreign: devices.filter((one) => !replaced.includes(one) && isOfOtherStack(one.id)) };
}

function assertOwnMachines(
  session: ClusterSession,
  { status }: Observation,
  device: DescribedDevice,
  foreign: readonly FencingDevice[],
): void {
  const { declared, changed } = session.stateOf(DeviceTrials);
  const nodes = status.nodes.map(({ name }) => name);
  const error = findSharedMachineError(device, [...declared.values(), ...foreign], nodes);
  if (error) throw error;
  changed.set(device.id, { device, nodes });
}

async function assertNotWorse(
  session: ClusterSession,
  { status }: Observation,
  { device, failures }: DeviceTrial,
  replaced: readonly FencingDevice[],
): Promise<void> {
  if (failures.length === 0) return;
  const nodes = failures.map(({ node }) => node);
  for (const present of await describeDevices(session, status, replaced)) {
    const { passed } = await tryDevice(session, status, present, nodes);
    const failure = failures.find(({ node }) => passed.includes(node));
    if (failure)
      throw refusedChange(
        `${device.id}: with the declared settings, ${describeFailure(device, failure)}. The present device ` +
          `${present.id} works for ${passed.join(", ")}, and is kept. Correct "options" or "hosts". To accept the ` +
          `failure, as for a password that the device gets later, set failedStatus: "accept".`,
      );
  }
}

function warnOfFaults({ reporter }: ClusterSession, trial: DeviceTrial): void {
  const { device, unasked } = trial;
  for (const fault of faultsOf(trial))
    reporter.warn(device.id, `could not fence ${fault.node} now: ${describeFailure(device, fault)}.`);
  if (unasked.length > 0)
    reporter.warn(device.id, `was not tried for ${unasked.join(", ")}, because no other node could run its agent.`);
}

const useHostsInput = 'use the input "hosts"';

const nodeName = text("the name of a node", (value) => /^[^\s,;:=]+$/.test(value));
const plug = z.union([
  z.number(),
  // A node with two power supplies has two plugs, separated by a comma.
  text(`one or more plug names, such as "1,2"`, (value) => /^[^\s,;:=]+(,[^\s,;:=]+)*$/.test(value)),
]);

const hostsError =
  `must be a list of nodes, such as ["node-01", "node-02"], or an object of nodes and their plugs, such as ` +
  `{ "node-01": 1, "node-02": "2,3" }`;

const schema = inputsOf<StonithDeviceArgs>()({
  agent: text(`a fence agent, such as "fence_ipmilan"`, (value) => /^fence_[\w.-]+$/.test(value)),
  options: attributes({
    pcmk_host_list: useHostsInput,
    pcmk_host_map: useHostsInput,
    action: "Pacemaker passes the action to the agent itself",
  }).optional(),
  hosts: z
    .union(
      [
        z.array(nodeName).min(1, hostsError),
        z.record(nodeName, plug).refine((plugs) => Object.keys(plugs).length > 0, { error: hostsError }),
      ],
      { error: hostsError },
    )
    .optional(),
  operations: operationsSchema.optional(),
  failedStatus: z.literal("accept", { error: `must be "accept", or left out` }).optional(),
  ...objectSchema,
});

type Inputs = z.output<typeof schema>;

const { delete: deletePrimitive, ...lifecycle } = primitiveLifecycle<Inputs>({
  toDeclaredPrimitive,
  checkOnNodes: (session, observation, inputs) =>
    assertOptionsMatchMetadata(session, observation, {
      resource: inputs.resourceId,
      agent: `stonith:${inputs.agent}`,
      options: optionsWithHosts(inputs),
      isMadeAnew: hasRecordedReplacement(session, inputs),
    }),
});

/** Returns the name by which other resources, such as a fencing level, refer to the device as a dependency. */
export const deviceClaim = (id: string): string => `the fencing device ${id}`;

export const stonithDevice = define<StonithDeviceOutputs>()({
  name: "stonithDevice",
  schema,
  claims: ({ resourceId }: Inputs) => [deviceClaim(resourceId)],

  normalize: ({ agent, ...inputs }) => ({
    ...inputs,
    agent: typeof agent === "string" ? agent.replace(/^stonith:/, "") : agent,
  }),

  ...lifecycle,
  traits: fencingDeviceTraits,

  validate: async ({ session, inputs, previous }) =>
    findWatchdogRefusal(inputs, previous) ??
    (session && !holdsUnknown(inputs) ? declareDevice(session, toDevice(inputs as Inputs)) : undefined),

  // A replacement deletes the old device first, so the trial cannot wait for `apply`.
  async preflight(request) {
    await lifecycle.preflight(request);
    await reviewDevice(request.session, toTrialRequest(request.inputs, request.previous));
  },
  preflightSeconds: 900,

  async apply(request) {
    const { session, inputs, previous } = request;
    const trial = await reviewDevice(session, toTrialRequest(inputs, previous));
    const applied = await lifecycle.apply(request);
    // Pacemaker's monitor shows when a device that is down works again. A mark would outlast that.
    const faults = trial && !trial.isDown ? faultsOf(trial).filter(({ isRoot }) => isRoot) : [];
    const unproven = (previous?.unfencedNodes ?? []).filter(
      (node) => !trial || trial.isDown || trial.unasked.includes(node),
    );
    const unfencedNodes = [...faults.map(({ node }) => node), ...unproven];
    await markUnfencedNodes(session, inputs.resourceId, unfencedNodes);
    return { ...applied, outputs: { ...applied.outputs, ...(unfencedNodes.length > 0 && { unfencedNodes }) } };
  },

  async awaitReady(request) {
    const { session, inputs } = request;
    const trial = await reviewDevice(session, toTrialRequest(inputs));
    // An error would keep Pulumi from updating the resources that depend on the device.
    return trial?.isDown && !inputs.rollback ? {} : lifecycle.awaitReady(request);
  },

  isUnfinished: ({ unfencedNodes }) => unfencedNodes !== undefined,

  async delete(request) {
    await deletePrimitive(request);
    await markUnfencedNodes(request.session, request.state.resourceId, []);
  },

  requiredFiles: ({ agent }) => [`/usr/sbin/${String(agent)}`],
  nodeInputs: fencingDeviceNodes,

  async read({ session, state }) {
    const { cib, status } = await observeShared(session);
    const primitive = cib.primitives.get(state.resourceId);
    if (primitive?.agent !== `stonith:${state.agent}`) return undefined;
    return {
      ...state,
      options: readOptions(session, primitive, state),
      hosts: readHosts(primitive.options, state.hosts),
      operations: readOperations(primitive, state.operations),
      ...readMetaState(primitive, state),
      activeNode: status.resources.get(state.resourceId)?.nodes[0],
    };
  },
});

/** It needs no connection, so it also applies to the preview of a new cluster. Lint reports a device that exists already. */
function findWatchdogRefusal({ resourceId, agent }: Properties, previous: Properties): PacemakerError | undefined {
  if (holdsUnknown([resourceId, agent]) || (resourceId === previous.resourceId && agent === previous.agent))
    return undefined;
  const device = { id: String(resourceId), agent: `stonith:${String(agent)}` };
  if (!misusesWatchdogName(device)) return undefined;
  const { problem, advice } = describeWatchdogMisuse(device);
  return refusedChange(`${device.id}: ${problem}. ${advice}`);
}

async function markUnfencedNodes(session: ClusterSession, id: string, nodes: readonly string[]): Promise<void> {
  if (planUnfencedNodes((await observeRecent(session)).cib, id, nodes).length === 0) return;
  await transact(session, `record the nodes that ${id} cannot fence`, ({ cib }) => planUnfencedNodes(cib, id, nodes));
}

function toDevice(inputs: Inputs): FencingDevice {
  return { id: inputs.resourceId, agent: `stonith:${inputs.agent}`, options: optionsWithHosts(inputs) };
}

function toTrialRequest(inputs: Inputs, previous?: Inputs): TrialRequest {
  return {
    device: toDevice(inputs),
    previousId: previous?.resourceId,
    acceptsFailure: inputs.failedStatus === "accept",
  };
}

function toDeclaredPrimitive(inputs: Inputs): DeclaredPrimitive {
  return {
    id: inputs.resourceId,
    agents: [`stonith:${inputs.agent}`],
    options: optionsWithHosts(inputs),
    hidesOptions: true,
    operations: declaredOperations(inputs) ?? {},
    meta: asStrings(inputs.meta),
  };
}

function optionsWithHosts({ options, hosts }: Inputs): Record<string, string> {
  return { ...asStrings(options), ...hostOptions(hosts) };
}

/** Converts the `hosts` input to `pcmk_host_list` if it is a list, or to `pcmk_host_map` if it maps nodes to plugs. */
function hostOptions(hosts: Inputs["hosts"]): Record<string, string> {
  if (hosts === undefined) return {};
  if (Array.isArray(hosts)) return { pcmk_host_list: hosts.join(" ") };
  const pairs = Object.entries(hosts).map(([node, plugs]) => `${node}:${plugs}`);
  return { pcmk_host_map: pairs.join(";") };
}

/**
 * Converts the device's options in the CIB to the `hosts` input. It returns the declared value if that is equivalent or
 * undefined.
 */
function readHosts(options: Readonly<Record<string, string>>, declaredHosts: Inputs["hosts"]): Inputs["hosts"] {
  const { pcmk_host_list: list, pcmk_host_map: map } = options;
  const isSame = Object.entries(hostOptions(declaredHosts)).every(([name, value]) =>
    sameValue(name, options[name], value),
  );
  if (declaredHosts === undefined || isSame) return declaredHosts;
  if (map !== undefined)
    return Object.fromEntries(
      map
        .split(/[\s;]+/)
        .filter((entry) => entry !== "")
        .map((entry) => entry.split(/[:=]/))
        .map(([node = "", port = ""]) => [node, port]),
    );
  return list?.split(/[\s,;]+/).filter((node) => node !== "");
}
