/** Asks every host of a connection what it knows of the cluster, and directs the session to the side that counts. */
import { deferred, withTimeoutFallback } from "../../common/promises";
import { PacemakerError, type ErrorKind } from "../../common/errors";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import { findReportedAddressFault, joinReports, type HostReport, type JointView } from "../model/jointView";
import type { Host } from "../../ssh/exec";
import type { ClusterNode } from "./clusterNode";
import { asPacemakerError, identifyNode, noUsableHostError, readPartitionStatus, type NodeClient } from "./nodeSet";
import { CorosyncConf, type CorosyncNode } from "../model/corosync/conf";
import { parseAddresses, showAddressesCommand } from "../model/network";

/** corosync answers within milliseconds. One that is silent for longer than this has lost its membership. */
const corosyncSeconds = 5;

/** How long the other hosts get after the first status has arrived. It leaves time to find that a corosync hangs. */
const graceMs = 8000;

/** The errors that mean that Pacemaker does not answer on a host that does. */
const pacemakerDownKinds: readonly ErrorKind[] = ["quorum", "timeout", "cluster"];

interface HostAnswer {
  readonly report: HostReport;
  readonly clusterNode?: ClusterNode;
  /** When the status arrived, by `performance.now()`. */
  readonly statusAt?: number;
  /** Why the report has no status. */
  readonly error?: PacemakerError;
}

export interface JointReading {
  readonly view: JointView;
  /** The source of the view. */
  readonly clusterNode: ClusterNode;
  /** How long the other hosts have taken since the source's status arrived. */
  readonly statusAgeMs: number;
}

/** Rejects if the time for all hosts ends before the work does. */
type InTime = <Value>(work: Promise<Value>) => Promise<Value>;

/**
 * Asks all hosts in parallel, and returns their joint view with the node that is its source. If that node has quorum,
 * the session's later commands go to it.
 *
 * @throws PacemakerError if Pacemaker answers on no host.
 */
export async function readJointView(session: NodeClient): Promise<JointReading> {
  const answers = await askAllHosts(session);
  const view = joinReports(answers.map(({ report }) => report));
  if (!view) throw noViewError(session, answers);
  const { clusterNode, statusAt } = answers.find(({ report }) => report === view.source)!;
  directSession(session, view, clusterNode!, answers);
  return { view, clusterNode: clusterNode!, statusAgeMs: performance.now() - statusAt! };
}

/** A start of the cluster, which the hosts' own errors advise, does not help a node that lacks its corosync address. */
function noViewError({ connection }: NodeClient, answers: readonly HostAnswer[]): PacemakerError {
  const error = noUsableHostError(
    connection.hosts,
    new Map(answers.map(({ report, error }) => [report.address, error!])),
  );
  const fault = findReportedAddressFault(answers.map(({ report }) => report));
  return fault?.kind === "lacking" && error.kind === "quorum"
    ? new PacemakerError("quorum", `Pacemaker answers on no host, and ${fault.text}.`)
    : error;
}

function directSession(
  { nodes }: NodeClient,
  { source: { status }, disagreements }: JointView,
  clusterNode: ClusterNode,
  answers: readonly HostAnswer[],
): void {
  for (const { address, node } of answers.map(({ report }) => report))
    if (disagreements.some(({ subject }) => subject === node || subject === address))
      nodes.deprioritizedHosts.add(address);
  nodes.nodeNames = status.nodes.map(({ name }) => name);
  if (!status.quorate) return;
  nodes.clusterNode = clusterNode;
  nodes.chosen = Promise.resolve({ clusterNode, status });
}

async function askAllHosts(session: NodeClient): Promise<HostAnswer[]> {
  const end = deferred();
  let timer: NodeJS.Timeout | undefined;
  const startGrace = (): void => {
    timer ??= setTimeout(end.resolve, scaleLimit(session.connection, graceMs));
  };
  const ask = (address: string): Promise<HostAnswer> => {
    const giveUp = (): never => {
      throw new PacemakerError("timeout", `${address} has not responded yet. ${timeoutAdvice}`, address);
    };
    return askHost(session, address, (work) => Promise.race([work, end.promise.then(giveUp)]), startGrace);
  };
  try {
    return await Promise.all(session.connection.hosts.map(ask));
  } finally {
    clearTimeout(timer);
  }
}

/** Each question may fail alone, so that a daemon that hangs does not hide the host's addresses. */
async function askHost(
  session: NodeClient,
  address: string,
  inTime: InTime,
  onStatus: () => void,
): Promise<HostAnswer> {
  let host: Host;
  try {
    host = await inTime(session.nodes.open(session.connection, address));
  } catch (error) {
    return { report: { address }, error: asPacemakerError(error) };
  }
  const askPacemaker = async (): Promise<HostAnswer> => {
    let clusterNode: ClusterNode | undefined;
    try {
      clusterNode = await inTime(identifyNode(session, address, host));
      const status = await inTime(readPartitionStatus(clusterNode));
      onStatus();
      return { clusterNode, statusAt: performance.now(), report: { address, node: clusterNode.node, status } };
    } catch (cause) {
      const error = asPacemakerError(cause);
      const isPacemakerDown = pacemakerDownKinds.includes(error.kind);
      return { error, report: { address, node: clusterNode?.node, isPacemakerDown } };
    }
  };
  const [answer, corosync, machine] = await Promise.all([
    askPacemaker(),
    inTime(askCorosync(host)).catch(() => ({})),
    inTime(askMachine(host)).catch(() => ({})),
  ]);
  return { ...answer, report: { ...answer.report, ...corosync, ...machine } };
}

async function askCorosync(host: Host): Promise<Pick<HostReport, "quorum" | "isCorosyncHung">> {
  try {
    const options = { rights: "cluster", reads: true, timeoutSeconds: corosyncSeconds } as const;
    return { quorum: (await host.exec(["/usr/sbin/corosync-quorumtool", "-s"], options)).stdout };
  } catch (error) {
    return { isCorosyncHung: error instanceof PacemakerError && error.kind === "timeout" };
  }
}

// Asks a host for what it can tell without the cluster: its name, its addresses, and those that corosync expects.

type MachineReport = Pick<HostReport, "hostName" | "addresses" | "corosyncNodes" | "unnamedAddresses">;

/** A file that is missing or that the login user may not read adds no line. A key in corosync.conf stays on the node. */
const machineScript = `PATH=$PATH:/usr/sbin:/sbin; uname -n && ${showAddressesCommand.join(" ")} || exit
echo
sed '/^[[:space:]]*key[[:space:]]*:/d; s/^/conf /' /etc/corosync/corosync.conf 2>/dev/null
echo
sed 's/^/unnamed /' /var/lib/pulumi-pacemaker/cluster/unnamed 2>/dev/null
exit 0`;

async function askMachine(host: Host): Promise<MachineReport> {
  const { code, stdout } = await host.exec(["/bin/sh", "-c", machineScript], { rights: "login", reads: true });
  if (code !== 0) return {};
  const [hostName, ...lines] = stdout.split("\n");
  const valuesOf = (name: string): string[] =>
    lines.filter((line) => line.startsWith(`${name} `)).map((line) => line.slice(name.length + 1));
  return {
    hostName,
    addresses: parseAddresses(lines.filter((line) => !/^(conf|unnamed) /.test(line)).join("\n")),
    corosyncNodes: parseNodes(valuesOf("conf").join("\n")),
    unnamedAddresses: valuesOf("unnamed"),
  };
}

function parseNodes(conf: string): CorosyncNode[] | undefined {
  try {
    return new CorosyncConf(conf).nodes;
  } catch {
    return undefined;
  }
}

/** How long an optional question waits for a host that may be down. */
const optionalMs = 5000;

/** Asks all hosts in parallel. One that fails or is slow has only its address in its report. */
export function askAllMachines({ connection, nodes }: NodeClient): Promise<HostReport[]> {
  const ask = async (address: string): Promise<HostReport> => {
    const asking = nodes
      .open(connection, address)
      .then(askMachine)
      .catch(() => ({}));
    return { address, ...(await withTimeoutFallback(scaleLimit(connection, optionalMs), asking, () => ({}))) };
  };
  return Promise.all(connection.hosts.map(ask));
}
