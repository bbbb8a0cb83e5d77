/** Inspects files on every node, and works out which nodes are active or down. */
import { userOf } from "../../common/connection";
import { PacemakerError } from "../../common/errors";
import { timeoutAdvice } from "../../common/timeoutFactor";
import { isAddressAgent } from "../../pacemaker/model/addresses";
import { isStrayOf, parseStatus, type ClusterStatus, type ResourceStatus } from "../../pacemaker/model/status";
import { asPacemakerError, noUsableHostError, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import { findMaintenanceHold, findUnmanagedResources, type OperatorHold } from "../../inspect/diagnosis/explain";
import { inspectFiles, type FileInspection, type FileInspectionRequest, type FileScriptTarget } from "./script";
import type { NodeLocks } from "./lock";
import { onEachHost } from "../../pacemaker/nodes/onEach";

/** A reachable node, with the state of its files and the cluster's view of its resources. */
export interface FilesNode {
  readonly target: FileScriptTarget;
  /** The node's name in Pacemaker, or its host name if Pacemaker did not report a name. */
  readonly node: string;
  readonly inspection: FileInspection;
  /** Whether the node runs the resource that reads the files or serves the clients. The active node is updated last. */
  readonly isActive: boolean;
  /** Returns the nodes on which a resource runs. */
  readonly nodesRunning: (resource: string) => readonly string[];
  /**
   * Returns the reason why Pacemaker would not stop or start a resource (maintenance or unmanaged), if there is one.
   */
  readonly findHold: (resource: string) => OperatorHold | undefined;
  /** All the cluster's resources, with their agents, such as "systemd:postfix". */
  readonly resources: readonly Pick<ResourceStatus, "id" | "agent">[];
}

export interface ClusterFileInspection {
  /** The reachable nodes in update order, with the active node last. */
  readonly nodes: readonly FilesNode[];
  /** The names of the nodes that are down, or their addresses if no node reported the cluster status. */
  readonly down: readonly string[];
  /** The names of the online nodes that are not among `connection.hosts`. */
  readonly unlisted: readonly string[];
  readonly status: ClusterStatus | undefined;
}

interface InspectedHost {
  readonly address: string;
  readonly who: FileScriptTarget;
  readonly looked: FileInspection;
}

interface FailedHost {
  readonly address: string;
  readonly error: PacemakerError;
}

/** How long to wait for the remaining hosts after every online node has answered. */
const remainingHostsGraceMs = 300;

/** The error kinds that mean that a host is, or may be, down. Any other error is reported to the user. */
const hostDownErrorKinds = ["connect", "timeout"];

/**
 * Inspects the files on every node, with one command per node. A node that the cluster reports as offline may be
 * unreachable. A reachable node on which Pacemaker is stopped is included like any other.
 *
 * @param activeResource the resource whose node is sorted last
 * @param locks takes the lock of each node with the same command
 * @throws PacemakerError if no host answers, or if a node that the cluster reports as online does not.
 */
export async function inspectFilesOnAllNodes(
  session: NodeClient,
  resource: string,
  activeResource: string | undefined,
  request: FileInspectionRequest,
  locks?: NodeLocks,
): Promise<ClusterFileInspection> {
  const { answered: allAnswers, lost } = await inspectAllHosts(session, resource, request, locks);
  // The connection may list several addresses of one node, one per network. Keep only the first.
  const answered = allAnswers.filter(
    ({ looked: { node } }, index) =>
      node === "" || allAnswers.findIndex((answer) => answer.looked.node === node) === index,
  );
  if (answered.length === 0)
    throw noUsableHostError(session.connection.hosts, new Map(lost.map(({ address, error }) => [address, error])));
  const fatal = lost.find(({ error }) => !hostDownErrorKinds.includes(error.kind));
  if (fatal) throw fatal.error;
  const status = chooseClusterStatus(answered);
  const resources = [...(status?.resources.values() ?? [])];
  const nodes = answered.map(({ who: target, looked: inspection }): FilesNode => {
    const node = resolveNodeName(inspection, status);
    const nodesRunning = (id: string) => status?.resources.get(id)?.nodes ?? [];
    const isActive = nodesRunning(activeResource ?? "").includes(node);
    const findHold = (id: string) => status && findHoldInStatus(status, id);
    return { target, node, inspection, isActive, nodesRunning, findHold, resources };
  });
  assertHostsAreClusterNodes(resource, nodes, status);
  const unreached = (status?.nodes ?? []).filter(({ name }) => !nodes.some(({ node }) => node === name));
  const missing = unreached.filter(({ isRemote }) => !isRemote);
  const missingOnline = missing.filter((node) => node.online);
  if (lost.length > 0 && missingOnline.length > 0)
    throw new PacemakerError(
      lost[0]!.error.kind,
      `${resource}: its files must be the same on every node, but ${lost[0]!.error.message}\n` +
        `The cluster reports that ${missingOnline.map(({ name }) => name).join(", ")} is online. Nothing was changed.`,
      lost[0]!.address,
    );
  // If every host has answered, a missing node is not in `connection.hosts`, so it is not reported as down. A remote
  // node need not be listed there, and counts as down only if the cluster nodes do not account for all lost hosts.
  const down = lost.length === 0 ? [] : lost.length > missing.length ? unreached : missing;
  return {
    nodes: passiveNodesFirst(nodes),
    down: status ? down.map(({ name }) => name) : lost.map(({ address }) => address),
    unlisted: unreached.filter((node) => node.online && !down.includes(node)).map(({ name }) => name),
    status,
  };
}

/**
 * Sorts the nodes by what a mistake would cost there. If the active resource does not decide, because it runs on every
 * node or none is named, nodes with more of the cluster's addresses come later.
 */
function passiveNodesFirst(nodes: readonly FilesNode[]): FilesNode[] {
  // crm_mon of Pacemaker 2.0 writes "ocf::heartbeat:IPaddr2".
  const addressCount = ({ node, resources, nodesRunning }: FilesNode): number =>
    resources.filter(({ id, agent }) => isAddressAgent(agent.replace("::", ":")) && nodesRunning(id).includes(node))
      .length;
  return [...nodes].sort(
    (left, right) => Number(left.isActive) - Number(right.isActive) || addressCount(left) - addressCount(right),
  );
}

/**
 * Returns the operator hold on a resource. The status does not show which setting makes a resource unmanaged, so the
 * remedy is the usual pcs command.
 */
function findHoldInStatus(status: ClusterStatus, id: string): OperatorHold | undefined {
  const [unmanaged] = findUnmanagedResources(status, [id]);
  return (
    findMaintenanceHold(status, [id]) ??
    (unmanaged && { why: `${id} is unmanaged`, remedy: `pcs resource manage ${id}` })
  );
}

/**
 * Inspects all hosts of the connection in parallel. Stops waiting for silent hosts shortly after every online node has
 * answered.
 */
async function inspectAllHosts(
  session: NodeClient,
  resource: string,
  request: FileInspectionRequest,
  locks: NodeLocks | undefined,
): Promise<{ answered: InspectedHost[]; lost: FailedHost[] }> {
  const { hosts } = session.connection;
  const answered: InspectedHost[] = [];
  const lost = new Map<string, FailedHost>(
    hosts.map((address) => [
      address,
      { address, error: new PacemakerError("timeout", `${address} has not responded yet. ${timeoutAdvice}`) },
    ]),
  );
  const inspectHost = async (address: string): Promise<void> => {
    try {
      const host = await session.nodes.open(session.connection, address);
      const node = await session.nodes.names.get(address)?.catch(() => undefined);
      const target = { host, user: userOf(session.connection), resource, node, lock: locks?.lock };
      const inspection = await inspectFiles(target, request);
      locks?.record(target, inspection);
      answered.push({ address, who: target, looked: inspection });
      lost.delete(address);
    } catch (error) {
      lost.set(address, { address, error: asPacemakerError(error) });
    }
  };
  const isEnough = (): boolean => {
    const status = chooseClusterStatus(answered);
    const answeredNodes = answered.map(({ looked: inspection }) => resolveNodeName(inspection, status));
    // Trust only a status with quorum, because an isolated node reports all the others as offline.
    return (
      status?.quorate === true && status.nodes.every(({ name, online }) => !online || answeredNodes.includes(name))
    );
  };
  await onEachHost(session, inspectHost, { isEnough, graceMs: remainingHostsGraceMs });
  const hostIndex = ({ address }: { address: string }) => hosts.indexOf(address);
  return {
    answered: [...answered].sort((left, right) => hostIndex(left) - hostIndex(right)),
    lost: [...lost.values()],
  };
}

/** Returns the status from a node that has quorum, or else from any node that reported one. */
function chooseClusterStatus(answered: readonly InspectedHost[]): ClusterStatus | undefined {
  const statuses = answered.flatMap(({ looked: inspection }) => {
    try {
      return inspection.status === "" ? [] : [parseStatus(inspection.status)];
    } catch {
      return [];
    }
  });
  // A newly installed host has quorum in a cluster of its own.
  const candidates = statuses.filter((status) => !statuses.some((other) => isStrayOf(status, other)));
  return candidates.find((status) => status.quorate) ?? candidates[0];
}

/** Returns the name by which the cluster knows the inspected host, or the host's own name if no node matches. */
function resolveNodeName(inspection: FileInspection, status: ClusterStatus | undefined): string {
  const clusterNames = status?.nodes.map(({ name }) => name) ?? [];
  const candidates = [inspection.node, inspection.hostName, inspection.hostName.split(".")[0]!];
  return (
    candidates.find((name) => clusterNames.includes(name)) ??
    // If Pacemaker is stopped on the host, only its host name is known. The cluster may use the fully qualified name.
    (inspection.node === "" ? clusterNames.find((name) => name.startsWith(`${inspection.hostName}.`)) : undefined) ??
    candidates.find((name) => name !== "")!
  );
}

/**
 * Throws if a host is not a node of the cluster, so that a host that is listed by mistake never receives this cluster's
 * files.
 */
function assertHostsAreClusterNodes(
  resource: string,
  nodes: readonly FilesNode[],
  status: ClusterStatus | undefined,
): void {
  if (!status) return;
  for (const { target, node, inspection } of nodes)
    if (!status.nodes.some(({ name }) => name === node))
      throw new PacemakerError(
        "configuration",
        `${resource}: ${target.host.label} is the node ${node}, but the cluster's only nodes are ` +
          `${status.nodes.map(({ name }) => name).join(", ")}. Correct connection.hosts. ` +
          (inspection.node === "" && status.nodes.some(({ isRemote }) => isRemote)
            ? "A remote node that has no crm_node must be named after its host name. "
            : "") +
          "Nothing was changed.",
        target.host.address,
      );
}
