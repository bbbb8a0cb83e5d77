/**
 * `pulumi-pacemaker queues`: shows the mail queue of each node, and drains the queue of a node where Postfix is
 * stopped.
 */
import { drainQueue, type DrainResult, type DrainOptions } from "../remotePostfix/drain";
import { readQueues, type Queues } from "../remotePostfix/queues";
import { observeShared } from "../cluster/cibReader";
import { withTimeoutFallback } from "../common/deferred";
import { describeSpool, locateSpool, type SpoolLocation } from "../postfix/spool/locate";
import type { Connection } from "../common/connection";
import { scaleLimit } from "../common/timeoutFactor";
import { describeHandicaps } from "../postfix/drainHandicaps";
import { instanceOption, isValidInstanceName } from "../postfix/instance";
import { describeAge, describeQueue, countQueuedMessages, toQueueCounts } from "../postfix/queues";
import { defineCommand, parseIntegerOption, type Output, type Cli } from "./command";
import { connectionOptions, findConnection, formatConnectionOptions } from "./connection";
import { withInterruptSignal } from "./interrupt";
import { UsageError } from "./usage";
import { formatTable } from "./format/table";

export const queuesCommand = defineCommand({
  usage: "[--json] [--instance NAME] [--drain NODE [--seconds N] [--release-hold] [--all-services]] [CONNECTION]",
  help: `queues shows the mail queue of each node, including nodes where Postfix is stopped.

  --drain NODE         deliver the mail queued on a node where Postfix is stopped.
                       This runs Postfix there temporarily, on loopback only, with its
                       common milters and filters, and Dovecot. If Pacemaker starts
                       one of them there, the drain ends at once.
                       Each message is tried once. One that is refused or has expired
                       returns to its sender, unless the node may be the cause
  --seconds N          the time limit for --drain (default: 300)
  --release-hold       with --drain, also deliver the messages that are on hold
  --all-services       with --drain, run every service that starts before Postfix
  --instance NAME      the Postfix instance (default: "-", the primary instance)
  --json               print the result as JSON
`,
  options: {
    ...connectionOptions,
    json: { type: "boolean" },
    drain: { type: "string" },
    seconds: { type: "string" },
    "release-hold": { type: "boolean" },
    "all-services": { type: "boolean" },
    instance: { type: "string" },
  },
  run: async ({ values, output, cli }) => {
    const { drain: node, json = false, instance = "-", "release-hold": releasesHold = false } = values;
    const runsAllServices = values["all-services"] ?? false;
    for (const flag of ["release-hold", "all-services"] as const)
      if (values[flag] && node === undefined) throw new UsageError(`--${flag} can be used only with --drain`);
    if (!isValidInstanceName(instance))
      throw new UsageError(`--instance ${instance}: is not a valid Postfix instance name`);
    const givenSeconds =
      values.seconds === undefined ? undefined : parseIntegerOption("seconds", values.seconds, 1, 86_400);
    const connection = await findConnection(cli, values, { withLeavingNodes: true });
    const seconds = givenSeconds ?? scaleLimit(connection, 300);
    return node === undefined
      ? printQueues(cli, connection, { instance, json }, formatConnectionOptions(values), output)
      : drainNode(cli, connection, { node, instance, json, seconds, releasesHold, runsAllServices }, output);
  },
});

interface QueuesOptions {
  readonly instance: string;
  readonly json: boolean;
}

/** How long to wait for the CIB. The queues are also shown without it, for example if Pacemaker is stopped. */
const cibTimeoutMs = 5000;

/** Prints the mail queue of each node. Returns exit code 1 if any queue could not be read. */
async function printQueues(
  cli: Cli,
  connection: Connection,
  { instance, json }: QueuesOptions,
  connectionWords: string,
  { out, err }: Output,
): Promise<number> {
  const session = cli.deployment.session(connection);
  const [queues, observation] = await Promise.all([
    readQueues(session, instance),
    withTimeoutFallback(
      cibTimeoutMs,
      observeShared(session).catch(() => undefined),
      () => undefined,
    ),
  ]);
  const spool = observation && locateSpool(observation.cib, queues);
  if (json) out(`${JSON.stringify({ ...queuesToJson(queues), spool }, undefined, 2)}\n`);
  else out(formatQueueTable(queues, connectionWords, spool));
  for (const { error } of queues.unknown) err(`\n${error.kind}: ${error.message}\n`);
  return queues.unknown.length > 0 ? 1 : 0;
}

function queuesToJson({ found, unknown }: Queues) {
  return {
    nodes: Object.fromEntries(
      sortedEntries(found).map(([node, queue]) => [
        node,
        { postfix: queue.runs ? "running" : "stopped", ...toQueueCounts(queue) },
      ]),
    ),
    unknown: unknown.map(({ address, node, error }) => ({
      host: address,
      ...(node === undefined ? {} : { node }),
      reason: error.message,
    })),
  };
}

function sortedEntries<Value>(map: ReadonlyMap<string, Value>): [string, Value][] {
  return [...map].sort(([first], [second]) => (first < second ? -1 : 1));
}

/**
 * Formats the queues as a table, followed by a drain command for each node that has mail while its Postfix is stopped.
 */
export function formatQueueTable(
  { instance, found, unknown }: Queues,
  connectionWords = "",
  spool?: SpoolLocation,
): string {
  const rows = [
    ...sortedEntries(found).map(([node, queue]) => [
      node,
      queue.runs ? "runs" : "stopped",
      ...[queue.active, queue.deferred, queue.hold, queue.incoming].map(String),
      countQueuedMessages(queue) > 0 ? describeAge(queue.oldestSeconds) : "-",
    ]),
    ...unknown.map(({ address, node }) => [node ?? address, "unknown", "?", "?", "?", "?", "?"]),
  ];
  const header = ["NODE", "POSTFIX", "ACTIVE", "DEFERRED", "HOLD", "INCOMING"];
  const hints = sortedEntries(found)
    .filter(([, queue]) => !queue.runs && countQueuedMessages(queue) > 0)
    .map(
      ([node]) =>
        `Mail is queued on ${node}, where Postfix is not running. To deliver it, run: npx pulumi-pacemaker queues --drain ${node}${instanceOption(instance)}${connectionWords}\n`,
    );
  const notes = [...(spool ? [`${describeSpool(spool)}\n`] : []), ...hints];
  return formatTable([...header, "OLDEST"], rows) + (notes.length > 0 ? `\n${notes.join("")}` : "");
}

interface DrainArguments extends QueuesOptions, Pick<DrainOptions, "seconds" | "releasesHold" | "runsAllServices"> {
  readonly node: string;
}

/** Delivers the mail that is queued on a node. Returns exit code 1 if any mail remains. */
async function drainNode(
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
