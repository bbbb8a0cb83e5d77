import { drain, type Drained } from "../postfix/remote/drain";
import { readQueues, type Queues } from "../postfix/remote/queues";
import type { Connection } from "../common/connection";
import {
  formatPostfixCommand,
  instanceOption,
  isValidInstanceName,
} from "../postfix/instance";
import {
  describeAge,
  describeQueue,
  countQueuedMessages,
  toQueueCounts,
} from "../postfix/queues";
import { command, wholeNumber, type Output, type Cli } from "./command";
import { connectionOptions, withConnection } from "./connection";
import { untilInterrupted } from "./interrupt";
import { WrongUsage } from "./usage";
import { formatTable } from "./format/table";

export const queuesCommand = command({
  usage: "[--json] [--drain NODE [--seconds N]] [CONNECTION]",
  help: `queues shows the mail queue of each node, also where Postfix does not run.

  --drain NODE         delivers what lies on a node where Postfix does not run.
                       Postfix runs there for that, and listens nowhere; where
                       Pacemaker starts it meanwhile, it makes room at once.
                       Each message is tried once; none is deleted or copied
  --seconds N          how long that may take (300)
  --instance NAME      another instance of Postfix than the first (-)
  --json               for programs
`,
  options: {
    ...connectionOptions,
    json: { type: "boolean" },
    drain: { type: "string" },
    seconds: { type: "string" },
    instance: { type: "string" },
  },
  run: ({ values, output, cli }) => {
    const { drain: node, json = false, instance = "-" } = values;
    if (!isValidInstanceName(instance))
      throw new WrongUsage(`--instance ${instance}: is no instance of Postfix`);
    const given = values.seconds ?? "300";
    const seconds = wholeNumber("seconds", given, 1, 86_400);
    return withConnection(cli, values, (connection) =>
      node === undefined
        ? queues(cli, connection, { instance, json }, output)
        : drainNode(cli, connection, { node, instance, json, seconds }, output),
    );
  },
});

interface QueuesOptions {
  readonly instance: string;
  readonly json: boolean;
}

/** Shows the mail queue of each node; the exit code is 1 where one could not be read. */
async function queues(
  cli: Cli,
  connection: Connection,
  { instance, json }: QueuesOptions,
  { out, err }: Output,
): Promise<number> {
  const read = await readQueues(cli.deployment.session(connection), instance);
  if (json) out(`${JSON.stringify(asJson(read), undefined, 2)}\n`);
  else out(asTable(read));
  for (const { error } of read.unknown)
    err(`\n${error.kind}: ${error.message}\n`);
  return read.unknown.length > 0 ? 1 : 0;
}

function asJson({ found, unknown }: Queues) {
  return {
    nodes: Object.fromEntries(
      inOrder(found).map(([node, look]) => [
        node,
        { postfix: look.runs ? "running" : "stopped", ...toQueueCounts(look) },
      ]),
    ),
    unknown: unknown.map(({ address, node, error }) => ({
      host: address,
      ...(node === undefined ? {} : { node }),
      reason: error.message,
    })),
  };
}

function inOrder<Value>(map: ReadonlyMap<string, Value>): [string, Value][] {
  return [...map].sort(([one], [other]) => (one < other ? -1 : 1));
}

/** The queues as a person reads them, with what to do about those that lie still. */
export function asTable({ instance, found, unknown }: Queues): string {
  const rows = [
    ...inOrder(found).map(([node, look]) => [
      ...[node, look.runs ? "runs" : "stopped"],
      ...[look.active, look.deferred, look.hold, look.incoming].map(String),
      countQueuedMessages(look) > 0 ? describeAge(look.oldestSeconds) : "-",
    ]),
    ...unknown.map(({ address, node }) => [
      ...[node ?? address, "unknown", "?", "?", "?", "?", "?"],
    ]),
  ];
  const header = ["NODE", "POSTFIX", "ACTIVE", "DEFERRED", "HOLD", "INCOMING"];
  const hints = inOrder(found)
    .filter(([, look]) => !look.runs && countQueuedMessages(look) > 0)
    .map(
      ([node]) =>
        `Mail lies on ${node}, where Postfix does not run: npx pulumi-pacemaker queues --drain ${node}${instanceOption(instance)}\n`,
    );
  return (
    formatTable([...header, "OLDEST"], rows) +
    (hints.length > 0 ? `\n${hints.join("")}` : "")
  );
}

interface DrainArguments extends QueuesOptions {
  readonly node: string;
  readonly seconds: number;
}

/** Delivers what lies on a node; the exit code is 1 where something remains. */
async function drainNode(
  cli: Cli,
  connection: Connection,
  { node, instance, seconds, json }: DrainArguments,
  { out, err }: Output,
): Promise<number> {
  const drained = await untilInterrupted(err, (signal) =>
    drain(cli.deployment.session(connection), node, {
      instance,
      seconds,
      tell: (queue) =>
        err(
          `${node}: ${countQueuedMessages(queue) > 0 ? describeQueue(queue) : "empty"}\n`,
        ),
      signal,
    }),
  );
  const { folder, ...told } = drained;
  const release = formatPostfixCommand(instance, folder, "postsuper -H ALL");
  out(
    json ? `${JSON.stringify(told, undefined, 2)}\n` : describe(told, release),
  );
  return drained.remaining > 0 ? 1 : 0;
}

const endings = {
  time: "the time was up",
  postfix: "Postfix was started there, which goes on with it",
  person: "it was interrupted",
};

/** @param release the command that lets go what is on hold */
function describe(
  {
    node,
    delivered,
    bounced,
    remaining,
    after,
    endedBy,
  }: Omit<Drained, "folder">,
  release: string,
): string {
  const parts = [
    `${delivered} delivered`,
    ...(bounced > 0 ? [`${bounced} returned to the sender`] : []),
    remaining > 0 && countQueuedMessages(after) > 0
      ? `what remains: ${describeQueue(after)}`
      : `${remaining} left`,
  ];
  const end = endedBy ? ` Ended early: ${endings[endedBy]}.` : "";
  const held =
    after.hold > 0 ? ` What is on hold waits until "${release}" there.` : "";
  return `${node}: ${parts.join(", ")}.${end}${held}\n`;
}
