/** `pulumi-pacemaker drill`: injects a fault and measures how long the failover takes. */
import type { DrillOptions } from "./options";
import { performDrill } from "./run";
import type { Connection } from "../../common/connection";
import { scaleLimit } from "../../common/timeoutFactor";
import { drillReportToJson, formatDrillReport, drillKinds, hasDrillPassed, type DrillKind } from "./report";
import { formatDrillSvg } from "./svg";
import { defineCommand, parseIntegerOption, type Output, type Cli } from "../command";
import { connectionOptions, withConnection } from "../connection";
import { reportFailure } from "../failure";
import { writeText } from "../files";
import { withInterruptSignal } from "../interrupt";
import { UsageError } from "../usage";

interface DrillArguments extends Omit<DrillOptions, "tell" | "signal"> {
  readonly json: boolean;
  /** The file to write the SVG chart to. */
  readonly svg?: string | undefined;
}

export const drillCommand = defineCommand({
  usage: "[--kind KIND] [--group ID] [--svg FILE] [CONNECTION]",
  help: `drill injects one fault on the node that runs the stack, connects to the stack's
address every 20 ms until the drill ends, and reports each outage. Each fault but
fence is reverted; if the connection to the node is lost, the node reverts it itself.
A drill is refused if Pacemaker's simulation shows that the stack would not survive,
or if another node's own count of the votes shows that it would lose quorum.

  --kind KIND          standby: the node is put in standby (the default)
                       kill: the service's process is killed; Pacemaker detects it
                       hang: its processes are stopped with SIGSTOP; the stack's
                       healthCheck detects it. Without one, --seconds is required
                       stop-node: Pacemaker and corosync are shut down cleanly
                       cut: corosync's traffic is dropped; refused if fencing is on,
                       or if the node would keep running alone (a two-node cluster)
                       fence: Pacemaker fences the node, WHICH CUTS ITS POWER. The boot
                       ids must show that this machine has restarted, and no other
  --node NAME          the node to fence (default: the one that runs the stack)
  --group ID           the group or address to test (default: the only one)
  --client-port PORT   the port that the client connects to (default: 25)
  --no-greeting        does not wait for an SMTP greeting; for non-mail services
  --mail-to ADDRESS    sends test messages, and searches the queues for them
  --mail-from ADDRESS  their sender (default: the --mail-to address)
  --mails N            the number of messages, one every 250 ms (default: 20)
  --seconds N          time limit for the failover, and for recovery (default: 120;
                       for fence, which waits for a boot: 600)
  --svg FILE           draws a timeline of the drill
  --json               prints the report as JSON
`,
  options: {
    ...connectionOptions,
    json: { type: "boolean" },
    kind: { type: "string" },
    node: { type: "string" },
    group: { type: "string" },
    "client-port": { type: "string" },
    "no-greeting": { type: "boolean" },
    "mail-to": { type: "string" },
    "mail-from": { type: "string" },
    mails: { type: "string" },
    seconds: { type: "string" },
    svg: { type: "string" },
  },
  run: ({ values, output, cli }) => {
    const { kind = "standby", json = false, group, node, svg } = values;
    if (!(drillKinds as readonly string[]).includes(kind))
      throw new UsageError(`--kind ${kind}: must be one of ${drillKinds.join(", ")}`);
    if (node !== undefined && kind !== "fence") throw new UsageError("--node works only with --kind fence");
    const greets = values["no-greeting"] !== true;
    if (kind === "hang" && !greets)
      throw new UsageError("--kind hang does not work with --no-greeting: a hung service still accepts connections");
    const to = values["mail-to"];
    const from = values["mail-from"] ?? to;
    for (const address of [to, from])
      if (address !== undefined && !/^[^\s<>]+@[^\s<>]+$/.test(address))
        throw new UsageError(`${address}: must be a mail address`);
    const mail =
      to === undefined || from === undefined
        ? undefined
        : { to, from, every: 250, count: parseIntegerOption("mails", values.mails ?? "20", 1, 1000) };
    const port = parseIntegerOption("client-port", values["client-port"] ?? "25", 1, 65_535);
    const givenSeconds =
      values.seconds === undefined ? undefined : parseIntegerOption("seconds", values.seconds, 10, 3600);
    return withConnection(cli, values, (connection) =>
      runDrill(
        cli,
        connection,
        {
          kind: kind as DrillKind,
          group,
          node,
          port,
          json,
          svg,
          mail,
          seconds: givenSeconds ?? scaleLimit(connection, kind === "fence" ? 600 : 120),
          greets,
          allowsUncheckedHang: values.seconds !== undefined,
        },
        output,
      ),
    );
  },
});

/** Runs a drill and prints its report, even after a failure. Returns the exit code, which is 0 if the drill passed. */
async function runDrill(
  cli: Cli,
  connection: Connection,
  { json, svg, ...options }: DrillArguments,
  { out, err }: Output,
): Promise<number> {
  const { report, probes, errors } = await withInterruptSignal(err, (signal) =>
    performDrill(cli.deployment.session(connection), { ...options, tell: (text) => err(`${text}\n`), signal }),
  );
  out(json ? `${JSON.stringify(drillReportToJson(report), undefined, 2)}\n` : formatDrillReport(report));
  for (const error of errors) reportFailure(error, { json: false, check: false }, { out, err });
  // Write the SVG last. If its folder is missing, the report is already printed and the drill need not be repeated.
  if (svg !== undefined) writeText(svg, formatDrillSvg(report, probes));
  return hasDrillPassed(report) ? 0 : 1;
}
