/** `pulumi-pacemaker status`: prints the status of the cluster once, or every two seconds. */
import { setTimeout as sleep } from "node:timers/promises";
import { queueOfNode, type Queues } from "../../mail/queues/queues";
import { readDeliveries } from "../../mail/intake/delivery";
import { readSpoolReplicas } from "../../mail/spool/replicas";
import { findUnmanagedServices, readServiceQueues, type UnmanagedService } from "../../mail/service/unmanaged";
import { probeSmtp, probeStandbys, type SmtpProbe } from "../../mail/intake/intake";
import { inspectCluster, type ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import type { Connection } from "../../common/connection";
import { PacemakerError } from "../../common/errors";
import { renderScreen } from "./screen";
import { buildStatusReport, type StatusReport } from "./status";
import { formatStatusReport } from "./text";
import { toQueueCounts } from "../../mail/queues/model/queues";
import { locateSpool } from "../../mail/spool/model/locate";
import { diagnoseDeliveries } from "../../mail/diagnosis/delivery";
import type { Diagnostic } from "../../inspect/diagnosis/diagnostic";
import { inspectMembership } from "../../inspect/diagnosis/membership";
import { usableNodes } from "../../inspect/diagnosis/causes/evidence";
import type { DeliveryFacts } from "../../mail/diagnosis/mailFlow";
import { diagnoseNextHops, withPublishedTrials } from "../../mail/diagnosis/nextHops";
import { diagnoseNetwork } from "../../mail/diagnosis/network";
import { surveyNetwork } from "../../mail/intake/network";
import { diagnoseReplicas } from "../../mail/diagnosis/replicas";
import { diagnoseSpools } from "../../mail/diagnosis/spool";
import { detectDrift } from "./drift";
import { defineCommand, type Output, type Cli } from "../command";
import { connectionOptions, formatConnectionOptions, stackQueriesOf, withConnection } from "../connection";
import { StackQueries } from "../stackQueries";
import { readClusterResources, type ClusterResources } from "../stackState";
import { UsageError } from "../usage";
import type { ClusterSession, SessionOwner } from "../../engine/session/clusterSession";
import { findServedTargets, servesWithoutQuorum } from "../../mail/diagnosis/gate";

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

/** How long the mail queues and the networks are cached while no stack moves. Reading them takes a command on every node. */
const queueCacheMs = 10_000;

/**
 * How long detected drift is cached while the CIB is unchanged. It must expire, because `pulumi up` writes the state
 * only after it has changed the cluster.
 */
const driftCacheMs = 10_000;

/** How long SMTP probe results are cached while no stack moves. Each probe adds lines to Postfix's log. */
const probeCacheMs = 10_000;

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
  const smtpCache = createCache<[SmtpProbe[], SmtpProbe[]]>(probeCacheMs);
  const queueCache = createCache<QueueFacts>(queueCacheMs);
  const networkCache = createCache<Diagnostic[]>(queueCacheMs);
  return async () => {
    const inspection = await inspectCluster(session);
    const targets = findServedTargets(inspection);
    const key = JSON.stringify([targets, inspection.view.isDecided, inspection.view.disagreements]);
    const counting = queueCache(key, () => readQueueFacts(session, inspection));
    const [[smtp, standbys], network, drift, { queues, unmanaged, findings }, replication, membership] =
      await Promise.all([
        smtpCache(key, () =>
          Promise.all([probeSmtp(session, inspection, targets), probeStandbys(session, inspection, targets)]),
        ),
        networkCache(key, async () => diagnoseNetwork(inspection, await surveyNetwork(session, inspection))),
        readDrift(inspection),
        counting,
        counting.then((found) => readSpoolReplicas(session, inspection, found.queues)),
        inspectMembership(session, inspection.view),
      ]);
    const [first] = queues.values();
    const spool = first && locateSpool(inspection.cib, first);
    const replicas = spool && replication.get(spool.id)?.replicas;
    const deliveryFindings = [...findings, ...diagnosePublishedHops(inspection, [...queues.keys()])];
    const spoolFindings = diagnoseSpools(inspection.cib, queues);
    return buildStatusReport(
      inspection,
      {
        drift,
        queues: first && toCountsByNode(inspection, first),
        ...(spool && { spool }),
        ...(replicas && { replicas }),
        smtp,
        standbys,
      },
      unmanaged,
      [...membership, ...network, ...deliveryFindings, ...diagnoseReplicas(replication), ...spoolFindings],
      { queues, findings: [...deliveryFindings, ...spoolFindings] },
    );
  };
}

/** Returns a function that calls `read` only if the key has changed, or the last result is too old. It keeps no failure. */
function createCache<Value>(maxAgeMs: number): (key: string, read: () => Promise<Value>) => Promise<Value> {
  let last: { key: string; at: number; value: Value } | undefined;
  return async (key, read) => {
    if (last?.key !== key || Date.now() - last.at > maxAgeMs) last = { key, value: await read(), at: Date.now() };
    return last.value;
  };
}

interface QueueFacts extends DeliveryFacts {
  readonly unmanaged: readonly UnmanagedService[];
}

async function readQueueFacts(session: ClusterSession, inspection: ClusterInspection): Promise<QueueFacts> {
  const queues = await readServiceQueues(session, inspection);
  const [unmanaged, deliveries] = await Promise.all([
    findUnmanagedServices(session, inspection, queues),
    readDeliveries(session, queues),
  ]);
  return { queues, unmanaged, findings: diagnoseDeliveries(inspection, queues, deliveries) };
}

/** `status` tries no next hop itself, and reports the health check's last trials. */
function diagnosePublishedHops({ cib, evidence }: ClusterInspection, services: readonly string[]): Diagnostic[] {
  const byNode = new Map(usableNodes(evidence).map((node) => [node, undefined]));
  return services.flatMap((service) =>
    diagnoseNextHops(withPublishedTrials(cib, evidence.placement, { service, byNode })),
  );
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
