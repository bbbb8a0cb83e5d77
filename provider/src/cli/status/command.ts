/** `pulumi-pacemaker status`: prints the status of the cluster once, or every two seconds. */
import { setTimeout as sleep } from "node:timers/promises";
import { queueOfNode, type Queues } from "../../mail/queues/queues";
import { inspectCluster, type ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import type { Connection } from "../../common/connection";
import { PacemakerError } from "../../common/errors";
import { renderScreen, formatStatusReport } from "./text";
import { buildStatusReport, type StatusReport } from "./status";
import { toQueueCounts } from "../../mail/queues/model/queues";
import { locateSpool } from "../../mail/spool/model/locate";
import { detectDrift } from "./drift";
import { defineCommand, type Output, type Cli } from "../command";
import { connectionOptions, formatConnectionOptions, stackQueriesOf, withConnection } from "../connection";
import { StackQueries } from "../stackQueries";
import { readClusterResources, type ClusterResources } from "../stackState";
import { UsageError } from "../usage";
import type { ClusterSession, SessionOwner } from "../../engine/session/clusterSession";
import { servesWithoutQuorum } from "../../mail/diagnosis/splitCluster";
import { surveyMail, type SurveyCache } from "../../mail/diagnosis/survey";

export const statusCommand = defineCommand({
  usage: "[--watch | --json] [CONNECTION]",
  help: `status tests on the nodes whether each Postfix stack takes mail, and whether that mail
leaves. It then shows the nodes, where each resource runs, the addresses, the recent
failovers in Pacemaker's history, and failures. In the folder of a Pulumi project, it
also shows how the cluster differs from the stack's state.

  --watch              refresh every 2 s, until Ctrl-C
  --json               print the result as JSON
`,
  options: { ...connectionOptions, json: { type: "boolean" }, watch: { type: "boolean" } },
  run: ({ values, output, cli }) => {
    const { json = false, watch = false } = values;
    return withConnection(cli, values, (connection) =>
      printStatus(
        cli,
        connection,
        {
          json,
          watch,
          connectionWords: formatConnectionOptions(values),
          stack: stackQueriesOf(cli, values),
        },
        output,
      ),
    );
  },
});

interface StatusOptions {
  readonly watch: boolean;
  readonly json: boolean;
  readonly connectionWords: string;
  /** The stack whose state is compared with the cluster, if any. */
  readonly stack?: StackQueries | undefined;
}

/** The pause between two refreshes with `--watch`. */
const watchIntervalMs = 2000;

/**
 * How long the results of the expensive tests are cached while no stack moves. Reading the mail queues and the networks
 * takes a command on every node, and each SMTP probe adds lines to Postfix's log.
 */
const surveyCacheMs = 10_000;

/**
 * How long detected drift is cached while the CIB is unchanged. It must expire, because `pulumi up` writes the state
 * only after it has changed the cluster.
 */
const driftCacheMs = 10_000;

async function printStatus(
  cli: Cli,
  connection: Connection,
  { watch, json, stack, connectionWords }: StatusOptions,
  { out }: Output,
): Promise<number> {
  if (watch && json) throw new UsageError("--watch cannot be used with --json");
  const readReport = createStatusReader(cli.deployment.session(connection), stack);
  if (watch) return watchStatus(readReport, connectionWords, out);
  const report = await readReport();
  out(json ? `${JSON.stringify(report, undefined, 2)}\n` : formatStatusReport(report, connectionWords));
  return 0;
}

/**
 * Returns a function that reads a status report. Each call asks every host for its view, reads the CIB from one node, and
 * reads DRBD's state if a spool is on DRBD. The more expensive parts (drift, mail queues and SMTP probes) are cached between calls.
 *
 * @param firstQueries has the state for the first call. Each later call that needs the state exports it anew.
 */
export function createStatusReader(
  session: ClusterSession,
  firstQueries: StackQueries | undefined,
): () => Promise<StatusReport> {
  const readDrift = createDriftReader(session, firstQueries);
  const cache = createSurveyCache();
  return async () => {
    const inspection = await inspectCluster(session);
    const [survey, drift] = await Promise.all([surveyMail(session, inspection, { cache }), readDrift(inspection)]);
    const [first] = survey.delivery.queues.values();
    const spool = first && locateSpool(inspection.cib, first);
    const replicas = spool && survey.replication.get(spool.id)?.replicas;
    const queues = first && toCountsByNode(inspection, first);
    return buildStatusReport(inspection, survey, {
      drift,
      queues,
      ...(spool && { spool }),
      ...(replicas && { replicas }),
    });
  };
}

/** The cache runs a test again if its key has changed, or its last result is too old. It keeps no failure. */
function createSurveyCache(): SurveyCache {
  const results = new Map<string, { key: unknown; at: number; value: unknown }>();
  return async <Value>(test: string, key: unknown, read: () => Promise<Value>) => {
    const last = results.get(test);
    if (last && last.key === key && Date.now() - last.at <= surveyCacheMs) return last.value as Value;
    const value = await read();
    results.set(test, { key, value, at: Date.now() });
    return value;
  };
}

function createDriftReader(
  session: ClusterSession,
  firstQueries: StackQueries | undefined,
): (inspection: ClusterInspection) => Promise<StatusReport["drift"]> {
  if (!firstQueries) return () => Promise.resolve(undefined);
  let unused: StackQueries | undefined = firstQueries;
  let last: { epoch: number; at: number; found: StatusReport["drift"] } | undefined;
  return async (inspection) => {
    const queries = unused ?? new StackQueries(firstQueries.choice);
    unused = undefined;
    const { epoch } = inspection.cib.version;
    if (servesWithoutQuorum(inspection)) last = undefined;
    else if (last?.epoch !== epoch || (last.found?.length && Date.now() - last.at > driftCacheMs)) {
      const declared = await readClusterResources(queries, session);
      last = { epoch, at: Date.now(), found: await findStackDrift(session.deployment, declared) };
    }
    return last?.found;
  };
}

/** Returns the drift of the stack's resources, or undefined if the stack has no resources in this cluster. */
async function findStackDrift(
  deployment: SessionOwner,
  { found, problem }: ClusterResources,
): Promise<StatusReport["drift"]> {
  if (problem !== undefined) return [{ name: "", resourceId: "the stack's state", problem, inputs: [] }];
  return found.length > 0 ? detectDrift(deployment, found) : undefined;
}

function toCountsByNode({ status: { nodes } }: ClusterInspection, queues: Queues): StatusReport["queues"] {
  return Object.fromEntries(
    nodes.map(({ name }) => {
      const queue = queueOfNode(queues, name);
      return [name, queue && toQueueCounts(queue)];
    }),
  );
}

/**
 * Redraws the status until the user ends the process, which needs no cleanup. If the output is not a terminal, each
 * report is appended instead.
 */
async function watchStatus(
  readReport: () => Promise<StatusReport>,
  connectionWords: string,
  out: Output["out"],
): Promise<never> {
  let lastReport = "";
  const isTerminal = process.stdout.isTTY;
  if (isTerminal) out("\x1b[2J");
  // Exit when the reader of the pipe has closed it.
  else process.stdout.on("error", () => process.exit(0));
  for (;;) {
    const text = await readReport().then(
      (report) => (lastReport = formatStatusReport(report, connectionWords)),
      (error: unknown) => {
        if (!(error instanceof PacemakerError)) throw error;
        return `The cluster could not be checked:\n${error.message}\n\n${lastReport}`;
      },
    );
    out(isTerminal ? renderScreen(text, process.stdout) : `${text}\n`);
    await sleep(watchIntervalMs);
  }
}
