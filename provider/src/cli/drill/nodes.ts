/** Runs the scripts and queries of a drill on the nodes. */
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { refusedDrill, type DrillKind, type MailReport } from "./report";
import { PacemakerError } from "../../common/errors";
import { wrappedInstances, parseUnit, unitProperties } from "../../pacemaker/model/unit";
import { onFailCommand } from "../../pacemaker/pcs/onFail";
import { instanceShellFunctions } from "../../mail/model/instance";
import { quoteArgv } from "../../common/quote";
import { dropInPath } from "../../resources/systemd/crashReport/nodes";
import { findNode } from "../../mail/queues/queues";
import type { DrillClient } from "./client";
import { readFailoverLogScript } from "./fault";
import type { DrillTarget } from "./target";
import { quoteOutput } from "../../common/toolOutput";
import { awaitIntake } from "../../mail/intake/awaitIntake";
import type { ClusterReader } from "../../pacemaker/cib/cibReader";
import { diagnoseNextHops } from "../../mail/diagnosis/nextHops";
import { describeSmtpFault, diagnoseUnfitStandby } from "../../mail/diagnosis/smtp";
import { findSmtpTargets, probeSmtp, probeStandbys, type ClusterView } from "../../mail/intake/intake";
import { tryNextHops } from "../../mail/intake/nextHops";
import { observeAnySide } from "../../inspect/diagnosis/observeAnySide";

/**
 * Runs a shell script as root on a node, and throws a PacemakerError if it fails.
 *
 * @param action What the script does, worded to follow "the drill could not".
 */
export async function runDrillScript(node: ClusterNode, action: string, script: string): Promise<string> {
  const result = await node.host.exec(["/bin/sh", "-s"], { stdin: script, rights: "root", timeoutSeconds: 90 });
  if (result.code === 0) return result.stdout;
  throw new PacemakerError(
    "cluster",
    `the drill could not ${action} on ${node.node} (${node.host.label}), exit code ${result.code}:\n` +
      `${quoteOutput(node.host, result.stderr || result.stdout)}\n` +
      `If a fault was injected, the node reverts it itself ("systemctl list-timers" on the node shows pulumi-pacemaker-drill).`,
    node.host.address,
  );
}

const showUnitScript = (unit: string, ...options: string[]): string =>
  quoteArgv(["systemctl", "show", ...options, `${unit}.service`]);

/**
 * Throws if the target's unit is only a wrapper around other units. A wrapper has no process that could hang, and stays
 * active when the real service dies, so Pacemaker would never restart it.
 */
export async function assertUnitIsNotWrapper(
  kind: DrillKind,
  node: ClusterNode,
  { id, service, unit }: DrillTarget,
): Promise<void> {
  if (unit === undefined) return;
  const script = showUnitScript(unit, `--property=${unitProperties.join(",")}`);
  const unitInfo = parseUnit(unit, await runDrillScript(node, "query systemd for the unit", script));
  if (!unitInfo.isWrapper) return;
  const realUnits = wrappedInstances(unitInfo).join(" or ") || "the real unit";
  const consequence =
    kind === "hang"
      ? "it has no process that could hang"
      : "it stays active after the real service dies, so Pacemaker would never restart the service";
  const reason = `${service} runs ${unit}, which is only a wrapper unit: ${consequence}`;
  throw refusedDrill(kind, `${reason}. Change the resource to run ${realUnits} first`, id);
}

/**
 * Returns whether systemd knows the main process of the target's unit, or undefined if the target has no systemd unit.
 */
export async function hasMainProcess(node: ClusterNode, { unit }: DrillTarget): Promise<boolean | undefined> {
  if (unit === undefined) return undefined;
  const script = showUnitScript(unit, "--property=MainPID", "--value");
  return (await runDrillScript(node, "query systemd for the main process", script)).trim() !== "0";
}

/**
 * Returns whether systemd on the active node has loaded the drop-in of `reportCrashes`, which `healthCheck` turns on,
 * and that would report a crash. The `on-fail` of the service may leave the crash to the monitor.
 */
export async function isCrashReported(session: NodeClient, { node, service, unit }: DrillTarget): Promise<boolean> {
  if (service === undefined || unit === undefined) return false;
  const activeNode = await findNode(session, node);
  const script = showUnitScript(unit, "--property=DropInPaths", "--value");
  const dropIns = await runDrillScript(activeNode, "query systemd for the unit's drop-ins", script);
  if (!dropIns.includes(dropInPath(service, unit))) return false;
  const differs = await runDrillScript(activeNode, "read on-fail", quoteArgv(onFailCommand(service, "differs")));
  return differs.trim() === "no";
}

/**
 * Returns a node's log entries about the failover, with timestamps converted to the local clock. Returns an empty
 * string if the node cannot be queried.
 */
export async function readFailoverLog(
  session: NodeClient,
  address: string,
  since: number,
  instance: string | undefined,
): Promise<string> {
  try {
    const node = await findNode(session, address);
    const queriedAt = Date.now() / 1000;
    const nodeTime = Number(await runDrillScript(node, "read the clock", "date +%s.%N"));
    const clocksAgree = nodeTime >= queriedAt && nodeTime <= Date.now() / 1000;
    const clockOffset = clocksAgree ? 0 : nodeTime - queriedAt;
    const logScript = readFailoverLogScript(since + clockOffset, instance);
    const stdout = await runDrillScript(node, "read the log", logScript);
    return stdout.replace(/^\d+\.\d+/gm, (timestamp) => (Number(timestamp) - clockOffset).toFixed(6));
  } catch {
    return "";
  }
}

/** Counts the test messages by outcome, and searches each node's queue for the accepted ones. */
export async function collectMailReport(
  session: NodeClient,
  { instance }: DrillTarget,
  { mails }: DrillClient,
): Promise<MailReport> {
  const queued: Record<string, number> = {};
  const unread: string[] = [];
  const ids = new Set(mails.flatMap(({ queueId }) => queueId ?? []));
  if (instance !== undefined)
    for (const address of session.connection.hosts)
      try {
        const node = await findNode(session, address);
        const stdout = await runDrillScript(
          node,
          "list the queue",
          `${instanceShellFunctions}\ncd "$(queueOf ${instance})" && find incoming maildrop active deferred hold -type f -printf '%f\\n' || :`,
        );
        const queuedCount = stdout.split("\n").filter((id) => ids.has(id)).length;
        if (queuedCount > 0) queued[node.node] = queuedCount;
      } catch {
        // The drill has already caused its outage, so report the unreadable queue instead of losing the measurements.
        unread.push(address);
      }
  const count = (outcome: string): number => mails.filter((mail) => mail.outcome === outcome).length;
  const accepted = count("accepted");
  return {
    sent: mails.length,
    accepted,
    queued,
    unread,
    refused: count("refused"),
    unanswered: count("unanswered"),
    delivered: accepted - Object.values(queued).reduce((sum, nodeCount) => sum + nodeCount, 0),
  };
}

/** @throws PacemakerError (conflict) if the active node does not take mail, or no other node would. */
export async function assertNodesTakeMail(
  session: NodeClient,
  kind: DrillKind,
  { id, addressId }: DrillTarget,
  view: ClusterView,
): Promise<void> {
  const targets = findSmtpTargets(view).filter((target) => target.addressId === addressId);
  const [active, standbys, hops] = await Promise.all([
    probeSmtp(session, view, targets),
    probeStandbys(session, view, targets),
    tryNextHops(session, view, ({ addresses }) => addresses.some((one) => one.id === addressId)),
  ]);
  const refusals = hops.flatMap(diagnoseNextHops).filter(({ code }) => code === "node-refused");
  const unfit = standbys.flatMap(
    (probe) =>
      (diagnoseUnfitStandby(probe)[0] ?? refusals.find(({ nodes }) => nodes?.includes(probe.node)))?.text ?? [],
  );
  const reasons = [
    ...active.flatMap((probe) => describeSmtpFault(probe) ?? []),
    ...(unfit.length === standbys.length ? new Set(unfit) : []),
  ];
  if (reasons.length > 0) throw refusedDrill(kind, reasons.join("; "), id);
}

/** Returns why the node that has the address now does not take mail, or undefined if it does. */
export async function findRefusal(
  session: ClusterReader,
  { addressId, hasGate }: DrillTarget,
): Promise<string | undefined> {
  const [fault] = await awaitIntake(session, await observeAnySide(session, hasGate), [addressId]);
  return fault?.text;
}
