/** Starts the cluster stack on machines, gives them a new corosync.conf, and waits for the nodes. */
import { allFinished, runAction, runActionOnAll, toBase64, type Machine } from "../setup/scripts";
import { readPartitionStatus } from "../../pacemaker/nodes/nodeSet";
import { PacemakerError } from "../../common/errors";
import { poll, pollNeverEnds } from "../../common/poll";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import type { CorosyncConf } from "../../pacemaker/model/corosync/conf";
import type { ClusterStatus } from "../../pacemaker/model/status";
import type { Watchdog } from "../../pacemaker/model/watchdog";
import type { PlannedNode } from "./plan/spec";
import { sessionOn, type Survey } from "./survey";
import type { ClusterSession } from "../../engine/session/clusterSession";

/** The cluster while it is being changed. Each step keeps this up to date. */
export interface LiveCluster {
  readonly survey: Survey;
  conf: CorosyncConf;
  /** The settings with which sbd runs, if the Cluster manages it. */
  watchdog?: Watchdog | undefined;
  /** By node name: the machines that answer ssh. */
  readonly members: Map<string, Machine>;
  /** The names of the members on which the cluster stack runs. */
  readonly running: Set<string>;
}

const onlineTimeoutSeconds = 180;

export const runningNodeNames = (members: ReadonlyMap<string, Machine>): Set<string> =>
  new Set([...members].filter(([, { facts }]) => facts.activeUnits.has("pacemaker")).map(([name]) => name));

export const runningMachines = ({ members, running }: LiveCluster): Machine[] =>
  [...running].map((name) => members.get(name)!);

export const liveSession = (cluster: LiveCluster): ClusterSession =>
  sessionOn(cluster.survey, runningMachines(cluster));

/**
 * Gives the file to all members, and makes corosync reload it. A run that is killed in between leaves a mark on them. If
 * corosync refuses the file, the previous one is restored.
 */
export async function reloadConf(cluster: LiveCluster, conf: CorosyncConf): Promise<void> {
  const machines = [...cluster.members.values()];
  const write = ({ text }: CorosyncConf): Promise<void> =>
    runActionOnAll(machines, ["write", "reload"], [toBase64(text)]);
  await write(conf);
  const reload = (): Promise<string> => runAction(runningMachines(cluster)[0]!, ["reload"]);
  await reload().catch(async (error: unknown) => {
    if (!isStepFailure(error)) throw error;
    // Each node reloads by itself, so the others may have accepted the file.
    return undoChange(cluster, error, async () => {
      await write(cluster.conf);
      await reload();
      await runActionOnAll(machines, ["finish", "reload"]);
    });
  });
  cluster.conf = conf;
  await runActionOnAll(machines, ["finish", "reload"]);
}

/** Whether a command on a machine has ended with an error. After a lost connection, its outcome is unknown instead. */
export const isStepFailure = (error: unknown): error is PacemakerError =>
  error instanceof PacemakerError && error.kind === "cluster";

/** Restores the previous configuration after a failure, and throws the failure together with the result. */
export async function undoChange(
  { survey: { spec } }: LiveCluster,
  failure: PacemakerError,
  undo: () => Promise<void>,
  subject = "corosync.conf",
): Promise<never> {
  const outcome = await undo().then(
    () => `the previous ${subject} was restored, and the cluster runs with it.`,
    (second: unknown) => {
      if (!(second instanceof PacemakerError)) throw second;
      return `returning to the previous ${subject} failed as well. The next "pulumi up" continues from there.\n${second.message}`;
    },
  );
  throw new PacemakerError(failure.kind, `${failure.message}\n${spec.clusterName}: ${outcome}`, failure.host);
}

/** Waits until corosync on all members has formed one membership with quorum. Pacemaker need not run. */
export async function waitForMembership({ survey: { spec, session }, members }: LiveCluster): Promise<void> {
  const limitSeconds = scaleLimit(session.connection, onlineTimeoutSeconds);
  for await (const round of poll({ intervalMs: 200, nodes: session.connection })) {
    const views = await allFinished([...members.values()].map((machine) => describeMembership(machine, members.size)));
    const state = views.flatMap((view) => view ?? []).join("; ");
    if (state === "") return;
    if (round.isPast(limitSeconds))
      throw new PacemakerError(
        "timeout",
        `${spec.clusterName}: corosync did not form a membership within ${limitSeconds} s: ${state}. ` +
          `See "journalctl -u corosync" on the nodes. ${timeoutAdvice}`,
      );
    if (round.isProgressDue())
      session.reporter.progress("corosync to form a membership", round.elapsedMs() / 1000, limitSeconds, state);
  }
}

/** Returns what the machine sees, or undefined if it has quorum and sees all nodes. */
async function describeMembership(machine: Machine, nodeCount: number): Promise<string | undefined> {
  const output = await runAction(machine, ["membership"]);
  const count = Number(/^Nodes:\s+(\d+)/m.exec(output)?.[1] ?? 0);
  const isQuorate = /^Quorate:\s+Yes/m.test(output);
  if (count >= nodeCount && isQuorate) return undefined;
  return `${machine.host.address} sees ${count} of ${nodeCount} nodes, ${isQuorate ? "with" : "without"} quorum`;
}

/** Waits until the nodes are online in a partition with quorum, as seen from the first of them. */
export async function waitUntilOnline(
  { survey, members }: LiveCluster,
  names: readonly string[],
): Promise<ClusterStatus> {
  const [node = ""] = names;
  const awaited = `${names.join(", ")} to be online with quorum`;
  const limitSeconds = scaleLimit(survey.session.connection, onlineTimeoutSeconds);
  for await (const round of poll({ intervalMs: 200, nodes: survey.session.connection })) {
    const status = await readPartitionStatus({ host: members.get(node)!.host, node }).catch((error: unknown) => {
      // Pacemaker's tools fail in various ways while its daemons start.
      const isStarting = error instanceof PacemakerError && ["quorum", "cluster"].includes(error.kind);
      if (!isStarting) throw error;
      return undefined;
    });
    const missing = describeMissing(node, status, names);
    if (status && missing === undefined) return status;
    if (round.isPast(limitSeconds))
      throw new PacemakerError(
        "timeout",
        `${survey.spec.clusterName}: the nodes did not come online within ${limitSeconds} s: ${missing}. ` +
          `See "corosync-cfgtool -s" and "journalctl -u corosync -u pacemaker" on them, and run this again. ${timeoutAdvice}`,
      );
    if (round.isProgressDue())
      survey.session.reporter.progress(awaited, round.elapsedMs() / 1000, limitSeconds, missing ?? "");
  }
  return pollNeverEnds();
}

function describeMissing(
  viewer: string,
  status: ClusterStatus | undefined,
  names: readonly string[],
): string | undefined {
  if (!status) return `Pacemaker does not answer on ${viewer}`;
  if (status.dc === undefined) return "no DC is elected";
  const offline = names.filter(
    (name) => !status.nodes.some((node) => node.name === name && node.online && !node.pending),
  );
  if (offline.length > 0) return `${offline.join(", ")} has not joined`;
  return status.quorate ? undefined : "the partition has no quorum";
}

/** Lets pcs on every node reach pcsd on these nodes, so that an operator's `pcs cluster` commands work. */
export async function authenticatePcs(
  { survey }: LiveCluster,
  from: Machine,
  nodes: readonly PlannedNode[],
  password: string,
): Promise<void> {
  const machines = nodes.map(({ host }) => survey.machines.get(host)!);
  await runActionOnAll(machines, ["start-pcsd"], [password]);
  const hosts = nodes.flatMap(({ name, addresses }) => [name, `addr=${addresses[0]}`]);
  await runAction(from, ["authenticate", ...hosts], [password]);
}
