/** Restarts corosync on all nodes in maintenance mode, for a change that it cannot reload. The services keep running. */
import { observe, type Observation } from "../../pacemaker/cib/cibReader";
import { isDcIdle } from "../../pacemaker/cib/schedulerReader";
import { runActionOnAll, toBase64 } from "../setup/scripts";
import { simulate } from "../../pacemaker/cib/simulate";
import { transact } from "../../pacemaker/transaction/transact";
import { PacemakerError } from "../../common/errors";
import { poll } from "../../common/poll";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import type { CorosyncConf } from "../../pacemaker/model/corosync/conf";
import { hasFinishedOperation, parseOperationHistory } from "../../pacemaker/model/history";
import { withoutMaintenanceMode } from "../../pacemaker/model/hypothetical";
import type { PendingStep } from "../../pacemaker/model/machine";
import { addClusterMark, removeClusterMark } from "../../pacemaker/model/nodeSetup";
import { clusterMarks } from "../../pacemaker/model/settings";
import { parseSimulatedActions } from "../../pacemaker/model/simulation";
import { setProperties } from "../../pacemaker/pcs/commands";
import {
  isStepFailure,
  liveSession,
  undoChange,
  waitForMembership,
  waitUntilOnline,
  type LiveCluster,
} from "./daemons";
import { devicePackage } from "./survey";

/** The mark that says that the maintenance mode is ours. Without it, the mode belongs to an operator and stays on. */
const maintenanceMark = "pulumi-maintenance";

const settleTimeoutSeconds = 180;

/** Refuses a restart if DLM runs: it uses corosync itself, and fences a node on which corosync ends. */
export function assertRestartable(clusterName: string, { status }: Pick<Observation, "status">): void {
  const lockManager = [...status.resources.values()].find(({ agent, active }) => active && agent.endsWith(":controld"));
  if (lockManager)
    throw new PacemakerError(
      "conflict",
      `${clusterName}: corosync cannot restart while ${lockManager.id} runs the distributed lock manager. Disable it for this change.`,
    );
}

export function restartWithConf(cluster: LiveCluster, conf: CorosyncConf): Promise<void> {
  const previous = cluster.conf;
  return restartInMaintenance(cluster, {
    change: () => restartDaemons(cluster, conf),
    undo: () => restartDaemons(cluster, previous),
  });
}

interface Restart {
  /** What is changed, for the error. The default is corosync.conf. */
  readonly subject?: string;
  readonly change: () => Promise<void>;
  /** Starts the cluster as it was, if it has not come back from the change. */
  readonly undo: () => Promise<void>;
}

export async function restartInMaintenance(cluster: LiveCluster, { subject, change, undo }: Restart): Promise<void> {
  await enterMaintenance(cluster);
  await change().catch((error: unknown) => {
    if (!isRestartFailure(error)) throw error;
    return undoChange(cluster, error, () => undo().then(() => leaveMaintenance(cluster)), subject);
  });
  await leaveMaintenance(cluster);
}

/** Whether a daemon did not start, or the nodes did not find one another. */
export const isRestartFailure = (error: unknown): error is PacemakerError =>
  error instanceof PacemakerError && ["cluster", "timeout"].includes(error.kind);

async function enterMaintenance(cluster: LiveCluster): Promise<void> {
  await transact(liveSession(cluster), "enter maintenance mode", ({ cib, status }) =>
    status.maintenance ? [] : [setProperties({ "maintenance-mode": "true" }), ...addClusterMark(cib, maintenanceMark)],
  );
  await waitUntilSettled(cluster, () => Promise.resolve([]));
}

/** Gives the file to all members, with a mark that stays until corosync has restarted. */
export async function writeForRestart(
  cluster: LiveCluster,
  conf: CorosyncConf,
  mark: PendingStep = "restart",
): Promise<void> {
  await runActionOnAll([...cluster.members.values()], ["write", mark], [toBase64(conf.text)]);
  cluster.conf = conf;
}

export async function restartDaemons(
  cluster: LiveCluster,
  conf: CorosyncConf,
  mark: PendingStep = "restart",
): Promise<void> {
  const machines = [...cluster.members.values()];
  await writeForRestart(cluster, conf, mark);
  // Pacemaker needs corosync on every node in order to shut down cleanly.
  await runActionOnAll(machines, ["stop", "pacemaker"]);
  await runActionOnAll(machines, ["stop", "corosync", ...(conf.device ? [devicePackage] : [])]);
  await startCorosync(cluster);
  // Pacemaker would take a node that corosync does not see for lost.
  await waitForMembership(cluster);
  await startPacemaker(cluster);
  await runActionOnAll(machines, ["finish", mark]);
}

export async function startCorosync({ members, conf }: LiveCluster): Promise<void> {
  const machines = [...members.values()];
  await runActionOnAll(machines, ["start", "corosync"]);
  if (!conf.device) return;
  // An interrupted run may have left the nodes without their certificate. `connectDevice` repairs or reports that.
  await runActionOnAll(machines, ["start", devicePackage]).catch((error: unknown) => {
    if (!isStepFailure(error)) throw error;
  });
}

export async function startPacemaker(cluster: LiveCluster): Promise<void> {
  await runActionOnAll([...cluster.members.values()], ["start", "pacemaker"]);
  for (const name of cluster.members.keys()) cluster.running.add(name);
  await waitUntilOnline(cluster, [...cluster.running]);
}

/**
 * Ends our maintenance mode, if it is on, as soon as Pacemaker would leave every running resource where it is.
 *
 * @param patienceSeconds after this time, an idle Pacemaker may stop and move resources too, as it must after a split
 */
export async function leaveMaintenance(cluster: LiveCluster, patienceSeconds = Infinity): Promise<void> {
  const session = liveSession(cluster);
  if (!(maintenanceMark in clusterMarks((await observe(session)).cib))) return;
  const end = performance.now() + scaleLimit(session.connection, patienceSeconds * 1000);
  await waitUntilSettled(cluster, async (observation) => (performance.now() > end ? [] : findDisruptions(observation)));
  await transact(session, "leave maintenance mode", ({ cib }) => [
    setProperties({ "maintenance-mode": "" }),
    ...removeClusterMark(cib, maintenanceMark),
  ]);
}

/** A restart erases the operation history and the transient node attributes. Probes restore both. */
async function findDisruptions({ clusterNode, fullXml, cib, status }: Observation): Promise<string[]> {
  const history = parseOperationHistory(fullXml);
  const isProbedAnywhere = (id: string): boolean =>
    status.nodes.some(({ name }) => hasFinishedOperation(history, id, name));
  const actions = parseSimulatedActions(await simulate(clusterNode, withoutMaintenanceMode(fullXml)));
  return actions
    .filter(({ action, resource }) =>
      action === "start"
        ? cib.primitives.has(resource) && !isProbedAnywhere(resource)
        : !["promote", "delete"].includes(action),
    )
    .map(({ action, resource }) => `Pacemaker would ${action} ${resource}`);
}

async function waitUntilSettled(
  cluster: LiveCluster,
  findObstacles: (observation: Observation) => Promise<string[]>,
): Promise<void> {
  const session = liveSession(cluster);
  const limitSeconds = scaleLimit(session.connection, settleTimeoutSeconds);
  for await (const round of poll({ intervalMs: 250, nodes: session.connection })) {
    const isIdle = await isDcIdle(session, (await observe(session)).status);
    const obstacles = isIdle ? await findObstacles(await observe(session)) : ["the DC is busy"];
    if (obstacles.length === 0) return;
    if (round.isPast(limitSeconds))
      throw new PacemakerError(
        "timeout",
        `${cluster.survey.spec.clusterName}: the cluster is left in maintenance mode, because it did not settle within ${limitSeconds} s: ${obstacles.join("; ")}. ` +
          `Nothing fails over in this mode. Fix the cause and run this again, or run "pcs property unset maintenance-mode". ${timeoutAdvice}`,
      );
    if (round.isProgressDue())
      session.reporter.progress(
        "the cluster to settle in maintenance mode",
        round.elapsedMs() / 1000,
        limitSeconds,
        obstacles.join("; "),
      );
  }
}
