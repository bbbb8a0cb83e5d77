/** Checks that the resources of a node keep running after new files have been activated there. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { PacemakerError } from "../../common/errors";
import { poll, pollNeverEnds } from "../../common/poll";
import { indent } from "../../common/reporter";
import { scaleLimit } from "../../common/timeoutFactor";
import {
  expectedUnitRun,
  findBrokenServices,
  findRunningServices,
  unitOfResource,
  parseUnitRuns,
  showUnitRunsCommand,
  type BrokenService,
  type ServiceSample,
} from "../../pacemaker/model/nodeServices";
import type { NodeRollout } from "./nodeRollout";
import { runCensored, inspectFiles, type FileInspection } from "./script";
import { filesForCensoring } from "./transfer";
import { unitOfAgent } from "../../pacemaker/model/managers";
import { findCrmMonError, parseStatus } from "../../pacemaker/model/status";
import type { FilesNode } from "./inspect";

/** How long the units must stay active. A unit of `Type=simple` is active before it has read its configuration. */
const steadySeconds = 5;
/** How long a unit may go on starting, stopping or reloading after the activation command has ended. */
const watchTimeoutSeconds = 120;
const sampleIntervalMs = 500;
const logLines = 20;

/** A node, and the state of its resources right before its files were replaced. */
export interface WatchedNode {
  readonly node: NodeRollout;
  readonly before: ServiceSample;
}

/**
 * Records the state of a node's resources. Returns undefined if the cluster runs nothing, or Pacemaker is stopped on
 * the node. An idle node is recorded too, because a failure on another node may move resources to it.
 */
export async function beginWatch(node: NodeRollout): Promise<WatchedNode | undefined> {
  const { at } = node;
  if (!hasClusterStatus(at.inspection) || at.resources.every(({ id }) => at.nodesRunning(id).length === 0))
    return undefined;
  return { node, before: await sampleServices(at) };
}

/**
 * Returns once the units of the node have been active for `steadySeconds` without a restart.
 *
 * @throws PacemakerError with the log lines of each unit that has failed.
 */
export async function assertServicesKeepRunning(session: NodeClient, watched: WatchedNode): Promise<void> {
  const broken = await watchServices(session, watched);
  if (broken.length === 0) return;
  const { target, node } = watched.node.at;
  throw new PacemakerError(
    "cluster",
    `${target.resource}: a service does not keep running with the new files on ${node}:\n` +
      `${(await describeBroken(watched, broken)).join("\n")}\nCorrect the files.`,
    target.host.address,
  );
}

/** Describes the resources that a failed activation command has left broken. It never throws. */
export async function describeBrokenServices(watched: WatchedNode): Promise<string[]> {
  const now = await sampleServices(watched.node.at).catch(() => undefined);
  return now ? describeBroken(watched, findBrokenServices(watched.before, now, now)) : [];
}

async function watchServices(
  { connection, reporter }: NodeClient,
  { node: { at }, before }: WatchedNode,
): Promise<BrokenService[]> {
  const ids = findRunningServices(before);
  if (ids.length === 0) return [];
  const timeoutSeconds = scaleLimit(connection, watchTimeoutSeconds);
  let previous = before;
  let steadySinceMs = 0;
  for await (const round of poll({ intervalMs: sampleIntervalMs, nodes: connection })) {
    const askedAtMs = round.elapsedMs();
    const now = await sampleServices(at);
    const broken = findBrokenServices(before, previous, now);
    if (broken.length > 0) return broken;
    const unsteady = ids.filter((id) => !isSteady(previous, now, id));
    if (unsteady.length > 0) steadySinceMs = round.elapsedMs();
    else if (askedAtMs - steadySinceMs >= scaleLimit(connection, steadySeconds) * 1000) return [];
    if (unsteady.length > 0 && round.isPast(timeoutSeconds))
      return unsteady.map((id) => ({
        id,
        unit: unitOfResource(before, id),
        problem: `is still starting, stopping or reloading after ${timeoutSeconds} s`,
      }));
    if (unsteady.length > 0 && round.isProgressDue())
      reporter.progress(
        `the services on ${at.node} to run with the new files`,
        round.elapsedMs() / 1000,
        timeoutSeconds,
        unsteady.map((id) => `${id} is ${expectedUnitRun(now, id)?.state}`).join(", "),
      );
    previous = now;
  }
  return pollNeverEnds();
}

/** Whether a resource's unit is active and has not been started between the samples, or is not expected to run. */
function isSteady(previous: ServiceSample, now: ServiceSample, id: string): boolean {
  const run = expectedUnitRun(now, id);
  return !run || (run.state === "active" && run.invocation === expectedUnitRun(previous, id)?.invocation);
}

function describeBroken(watched: WatchedNode, broken: readonly BrokenService[]): Promise<string[]> {
  return Promise.all(
    broken.map(async ({ id, unit, problem }) =>
      unit === undefined
        ? `${id} ${problem}. See the cluster's log on that node.`
        : `${id} ${problem}. The log of ${unit} has:\n${indent(await readUnitLog(watched, unit))}`,
    ),
  );
}

/** Returns the first lines that a unit has logged since the files were replaced, and the last ones. */
async function readUnitLog({ node: { at, files }, before }: WatchedNode, unit: string): Promise<string> {
  // Each further attempt to start the unit repeats the same lines.
  const script = `journalctl --sync; journalctl --quiet --output=cat --unit="$1" --since="@$2" | awk '!seen[$0]++'`;
  const argv = ["/bin/sh", "-c", script, "journalctl", unit, before.time];
  const report = await runCensored(at.target, at.node, { argv, files: filesForCensoring(files) }).catch(
    () => undefined,
  );
  if (!report) return `it could not be read: run "journalctl -u ${unit}" on ${at.node}`;
  // A daemon may follow the cause with its whole usage text, or precede it with many lines about its start.
  const lines = report.words.trim().split("\n");
  if (lines.length > logLines) lines.splice(logLines / 2, lines.length - logLines, "...");
  return lines.join("\n") || "no lines";
}

/** Whether Pacemaker has answered on the inspected node. */
const hasClusterStatus = ({ status }: FileInspection): boolean =>
  status !== "" && findCrmMonError(status) === undefined;

/**
 * Reads the status, and the state of each unit that ran on any node when the rollout was planned.
 *
 * @throws PacemakerError if Pacemaker or systemd does not answer.
 */
export async function sampleServices({ target, node, resources, nodesRunning }: FilesNode): Promise<ServiceSample> {
  const running = resources.filter(({ id }) => nodesRunning(id).length > 0);
  const units = [...new Set(running.flatMap(({ agent }) => unitOfAgent(agent) ?? []))];
  const reports = [["date", "+%s.%6N"], ...(units.length > 0 ? [showUnitRunsCommand(units)] : [])];
  const inspection = await inspectFiles(target, { paths: [], texts: [], owners: [], reports });
  const failed = inspection.reports.find(({ code }) => code !== 0);
  if (failed || !hasClusterStatus(inspection))
    throw new PacemakerError(
      "cluster",
      `${target.resource}: the services on ${node} could not be checked:\n` +
        `${indent(failed?.words ?? "Pacemaker does not answer")}\nCheck that node, and run this again.`,
      target.host.address,
    );
  const [time = "", shown = ""] = inspection.reports.map(({ words }) => words.trim());
  return { node, status: parseStatus(inspection.status), units: parseUnitRuns(units, shown), time };
}
