/** Removes a node from a running cluster, after moving its resources to the other nodes. */
import { randomUUID } from "node:crypto";
import { waitFor } from "../../engine/waits/wait";
import { waitTimeoutSeconds } from "../../engine/waits/timeout";
import { observe, type Observation } from "../../pacemaker/cib/cibReader";
import { runAction, allFinished, outputOf, type Machine } from "../setup/scripts";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { simulate } from "../../pacemaker/cib/simulate";
import { transact } from "../../pacemaker/transaction/transact";
import { PacemakerError } from "../../common/errors";
import { diagnoseNotStopped } from "../../inspect/diagnosis/explain";
import { isFencingDevice, type Cib } from "../../pacemaker/model/cib";
import type { CorosyncConf } from "../../pacemaker/model/corosync/conf";
import { withNodesInStandby } from "../../pacemaker/model/hypothetical";
import { parseSimulatedOutcome, parseSimulatedStatus } from "../../pacemaker/model/simulation";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { setNodeAttribute } from "../../pacemaker/pcs/commands";
import type { Step } from "./plan/steps";
import { stopTimeoutSeconds } from "../../engine/changes/stop";
import { liveSession, reloadConf, type LiveCluster } from "./daemons";
import { forgetNode } from "./forget";
import { memberMachines, sessionOn, type Survey } from "./survey";
import { assertSurvivorsKeepQuorum } from "./survivors";
import type { NodeProgram } from "../../node/program";
import { execProgram } from "../../pacemaker/nodes/runProgram";

/**
 * Refuses to remove a node that has queued mail, that may still run resources although it is lost, or whose resources
 * cannot run on the nodes that stay.
 */
export async function checkLeavingNodes(
  survey: Survey,
  session: NodeClient,
  observation: Observation,
  steps: readonly Step[],
): Promise<void> {
  const { clusterName } = survey.spec;
  const leaving = steps.flatMap((step) => (step.kind === "remove" ? step.node : []));
  if (leaving.length === 0) return;
  const { clusterNode, cib, status, fullXml } = observation;
  const simulation = await simulate(clusterNode, withNodesInStandby(fullXml, leaving), { execute: true });
  const unclean = parseSimulatedStatus(simulation).nodes.find(
    ({ name, unclean, online }) => unclean && !online && leaving.includes(name),
  );
  if (unclean && status.fencing)
    throw new PacemakerError(
      "conflict",
      `${clusterName}: ${unclean.name} is lost and has not been fenced, so it may still run resources. Make sure that it is off, ` +
        `run "pcs stonith confirm ${unclean.name}", and run this again.`,
    );
  const outcome = parseSimulatedOutcome(simulation);
  const stuck = servicesOn(status, cib, leaving).filter((id) => {
    const instances = outcome.get(id) ?? [];
    const nodes = instances.flatMap((instance) => instance.nodes);
    return (
      nodes.length === 0 ||
      nodes.some((node) => leaving.includes(node)) ||
      (isPromoted(status, id) && !instances.some(hasPromotedRole))
    );
  });
  if (stuck.length > 0)
    throw new PacemakerError(
      "conflict",
      `${clusterName}: ${stuck.join(", ")} cannot move from ${leaving.join(", ")} to a node that stays. ` +
        `Check its constraints and failures with "npx pulumi-pacemaker explain", or add the new nodes in a run of their own first.`,
    );
  for (const node of leaving)
    await assertNoDataOn(survey, cib, node, "No node was removed, and no resource was moved.");
  const silent = leaving.filter((node) => !memberMachines(survey).has(node));
  if (silent.length > 0)
    session.reporter.warn(
      clusterName,
      `${silent.join(", ")} cannot be cleaned up, because it does not answer as a node. If the machine comes back, run "pcs cluster destroy" ` +
        `on it, and deliver any mail that is queued there.`,
    );
}

const hasPromotedRole = ({ role }: { role: string }): boolean => ["Promoted", "Master"].includes(role);

function isPromoted({ resources }: ClusterStatus, id: string): boolean {
  const resource = resources.get(id);
  return resource !== undefined && (resource.instances ?? [resource]).some(hasPromotedRole);
}

/** Returns the resources that are active on the nodes, without fencing devices. */
function servicesOn(status: ClusterStatus, cib: Cib, nodes: readonly string[]): string[] {
  return [...status.resources.values()]
    .filter((resource) => resource.nodes.some((node) => nodes.includes(node)))
    .map(({ id }) => id)
    .filter((id) => !isFencingDevice(cib.primitives.get(id)));
}

async function assertNoDataOn(survey: Survey, cib: Cib, node: string, outcome: string): Promise<void> {
  const machine = memberMachines(survey).get(node);
  if (machine)
    await survey.session.service.machines.assertLeavingLosesNothing(
      sessionOn(survey, [machine]),
      cib,
      survey.spec,
      outcome,
    );
}

/** @param conf the corosync.conf without the node */
export async function removeNode(
  cluster: LiveCluster,
  node: string,
  isOnline: boolean,
  conf: CorosyncConf,
): Promise<void> {
  const machine = cluster.members.get(node);
  cluster.members.delete(node);
  cluster.running.delete(node);
  if (machine && isOnline) await drain(cluster, node, machine, conf);
  if (machine) await runAction(machine, ["destroy"]);
  await logOutRemovedNodes(cluster, [node]);
  await reloadConf(cluster, conf);
  await forgetNode(cluster, node);
}

/**
 * Puts the node in standby, and waits until its resources run elsewhere. If that fails, or the node can then no longer
 * be removed, the standby ends.
 */
async function drain(cluster: LiveCluster, node: string, machine: Machine, conf: CorosyncConf): Promise<void> {
  const session = liveSession(cluster);
  const { cib, status } = await observe(session);
  // A standby without our mark on the machine is an operator's.
  const isOurs =
    machine.facts.pending === "leave" || !status.nodes.some(({ name, standby }) => name === node && standby);
  if (isOurs) await runAction(machine, ["begin", "leave"]);
  await transact(session, `drain ${node}`, () => [setNodeAttribute(node, "standby", "on")]);
  const moving = servicesOn(status, cib, [node]);
  const runsAgain = (now: ClusterStatus, id: string): boolean =>
    isPromoted(status, id) ? isPromoted(now, id) : now.resources.get(id)?.active === true;
  try {
    await waitFor(session, {
      description: `the resources of ${node} to move to other nodes`,
      resources: moving,
      timeoutSeconds: waitTimeoutSeconds(session.connection, cib, moving, stopTimeoutSeconds, ["stop", "start"]),
      reached: (now) =>
        (servicesOn(now, cib, [node]).length === 0 && moving.every((id) => runsAgain(now, id))) || undefined,
      untilSettled: true,
      explain: (now) => diagnoseNotStopped(now, cib, moving),
    });
    // The service may have accepted more data until it stopped.
    await assertNoDataOn(cluster.survey, cib, node, describeStoppedRemoval(node, moving, isOurs));
    // The move can take minutes, in which another node may have lost a vote.
    await assertSurvivorsKeepQuorum(cluster, { kind: "remove", node, isOnline: true, conf });
  } catch (error) {
    if (isOurs) await cancelDrain(cluster, node, machine).catch(() => undefined);
    throw error;
  }
}

/** Says in which state a removal leaves the cluster if it stops after the node was put in standby. */
function describeStoppedRemoval(node: string, moved: readonly string[], endsStandby: boolean): string {
  return [
    `The removal stopped after ${node} was put in standby, and it is still a node of the cluster.`,
    ...(moved.length > 0 ? [`These resources were stopped there, and run on other nodes: ${moved.join(", ")}.`] : []),
    ...(endsStandby
      ? ["The standby ends now. If Postfix starts there again, it delivers the mail without a drain."]
      : []),
    `Run "pulumi up" again when the queue is empty.`,
  ].join(" ");
}

export async function cancelDrain(cluster: LiveCluster, node: string, machine: Machine): Promise<void> {
  await transact(liveSession(cluster), `end the standby of ${node}`, ({ status }) =>
    status.nodes.some(({ name, standby }) => name === node && standby) ? [setNodeAttribute(node, "standby", "")] : [],
  );
  await runAction(machine, ["finish", "leave"]);
}

// Ends the control that a removed node has over the cluster through pcsd.

const tokensProgram: NodeProgram<{ node: string; tokens: Record<string, string>; removed: readonly string[] }, null> = {
  name: "the renewal of the tokens",
  entry: "pacemaker.tokens",
  needsRoot: true,
  changes: true,
  timeoutSeconds: 30,
};

/**
 * All nodes share one token for each pcsd, and the removed machine may be out of reach. So each node that stays gets a new
 * token, and accepts no other. pcs itself could only do that with the password of hacluster, which an adopted cluster has
 * not revealed. It is safe to repeat.
 *
 * @param removed the names that are no longer those of nodes
 */
export async function logOutRemovedNodes(
  { members }: Pick<LiveCluster, "members">,
  removed: readonly string[],
): Promise<void> {
  const tokens = Object.fromEntries([...members.keys()].map((node) => [node, randomUUID()]));
  await allFinished(
    [...members].map(async ([node, { host }]) => {
      outputOf(host, "renew the tokens of pcs", await execProgram(host, tokensProgram, { node, tokens, removed }));
    }),
  );
}
