/** `queues --drain`: delivers the mail on a node where Postfix is stopped. */
import type { Connection } from "../../common/connection";
import { describeDrainLimits } from "../../mail/queues/model/drainLimits";
import { describeQueue, countQueuedMessages, type Queue } from "../../mail/queues/model/queues";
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
  { node, json, ...options }: DrainArguments,
  { out, err }: Output,
): Promise<number> {
  const tell = (queue: Queue): void =>
    err(`${node}: ${countQueuedMessages(queue) > 0 ? describeQueue(queue) : "empty"}\n`);
  const result = await withInterruptSignal(err, (signal) =>
    drainQueue(cli.deployment.session(connection), node, { ...options, tell, signal }),
  );
  if (result.services.length > 0) err(`${node}: ran temporary copies of ${result.services.join(", ")}\n`);
  // The JSON output keeps the name that scripts know.
  const { limits, ...others } = result;
  out(json ? `${JSON.stringify({ ...others, handicaps: limits }, undefined, 2)}\n` : formatDrainResult(result));
  return result.remaining > 0 ? 1 : 0;
}

const earlyEndReasons = {
  time: "the time limit was reached",
  postfix: "Postfix was started on the node and continues the delivery",
  stopped: `the drain was stopped on the node, where "journalctl -u 'pulumi-pacemaker-drain*'" shows why`,
  person: "it was interrupted",
};

/** Formats the result of a drain as one line, followed by the reasons why mail remains. */
function formatDrainResult(result: DrainResult): string {
  const { node, delivered, bounced, remaining, after, endedBy, isTakenOver } = result;
  const { reasons, missesService, limits, visit } = result;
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
  if (limits.length > 0 && remaining > after.hold) {
    lines.push(`The drain has refused to return any mail: ${describeDrainLimits(limits)}.`);
    if (limits.every(({ kind }) => kind === "relay")) lines.push(`First make sure that the relay accepts ${node}.`);
    if (visit)
      lines.push(`To deliver it, move Postfix there with "${visit[0]}". When the queue is empty, run "${visit[1]}".`);
  }
  if (missesService && remaining > 0 && !limits.some(({ kind }) => kind === "storage"))
    lines.push(
      `If a milter or a filter is stopped on ${node}, add it to "requires", so that a drain with --all-services runs it. Start it by hand only if the cluster does not manage it.`,
    );
  return `${lines.join("\n")}\n`;
}
