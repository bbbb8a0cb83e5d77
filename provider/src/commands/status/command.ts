/** `pulumi-pacemaker status`: one look, or one every two seconds. */
import { setTimeout as sleep } from "node:timers/promises";
import { isSameHost, readQueues } from "../../postfix/remote/queues";
import { unitIn } from "../../postfix/remote/strandedMail";
import {
  probeSmtp,
  smtpTargetsIn,
  type SmtpProbe,
} from "../../postfix/remote/greetings";
import {
  inspectCluster,
  type ClusterInspection,
} from "../../diagnosis/inspectCluster";
import type { Connection } from "../../common/connection";
import { PacemakerError } from "../../common/errors";
import { renderScreen } from "./screen";
import { buildStatusReport, type StatusReport } from "./status";
import { formatStatusReport } from "./text";
import {
  postfixInstanceOfUnit,
  defaultPostfixInstance,
} from "../../postfix/instance";
import { toQueueCounts } from "../../postfix/queues";
import { driftOf } from "./drift";
import { command, type Output, type Cli } from "../command";
import { connectionOptions, withConnection } from "../connection";
import type { StackChoice } from "../pulumiCli";
import { declaredIn } from "../stackState";
import { WrongUsage } from "../usage";
import type { ClusterSession } from "../../session/clusterSession";
import type { Deployment } from "../../session/deployment";

export const statusCommand = command({
  usage: "[--watch | --json] [CONNECTION]",
  help: `status shows the nodes, what runs where, the addresses, the last failovers as far as
Pacemaker remembers them, failures, and Postfix's queues; in the folder of a
Pulumi project also how the cluster differs from the stack's state. It connects to
the address of each Postfix stack, from a node.

  --watch              looks every 2 s, until Ctrl-C
  --json               for programs
`,
  options: {
    ...connectionOptions,
    json: { type: "boolean" },
    watch: { type: "boolean" },
  },
  run: ({ values, output, cli }) => {
    const { json = false, watch = false, host, stack, cwd } = values;
    // Where the connection is given, nothing is asked of a stack.
    const isStack = !host && values.connection === undefined;
    return withConnection(cli, values, (connection) =>
      status(
        cli,
        connection,
        { json, watch, stack: isStack ? { stack, cwd } : undefined },
        output,
      ),
    );
  },
});

interface StatusOptions {
  readonly watch: boolean;
  readonly json: boolean;
  /** Whose state is compared. */
  readonly stack?: StackChoice | undefined;
}

/** Between two looks, in milliseconds. */
const pause = 2000;

/** How long the queues that were read serve, in milliseconds: they are on every node. */
const queuesServe = 10_000;

/** The same for what differs from the stack: "pulumi up" ends that, and writes the state after it has changed the cluster. */
const driftServes = 10_000;

/** The same for the connections to Postfix, while no stack moves: each of them leaves lines in its log. */
const probesServe = 10_000;

async function status(
  cli: Cli,
  connection: Connection,
  { watch, json, stack }: StatusOptions,
  { out }: Output,
): Promise<number> {
  if (watch && json) throw new WrongUsage("--watch cannot be used with --json");
  const look = looker(cli.deployment.session(connection), stack);
  if (watch) return watchOn(look, out);
  const report = await look();
  out(
    json
      ? `${JSON.stringify(report, undefined, 2)}\n`
      : formatStatusReport(report),
  );
  return 0;
}

/** Looks by three commands on one node; what costs more is looked at less often. */
export function looker(
  session: ClusterSession,
  stack: StackChoice | undefined,
): () => Promise<StatusReport> {
  const read = () => stack && declaredIn(stack, session.connection);
  // While the cluster is asked.
  let first = read();
  let drift:
    { epoch: number; at: number; found: StatusReport["drift"] } | undefined;
  let queues: { at: number; found: StatusReport["queues"] } | undefined;
  let probes:
    { at: number; of: string; found: Promise<SmtpProbe[]> } | undefined;
  return async () => {
    const situation = await inspectCluster(session);
    const targets = smtpTargetsIn(situation);
    const of = JSON.stringify(targets);
    // It runs while the state and the queues are read.
    if (probes?.of !== of || Date.now() - probes.at > probesServe)
      probes = {
        at: Date.now(),
        of,
        found: probeSmtp(session, situation, targets),
      };
    const { epoch } = situation.cib.version;
    const isOld =
      drift?.epoch !== epoch ||
      (drift.found?.length && Date.now() - drift.at > driftServes);
    const declared = isOld ? await (first ?? read()) : undefined;
    first = undefined;
    if (declared)
      drift = {
        epoch,
        at: Date.now(),
        found: await differences(session.deployment, declared),
      };
    if (!queues || Date.now() - queues.at > queuesServe)
      queues = { at: Date.now(), found: await queuesOf(session, situation) };
    return buildStatusReport(situation, {
      drift: drift?.found,
      queues: queues.found,
      smtp: await probes.found,
    });
  };
}

/** Undefined where the stack has nothing of this cluster. */
async function differences(
  deployment: Deployment,
  { found, problem }: Awaited<ReturnType<typeof declaredIn>>,
): Promise<StatusReport["drift"]> {
  if (problem !== undefined)
    return [{ name: "", resourceId: "the stack's state", problem, inputs: [] }];
  return found.length > 0 ? driftOf(deployment, found) : undefined;
}

/** The queues of the first Postfix that the cluster manages, where it manages one. */
async function queuesOf(
  session: ClusterSession,
  { cib, status: { nodes } }: ClusterInspection,
): Promise<StatusReport["queues"]> {
  const [instance] = [...cib.primitives.values()].flatMap(({ id, agent }) =>
    agent === "ocf:heartbeat:postfix"
      ? defaultPostfixInstance
      : (postfixInstanceOfUnit(unitIn(cib, id) ?? "") ?? []),
  );
  if (instance === undefined) return undefined;
  const online = nodes.filter((node) => node.online).map(({ name }) => name);
  const { found } = await readQueues(session, instance, online);
  return Object.fromEntries(
    nodes.map(({ name }) => {
      // Of a node whose Pacemaker is down, its host's own name is all that is known.
      const queue =
        found.get(name) ??
        [...found].find(([host]) => isSameHost(host, name))?.[1];
      return [name, queue && toQueueCounts(queue)];
    }),
  );
}

/**
 * Draws each look over the one before, until the person ends the process: it has nothing to put back. Where there is no terminal, one
 * stands below the other.
 */
async function watchOn(
  look: () => Promise<StatusReport>,
  out: Output["out"],
): Promise<never> {
  let last = "";
  const isScreen = process.stdout.isTTY;
  if (isScreen) out("\x1b[2J");
  // Whoever read it has ended.
  else process.stdout.on("error", () => process.exit(0));
  for (;;) {
    const shown = await look().then(
      (report) => (last = formatStatusReport(report)),
      (error: unknown) => {
        if (!(error instanceof PacemakerError)) throw error;
        return `The cluster could not be checked:\n${error.message}\n\n${last}`;
      },
    );
    out(isScreen ? renderScreen(shown, process.stdout) : `${shown}\n`);
    await sleep(pause);
  }
}
