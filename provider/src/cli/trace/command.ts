/** `pulumi-pacemaker trace`: finds messages in the logs of all nodes, and shows the way of each. */
import { printableName } from "../../common/toolOutput";
import { isValidInstanceName } from "../../mail/model/instance";
import { defineCommand, parseIntegerOption } from "../command";
import { connectionOptions, findConnection } from "../connection";
import { UsageError } from "../usage";
import { defaultLimit, maxLimit, parseQuery, queryOptions } from "./options";
import { describeGaps, formatTrace, traceToJson } from "./report";
import { searchLogs } from "./search";

const defaultSeconds = 300;
const progressSeconds = 3;

export const traceCommand = defineCommand({
  usage:
    "[--from ADDRESS] [--to ADDRESS] [--message-id ID] [--queue-id ID] [--since TIME] [--until TIME] [--limit N] [--seconds N] [--instance NAME] [--json] [CONNECTION]",
  help: `trace finds messages in the logs of all nodes, rotated ones too, and shows the way of
each: its client, its node, and each attempt or refusal. All conditions must hold.

  --from ADDRESS       the envelope sender, in any case. @DOMAIN is every address of
                       that domain, and "<>" is the sender of bounces
  --to ADDRESS         a recipient, before or after aliases, or @DOMAIN
  --message-id ID      the Message-ID header, with or without its angle brackets
  --queue-id ID        a queue id
  --since TIME         an age such as 30m, 2h or 7d, or a time such as 14:30,
                       2027-01-08 or "2027-01-08 14:30", in this machine's time zone
  --until TIME         the same for the end of the period
  --limit N            show the newest N messages, up to ${maxLimit} (default: ${defaultLimit})
  --seconds N          the time limit for the search on a node (default: ${defaultSeconds})
  --instance NAME      the Postfix instance (default: "-", the primary instance)
  --json               print the result as JSON
`,
  options: {
    ...connectionOptions,
    ...queryOptions,
    seconds: { type: "string" },
    instance: { type: "string" },
    json: { type: "boolean" },
  },
  run: async ({ values, output: { out, err }, cli }) => {
    const { instance = "-", json = false } = values;
    const query = parseQuery(values, Date.now());
    const seconds = parseIntegerOption("seconds", values.seconds ?? String(defaultSeconds), 1, 86_400);
    if (!isValidInstanceName(instance))
      throw new UsageError(`--instance ${printableName(instance)}: is not a valid Postfix instance name`);
    const session = cli.deployment.session(await findConnection(cli, values, { withLeavingNodes: true }));

    const busyNodes = new Set<string>();
    let elapsed = 0;
    const progress = setInterval(() => {
      elapsed += progressSeconds;
      // After the first half minute, a line in each half minute is enough.
      if (busyNodes.size > 0 && (elapsed < 30 || elapsed % 30 === 0))
        err(`Searching the logs of ${[...busyNodes].sort().join(", ")} (${elapsed} s)\n`);
    }, progressSeconds * 1000);
    const trace = await searchLogs(session, query, { instance, seconds, busyNodes }).finally(() =>
      clearInterval(progress),
    );

    out(json ? `${JSON.stringify(traceToJson(trace), undefined, 2)}\n` : formatTrace(trace));
    const gaps = describeGaps(trace);
    for (const gap of gaps) err(`${gap}\n`);
    return gaps.length > 0 ? 1 : 0;
  },
});
