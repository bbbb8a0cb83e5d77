/** Finds the nodes that could not be fenced now. It uses only what Pacemaker knows, and logs in to no device. */
import { readUnfencedNodes } from "../marks/unfenced";
import { enabledFencingDevices, fencingDevices, isFencedByWatchdog, mayFence } from "../model/fencing";
import { findProperty } from "../model/propertyNames";
import { readFencingLevels, type FencingLevelInCib } from "../plan/stonithLevel";
import { diagnoseUnusableNodes } from "./causes/notStarted";
import { commandRemedy, inlineRemedy, type Diagnostic, type Remedy } from "./diagnostic";
import type { ClusterInspection } from "./inspectCluster";

/** The default of `stonith-max-attempts`. */
const defaultMaxAttempts = 10;

const lintCommand = "npx pulumi-pacemaker lint";

export function diagnoseFencing(inspection: ClusterInspection): Diagnostic[] {
  const { status, evidence } = inspection;
  if (!status.fencing) return [];
  const unclean = diagnoseUnusableNodes(evidence).filter(({ code }) => code === "node-unclean");
  const nodes = evidence.placement.nodes.filter(({ kind }) => kind === "cluster").map(({ name }) => name);
  return [
    ...unclean,
    ...nodes.flatMap((node) => {
      if (unclean.some(({ subject }) => subject === node))
        return [...diagnoseAbandoned(inspection, node), ...diagnoseDevices(inspection, node)];
      const isOnline = status.nodes.some(({ name, online }) => name === node && online);
      return isOnline && nodes.length > 1
        ? [...diagnoseDevices(inspection, node), ...diagnoseLastAttempt(inspection, node)]
        : [];
    }),
  ];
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

/** A node needs one device that works, or with a topology, one level of which all devices work. */
function diagnoseDevices(inspection: ClusterInspection, node: string): Diagnostic[] {
  const { cib, evidence } = inspection;
  const devices = fencingDevices(cib);
  const levels = levelsOf(inspection, node).map((level) => level.devices);
  const choices = levels.length > 0 ? levels : devices.filter((one) => mayFence(one, node)).map(({ id }) => [id]);
  const hasWatchdog = isFencedByWatchdog(evidence.placement) && levels.length === 0;
  // `diagnoseCluster` reports a cluster without any device.
  if (choices.length === 0 && (hasWatchdog || devices.length === 0)) return [];
  const obstacles = choices.map((ids) => ids.flatMap((id) => findObstacle(inspection, id, node) ?? []));
  if (obstacles.some((found) => found.length === 0)) return [];
  const unnamed: Obstacle = { text: `no fencing device names it. Add it to "hosts" of a StonithDevice` };
  return (choices.length > 0 ? obstacles.flat() : [unnamed]).map((obstacle, index) => ({
    ...obstacle,
    code: "unfenced-node",
    subject: node,
    nodes: [node],
    details: [index],
    text: `${node} could ${hasWatchdog ? "be fenced only by its watchdog" : "not be fenced"} now, because ${obstacle.text}`,
  }));
}

/** Levels that name the node take precedence over those that match it. */
function levelsOf({ cib, evidence }: ClusterInspection, node: string): FencingLevelInCib[] {
  const levels = readFencingLevels(cib);
  const named = levels.filter(({ target }) => "node" in target && target.node === node);
  if (named.length > 0) return named;
  const attributes = evidence.placement.nodes.find(({ name }) => name === node)?.attributes;
  return levels.filter(({ target }) => {
    if ("pattern" in target) return matches(target.pattern, node);
    return "attribute" in target && attributes?.get(target.attribute)?.value === target.value;
  });
}

function matches(pattern: string, node: string): boolean {
  try {
    return new RegExp(pattern).test(node);
  } catch {
    return false;
  }
}

/** Pacemaker also uses a device that is stopped, so only one that has failed counts. */
function findObstacle({ cib, status, evidence }: ClusterInspection, id: string, node: string): Obstacle | undefined {
  const device = cib.primitives.get(id);
  if (!device) return id === "watchdog" ? undefined : { text: `its fencing level needs ${id}, which does not exist` };
  if (!mayFence(device, node)) return { text: `its fencing level needs ${id}, which does not name it` };
  if (!enabledFencingDevices(cib, evidence.placement, evidence.now).includes(device))
    return { text: `${id} is disabled`, remedy: commandRemedy(`pcs stonith enable ${id}`) };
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
