/** Ends a drill: reads the logs and the queues, stops the client last, and builds the report. */
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { errorMessage } from "../../common/errors";
import type { FaultOutcome, RunningDrill } from "./course";
import { collectMailReport, readFailoverLog } from "./nodes";
import type { DrillOptions } from "./options";
import { findOutages } from "./outage";
import { computeFailoverPhases, parseFailoverLog, type FailoverLog } from "./phases";
import { formatSeconds, outageDurationMs, type DrillReport } from "./report";
import type { DrillTarget } from "./target";
import { pollDrillCondition } from "./wait";

/** How long the end of a drill waits for one more answer. It is longer than one attempt of the client may take. */
const lastAnswerSeconds = 3;

export async function finishDrill(
  session: NodeClient,
  options: DrillOptions,
  { target, client }: RunningDrill,
  { faultAt, revertedAt, servingNode, refusesMail, lastRefusal, fencing, errors }: FaultOutcome,
  bounds: DrillReport["bounds"],
): Promise<DrillReport> {
  const { kind, port, greets, seconds } = options;
  const hasFailed = errors.length > 0;
  await client.finishMail();
  const history = servingNode === undefined || hasFailed ? undefined : await readHistory(session, target, faultAt);
  const mail = options.mail && (await collectMailReport(session, target, client));
  const askedAt = Date.now();
  const isServed = await pollDrillCondition(lastAnswerSeconds, undefined, () => client.served(askedAt) > 0);
  const unservedAt = isServed ? undefined : Date.now();
  await client.stop();

  const outages = findOutages(client.probes, { faultAt, revertedAt, unservedAt });
  const servedAt = outages.failoverOutage?.to;
  const downAtEnd = isServed
    ? lastRefusal
    : `${target.ip}:${port} has not answered for the last ${formatSeconds(outageDurationMs(outages.gaps.at(-1)))} of the drill, ` +
      `and the outage goes on. "npx pulumi-pacemaker explain" says why.`;
  const refusal = refusesMail ?? lastRefusal;
  return {
    kind,
    target: target.id,
    address: target.ip,
    port,
    greets,
    from: target.node,
    to: servingNode ?? target.node,
    fault: faultAt,
    ...outages,
    bounds,
    ...(downAtEnd !== undefined && { downAtEnd }),
    ...(hasFailed && { errors: errors.map(errorMessage) }),
    ...(servingNode === undefined && !hasFailed && { noFailoverWithinMs: seconds * 1000 }),
    ...(refusal !== undefined && { refusesMail: refusal }),
    ...(fencing && { fencing }),
    phases:
      history && servedAt !== undefined && servedAt !== unservedAt
        ? computeFailoverPhases({
            fault: faultAt / 1000,
            served: servedAt / 1000,
            history,
            address: target.addressId,
            service: target.service,
            members: target.members,
          })
        : [],
    probes: client.probes.length,
    failedProbes: client.probes.filter(({ ok }) => !ok).length,
    sessionsReset: client.resets(),
    connectionsRefused: client.refusals(),
    longestWaitMs: client.longestWaitMs(),
    ...(mail && { mail }),
  };
}

async function readHistory(session: NodeClient, { instance }: DrillTarget, faultAt: number): Promise<FailoverLog> {
  const logs = await Promise.all(
    session.connection.hosts.map((address) => readFailoverLog(session, address, faultAt / 1000 - 1, instance)),
  );
  const history = parseFailoverLog(logs.join("\n"));
  // If the target is not Postfix, ignore Postfix starts in the log: they belong to another stack that moved too.
  return instance === undefined ? { ...history, daemons: [] } : history;
}
