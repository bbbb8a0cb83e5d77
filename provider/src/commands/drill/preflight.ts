/** Whether a drill may be done. */
import { hangDetectionMs, isServiceFault, type Kind } from "./report";
import { PacemakerError } from "../../common/errors";
import { isFencing, type Cib } from "../../model/cib";
import { isTrue, parsePlacement } from "../../model/placement";
import { configurationOf, readSet } from "../../model/settings";
import { parseOutcome } from "../../model/simulatedStatus";
import type { ClusterStatus } from "../../model/status";
import { noQuorumWithout, type Votes } from "../../model/votes";
import { child, children } from "../../model/xml";
import { parse, read } from "../../cluster/nodes/nodeSet";
import { votesOf } from "../../cluster/nodes/votes";
import { heldByOperator } from "../../diagnosis/explain";
import type { Observation } from "../../cluster/cibReader";
import type { Target } from "./target";

interface Request {
  readonly kind: Kind;
  /** How long it may take until clients are served again. */
  readonly seconds: number;
  readonly allowsUncheckedHang?: boolean;
  /** Whether systemd tells Pacemaker when the service's main process ends. */
  readonly reportsCrashes?: boolean | undefined;
}

/** `postfix stop` waits 5 s for a hung master before it kills it, and Pacemaker needs up to 2 s to see the result. */
const hungStopMs = 10_000;

/** Returns the reason to refuse a `kill` drill if Pacemaker would not notice the killed service in time. */
function whyNoKill(
  target: Target,
  { seconds, reportsCrashes }: Request,
): string | undefined {
  const { service, monitorIntervalMs: interval } = target;
  if (reportsCrashes) return undefined;
  if (interval === undefined)
    return `${service} has no monitor that is enabled, so Pacemaker would never notice, and never start it again`;
  if (interval >= seconds * 1000)
    return `the monitor of ${service} comes every ${interval / 1000} s: give more than that by --seconds`;
  return undefined;
}

/** Why a hung service would not be noticed in time, or could not be stopped, if that is so. */
function whyNoHang(target: Target, request: Request): string | undefined {
  const { service, node, healthCheck, stopTimeoutMs = Infinity } = target;
  if (!healthCheck?.isRunning) {
    if (request.allowsUncheckedHang) return undefined;
    const [cause, advice] = healthCheck
      ? [
          `the health check ${healthCheck.id} does not run on ${node}`,
          `See "pcs status" for why`,
        ]
      : [`${service} has no health check`, "Set healthCheck on the SmtpStack"];
    return (
      `${cause}, so nothing would fail over, and clients would get no answer for ${request.seconds} s. ${advice}. ` +
      `To make the hang anyway, give its length by --seconds`
    );
  }
  const detection = hangDetectionMs(healthCheck.settings);
  if (detection >= request.seconds * 1000)
    return `the health check ${healthCheck.id} needs up to ${detection / 1000} s to notice a hang: give more than that by --seconds`;
  if (stopTimeoutMs < hungStopMs)
    return (
      `the stop of ${service} times out after ${stopTimeoutMs / 1000} s, and a hung Postfix needs longer to stop. After a failed stop, ` +
      `Pacemaker fences ${node} or blocks the service. Set timeouts.stop to ${hungStopMs / 1000} s or more`
    );
  return undefined;
}

/**
 * Refuses a drill that the cluster would not survive, by Pacemaker's own simulation, or that would meet an operator at work.
 *
 * @throws PacemakerError (conflict) that says why.
 */
export async function refuseDrill(
  target: Target,
  observation: Observation,
  request: Request,
): Promise<void> {
  const { kind } = request;
  const { status, cib, member } = observation;
  const refuse = (why: string): never => {
    throw new PacemakerError(
      "conflict",
      `${target.id}: no drill "${kind}": ${why}. Nothing was done.`,
    );
  };
  const held = heldByOperator(status, cib, target.members);
  if (held) refuse(`${held.why} ("${held.wayOut}" ends it)`);
  const away = status.nodes.filter(
    ({ online, pending, standby, maintenance }) =>
      !online || pending || standby || maintenance,
  );
  if (away.length > 0)
    refuse(
      `${away.map(({ name }) => name).join(", ")} is offline, in standby or in maintenance: a drill is for a cluster at rest`,
    );
  if (isServiceFault(kind) && target.service === undefined)
    refuse(`there is no systemd service among ${target.members.join(", ")}`);
  if (isServiceFault(kind)) {
    const why = (kind === "kill" ? whyNoKill : whyNoHang)(target, request);
    if (why !== undefined) refuse(why);
  }
  const monitors = cib.primitives.get(target.service ?? "")?.operations ?? [];
  const isFatal = monitors.some(
    ({ name, attributes }) =>
      name === "monitor" &&
      (attributes["on-fail"] ?? usualOnFail(cib)) === "fence",
  );
  if (isServiceFault(kind) && status.fencing && isFatal)
    refuse(
      `fencing is on, and the monitor of ${target.service} has on-fail=fence: that would power ${target.node} off`,
    );
  if (kind === "cut" && status.fencing)
    refuse(
      `fencing is on, and would power ${target.node} off; to see that, pull its cable`,
    );
  if (
    kind === "stop-node" &&
    isTrue(parsePlacement(cib.text).properties["shutdown-lock"])
  )
    refuse(
      `shutdown-lock is true: what runs on ${target.node} waits for that node, and starts nowhere else`,
    );
  if (kind === "stop-node" || kind === "cut") {
    const votes = await votesOf(member);
    const why = noQuorumWithout(votes, [target.node]);
    if (why !== undefined) refuse(why);
    if (kind === "cut" && goesOnAlone(status, votes, target.node))
      refuse(
        `${target.node} would go on by itself, and the stack would run twice: one vote is a quorum in a cluster of two, and ` +
          `no-quorum-policy may say so as well. A drill "stop-node" has the others take over`,
      );
  }
  // With its own words for a lost node (--node-down), crm_simulate 3.0 ends before it has an outcome: so a copy says it.
  const script = `file=$(mktemp) && trap 'rm -f "$file"' EXIT && /usr/sbin/cibadmin --query >"$file" &&
CIB_file="$file" /usr/sbin/crm_attribute --node ${target.node} --name standby --update on &&
/usr/sbin/crm_simulate --xml-file "$file" --simulate --output-as=xml`;
  const simulated = await read(member, ["/bin/sh", "-c", script]);
  const outcome = parse(member, "crm_simulate", simulated, parseOutcome);
  const lost = target.members.filter(
    (one) =>
      !(outcome.get(one) ?? []).some(
        ({ role, nodes }) =>
          role === "Started" &&
          nodes.length > 0 &&
          !nodes.includes(target.node),
      ),
  );
  if (lost.length > 0)
    refuse(
      `by Pacemaker's own simulation ${lost.join(", ")} would run nowhere without ${target.node}. "pcs constraint" and ` +
        `"pcs resource failcount" show bans and failures, which may be why`,
    );
  // A killed or hung service takes nothing else away; all other faults take the whole node.
  const others = [...status.resources.values()].filter(
    ({ id, nodes, orphaned }) =>
      !isServiceFault(kind) &&
      !orphaned &&
      nodes.includes(target.node) &&
      !target.members.includes(id) &&
      !isFencing(cib.primitives.get(id)) &&
      !(outcome.get(id) ?? []).some((one) => one.nodes.length > 0),
  );
  if (others.length > 0)
    refuse(
      `${others.map(({ id }) => id).join(", ")} runs on ${target.node} too, and by Pacemaker's own simulation would run nowhere without ` +
        `it. A drill "kill" is about the stack's service alone`,
    );
}

/** What the defaults of all operations say; one with a rule may hold. */
function usualOnFail(cib: Cib): string | undefined {
  const sets = children(
    child(configurationOf(cib), "op_defaults"),
    "meta_attributes",
  ).map((set) => readSet(set).values["on-fail"]);
  return sets.includes("fence") ? "fence" : undefined;
}

/** Whether a node that hears no other goes on with what it runs: by its own votes, or without a quorum. */
function goesOnAlone(
  { quorumPolicy = "stop" }: ClusterStatus,
  votes: Votes | undefined,
  node: string,
): boolean {
  if (["ignore", "freeze"].includes(quorumPolicy)) return true;
  if (votes === undefined) return false;
  const own = votes.of.get(node) ?? 1;
  const device = votes.of.get("Qdevice") ?? 0;
  // Only the nodes are parted. The device votes for one side, and of two equal ones for either.
  const mayWin = 2 * own >= votes.total - device;
  return own + (mayWin ? device : 0) >= votes.needed;
}
