/** Runs the scripts and queries of a drill on the nodes. */
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import type { DrillKind, MailReport } from "./report";
import { PacemakerError } from "../../common/errors";
import { wrappedInstances, parseUnit, unitProperties } from "../../pacemaker/model/unit";
import { onFailCommand } from "../../pacemaker/pcs/onFail";
import { instanceShellFunctions } from "../../mail/model/instance";
import { quoteArgv } from "../../common/quote";
import { dropInPath } from "../../resources/systemd/crashReport/dropIn";
import { findNode } from "../../mail/queues/queues";
import type { DrillClient } from "./client";
import { readFailoverLogScript } from "./fault";
import type { DrillTarget } from "./target";
import { quoteOutput } from "../../common/toolOutput";

/**
 * Runs a shell script as root on a node, and throws a PacemakerError if it fails.
 *
 * @param action What the script does, worded to follow "the drill could not".
 */
export async function runDrillScript(node: ClusterNode, action: string, script: string): Promise<{ stdout: string }> {
  const result = await node.host.exec(["/bin/sh", "-s"], { stdin: script, rights: "root", timeoutSeconds: 90 });
  if (result.code === 0) return result;
  throw new PacemakerError(
    "cluster",
    `the drill could not ${action} on ${node.node} (${node.host.label}), exit code ${result.code}:\n` +
      `${quoteOutput(node.host, result.stderr || result.stdout)}\n` +
      `If a fault was injected, the node reverts it itself ("systemctl list-timers" on the node shows pulumi-pacemaker-drill).`,
    node.host.address,
  );
}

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
  const { stdout } = await runDrillScript(
    node,
    "query systemd for the unit",
    quoteArgv(["systemctl", "show", `--property=${unitProperties.join(",")}`, `${unit}.service`]),
  );
  const unitInfo = parseUnit(unit, stdout);
  if (!unitInfo.isWrapper) return;
  const realUnits = wrappedInstances(unitInfo).join(" or ") || "the real unit";
  if (kind === "hang")
    throw new PacemakerError(
      "conflict",
      `${id}: cannot run the drill "hang": ${service} runs ${unit}, which is only a wrapper unit: it has no process that could hang. ` +
        `Change the resource to run ${realUnits} first. Nothing was done.`,
    );
  throw new PacemakerError(
    "conflict",
    `${id}: cannot run the drill "kill": ${service} runs ${unit}, which is only a wrapper unit: it stays active after the real service dies, so ` +
      `Pacemaker would never restart the service. Change the resource to run ${realUnits} first. ` +
      `Nothing was done.`,
  );
}

/**
 * Returns whether systemd knows the main process of the target's unit, or undefined if the target has no systemd unit.
 */
export async function hasMainProcess(node: ClusterNode, { unit }: DrillTarget): Promise<boolean | undefined> {
  if (unit === undefined) return undefined;
  const { stdout } = await runDrillScript(
    node,
    "query systemd for the main process",
    quoteArgv(["systemctl", "show", "--property=MainPID", "--value", `${unit}.service`]),
  );
  return stdout.trim() !== "0";
}

/**
 * Returns whether systemd on the active node has loaded the drop-in of `reportCrashes`, which `healthCheck` turns on,
 * and whether that would report a crash. The `on-fail` of the service may leave the crash to the monitor.
 */
export async function inspectCrashReport(
  session: NodeClient,
  { node, service, unit }: DrillTarget,
): Promise<{ hasCrashDropIn: boolean; reportsCrashes: boolean }> {
  const none = { hasCrashDropIn: false, reportsCrashes: false };
  if (service === undefined || unit === undefined) return none;
  const activeNode = await findNode(session, node);
  const { stdout } = await runDrillScript(
    activeNode,
    "query systemd for the unit's drop-ins",
    quoteArgv(["systemctl", "show", "--property=DropInPaths", "--value", `${unit}.service`]),
  );
  if (!stdout.includes(dropInPath(service, unit))) return none;
  const differs = await runDrillScript(activeNode, "read on-fail", quoteArgv(onFailCommand(service, "differs")));
  return { hasCrashDropIn: true, reportsCrashes: differs.stdout.trim() === "no" };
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
    const clock = await runDrillScript(node, "read the clock", "date +%s.%N");
    const nodeTime = Number(clock.stdout);
    const clocksAgree = nodeTime >= queriedAt && nodeTime <= Date.now() / 1000;
    const clockOffset = clocksAgree ? 0 : nodeTime - queriedAt;
    const logScript = readFailoverLogScript(since + clockOffset, instance);
    const { stdout } = await runDrillScript(node, "read the log", logScript);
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
        const { stdout } = await runDrillScript(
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
