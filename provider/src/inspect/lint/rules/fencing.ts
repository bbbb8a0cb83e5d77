/** Lint rules for fencing devices, levels and watchdogs that would not fence a node. */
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
  isFencingEnabled,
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
import { parseDuration } from "../../../pacemaker/model/values";
import { explainUnreachedWatchdog, sufficientTimeout } from "../../../pacemaker/model/watchdog";

export const fencingDeviceRules = {
  [sameMachineRule]: ({ deviceTrials = [], placement }) =>
    findSharedMachines(
      deviceTrials.map(({ device }) => device),
      placement.nodes.map(({ name }) => name),
    ).map((shared) => {
      const { problem, advice } = describeSharedMachine(shared);
      return {
        subject: shared.devices[0]!.id,
        text: `${problem}: fencing one of these nodes may switch off another one, and counts as a success.`,
        advice,
      };
    }),

  "power-status": ({ deviceTrials = [] }) =>
    deviceTrials.flatMap((trial) =>
      faultsOf(trial)
        .filter(({ isRoot }) => isRoot)
        .map((fault) => ({
          subject: trial.device.id,
          text: `It could not fence ${fault.node} now: ${describeFailure(trial.device, fault)}.`,
          advice: trial.isDown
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
        return { subject: device.id, text: `${problem}.`, advice };
      }),

  "watchdog-level": (evidence) =>
    readFencingLevels(evidence.cib)
      .filter(({ devices }) => devices.includes(watchdogId))
      .flatMap((level) => findWatchdogLevelProblem(evidence, level) ?? []),
} satisfies Record<string, LintRule>;

function findBannedDevices(evidence: LintEvidence): LintProblem[] {
  const { cib, placement, now } = evidence;
  if (!isFencingEnabled(placement) || votingNodeNames(evidence).length < 2) return [];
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
      subject: device.id,
      text:
        `It cannot fence ${missed.join(", ")}, because ${only === undefined ? "no node may run it" : `only ${only} may run it`}. ` +
        `A lost node has to be fenced by another node.`,
      advice: isFalse(placement.properties["symmetric-cluster"])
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
      subject: id,
      text: `This level never succeeds: it needs the device "watchdog", but the cluster does not fence by watchdog.`,
      advice: `Give the Cluster the input "watchdog", or remove the level.`,
    };
  const advice = `Give "watchdog" a level of its own, after all others.`;
  const shared = explainSharedWatchdogLevel(devices);
  if (shared) return { subject: id, text: `${shared}.`, advice };
  const skipping = placement.nodes
    .map(({ name }) => name)
    .filter((node) => {
      const levels = levelsOf(cib, placement, node);
      return levels.some((one) => one.id === id) && levels.some((one) => one.level > level);
    });
  if (skipping.length === 0) return undefined;
  return {
    subject: id,
    text: `Pacemaker skips this level if ${skipping.join(" or ")} is lost: it waits for the watchdog only in the last level.`,
    advice,
  };
}

export const watchdogFallbackRules = {
  "unreached-watchdog": (evidence) => {
    const { placement } = evidence;
    // A negative wait is derived from sbd's settings, which the CIB does not have.
    const wait = secondsOf(evidence, "stonith-watchdog-timeout");
    if (!isFencingEnabled(placement) || !isFencedByWatchdog(placement) || wait === undefined) return [];
    const reasons = votingNodeNames(evidence).map((node) => ({ node, reason: explainFor(evidence, node, wait) }));
    return [...new Set(reasons.flatMap(({ reason }) => reason ?? []))].map((reason): LintProblem => {
      const nodes = reasons.filter((one) => one.reason === reason).map(({ node }) => node);
      return {
        subject: "cluster",
        text: `If the device of ${nodes.join(", ")} is out of reach, the watchdog may never be used, and the fencing fails: ${reason}.`,
        advice:
          `Give each node a fencing level with its device, and a last one with only "watchdog". Set stonith-timeout to ` +
          `${sufficientTimeout(wait)}s, and remove pcmk_reboot_timeout. If several devices come first, give each a ` +
          `pcmk_reboot_timeout and a pcmk_off_timeout that add up to that time. See fencing.ts of examples/from-scratch.`,
      };
    });
  },
} satisfies Record<string, LintRule>;

function secondsOf({ placement }: LintEvidence, property: string): number | undefined {
  const milliseconds = parseDuration(findProperty(placement.properties, property).value ?? "");
  return milliseconds === undefined ? undefined : milliseconds / 1000;
}

function explainFor(evidence: LintEvidence, node: string, wait: number): string | undefined {
  const { cib, placement, now } = evidence;
  const devices = enabledFencingDevices(cib, placement, now).filter(
    (one) => one.id !== watchdogId && mayFence(one, node),
  );
  const levels = levelsOf(cib, placement, node).map((level) => level.devices);
  if (levels.length > 0 && !levels.at(-1)!.includes(watchdogId)) return `the last fencing level is not "watchdog"`;
  const version = placement.properties["dc-version"] ?? "";
  return explainUnreachedWatchdog({
    levels: levels.length > 0 ? levels.map((ids) => devices.filter(({ id }) => ids.includes(id))) : [devices],
    hasLevels: levels.length > 0,
    survivors: votingNodeNames(evidence).length - 1,
    timeout: secondsOf(evidence, "stonith-timeout") ?? 60,
    wait,
    allowsForWait: version.localeCompare("2.1.8", "en", { numeric: true }) >= 0,
  });
}
