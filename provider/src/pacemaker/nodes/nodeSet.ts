/** Connects to a cluster's hosts, chooses the node that runs commands, and fails over to another if it is lost. */
import { routeName, type Connection } from "../../common/connection";
import { PacemakerError, errorMessage, type ErrorKind } from "../../common/errors";
import type { Reporter } from "../../common/reporter";
import type { SecretSet } from "../../common/secretSet";
import { scaleLimit } from "../../common/timeoutFactor";
import { isGateOutline } from "../model/outline";
import { isBlankCluster, isStrayOf, parseStatus, findCrmMonError, type ClusterStatus } from "../model/status";
import { XmlDepthError } from "../model/xml";
import { AllFailedError, firstSuccessful } from "../../ssh/hedge";
import type { ExecOptions, Host } from "../../ssh/exec";
import type { ClusterNode } from "./clusterNode";
import { commandError, assertCibVisible } from "./refusal";
import { checkPacemakerVersion } from "./version";
import { printable } from "../../common/toolOutput";
import { formatArgvForMessage } from "../../ssh/command";
import type { ClusterIdentity } from "../model/identity";
import { guardCibSecrets, withPrintableReasons } from "./cibSecrets";
import { withTimeoutFallback } from "../../common/promises";

/** The result of connecting to one host: its cluster node, or the error. */
export type HostAttempt =
  | { readonly address: string; readonly clusterNode: ClusterNode }
  | {
      readonly address: string;
      readonly error: PacemakerError;
      /** Set if the SSH login succeeded but the node's name could not be read from Pacemaker. */
      readonly host?: Host;
    };

/** With "partial", a host refuses the credentials or has another host key. A host that is down does not count. */
export type Access = "granted" | "partial" | "none";

/** Opens an SSH connection to one address of a connection. */
export type OpenHost = (connection: Connection, address: string) => Promise<Host>;

/** The hosts of a connection, and which of them is used for commands. */
export class NodeSet {
  /** Equal for all connections with the same addresses. */
  readonly key: string;
  /** Hosts that were lost during a command. They are tried last for the rest of the run. */
  readonly deprioritizedHosts = new Set<string>();
  /** The cluster's node names, as the first host reported them. Every other host must belong to the same cluster. */
  nodeNames?: readonly string[];
  /** The node that runs commands, once a choice has been started. */
  chosen?: Promise<ChosenNode>;
  /** The node that was chosen last. */
  clusterNode?: ClusterNode;
  /** Whether a login to any host has succeeded. */
  isReached = false;
  /** See access.ts. */
  access?: Promise<Access>;
  /** See identity.ts. */
  identity?: Promise<ClusterIdentity | undefined>;
  readonly open: OpenHost;

  constructor(
    readonly connection: Connection,
    open: OpenHost,
    /** By address: the name of the node behind it. */
    readonly names = new Map<string, Promise<string>>(),
    /** By node and name: the real name of a systemd unit, if the unit exists. */
    readonly unitNames = new Map<string, Promise<string | undefined>>(),
  ) {
    this.key = routeName(connection);
    this.open = async (through, address) => {
      const host = await open(through, address);
      this.isReached = true;
      return host;
    };
  }

  /** Sends commands to the node that another set of the same hosts has chosen, and avoids the hosts that it avoids. */
  followChoiceOf({ chosen, clusterNode, deprioritizedHosts }: NodeSet): void {
    for (const address of deprioritizedHosts) this.deprioritizedHosts.add(address);
    if (this.chosen || !chosen || !clusterNode) return;
    this.chosen = chosen;
    this.clusterNode = clusterNode;
  }

  /** Returns the same hosts behind another transport. The names that were looked up are shared. */
  withTransport(open: OpenHost): NodeSet {
    return new NodeSet(this.connection, open, this.names, this.unitNames);
  }
}

/** What it takes to run commands on the nodes of a cluster, and to tell the user about them. */
export interface NodeClient {
  readonly connection: Connection;
  readonly nodes: NodeSet;
  readonly reporter: Reporter;
  /** The secrets that this run has seen, which must not appear in a message. */
  readonly secrets: SecretSet;
}

/** The node that was chosen to run commands, and the status that was read to choose it. */
interface ChosenNode {
  readonly clusterNode: ClusterNode;
  readonly status: ClusterStatus;
}

const crmMon = "/usr/sbin/crm_mon";
export const crmNode = "/usr/sbin/crm_node";

/** The maximum time to wait for one host before the next host is tried in parallel. */
const maxHeadStartMs = 2500;

/**
 * Every host is tried within this time, however many there are, so an unreachable cluster is reported in about half a
 * minute.
 */
const tryAllHostsWithinMs = 10_000;

/** How long a read on the chosen node may take before it is also started on another node. */
const slowReadMs = 4000;

/**
 * Connects to all hosts in parallel and reads their node names. Returns one promise per host. The promises never
 * reject: a failure is returned in the result.
 */
export function connectToAllHosts(session: NodeClient): Promise<HostAttempt>[] {
  return session.connection.hosts.map((address) => connectToHost(session, address));
}

/** Connects to one host and reads its node name. It never rejects: a failure is returned in the result. */
export async function connectToHost(session: NodeClient, address: string): Promise<HostAttempt> {
  let host: Host | undefined;
  try {
    host = await session.nodes.open(session.connection, address);
    return { address, clusterNode: await identifyNode(session, address, host) };
  } catch (error) {
    return { address, error: asPacemakerError(error), ...(host ? { host } : {}) };
  }
}

/**
 * Returns the node with the given name, or undefined if no reachable host is that node. It returns as soon as the node
 * answers, without waiting for hosts that are down.
 *
 * @param attempts the result of `connectToAllHosts`, if the caller has already started connecting
 */
export async function findNodeByName(
  session: NodeClient,
  node: string,
  attempts = connectToAllHosts(session),
): Promise<ClusterNode | undefined> {
  return new Promise((resolve) => {
    const pending = attempts.map(async (attempt) => {
      const result = await attempt;
      if ("clusterNode" in result && result.clusterNode.node === node) resolve(result.clusterNode);
    });
    void Promise.all(pending).then(() => resolve(undefined));
  });
}

/**
 * Runs read-only work on the chosen node. If that node is slow, also runs the work on another node and returns the
 * first result. If the node is lost or has left the quorate partition, retries on another node.
 *
 * @param work also receives the cluster status if it was just read in order to choose the node
 */
export async function withNodeFailover<Result>(
  session: NodeClient,
  work: (clusterNode: ClusterNode, freshStatus?: ClusterStatus) => Promise<Result>,
  attemptsLeft = session.connection.hosts.length,
): Promise<Result> {
  const isNewChoice = session.nodes.chosen === undefined;
  const { clusterNode, status } = await getChosenNode(session);
  const reading = work(clusterNode, isNewChoice ? status : undefined);
  const retryOnAnotherNode = (): Promise<Result> => {
    deprioritizeNode(session, clusterNode);
    return withNodeFailover(session, work, attemptsLeft - 1);
  };
  if (attemptsLeft <= 1) return reading;
  if (await settlesWithin(reading, scaleLimit(session.connection, slowReadMs)))
    return reading.catch((error: unknown) => {
      if (isNodeLostError(error)) return retryOnAnotherNode();
      throw error;
    });
  return Promise.any([reading, retryOnAnotherNode()]).catch(({ errors }: AggregateError) => {
    throw errors[0];
  });
}

/** Whether the promise resolves or rejects within the given time. */
function settlesWithin(work: Promise<unknown>, timeoutMs: number): Promise<boolean> {
  const settled = Promise.allSettled([work]).then(() => true);
  return withTimeoutFallback(timeoutMs, settled, () => false);
}

/**
 * Whether the error means that the node is unreachable or outside the quorate partition, as opposed to a failure of the
 * command itself.
 */
export function isNodeLostError(error: unknown): boolean {
  return error instanceof PacemakerError && ["connect", "unknown-outcome", "quorum", "timeout"].includes(error.kind);
}

/** Moves a node to the end of the order of preference, so that the next command uses another node if there is one. */
export function deprioritizeNode(session: NodeClient, clusterNode: ClusterNode): void {
  session.nodes.deprioritizedHosts.add(clusterNode.host.address);
  // A concurrent caller may already have replaced this node. Keep the new choice in that case.
  if (session.nodes.clusterNode === clusterNode) delete session.nodes.chosen;
}

/** Returns the chosen node, and chooses one first if necessary. A failed choice is not cached. */
function getChosenNode(session: NodeClient): Promise<ChosenNode> {
  if (session.nodes.chosen) return session.nodes.chosen;
  const chosen = chooseNode(session);
  session.nodes.chosen = chosen;
  chosen.then(
    ({ clusterNode }) => (session.nodes.clusterNode = clusterNode),
    () => {
      if (session.nodes.chosen === chosen) delete session.nodes.chosen;
    },
  );
  return chosen;
}

/** Chooses a node of the quorate partition. Hosts are tried in order of preference, without waiting for a slow host. */
async function chooseNode(session: NodeClient): Promise<ChosenNode> {
  const { deprioritizedHosts: setBack } = session.nodes;
  const allHosts = session.connection.hosts;
  const hosts = [
    ...allHosts.filter((address) => !setBack.has(address)),
    ...allHosts.filter((address) => setBack.has(address)),
  ];
  const headStartMs = Math.min(maxHeadStartMs, tryAllHostsWithinMs / hosts.length);
  try {
    return await firstSuccessful(
      hosts,
      headStartMs,
      (address) => probeHost(session, address),
      () => false,
    );
  } catch (error) {
    if (!(error instanceof AllFailedError)) throw error;
    const errors = new Map(hosts.map((address, index) => [address, asPacemakerError(error.errors[index])]));
    throw noUsableHostError(allHosts, errors);
  }
}

/** Connects to a host and reads its status. Throws unless the host is in the quorate partition of this cluster. */
async function probeHost(session: NodeClient, address: string): Promise<ChosenNode> {
  const host = await session.nodes.open(session.connection, address);
  const clusterNode = await identifyNode(session, address, host);
  const status = await readStatus(clusterNode);
  if (isBlankCluster(status)) await assertNotStray(session, address, status);
  assertSameCluster(session, clusterNode, status);
  return { clusterNode, status };
}

/** Throws if another host belongs to a cluster that misses a node, of which this host is then a new installation. */
async function assertNotStray(session: NodeClient, address: string, status: ClusterStatus): Promise<void> {
  const witnesses = session.connection.hosts
    .filter((other) => other !== address)
    .map(async (other) => {
      const attempt = await connectToHost(session, other);
      if ("clusterNode" in attempt && isStrayOf(status, await readPartitionStatus(attempt.clusterNode))) return other;
      throw new Error(`${other} misses no node`);
    });
  const witness = await Promise.any(witnesses).catch(() => undefined);
  if (witness !== undefined)
    throw new PacemakerError(
      "quorum",
      `${address} runs a cluster of its own, as after a new installation. Add it to the cluster of ${witness} again.`,
      address,
    );
}

/**
 * Throws if the host shares no node name with the cluster that was seen first. A host that is listed by mistake must
 * not cause changes to another cluster.
 */
function assertSameCluster(session: NodeClient, { host }: ClusterNode, { nodes }: ClusterStatus): void {
  const names = nodes.map((node) => node.name);
  const knownNames = (session.nodes.nodeNames ??= names);
  if (!names.some((name) => knownNames.includes(name)))
    throw new PacemakerError(
      "configuration",
      `${host.label} belongs to a different cluster (${names.join(", ")}) than the other hosts (${knownNames.join(", ")}). ` +
        `connection.hosts must name the nodes of one cluster.`,
      host.address,
    );
}

/** Pairs a connected host with its Pacemaker node name, which is cached by address. */
export async function identifyNode(session: NodeClient, address: string, host: Host): Promise<ClusterNode> {
  let name = session.nodes.names.get(address);
  if (!name) {
    name = readNodeName(host);
    session.nodes.names.set(address, name);
    name.catch(() => session.nodes.names.delete(address));
  }
  return { host, node: await name };
}

async function readNodeName(host: Host): Promise<string> {
  const result = await host.exec([crmNode, "--name"], { rights: "cluster", reads: true });
  const text = result.stdout.trim();
  if (result.code === 0 && text !== "") return text;
  const remoteName = result.code === 127 ? await findRemoteNodeName(host) : undefined;
  if (remoteName !== undefined) return remoteName;
  throw await commandError({ host, node: host.address }, "crm_node --name", result);
}

/** Returns the remote node that is named after the host. Debian installs no crm_node on a remote node. */
async function findRemoteNodeName(host: Host): Promise<string | undefined> {
  const status = await host.exec([crmMon, "--output-as=xml", "--inactive"], { rights: "cluster", reads: true });
  if (status.code !== 0) return undefined;
  const { nodes } = parseToolOutput({ host, node: host.address }, "crm_mon", status.stdout, parseStatus);
  if (!nodes.some(({ isRemote }) => isRemote)) return undefined;
  const hostName = (await host.exec(["/bin/uname", "-n"], { reads: true })).stdout.trim();
  return nodes.find(({ name, isRemote }) => isRemote && [hostName, hostName.split(".")[0]].includes(name))?.name;
}

/** Reads the cluster status as the node sees it, even if its partition has no quorum. */
export async function readPartitionStatus(clusterNode: ClusterNode): Promise<ClusterStatus> {
  const text = await runClusterCommand(clusterNode, [crmMon, "--output-as=xml", "--inactive"]).catch(
    async (error: unknown) => {
      if (error instanceof PacemakerError && error.kind === "cluster") {
        await checkPacemakerVersion(clusterNode.host, "");
        // In Pacemaker 3.0, crm_mon crashes if an ACL hides part of the configuration.
        await assertCibVisible(clusterNode);
      }
      throw error;
    },
  );
  await checkPacemakerVersion(clusterNode.host, text);
  return parseCrmMonOutput(clusterNode, text);
}

/**
 * Reads the cluster status from a node.
 *
 * @throws PacemakerError (quorum) if the node is not in the quorate partition.
 */
export async function readStatus(clusterNode: ClusterNode): Promise<ClusterStatus> {
  const status = await readPartitionStatus(clusterNode);
  const self = status.nodes.find((node) => node.name === clusterNode.node);
  const cause =
    status.dc === undefined
      ? "no designated controller is elected there"
      : !status.quorate
        ? `its partition has no quorum${quorumNote(status)}`
        : !self
          ? "the cluster does not list it as a node"
          : !self.online || self.pending
            ? "it is still joining the cluster"
            : undefined;
  if (cause !== undefined)
    throw new PacemakerError(
      "quorum",
      `${clusterNode.node} (${clusterNode.host.label}) is not in the quorate partition: ${cause}. ` +
        `See "pcs status" and "pcs quorum status" there.`,
      clusterNode.host.address,
    );
  return status;
}

/**
 * Runs a Pacemaker command on a node and returns its standard output, or throws if it fails. The command counts as
 * read-only unless `options` says otherwise.
 */
export async function runClusterCommand(
  clusterNode: ClusterNode,
  argv: readonly string[],
  options: ExecOptions = {},
): Promise<string> {
  const result = await clusterNode.host.exec(argv, { rights: "cluster", reads: true, ...options });
  if (result.code === 0) return guardCibSecrets(clusterNode.host, result.stdout);
  throw await commandError(clusterNode, formatArgvForMessage(argv), result);
}

function quorumNote({ quorumPolicy, resources }: ClusterStatus): string {
  if (quorumPolicy !== "ignore") return "";
  return [...resources.values()].some(isGateOutline)
    ? `. Mail is not affected ("waitForQuorum: false"), but Pulumi needs quorum, because this node may have missed a ` +
        `change. Bring the other nodes back, or, if you know that they are off, run "${quorumOverride}" there. What was ` +
        `changed while this node was away is then lost with the next change`
    : ", but keeps running (no-quorum-policy=ignore): changes made there are lost or reverted when the other nodes rejoin";
}

/** The first command ends the wait of `two_node` for both nodes, and the second lowers the votes of a larger cluster. */
const quorumOverride = "corosync-cmapctl -s quorum.cancel_wait_for_all u8 1; corosync-quorumtool -e 1";

/**
 * Parses the XML of crm_mon. If it shows no DC, checks for ACLs first: when they hide the configuration, crm_mon
 * succeeds and shows a cluster with no nodes and no DC.
 */
async function parseCrmMonOutput(clusterNode: ClusterNode, text: string): Promise<ClusterStatus> {
  const hasController = /<current_dc [^>]*present="true"/.test(text);
  if (!hasController) await assertCibVisible(clusterNode);
  const cause = findCrmMonError(text);
  if (cause !== undefined)
    throw new PacemakerError(
      "quorum",
      `Pacemaker does not answer on ${clusterNode.node} (${clusterNode.host.label}): ${printable(clusterNode.host, cause)}. See "pcs status" there.`,
      clusterNode.host.address,
    );
  return withPrintableReasons(clusterNode.host, parseToolOutput(clusterNode, "crm_mon", text, parseStatus));
}

/** Parses a tool's output, and wraps a parser error in a PacemakerError that names the tool and the node. */
export function parseToolOutput<Result>(
  clusterNode: ClusterNode,
  tool: string,
  text: string,
  parser: (text: string) => Result,
): Result {
  try {
    return parser(text);
  } catch (error) {
    if (error instanceof XmlDepthError)
      throw new PacemakerError(
        "cluster",
        `the output of ${tool} on ${clusterNode.node} (${clusterNode.host.label}) was rejected: ${error.message}. ` +
          `Simplify or remove that element.`,
        clusterNode.host.address,
      );
    throw new PacemakerError(
      "cluster",
      `the output of ${tool} on ${clusterNode.node} (${clusterNode.host.label}) cannot be parsed: ${printable(clusterNode.host, (error as Error).message)}. ` +
        `Check whether the login shell on that node prints extra output.`,
      clusterNode.host.address,
    );
  }
}

/** Builds the error for a connection in which no host is usable, listing the failure of each host. */
export function noUsableHostError(
  hosts: readonly string[],
  errors: ReadonlyMap<string, PacemakerError>,
): PacemakerError {
  const causes = hosts.map((address) => errors.get(address)!);
  if (causes.length === 1) return causes[0]!;
  const kinds = new Set(causes.map((cause) => cause.kind));
  // For the error kind, prefer a problem that the user must fix over a host that is down.
  const kindsByPriority: ErrorKind[] = ["trust", "auth", "configuration", "rights"];
  const kind =
    kindsByPriority.find((candidate) => kinds.has(candidate)) ?? (kinds.has("quorum") ? "quorum" : causes[0]!.kind);
  return new PacemakerError(
    kind,
    `none of the cluster's ${hosts.length} hosts can be used:\n` +
      hosts.map((address) => `- ${address}: ${errors.get(address)!.message}`).join("\n"),
  );
}

/** Returns a PacemakerError unchanged, and wraps any other error in one of kind "cluster". */
export function asPacemakerError(error: unknown): PacemakerError {
  if (error instanceof PacemakerError) return error;
  return new PacemakerError("cluster", errorMessage(error));
}
