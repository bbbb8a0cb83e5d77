/** `queues`: counts the messages in the queue of each node. */
import { observeShared } from "../../pacemaker/cib/cibReader";
import type { Connection } from "../../common/connection";
import { withTimeoutFallback } from "../../common/promises";
import { describeAge, countQueuedMessages, toQueueCounts } from "../../mail/queues/model/queues";
import { describeSpool, locateSpool, type SpoolLocation } from "../../mail/spool/model/locate";
import { readQueues, type Queues } from "../../mail/queues/queues";
import type { Output, Cli } from "../command";
import { formatTable } from "../format/table";
import { reportUnknown, unknownToJson, type QueuesOptions } from "./report";
import { formatDrainCommand } from "../../mail/queues/strandedMail";

/** How long to wait for the CIB. The queues are also shown without it, for example if Pacemaker is stopped. */
const cibTimeoutMs = 5000;

/** Prints the mail queue of each node. Returns exit code 1 if any queue could not be read. */
export async function printQueues(
  cli: Cli,
  connection: Connection,
  { instance, json }: QueuesOptions,
  connectionWords: string,
  { out, err }: Output,
): Promise<number> {
  const session = cli.deployment.session(connection);
  const reading = observeShared(session).catch(() => undefined);
  const [queues, observation] = await Promise.all([
    readQueues(session, instance),
    withTimeoutFallback(cibTimeoutMs, reading, () => undefined),
  ]);
  const spool = observation && locateSpool(observation.cib, queues);
  if (json) out(`${JSON.stringify({ ...queuesToJson(queues), spool }, undefined, 2)}\n`);
  else out(formatQueueTable(queues, connectionWords, spool));
  return reportUnknown(queues.unknown, err);
}

function queuesToJson({ found, unknown }: Queues) {
  return {
    nodes: Object.fromEntries(
      sortedEntries(found).map(([node, queue]) => [
        node,
        { postfix: queue.runs ? "running" : "stopped", ...toQueueCounts(queue) },
      ]),
    ),
    unknown: unknownToJson(unknown),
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
  const header = ["NODE", "POSTFIX", "ACTIVE", "DEFERRED", "HOLD", "INCOMING", "OLDEST"];
  const hints = sortedEntries(found)
    .filter(([, queue]) => !queue.runs && countQueuedMessages(queue) > 0)
    .map(
      ([node]) =>
        `Mail is queued on ${node}, where Postfix is not running. To deliver it, run: ${formatDrainCommand(node, instance)}${connectionWords}\n`,
    );
  const notes = [...(spool ? [`${describeSpool(spool)}\n`] : []), ...hints];
  return formatTable(header, rows) + (notes.length > 0 ? `\n${notes.join("")}` : "");
}
