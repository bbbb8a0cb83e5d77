/** Finds the nodes that could not be fenced now. It uses only what Pacemaker knows, and logs in to no device. */
import { fencingNodesOf } from "../fencing/agents";
import { markedAddresses } from "../../pacemaker/marks/earlyTakeover";
import { readUnfencedNodes } from "../../pacemaker/marks/unfenced";
import { nodesThatMayRun } from "../../pacemaker/model/devicePlacement";
import {
  enabledFencingDevices,
  fencingDevices,
  isFencedByWatchdog,
  mayFence,
  misusesWatchdogName,
  watchdogId,
} from "../../pacemaker/model/fencing";
import { isTrue } from "../../pacemaker/model/placement";
import { findProperty } from "../../pacemaker/model/propertyNames";
import { findResourcesThatNeedFencing } from "../../pacemaker/model/startupFencing";
import { levelsOf } from "../../pacemaker/plan/stonithLevel";
import { joinWithAnd } from "./causes/evidence";
import { diagnoseUnusableNodes } from "./causes/notStarted";
import { commandRemedy, inlineRemedy, type Diagnostic, type Remedy } from "./diagnostic";
import type { ClusterInspection } from "./inspectCluster";
import { diagnoseLastNodes } from "./lastNodes";

/** The default of `stonith-max-attempts`. */
const defaultMaxAttempts = 10;

const lintCommand = "npx pulumi-pacemaker lint";

const lintRemedy: Remedy = inlineRemedy([lintCommand], (lint) => `: ${lint} says what to change`);

export function diagnoseFencing(inspection: ClusterInspection): Diagnostic[] {
  const { status, evidence } = inspection;
  if (!status.fencing) return [];
  const unclean = diagnoseUnusableNodes(evidence).filter(({ code }) => code === "node-unclean");
  const nodes = evidence.placement.nodes.filter(({ kind }) => kind === "cluster").map(({ name }) => name);
  return [
    ...diagnoseLastNodes(inspection),
    ...unclean,
    ...nodes.flatMap((node) => {
      if (unclean.some(({ subject }) => subject === node))
        return [
          ...diagnoseWaitingStart(inspection, node),
          ...diagnoseAbandoned(inspection, node),
          ...diagnoseDevices(inspection, node),
        ];
      const isOnline = status.nodes.some(({ name, online }) => name === node && online);
      return isOnline && nodes.length > 1
        ? [...diagnoseDevices(inspection, node), ...diagnoseLastAttempt(inspection, node)]
        : [];
    }),
  ];
}

/** Pacemaker starts nothing that it has not probed on an unclean node, whatever the resource requires. */
function diagnoseWaitingStart({ cib, status, history }: ClusterInspection, node: string): Diagnostic[] {
  const stopped = markedAddresses(cib).filter((id) => !status.resources.get(id)?.active);
  if (!status.quorate || stopped.length === 0 || history.some((operation) => operation.node === node)) return [];
  const needing = findResourcesThatNeedFencing(cib);
  const text =
    `${node} has been missing since the cluster started, so "waitForFencing: false" does not let ${joinWithAnd(stopped)} start before its fencing` +
    (needing.length > 0 ? `. That fencing is kept for ${joinWithAnd(needing)}` : "");
  return [{ code: "node-unclean", subject: node, nodes: [node], details: ["start"], text }];
}

function diagnoseAbandoned({ status, evidence }: ClusterInspection, node: string): Diagnostic[] {
  const failed = status.failedFencings?.find((one) => one.node === node);
  if (!failed) return [];
  const limit = Number(findProperty(evidence.placement.properties, "stonith-max-attempts").value ?? defaultMaxAttempts);
  const attempts = `${failed.count} failed attempt${failed.count > 1 ? "s" : ""}`;
  const text =
    failed.count >= limit && !failed.isPending
      ? `Pacemaker gave up fencing ${node} after ${attempts}`
      : `Pacemaker still tries to fence ${node}, after ${attempts}`;
  const remedy = inlineRemedy([`pcs stonith fence ${node}`], (fence) => `: repair its device, and then run ${fence}`);
  return [{ code: "fencing-failed", subject: node, nodes: [node], text, remedy }];
}

function diagnoseLastAttempt({ status }: ClusterInspection, node: string): Diagnostic[] {
  if (!status.failedFencings?.some((one) => one.node === node)) return [];
  const remedy = inlineRemedy(
    [lintCommand, `pcs stonith history cleanup ${node}`],
    (lint, cleanup) => `: ${lint} tries its device. When that is repaired, run ${cleanup}`,
  );
  const text = `the last attempt to fence ${node} has failed`;
  return [{ code: "fencing-failed", subject: node, nodes: [node], text, remedy }];
}

interface Obstacle {
  readonly text: string;
  readonly remedy?: Remedy;
}

/**
 * A node needs one device that works, or with a topology, one level of which all devices work. Its watchdog comes after
 * them, but with a topology only if the last level names it.
 */
function diagnoseDevices(inspection: ClusterInspection, node: string): Diagnostic[] {
  const { cib, evidence } = inspection;
  const devices = fencingDevices(cib);
  const levels = levelsOf(cib, evidence.placement, node).map((level) => level.devices);
  const endsWithWatchdog = levels.length === 0 || levels.at(-1)!.join() === watchdogId;
  const hasWatchdog = endsWithWatchdog && hasOwnWatchdog(inspection, node);
  const named = devices.filter((one) => mayFence(one, node)).map(({ id }) => [id]);
  const choices = (levels.length > 0 ? levels : named).filter(([first]) => !(hasWatchdog && first === watchdogId));
  // `diagnoseCluster` reports a cluster that has neither a device nor a watchdog.
  const isUnequipped = devices.length === 0 && !isTrue(evidence.placement.properties["have-watchdog"]);
  if (choices.length === 0 && (hasWatchdog || isUnequipped)) return [];
  const obstacles = choices.map((ids) =>
    ids.flatMap((id) => {
      const isLast = levels.length === 0 || ids === levels.at(-1);
      return (
        (id === watchdogId ? findWatchdogObstacle(inspection, node, isLast) : findObstacle(inspection, id, node)) ?? []
      );
    }),
  );
  if (obstacles.some((found) => found.length === 0)) return [];
  const unnamed: Obstacle =
    devices.length > 0
      ? { text: `no fencing device names it. Add it to "hosts" of a StonithDevice` }
      : { text: "Pacemaker has no timeout for its watchdog", remedy: lintRemedy };
  return (choices.length > 0 ? obstacles.flat() : [unnamed]).map((obstacle, index) => ({
    ...obstacle,
    code: "unfenced-node",
    subject: node,
    nodes: [node],
    details: [index],
    text: `${node} could ${hasWatchdog ? "be fenced only by its watchdog" : "not be fenced"} now, because ${obstacle.text}`,
  }));
}

/** A device with the id "watchdog" limits fencing by watchdog to the nodes that it names. */
function hasOwnWatchdog({ cib, evidence: { placement, now } }: ClusterInspection, node: string): boolean {
  const device = enabledFencingDevices(cib, placement, now).find(({ id }) => id === watchdogId);
  return isFencedByWatchdog(placement) && (!device || (!misusesWatchdogName(device) && mayFence(device, node)));
}

function findWatchdogObstacle(inspection: ClusterInspection, node: string, isLast: boolean): Obstacle | undefined {
  if (!hasOwnWatchdog(inspection, node))
    return { text: "the device watchdog does not work for it", remedy: lintRemedy };
  return isLast ? undefined : { text: "Pacemaker skips the watchdog in any level but the last", remedy: lintRemedy };
}

/** A lost node cannot run the device that would switch it off. */
function findPlacementObstacle(
  { cib, status, evidence }: ClusterInspection,
  id: string,
  node: string,
): Obstacle | undefined {
  const others = nodesThatMayRun(cib, evidence, id).filter((other) => other !== node);
  if (others.length === 0)
    return {
      text: `no other node may run ${id}`,
      remedy: commandRemedy("pcs constraint location config", "to see why"),
    };
  const online = fencingNodesOf(status).filter((other) => other !== node);
  // If no other node is online, the device is not the cause.
  if (online.length === 0 || others.some((other) => online.includes(other))) return undefined;
  return { text: `no other node that may run ${id} is online` };
}

/** Pacemaker also uses a device that is stopped, so only one that has failed counts. */
function findObstacle(inspection: ClusterInspection, id: string, node: string): Obstacle | undefined {
  const { cib, status, evidence } = inspection;
  const device = cib.primitives.get(id);
  if (!device) return { text: `its fencing level needs ${id}, which does not exist` };
  if (!mayFence(device, node)) return { text: `its fencing level needs ${id}, which does not name it` };
  if (!enabledFencingDevices(cib, evidence.placement, evidence.now).includes(device))
    return { text: `${id} is disabled`, remedy: commandRemedy(`pcs stonith enable ${id}`) };
  if (misusesWatchdogName(device)) return { text: `Pacemaker does not accept the device ${id}`, remedy: lintRemedy };
  const misplaced = findPlacementObstacle(inspection, id, node);
  if (misplaced) return misplaced;
  if (readUnfencedNodes(cib, id).includes(node))
    return {
      text: `${id} did not report its power as on in the last update`,
      remedy: commandRemedy("pulumi up", "after you have corrected its plug"),
    };
  const resource = status.resources.get(id);
  const isWorking = (resource?.instances ?? [resource]).some((one) => one?.role === "Started" && !one.failed);
  if (isWorking || !status.failures.some((failure) => failure.resource === id)) return undefined;
  const remedy = inlineRemedy(
    [lintCommand, `pcs stonith cleanup ${id}`],
    (lint, cleanup) => `: ${lint} quotes its agent. When the device is repaired, run ${cleanup}`,
  );
  return { text: `${id} has failed`, remedy };
}
