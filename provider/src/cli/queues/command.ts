/** `pulumi-pacemaker queues`: counts, lists and changes the mail in the queues of all nodes, and drains a queue. */
import { scaleLimit } from "../../common/timeoutFactor";
import { isValidInstanceName } from "../../mail/model/instance";
import { defineCommand, parseIntegerOption } from "../command";
import { connectionOptions, findConnection, formatConnectionOptions } from "../connection";
import { UsageError } from "../usage";
import { actOnMessages } from "./act";
import { printQueues } from "./counts";
import { drainNode } from "./drain";
import { printList, printMessage } from "./list";
import { parseForm, parseSelection, queuesOptions } from "./options";

export const queuesCommand = defineCommand({
  usage: `[--json] [--instance NAME] [--list [SELECTION] | --show ID
           | --hold SELECTION | --release SELECTION | --retry SELECTION | --delete SELECTION [--yes]
           | --drain NODE [--seconds N] [--release-hold] [--all-services]] [CONNECTION]`,
  help: `queues counts the mail in the queue of each node, including nodes where Postfix is stopped.

  --list               list the messages, with their recipients and why they wait
  --show ID            print the message with this queue id, with its headers and body
  --hold               put the selected messages on hold
  --release            release the selected messages from hold
  --retry              try the selected deferred messages now. Where Postfix is stopped,
                       they become due for the next drain
  --delete             list the selected messages, ask, and delete exactly those
  --yes                with --delete, do not ask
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

  SELECTION: a message must meet each option. Repeat one of the first four for "or".
  --from ADDRESS       the sender: an address, @DOMAIN, or "<>" for the empty sender
  --to ADDRESS         a recipient who still waits: an address or @DOMAIN
  --queue-id ID        the queue id
  --node NODE          the node; also for --show
  --reason TEXT        a part of the reason why it waits, in any case
  --older-than AGE     the least age, such as 90s, 30m, 12h or 2d
  --newer-than AGE     the greatest age
  --all                every message
`,
  options: { ...connectionOptions, ...queuesOptions },
  run: async ({ values, output, cli }) => {
    const { drain: node, json = false, instance = "-" } = values;
    const form = parseForm(values);
    const search = { instance, json, selection: parseSelection(values), nodes: values.node };
    if (!isValidInstanceName(instance))
      throw new UsageError(`--instance ${instance}: is not a valid Postfix instance name`);
    const givenSeconds =
      values.seconds === undefined ? undefined : parseIntegerOption("seconds", values.seconds, 1, 86_400);
    const connection = await findConnection(cli, values, { withLeavingNodes: true });
    const connectionWords = formatConnectionOptions(values);
    switch (form) {
      case "counts":
        return printQueues(cli, connection, { instance, json }, connectionWords, output);
      case "drain": {
        const { "release-hold": releasesHold = false, "all-services": runsAllServices = false } = values;
        const seconds = givenSeconds ?? scaleLimit(connection, 300);
        const drain = { node: node!, instance, json, seconds, releasesHold, runsAllServices };
        return drainNode(cli, connection, drain, output);
      }
      case "list":
        return printList(cli.deployment.session(connection), search, output);
      case "show":
        return printMessage(cli.deployment.session(connection), search, output);
      default: {
        const options = { ...search, action: form, isConfirmed: values.yes ?? false, connectionWords };
        return actOnMessages(cli.deployment.session(connection), options, output);
      }
    }
  },
});
