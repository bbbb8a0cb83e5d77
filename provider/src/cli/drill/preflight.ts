/** The preflight checks that decide whether a drill is safe to run. */
import type { Observation } from "../../pacemaker/cib/cibReader";
import { hangDetectionMs, isServiceFault, refusedDrill, type DrillKind } from "./report";
import { isFencingDevice, type Cib } from "../../pacemaker/model/cib";
import { isGated, type JointView } from "../../pacemaker/model/jointView";
import { isTrue, parsePlacement } from "../../pacemaker/model/placement";
import { configurationOf, parseSettingSet } from "../../pacemaker/model/settings";
import { parseSimulatedOutcome } from "../../pacemaker/model/simulation";
import { child, children } from "../../pacemaker/model/xml";
import { parseToolOutput, runClusterCommand } from "../../pacemaker/nodes/nodeSet";
import { findOperatorHold } from "../../inspect/diagnosis/explain";
import type { DrillTarget } from "./target";
import { simulateCommand, crmSimulatePath } from "../../pacemaker/cib/simulate";
import type { ClusterStatus } from "../../pacemaker/model/status";
import { explainSurvivorQuorumLoss, type Votes } from "../../pacemaker/model/votes";

interface DrillRequest {
  readonly kind: DrillKind;
  /** How long the failover may take until clients are served again. */
  readonly seconds: number;
  readonly allowsUncheckedHang?: boolean;
  /** Whether systemd notifies Pacemaker when the service's main process exits. */
  readonly reportsCrashes?: boolean | undefined;
}

/**
 * The shortest stop timeout that a `hang` drill accepts. `postfix stop` waits 5 s for a hung master before it kills it,
 * and Pacemaker needs up to 2 s to see the result.
 */
const minStopTimeoutMs = 10_000;

/** Returns the reason to refuse a `kill` drill if Pacemaker would not notice the killed service in time. */
function findKillRefusal(target: DrillTarget, { seconds, reportsCrashes }: DrillRequest): string | undefined {
  const { service, monitorIntervalMs: intervalMs } = target;
  if (reportsCrashes) return undefined;
  if (intervalMs === undefined)
    return `${service} has no enabled monitor, so Pacemaker would never detect the failure or restart the service`;
  if (intervalMs >= seconds * 1000)
    return `the monitor of ${service} runs every ${intervalMs / 1000} s: set --seconds to more than that`;
  return undefined;
}

/**
 * Returns the reason to refuse a `hang` drill if the hang would not be detected in time, or the stop of the service
 * would time out.
 */
function findHangRefusal(target: DrillTarget, request: DrillRequest): string | undefined {
  const { service, node, healthCheck, stopTimeoutMs = Infinity } = target;
  if (!healthCheck?.isRunning) {
    if (request.allowsUncheckedHang) return undefined;
    const [cause, advice] = healthCheck
      ? [`the health check ${healthCheck.id} is not running on ${node}`, `See "pcs status" for the reason`]
      : [`${service} has no health check`, "Set healthCheck on the SmtpStack"];
    return (
      `${cause}, so nothing would fail over, and clients would get no answer for ${request.seconds} s. ${advice}. ` +
      `To run the drill anyway, set the duration of the hang with --seconds`
    );
  }
  const detectionMs = hangDetectionMs(healthCheck.settings);
  if (detectionMs >= request.seconds * 1000)
    return `the health check ${healthCheck.id} needs up to ${detectionMs / 1000} s to detect a hang: set --seconds to more than that`;
  if (stopTimeoutMs < minStopTimeoutMs)
    return (
      `the stop of ${service} times out after ${stopTimeoutMs / 1000} s, and a hung Postfix needs longer to stop. After a failed stop, ` +
      `Pacemaker fences ${node} or blocks the service. Set timeouts.stop to ${minStopTimeoutMs / 1000} s or more`
    );
  return undefined;
}

/**
 * Refuses a drill if the cluster is degraded or in maintenance, if the fault would go undetected or cause fencing, if
 * another node would lose quorum, or if Pacemaker's simulation shows that resources would have no node to run on.
 *
 * @throws PacemakerError (conflict) with the reason.
 */
export async function assertDrillIsSafe(
  view: JointView,
  target: DrillTarget,
  observation: Observation,
  request: DrillRequest,
): Promise<void> {
  const { kind } = request;
  const { status, cib, clusterNode } = observation;
  const refuse = (reason: string): never => {
    throw refusedDrill(kind, reason, target.id);
  };
  const operatorHold = findOperatorHold(status, cib, target.members);
  if (operatorHold) refuse(`${operatorHold.why} (run "${operatorHold.remedy}" to clear this)`);
  const unclean = status.nodes.find((node) => node.unclean);
  if (unclean && status.fencing) refuse(`${unclean.name} has to be fenced first (UNCLEAN)`);
  const unavailableNodes = status.nodes.filter(
    ({ online, pending, standby, maintenance }) => !online || pending || standby || maintenance,
  );
  if (unavailableNodes.length > 0)
    refuse(
      `${unavailableNodes.map(({ name }) => name).join(", ")} is offline, in standby or in maintenance: a drill requires all nodes to be available`,
    );
  if (isServiceFault(kind)) {
    if (target.service === undefined) refuse(`there is no systemd service among ${target.members.join(", ")}`);
    const reason = (kind === "kill" ? findKillRefusal : findHangRefusal)(target, request);
    if (reason !== undefined) refuse(reason);
  }
  const operations = cib.primitives.get(target.service ?? "")?.operations ?? [];
  const fencesOnFailure = operations.some(
    ({ name, attributes }) => name === "monitor" && (attributes["on-fail"] ?? defaultOnFail(cib)) === "fence",
  );
  if (isServiceFault(kind) && status.fencing && fencesOnFailure)
    refuse(
      `fencing is on, and the monitor of ${target.service} has on-fail=fence: that would power ${target.node} off`,
    );
  const mayReport = kind === "kill" ? request.reportsCrashes : kind === "hang" && target.healthCheck?.settings.isHot;
  const reportOnFail = operations.find(({ name }) => name === "asyncmon")?.attributes["on-fail"] ?? defaultOnFail(cib);
  if (mayReport && status.fencing && reportOnFail === "fence")
    refuse(
      `fencing is on, and a reported failure of ${target.service} (the operation asyncmon) has on-fail=fence: that could power ${target.node} off`,
    );
  if (kind === "cut" && status.fencing)
    refuse(`fencing is on, and would power ${target.node} off; to test fencing, use the drill "fence"`);
  if (kind === "stop-node" && isTrue(parsePlacement(cib.text).properties["shutdown-lock"]))
    refuse(
      `shutdown-lock is true: the resources on ${target.node} would wait for that node to return instead of failing over`,
    );
  const quorumRefusal = findQuorumRefusal(view, status, kind, target.node);
  if (quorumRefusal !== undefined) refuse(quorumRefusal);
  // Simulate the loss of the node by putting it in standby in a copy of the CIB. With `--node-down`, crm_simulate 3.0
  // exits before it prints a result.
  const script = `file=$(mktemp) && trap 'rm -f "$file"' EXIT && /usr/sbin/cibadmin --query >"$file" &&
CIB_file="$file" /usr/sbin/crm_attribute --node ${target.node} --name standby --update on &&
${simulateCommand('"$file"', { program: crmSimulatePath, execute: true })}`;
  const simulated = await runClusterCommand(clusterNode, ["/bin/sh", "-c", script]);
  const outcome = parseToolOutput(clusterNode, "crm_simulate", simulated, parseSimulatedOutcome);
  const unplacedMembers = target.members.filter(
    (id) =>
      !(outcome.get(id) ?? []).some(
        ({ role, nodes }) => role === "Started" && nodes.length > 0 && !nodes.includes(target.node),
      ),
  );
  if (unplacedMembers.length > 0)
    refuse(
      `Pacemaker's simulation shows that ${unplacedMembers.join(", ")} would not run on any node without ${target.node}. "pcs constraint" and ` +
        `"pcs resource failcount" show bans and failures, which may be the cause`,
    );
  // A `kill` or `hang` affects only the service. The other faults remove the whole node, so its other resources must
  // also be able to move.
  const unplacedOthers = [...status.resources.values()].filter(
    ({ id, nodes, orphaned }) =>
      !isServiceFault(kind) &&
      !orphaned &&
      nodes.includes(target.node) &&
      !target.members.includes(id) &&
      !isFencingDevice(cib.primitives.get(id)) &&
      !(outcome.get(id) ?? []).some((placement) => placement.nodes.length > 0),
  );
  if (unplacedOthers.length > 0)
    refuse(
      `${unplacedOthers.map(({ id }) => id).join(", ")} runs on ${target.node} too, and Pacemaker's simulation shows that it would not run without ` +
        `that node. The drill "kill" affects only the stack's service`,
    );
}

/**
 * Returns "fence" if any set of op_defaults has on-fail=fence. Sets with a rule count too, because the rule may apply.
 */
function defaultOnFail(cib: Cib): string | undefined {
  const onFailValues = children(child(configurationOf(cib), "op_defaults"), "meta_attributes").map(
    (set) => parseSettingSet(set).values["on-fail"],
  );
  return onFailValues.includes("fence") ? "fence" : undefined;
}

/** Returns why the other nodes might have no quorum without the node, or why it would go on alone after a cut. */
export function findQuorumRefusal(
  { votesByNode }: JointView,
  status: ClusterStatus,
  kind: DrillKind,
  node: string,
): string | undefined {
  if (isGated(status))
    return kind === "cut"
      ? `the stack has "waitForQuorum: false", so ${node} would keep the address and go on serving, and no failover could be ` +
          `measured. Use the drill "stop-node" to make another node take over`
      : undefined;
  const takesVoteAway = kind === "stop-node" || kind === "cut" || kind === "fence";
  if (!takesVoteAway && !status.fencing) return undefined;
  // A remote node has no vote.
  const loss = explainSurvivorQuorumLoss(votesByNode, votesByNode.has(node) ? [node] : []);
  if (loss !== undefined)
    return `${takesVoteAway ? `without ${node},` : `Pacemaker fences ${node} if a stop fails there, and then`} ${loss}`;
  if (kind === "cut" && [...votesByNode.values()].some((votes) => keepsRunningWhenIsolated(status, votes, node)))
    return (
      `${node} would keep running its resources while isolated, so the stack would run twice: one vote is a quorum in a two-node cluster, and ` +
      `no-quorum-policy can have the same effect. Use the drill "stop-node" to make the other nodes take over`
    );
  return undefined;
}

/**
 * Whether a node that is cut off from the others keeps running its resources, because no-quorum-policy allows it or
 * because the node may still have quorum.
 */
function keepsRunningWhenIsolated(
  { quorumPolicy = "stop" }: ClusterStatus,
  votes: Votes | undefined,
  node: string,
): boolean {
  if (["ignore", "freeze"].includes(quorumPolicy)) return true;
  if (votes === undefined) return false;
  const nodeVotes = votes.byNode.get(node) ?? 1;
  const deviceVotes = votes.byNode.get("Qdevice") ?? 0;
  // The cut separates only the nodes, so the quorum device stays reachable. It votes for one partition, and may choose
  // either of two equal ones.
  const mayGetDeviceVotes = 2 * nodeVotes >= votes.total - deviceVotes;
  return nodeVotes + (mayGetDeviceVotes ? deviceVotes : 0) >= votes.needed;
}
