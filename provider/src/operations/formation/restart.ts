/** Restarts corosync on all nodes in maintenance mode, for a change that it cannot reload. The services keep running. */
import { isDcIdle } from "../../cluster/schedulerReader";
import { observe, type Observation } from "../../cluster/cibReader";
import { runActionOnAll, toBase64 } from "../../cluster/machines/scripts";
import { simulate } from "../../cluster/simulate";
import { transact } from "../../cluster/transaction/transact";
import { PacemakerError } from "../../common/errors";
import { poll } from "../../common/poll";
import type { CorosyncConf } from "../../model/corosync/conf";
import { hasFinishedOperation, parseOperationHistory } from "../../model/history";
import { withoutMaintenanceMode } from "../../model/hypotheticalCluster";
import { addClusterMark, removeClusterMark } from "../../model/nodeSetup";
import { clusterMarks } from "../../model/settings";
import { parseSimulatedActions } from "../../model/simulatedActions";
import { setProperties } from "../../pcs/commands";
import { liveSession, waitUntilOnline, type LiveCluster } from "./daemons";
import { devicePackage, memberMachines, type Survey } from "./survey";

/** The mark that says that the maintenance mode is ours. Without it, the mode belongs to an operator and stays on. */
const maintenanceMark = "pulumi-maintenance";

const settleTimeoutSeconds = 180;

/** Refuses a restart if DLM runs: it uses corosync itself, and fences a node on which corosync ends. */
export function assertRestartable(clusterName: string, { status }: Observation): void {
  const lockManager = [...status.resources.values()].find(({ agent, active }) => active && agent.endsWith(":controld"));
  if (lockManager)
    throw new PacemakerError(
      "conflict",
      `${clusterName}: corosync cannot restart while ${lockManager.id} runs the distributed lock manager. Disable it for this change.`,
    );
}

export async function restartWithConf(cluster: LiveCluster, conf: CorosyncConf): Promise<void> {
  await enterMaintenance(cluster);
  await restartDaemons(cluster, conf);
  await leaveMaintenance(cluster);
}

/**
 * Whether a killed run has left the cluster anywhere between up and down, in maintenance mode. If the mode has ended since,
 * the restart is planned as a step like any other.
 */
export function isHalfRestarted(survey: Survey): boolean {
  const facts = [...memberMachines(survey).values()].map(({ facts }) => facts);
  return facts.some(({ pending }) => pending === "restart") && facts.every(({ isInMaintenance }) => isInMaintenance);
}

/** Brings a half restarted cluster up. Without one of its nodes nothing is stopped, because the rest may not regain quorum. */
export async function resumeRestart(cluster: LiveCluster): Promise<void> {
  const { conf, members } = cluster;
  if (conf.nodes.every(({ name }) => members.has(name))) return restartDaemons(cluster, conf);
  await startDaemons(cluster);
}

async function enterMaintenance(cluster: LiveCluster): Promise<void> {
  await transact(liveSession(cluster), "enter maintenance mode", ({ cib, status }) =>
    status.maintenance ? [] : [setProperties({ "maintenance-mode": "true" }), ...addClusterMark(cib, maintenanceMark)],
  );
  await waitUntilSettled(cluster, () => Promise.resolve([]));
}

async function restartDaemons(cluster: LiveCluster, conf: CorosyncConf): Promise<void> {
  const machines = [...cluster.members.values()];
  await runActionOnAll(machines, ["write", "restart"], [toBase64(conf.text)]);
  cluster.conf = conf;
  // Pacemaker needs corosync on every node in order to shut down cleanly.
  await runActionOnAll(machines, ["stop", "pacemaker"]);
  await runActionOnAll(machines, ["stop", ...corosyncUnits(conf)]);
  await startDaemons(cluster);
  await runActionOnAll(machines, ["finish", "restart"]);
}

const corosyncUnits = ({ device }: CorosyncConf): string[] => (device ? ["corosync", devicePackage] : ["corosync"]);

async function startDaemons(cluster: LiveCluster): Promise<void> {
  const machines = [...cluster.members.values()];
  await runActionOnAll(machines, ["start", ...corosyncUnits(cluster.conf)]);
  await runActionOnAll(machines, ["start", "pacemaker"]);
  for (const name of cluster.members.keys()) cluster.running.add(name);
  await waitUntilOnline(cluster, [...cluster.running]);
}

/** Ends our maintenance mode, if it is on, as soon as Pacemaker would leave every running resource where it is. */
export async function leaveMaintenance(cluster: LiveCluster): Promise<void> {
  const session = liveSession(cluster);
  if (!(maintenanceMark in clusterMarks((await observe(session)).cib))) return;
  await waitUntilSettled(cluster, findDisruptions);
  await transact(session, "leave maintenance mode", ({ cib }) => [
    setProperties({ "maintenance-mode": "" }),
    ...removeClusterMark(cib, maintenanceMark),
  ]);
}

/** A restart erases the operation history and the transient node attributes. Probes restore both. */
async function findDisruptions({ member, fullXml, cib, status }: Observation): Promise<string[]> {
  const history = parseOperationHistory(fullXml);
  const isProbedAnywhere = (id: string): boolean =>
    status.nodes.some(({ name }) => hasFinishedOperation(history, id, name));
  const actions = parseSimulatedActions(await simulate(member, withoutMaintenanceMode(fullXml)));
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
  for await (const round of poll({ intervalMs: 250 })) {
    const isIdle = await isDcIdle(session, (await observe(session)).status);
    const obstacles = isIdle ? await findObstacles(await observe(session)) : ["the DC is busy"];
    if (obstacles.length === 0) return;
    if (round.isPast(settleTimeoutSeconds))
      throw new PacemakerError(
        "timeout",
        `${cluster.survey.spec.clusterName}: the cluster is left in maintenance mode, because it did not settle within ${settleTimeoutSeconds} s: ${obstacles.join("; ")}. ` +
          `Nothing fails over in this mode. Fix the cause and run this again, or run "pcs property unset maintenance-mode".`,
      );
    if (round.isProgressDue())
      session.reporter.progress(
        "the cluster to settle in maintenance mode",
        round.elapsedMs() / 1000,
        settleTimeoutSeconds,
        obstacles.join("; "),
      );
  }
}
