/** `queues --drain`: delivers the mail on a node where Postfix is stopped. */
import type { Connection } from "../../common/connection";
import { describeHandicaps } from "../../mail/queues/model/drainHandicaps";
import { describeQueue, countQueuedMessages } from "../../mail/queues/model/queues";
import { drainQueue, type DrainResult, type DrainOptions } from "../../mail/queues/drain";
import type { Output, Cli } from "../command";
import { withInterruptSignal } from "../interrupt";
import type { QueuesOptions } from "./report";

interface DrainArguments extends QueuesOptions, Pick<DrainOptions, "seconds" | "releasesHold" | "runsAllServices"> {
  readonly node: string;
}

/** Delivers the mail that is queued on a node. Returns exit code 1 if any mail remains. */
export async function drainNode(
  cli: Cli,
  connection: Connection,
  { node, instance, seconds, releasesHold, runsAllServices, json }: DrainArguments,
  { out, err }: Output,
): Promise<number> {
  const result = await withInterruptSignal(err, (signal) =>
    drainQueue(cli.deployment.session(connection), node, {
      instance,
      seconds,
      releasesHold,
      runsAllServices,
      tell: (queue) => err(`${node}: ${countQueuedMessages(queue) > 0 ? describeQueue(queue) : "empty"}\n`),
      signal,
    }),
  );
  if (result.services.length > 0) err(`${node}: ran temporary copies of ${result.services.join(", ")}\n`);
  out(json ? `${JSON.stringify(result, undefined, 2)}\n` : formatDrainResult(result));
  return result.remaining > 0 ? 1 : 0;
}

const earlyEndReasons = {
  time: "the time limit was reached",
  postfix: "Postfix was started on the node and continues the delivery",
  stopped: `the drain was stopped on the node, where "journalctl -u 'pulumi-pacemaker-drain*'" shows why`,
  person: "it was interrupted",
};

/**
 * Formats the result of a drain as one line, followed by the reasons why mail remains.
 */
function formatDrainResult({
  node,
  delivered,
  bounced,
  remaining,
  after,
  endedBy,
  isTakenOver,
  reasons,
  missesService,
  handicaps,
  visit,
}: DrainResult): string {
  const parts = [
    `${delivered} delivered`,
    ...(bounced > 0 ? [`${bounced} returned to the sender`] : []),
    remaining > 0 && countQueuedMessages(after) > 0 ? `still queued: ${describeQueue(after)}` : `${remaining} left`,
  ];
  const end = endedBy
    ? ` Ended early: ${earlyEndReasons[endedBy === "postfix" && !isTakenOver ? "stopped" : endedBy]}.`
    : "";
  const held = after.hold > 0 ? " Add --release-hold to deliver the messages on hold too." : "";
  const lines = [`${node}: ${parts.join(", ")}.${end}${held}`];
  if (reasons.length > 0) lines.push("Postfix has logged:", ...reasons.map((reason) => `  ${reason}`));
  if (handicaps.length > 0 && remaining > after.hold) {
    lines.push(`The drain has refused to return any mail: ${describeHandicaps(handicaps)}.`);
    if (handicaps.every(({ kind }) => kind === "relay")) lines.push(`First make sure that the relay accepts ${node}.`);
    if (visit)
      lines.push(`To deliver it, move Postfix there with "${visit[0]}". When the queue is empty, run "${visit[1]}".`);
  }
  if (missesService && remaining > 0 && !handicaps.some(({ kind }) => kind === "storage"))
    lines.push(
      `If a milter or a filter is stopped on ${node}, add it to "requires", so that a drain with --all-services runs it. Start it by hand only if the cluster does not manage it.`,
    );
  return `${lines.join("\n")}\n`;
}
