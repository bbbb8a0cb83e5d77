/** Lint rules for fencing devices and levels that would not fence a node. */
import { describeFailure, faultsOf } from "../../fencing/trial";
import { nodesThatMayRun } from "../../../pacemaker/model/devicePlacement";
import { describeSharedMachine, findSharedMachines, sameMachineRule } from "../../../pacemaker/model/fenceAgent";
import {
  describeWatchdogMisuse,
  enabledFencingDevices,
  fencingDevices,
  isFencedByWatchdog,
  mayFence,
  misusesWatchdogName,
  namedNodesOf,
  watchdogId,
  type FencingDevice,
} from "../../../pacemaker/model/fencing";
import { isFalse } from "../../../pacemaker/model/placement";
import { findProperty } from "../../../pacemaker/model/propertyNames";
import {
  explainSharedWatchdogLevel,
  levelsOf,
  readFencingLevels,
  type FencingLevelInCib,
} from "../../../pacemaker/plan/stonithLevel";
import { votingNodeNames, type LintEvidence, type LintProblem, type LintRule } from "../evidence";

export const fencingDeviceRules = {
  [sameMachineRule]: ({ deviceTrials = [], placement }) =>
    findSharedMachines(
      deviceTrials.map(({ device }) => device),
      placement.nodes.map(({ name }) => name),
    ).map((shared) => {
      const { problem, advice } = describeSharedMachine(shared);
      return {
        object: shared.devices[0]!.id,
        why: `${problem}: fencing one of these nodes may switch off another one, and counts as a success.`,
        otherwise: advice,
      };
    }),

  "power-status": ({ deviceTrials = [] }) =>
    deviceTrials.flatMap((trial) =>
      faultsOf(trial)
        .filter(({ isRoot }) => isRoot)
        .map((fault) => ({
          object: trial.device.id,
          why: `It could not fence ${fault.node} now: ${describeFailure(trial.device, fault)}.`,
          otherwise: trial.isDown
            ? "Check the device, the network to it, and its address and password."
            : `Check the plug of ${fault.node}: in "hosts" of a StonithDevice, or in pcmk_host_map.`,
        })),
    ),

  "banned-device": findBannedDevices,

  "watchdog-device": ({ cib }) =>
    fencingDevices(cib)
      .filter(misusesWatchdogName)
      .map((device) => {
        const { problem, advice } = describeWatchdogMisuse(device);
        return { object: device.id, why: `${problem}.`, otherwise: advice };
      }),

  "watchdog-level": (evidence) =>
    readFencingLevels(evidence.cib)
      .filter(({ devices }) => devices.includes(watchdogId))
      .flatMap((level) => findWatchdogLevelProblem(evidence, level) ?? []),
} satisfies Record<string, LintRule>;

function findBannedDevices(evidence: LintEvidence): LintProblem[] {
  const { cib, placement, now } = evidence;
  if (isFalse(findProperty(placement.properties, "stonith-enabled").value) || votingNodeNames(evidence).length < 2)
    return [];
  const devices = enabledFencingDevices(cib, placement, now).filter(({ id }) => id !== watchdogId);
  const allowed = new Map(devices.map(({ id }) => [id, nodesThatMayRun(cib, evidence, id)]));
  const canFence = (device: FencingDevice, node: string): boolean =>
    mayFence(device, node) && allowed.get(device.id)!.some((other) => other !== node);
  const isNeeded = ({ id }: FencingDevice, node: string): boolean => {
    const levels = levelsOf(cib, placement, node);
    if (levels.length > 0) return levels.some((level) => level.devices.includes(id));
    return !devices.some((other) => canFence(other, node));
  };
  return devices.flatMap((device) => {
    const targets = placement.nodes
      .filter(({ name, kind }) => mayFence(device, name) && (kind === "cluster" || namedNodesOf(device)))
      .map(({ name }) => name);
    // Two devices for all nodes may each be tied to one node, and fence the other one.
    const isUseless = !targets.some((node) => canFence(device, node));
    const missed = targets.filter((node) => !canFence(device, node) && (isUseless || isNeeded(device, node)));
    if (missed.length === 0) return [];
    const [only] = allowed.get(device.id)!;
    return {
      object: device.id,
      why:
        `It cannot fence ${missed.join(", ")}, because ${only === undefined ? "no node may run it" : `only ${only} may run it`}. ` +
        `A lost node has to be fenced by another node.`,
      otherwise: isFalse(placement.properties["symmetric-cluster"])
        ? `Give it a location constraint with a score of 0 or more for each other node, because symmetric-cluster is false.`
        : `Remove the location constraints that keep it from the other nodes. Any negative score does that.`,
    };
  });
}

function findWatchdogLevelProblem(
  { cib, placement }: LintEvidence,
  { id, level, devices }: FencingLevelInCib,
): LintProblem | undefined {
  if (!isFencedByWatchdog(placement))
    return {
      object: id,
      why: `This level never succeeds: it needs the device "watchdog", but the cluster does not fence by watchdog.`,
      otherwise: `Give the Cluster the input "watchdog", or remove the level.`,
    };
  const otherwise = `Give "watchdog" a level of its own, after all others.`;
  const shared = explainSharedWatchdogLevel(devices);
  if (shared) return { object: id, why: `${shared}.`, otherwise };
  const skipping = placement.nodes
    .map(({ name }) => name)
    .filter((node) => {
      const levels = levelsOf(cib, placement, node);
      return levels.some((one) => one.id === id) && levels.some((one) => one.level > level);
    });
  if (skipping.length === 0) return undefined;
  return {
    object: id,
    why: `Pacemaker skips this level if ${skipping.join(" or ")} is lost: it waits for the watchdog only in the last level.`,
    otherwise,
  };
}
