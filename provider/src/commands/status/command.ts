/** `pulumi-pacemaker status`: prints the status of the cluster once, or every two seconds. */
import { setTimeout as sleep } from "node:timers/promises";
import { queueOfNode, type Queues } from "../../remotePostfix/queues";
import { readDeliveries } from "../../remotePostfix/delivery";
import { readSpoolReplicas } from "../../remotePostfix/replicas";
import { findUnmanagedServices, readServiceQueues, type UnmanagedService } from "../../remotePostfix/unmanaged";
import { probeSmtp, probeStandbys, type SmtpProbe } from "../../remotePostfix/intake";
import { inspectCluster, type ClusterInspection } from "../../diagnosis/inspectCluster";
import type { Connection } from "../../common/connection";
import { PacemakerError } from "../../common/errors";
import { renderScreen } from "./screen";
import { buildStatusReport, type StatusReport } from "./status";
import { formatStatusReport } from "./text";
import { toQueueCounts } from "../../postfix/queues";
import { locateSpool } from "../../postfix/spool/locate";
import { diagnoseDeliveries } from "../../diagnosis/delivery";
import type { Diagnostic } from "../../diagnosis/diagnostic";
import { inspectMembership } from "../../diagnosis/membership";
import { diagnoseNetwork } from "../../diagnosis/network";
import { surveyNetwork } from "../../remotePostfix/network";
import { diagnoseReplicas } from "../../diagnosis/replicas";
import { diagnoseSpools } from "../../diagnosis/spool";
import { detectDrift } from "./drift";
import { defineCommand, type Output, type Cli } from "../command";
import { connectionOptions, formatConnectionOptions, stackOfConnection, withConnection } from "../connection";
import type { StackChoice } from "../../pulumi/cli";
import { exportClusterResources } from "../stackState";
import { UsageError } from "../usage";
import type { ClusterSession, SessionOwner } from "../../session/clusterSession";
import { findServedTargets, servesWithoutQuorum } from "../../diagnosis/gate";

export const statusCommand = defineCommand({
  usage: "[--watch | --json] [CONNECTION]",
  help: `status shows the nodes, where each resource runs, the addresses, the recent failovers in
Pacemaker's history, failures, and the Postfix queues. In the folder of a Pulumi
project, it also shows how the cluster differs from the stack's state. It tests on the
nodes whether each Postfix stack takes mail.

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
          stack: stackOfConnection(values),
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
  readonly stack?: StackChoice | undefined;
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
 */
export function createStatusReader(
  session: ClusterSession,
  stack: StackChoice | undefined,
): () => Promise<StatusReport> {
  const exportStack = () => stack && exportClusterResources(stack, session);
  // Start the first stack export now, so that it runs while the cluster is queried.
  let firstExport = exportStack();
  let drift: { epoch: number; at: number; found: StatusReport["drift"] } | undefined;
  let queues:
    | { at: number; of: string; byService: Map<string, Queues>; unmanaged: UnmanagedService[]; remarks: Diagnostic[] }
    | undefined;
  let probes: { at: number; of: string; found: Promise<SmtpProbe[]>; standbys: Promise<SmtpProbe[]> } | undefined;
  return async () => {
    const inspection = await inspectCluster(session);
    const targets = findServedTargets(inspection);
    const targetsKey = JSON.stringify([targets, inspection.view.isDecided, inspection.view.disagreements]);
    // The probes are awaited last, so that they run while the state and the queues are read.
    if (probes?.of !== targetsKey || Date.now() - probes.at > probeCacheMs)
      probes = {
        at: Date.now(),
        of: targetsKey,
        found: probeSmtp(session, inspection, targets),
        standbys: probeStandbys(session, inspection, targets),
      };
    const { epoch } = inspection.cib.version;
    const isDriftStale = drift?.epoch !== epoch || (drift.found?.length && Date.now() - drift.at > driftCacheMs);
    const isComparable = !servesWithoutQuorum(inspection);
    if (!isComparable) drift = undefined;
    const declared = isDriftStale && isComparable ? await (firstExport ?? exportStack()) : undefined;
    firstExport = undefined;
    if (declared) drift = { epoch, at: Date.now(), found: await findStackDrift(session.deployment, declared) };
    if (queues?.of !== targetsKey || Date.now() - queues.at > queueCacheMs) {
      const byService = await readServiceQueues(session, inspection);
      const [unmanaged, deliveries, network] = await Promise.all([
        findUnmanagedServices(session, inspection, byService),
        readDeliveries(session, byService),
        surveyNetwork(session, inspection),
      ]);
      const remarks = [
        ...diagnoseNetwork(inspection, network),
        ...diagnoseDeliveries(inspection, byService, deliveries),
      ];
      queues = { at: Date.now(), of: targetsKey, byService, unmanaged, remarks };
    }
    const [first] = queues.byService.values();
    const spool = first && locateSpool(inspection.cib, first);
    const [replicasBySpool, membership] = await Promise.all([
      readSpoolReplicas(session, inspection, queues.byService),
      inspectMembership(session, inspection.view),
    ]);
    const replicas = spool && replicasBySpool.get(spool.id)?.replicas;
    return buildStatusReport(
      inspection,
      {
        drift: drift?.found,
        queues: first && toCountsByNode(inspection, first),
        ...(spool && { spool }),
        ...(replicas && { replicas }),
        smtp: await probes.found,
        standbys: await probes.standbys,
      },
      queues.unmanaged,
      [
        ...membership,
        ...queues.remarks,
        ...diagnoseReplicas(replicasBySpool),
        ...diagnoseSpools(inspection.cib, queues.byService),
      ],
    );
  };
}

/** Returns the drift of the stack's resources, or undefined if the stack has no resources in this cluster. */
async function findStackDrift(
  deployment: SessionOwner,
  { found, problem }: Awaited<ReturnType<typeof exportClusterResources>>,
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
