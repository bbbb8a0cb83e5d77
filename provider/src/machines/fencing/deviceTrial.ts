/** Tries a StonithDevice before it is written, and compares the result with the devices whose place it takes. */
import { isDeepStrictEqual } from "node:util";
import { observeShared } from "../../pacemaker/cib/cibReader";
import type { Observation } from "../../pacemaker/cib/observation";
import { refusedChange, type PacemakerError } from "../../common/errors";
import { PromiseCache } from "../../common/promiseCache";
import { describeDevices } from "../../inspect/fencing/agents";
import { describeFailure, faultsOf, tryDevice, type DeviceTrial } from "../../inspect/fencing/trial";
import { objectMark, ownerOf } from "../../pacemaker/marks/owner";
import type { Cib } from "../../pacemaker/model/cib";
import {
  describeSharedMachine,
  findSharedMachines,
  sameMachineRule,
  type DescribedDevice,
} from "../../pacemaker/model/fenceAgent";
import { enabledFencingDevices, type FencingDevice } from "../../pacemaker/model/fencing";
import { parsePlacement } from "../../pacemaker/model/placement";
import type { ClusterSession } from "../../engine/session/clusterSession";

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
export function declareDevice(session: ClusterSession, device: FencingDevice): PacemakerError | undefined {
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
export async function reviewDevice(session: ClusterSession, request: TrialRequest): Promise<DeviceTrial | undefined> {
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
