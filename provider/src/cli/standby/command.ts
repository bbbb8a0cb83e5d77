/** `pulumi-pacemaker standby` and `unstandby`: take a node out for maintenance, and bring it back. */
import type { ClusterWriter } from "../../pacemaker/transaction/writer";
import { scaleLimit } from "../../common/timeoutFactor";
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import { defaultPostfixInstance } from "../../mail/model/instance";
import { countQueuedMessages, describeQueue } from "../../mail/queues/model/queues";
import { defineCommand, parseIntegerOption, type Command } from "../command";
import { connectionOptions, withConnection } from "../connection";
import { UsageError } from "../usage";
import { bringBack, type UnstandbyResult } from "./bringBack";
import type { QueueOutcome } from "./queue";
import { takeOut, type StandbyResult } from "./takeOut";
import type { WaitOptions } from "./wait";

const defaultSeconds = 600;

function defineNodeCommand<Result>(
  description: string,
  act: (session: ClusterWriter, node: string, options: WaitOptions) => Promise<Result>,
  format: (result: Result) => string[],
): Command {
  return defineCommand({
    usage: "NODE [--seconds N] [--json] [CONNECTION]",
    help: `${description}

  NODE                 the node's name, or its address among the connection's hosts
  --seconds N          the time limit of each wait (default: ${defaultSeconds})
  --json               print the result as JSON
`,
    options: { ...connectionOptions, seconds: { type: "string" }, json: { type: "boolean" } },
    takesWords: true,
    run: ({ values, words, output: { out, err }, cli }) => {
      if (words.length !== 1) throw new UsageError("name exactly one node");
      const given = values.seconds === undefined ? undefined : parseIntegerOption("seconds", values.seconds, 1, 86_400);
      return withConnection(cli, values, async (connection) => {
        const result = await act(cli.deployment.session(connection), words[0]!, {
          seconds: given ?? scaleLimit(connection, defaultSeconds),
          tell: (text) => err(`${text}\n`),
          disconnect: () => cli.pool.closeAll(),
        });
        out(`${values.json ? JSON.stringify(result, undefined, 2) : format(result).join("\n")}\n`);
        return 0;
      });
    },
  });
}

export const standbyCommand = defineNodeCommand(
  `standby takes a node out for maintenance. It refuses unless another node would take the
mail, also while this one reboots. It ends when another node takes mail, nothing runs on
this one, and each message in its queue has been tried. It names the mail that stays.`,
  takeOut,
  formatStandby,
);

export const unstandbyCommand = defineNodeCommand(
  `unstandby brings a node back. It waits for the node to boot, starts the cluster's daemons
there, and ends its standby unless its Postfix is broken. It ends when the node could take
over, with current files.`,
  bringBack,
  formatUnstandby,
);

function formatStandby(result: StandbyResult): string[] {
  const { node, changed, queues } = result;
  return [
    ...formatMail(result),
    ...queues.flatMap((queue) => formatQueue(node, queue)),
    `${node} ${changed ? "is" : "was already"} in standby, and runs nothing. You can upgrade or reboot it now.`,
  ];
}

function formatUnstandby(result: UnstandbyResult): string[] {
  const { node, changed, mail, startedUnits, readyFor } = result;
  const isStandby = readyFor.length > 0 && !mail.some((one) => one.node === node);
  return [
    ...formatMail(result),
    ...(startedUnits.length > 0 ? [`Started ${joinWithAnd(startedUnits)} on ${node}.`] : []),
    `${node} ${changed ? "is back" : "is online, and was not in standby"}.${isStandby ? " It could take over." : ""}`,
  ];
}

function formatMail({ node, mail, stoppedUnits }: StandbyResult | UnstandbyResult): string[] {
  return [
    ...mail.map((served) => `${served.address} takes mail on ${served.node}.`),
    ...(stoppedUnits.length > 0
      ? [`Stopped ${joinWithAnd(stoppedUnits)}, which ran on ${node} without Pacemaker.`]
      : []),
  ];
}

function formatQueue(node: string, { instance, delivered, bounced, left, reasons }: QueueOutcome): string[] {
  const name = `The queue of ${instance === defaultPostfixInstance ? "" : `${instance} on `}${node}`;
  const tried = delivered + bounced > 0 ? ` (${delivered} delivered, ${bounced} returned to the sender)` : "";
  const state = !left
    ? "could not be read, so mail may wait there."
    : countQueuedMessages(left) === 0
      ? `is empty${tried}.`
      : `keeps ${describeQueue(left)}${tried}. That mail waits until the node is back, so keep its disk.`;
  return [`${name} ${state}`, ...reasons.map((reason) => `  ${reason}`)];
}
