/** Turns fencing by watchdog on and off, in an order in which no node is reset and no lost node is wrongly taken for reset. */
import { allFinished, configureSbd, inspectWatchdog, installRejoinWait } from "../setup/scripts";
import { runClusterCommand } from "../../pacemaker/nodes/nodeSet";
import type { Observation } from "../../pacemaker/cib/cibReader";
import { isGateOutline } from "../../pacemaker/model/outline";
import { isFencingDevice } from "../../pacemaker/model/cib";
import { propertyNames } from "../../pacemaker/model/propertyNames";
import { clusterMarksSetId } from "../../pacemaker/pcs/commands";
import { fencingWaitSeconds, type Watchdog } from "../../pacemaker/model/watchdog";
import type { PlannedNode } from "./plan/spec";
import type { Step, WatchdogChange } from "./plan/steps";
import {
  checkWatchdogDevice,
  declaredWatchdog,
  describeSbdDifference,
  findWatchdogDrift,
  watchdogOn,
} from "./plan/watchdog";
import { runningMachines, type LiveCluster } from "./daemons";
import { restartDaemons, restartInMaintenance, writeForRestart } from "./restart";
import { memberMachines, type Survey } from "./survey";

const waitProperty = "stonith-watchdog-timeout";

/** The default of `stonith-timeout`. */
const defaultFencingSeconds = 60;

/** Whether the program declares a watchdog, or has just dropped it. Any other sbd belongs to an operator. */
export const managesSbd = ({ spec, formerSpec }: Pick<Survey, "spec" | "formerSpec">): boolean =>
  spec.watchdog !== undefined || formerSpec?.watchdog !== undefined;

/** Returns the settings with which sbd runs. If the nodes differ, the shortest timeout is the one to respect. */
export function runningWatchdog(survey: Survey): Watchdog | undefined {
  if (!managesSbd(survey)) return undefined;
  return [...memberMachines(survey).values()]
    .flatMap(({ facts }) => (facts.activeUnits.has("sbd") ? watchdogOn(facts)! : []))
    .sort((a, b) => a.timeoutSeconds - b.timeoutSeconds)[0];
}

/**
 * Returns the change that gives the nodes the declared sbd settings, or undefined if they have them. Joining nodes are
 * left out, because their join configures sbd.
 */
export function planWatchdog(survey: Survey): WatchdogChange | undefined {
  if (!managesSbd(survey)) return undefined;
  const watchdog = declaredWatchdog(survey.spec);
  const nodes = [...memberMachines(survey).values()]
    .map(({ facts }) => facts)
    .filter(({ pending }) => pending !== "join");
  if (!watchdog) return nodes.some(watchdogOn) ? { watchdog, restarts: true } : undefined;
  if (nodes.every((facts) => findWatchdogDrift(facts, watchdog).length === 0)) return undefined;
  return { watchdog, restarts: nodes.some((facts) => describeSbdDifference(facts, watchdog) !== undefined) };
}

/** Checks the watchdog of each machine on which sbd is about to start. */
export async function checkWatchdogs(
  survey: Survey,
  nodes: readonly PlannedNode[],
  joining: readonly PlannedNode[],
  steps: readonly Step[],
): Promise<void> {
  const { spec, machines, session } = survey;
  const watchdog = declaredWatchdog(spec);
  if (!watchdog) return;
  const affected = steps.some(({ kind }) => kind === "watchdog") ? nodes : joining;
  const withSoftdog = await allFinished(
    affected.map(async ({ host }) => {
      const machine = machines.get(host);
      if (!machine) return [];
      const found = await inspectWatchdog(machine, watchdog.device);
      checkWatchdogDevice(host, machine.facts, found, watchdog);
      return !found.exists || found.isSoftware ? [host] : [];
    }),
  );
  if (withSoftdog.flat().length > 0)
    session.reporter.warn(
      spec.clusterName,
      `${withSoftdog.flat().join(", ")} will use softdog, which cannot reset a machine whose kernel hangs or that is paused. ` +
        `If such a machine continues, a service may run twice. Prefer a hardware or virtual watchdog.`,
    );
}

export function warnOfMissingFencing(
  { session, spec }: Survey,
  { cib, status }: Observation,
  steps: readonly Step[],
): void {
  const turnsOff = steps.some((step) => step.kind === "watchdog" && !step.watchdog);
  const hasGate = session.program.outline().resources.some(isGateOutline);
  if (turnsOff && !hasGate && status.fencing && ![...cib.primitives.values()].some(isFencingDevice))
    session.reporter.warn(
      spec.clusterName,
      `without the watchdog there is no fencing, so no resource will start or fail over. Declare a StonithDevice, or, if you accept ` +
        `the risk of a service running twice, ClusterProperties with "stonith-enabled": false.`,
    );
}

export async function changeWatchdog(cluster: LiveCluster, { watchdog, restarts }: WatchdogChange): Promise<void> {
  if (!restarts) return setFencingWait(cluster, watchdog);
  const previous = cluster.watchdog;
  const restartWith = async (settings: Watchdog | undefined): Promise<void> => {
    // With the mark, the next run restarts corosync if this one ends after sbd's file has changed.
    await writeForRestart(cluster, cluster.conf);
    await allFinished([...cluster.members.values()].map((machine) => configureSbd(machine, settings)));
    cluster.watchdog = settings;
    await restartDaemons(cluster, cluster.conf);
    if (settings) await setFencingWait(cluster, settings);
  };
  await restartInMaintenance(cluster, {
    subject: "setting of sbd",
    async change() {
      // Pacemaker ends itself if the property is set without sbd, or is shorter than sbd's timeout.
      await setFencingWait(cluster, undefined);
      await restartWith(watchdog);
    },
    undo: () => restartWith(previous),
  });
}

/** Keeps a node that boots after a crash from being reset a second time. It restarts nothing. */
export async function ensureRejoinWait({ survey, members }: LiveCluster): Promise<void> {
  const watchdog = declaredWatchdog(survey.spec);
  if (watchdog) await allFinished([...members.values()].map((machine) => installRejoinWait(machine, watchdog)));
}

/** Returns the drift with the nodes that lack that wait. An adoption does not count this as a difference. */
export function withRejoinDrift(survey: Survey, drift: Record<string, string[]>): Record<string, string[]> {
  const lacking = [...memberMachines(survey)]
    .filter(([, { facts }]) => survey.spec.watchdog && !facts.enabledUnits.has("pulumi-pacemaker-rejoin"))
    .map(([node]): [string, string[]] => [
      node,
      [...(drift[node] ?? []), "after a crash it would rejoin while it is being fenced, and be reset again"],
    ]);
  return { ...drift, ...Object.fromEntries(lacking) };
}

/**
 * Tells Pacemaker how long a lost node needs to reset itself. Call it only when sbd runs on every node.
 *
 * pcs is not used, because it refuses to remove the property while sbd is enabled.
 */
export async function setFencingWait(cluster: LiveCluster, watchdog: Watchdog | undefined): Promise<void> {
  const [node = ""] = cluster.running;
  const clusterNode = { host: runningMachines(cluster)[0]!.host, node };
  const set = (name: string, seconds: number | undefined, ...place: string[]): Promise<string> =>
    runClusterCommand(
      clusterNode,
      ["/usr/sbin/crm_attribute", ...place, "--name", name, ...(seconds ? ["--update", `${seconds}s`] : ["--delete"])],
      { reads: false },
    );
  const seconds = watchdog && fencingWaitSeconds(watchdog);
  // The fencing must not time out during the wait. In the set of our marks, any value of the user takes precedence.
  const fencingSeconds = Math.ceil(1.2 * (seconds ?? 0));
  const ownSet = ["--set-name", clusterMarksSetId, "--id", "pulumi-watchdog-stonith-timeout"];
  await set("stonith-timeout", fencingSeconds > defaultFencingSeconds ? fencingSeconds : undefined, ...ownSet);
  for (const name of propertyNames(waitProperty)) await set(name, name === waitProperty ? seconds : undefined);
}
