/** Makes one view of a cluster from the reports of its hosts. The result does not depend on their order. */
import { findAddressFault, type AddressFault } from "./corosync/addressFaults";
import { isPackageAgent } from "./healthCheck";
import type { NodeAddress } from "./network";
import { stackAgentId } from "./stackAgents";
import { isStrayOf, type ClusterStatus } from "./status";
import { findNodesWithoutDeviceVote, parseQuorumFlags, parseVotes, type Votes } from "./votes";
import type { CorosyncNode } from "./corosync/conf";

/** A host that contradicts the view. */
export interface Disagreement {
  /**
   * - "frozen": its corosync does not answer, so its Pacemaker learns nothing new.
   * - "stale": it takes itself for a member of the source's partition, which counts it as offline.
   * - "split": it runs a partition without the source.
   * - "unresponsive": its Pacemaker does not answer, although the source counts it as online.
   * - "stray": it runs a blank cluster of its own while the cluster misses a node, as after a new installation.
   * - "foreign": it belongs to another cluster.
   */
  readonly kind: "frozen" | "stale" | "split" | "unresponsive" | "stray" | "foreign";
  /** The name of its node. For "stray" and "foreign", its address. */
  readonly subject: string;
}

export interface JointView {
  /**
   * The node whose status describes the cluster: one of the side with a live quorum, or else of the largest side. With a
   * gate, a side that runs an address comes before those.
   */
  readonly source: NodeReport;
  /**
   * Whether exactly one partition has a live quorum, or with a gate, whether there is exactly one partition. Otherwise no
   * advice may stop or remove anything.
   */
  readonly isDecided: boolean;
  readonly disagreements: readonly Disagreement[];
  /** For each online node with a vote: what its own corosync counts, or undefined if that is not known. */
  readonly votesByNode: ReadonlyMap<string, Votes | undefined>;
  readonly nodesWithoutDeviceVote: readonly string[];
  /** The addresses of each host that has told them, also if it is offline. See `nodeNameOf` for the keys. */
  readonly addressesByNode: ReadonlyMap<string, readonly NodeAddress[]>;
  readonly addressFault?: AddressFault | undefined;
}

/** Returns undefined if Pacemaker answers on no host. */
export function joinReports(reports: readonly HostReport[]): JointView | undefined {
  const sorted = reports.toSorted((a, b) => compare(a.node ?? "", b.node ?? "") || compare(a.address, b.address));
  const { own, outsiders, isAmbiguous } = separateClusters(sorted.filter(isNodeReport));
  const undisputed = own.filter((report) => !own.some((witness) => disowns(witness, report)));
  const live = undisputed.filter((report) => claimsQuorum(report) || (isGated(report.status) && isInPartition(report)));
  const serving = live.filter(({ status }) => isGated(status) && runsAddress(status));
  const [source] = [serving, live, undisputed, own].flatMap((candidates) => candidates.toSorted(byCredibility));
  if (!source) return undefined;
  const nodeNames = source.status.nodes.map(({ name }) => name);
  const hosts = new Map(
    sorted
      .filter((report) => !isNodeReport(report) || own.includes(report))
      .map((report) => [nodeNameOf(report, nodeNames), report] as const)
      // If two addresses lead to one node, the report with a status counts.
      .sort(([a, left], [b, right]) => compare(a, b) || Number(isNodeReport(left)) - Number(isNodeReport(right))),
  );
  const voters = source.status.nodes.filter(({ online, isRemote }) => online && !isRemote).map(({ name }) => name);
  const isOneSide = live.every((one) => live.every(({ node }) => countsAsMember(one, node)));
  return {
    source,
    isDecided: live.length > 0 && isOneSide && !isAmbiguous,
    disagreements: [
      ...[...hosts].flatMap(([subject, report]): Disagreement[] => {
        const kind = findDisagreement(source, subject, report);
        return kind ? [{ kind, subject }] : [];
      }),
      ...outsiders,
    ],
    votesByNode: new Map(voters.map((node) => [node, parseVotes(hosts.get(node)?.quorum ?? "")])),
    nodesWithoutDeviceVote: findMissingDeviceVotes(new Map([...hosts].filter(([node]) => voters.includes(node)))),
    addressesByNode: new Map([...hosts].flatMap(([node, { addresses }]) => (addresses ? [[node, addresses]] : []))),
    addressFault: findReportedAddressFault([...hosts.values()]),
  };
}

/** Whether a gate stands in for quorum. A status has no options, so the gate is known by the end of its id. */
export function isGated({ quorumPolicy, resources }: ClusterStatus): boolean {
  const suffix = stackAgentId("", "gate");
  return (
    quorumPolicy === "ignore" && [...resources.values()].some((one) => isPackageAgent(one) && one.id.endsWith(suffix))
  );
}

function runsAddress({ resources, nodes }: ClusterStatus): boolean {
  const online = nodes.filter((node) => node.online).map(({ name }) => name);
  return [...resources.values()].some(
    ({ agent, role, nodes: active }) =>
      agent.endsWith(":IPaddr2") && role === "Started" && active.some((node) => online.includes(node)),
  );
}

const compare = (a: string, b: string): number => Number(a > b) - Number(a < b);

/** Keeps the cluster to which the most hosts belong. `isAmbiguous` is set if another one has as many. */
function separateClusters(reports: readonly NodeReport[]): {
  own: NodeReport[];
  outsiders: Disagreement[];
  isAmbiguous: boolean;
} {
  const strays = reports.filter((report) => reports.some((other) => isStrayOf(report.status, other.status)));
  const rest = reports.filter((report) => !strays.includes(report));
  const sharesNode = (a: NodeReport, b: NodeReport): boolean =>
    a === b || a.status.nodes.some(({ name }) => b.status.nodes.some((node) => node.name === name));
  // A cluster without resources loses a tie, because a new machine may be listed before it is added.
  const weigh = (cluster: readonly NodeReport[]): number =>
    2 * cluster.length + Number(cluster.some(({ status }) => status.resources.size > 0));
  const clusters = rest.map((report) => rest.filter((other) => sharesNode(report, other)));
  const [own = []] = clusters.toSorted((a, b) => weigh(b) - weigh(a));
  return {
    own,
    outsiders: reports
      .filter((report) => !own.includes(report))
      .map((report) => ({ kind: strays.includes(report) ? "stray" : "foreign", subject: report.address })),
    isAmbiguous: clusters.some((cluster) => weigh(cluster) === weigh(own) && !cluster.some((one) => own.includes(one))),
  };
}

/**
 * Whether a node counts on a member that no longer counts on it. That exposes a status which is out of date even if
 * corosync cannot be asked. A quorum that corosync has confirmed yields only to another such quorum.
 */
function disowns(witness: NodeReport, report: NodeReport): boolean {
  if (hasCorosyncQuorum(report) && !hasCorosyncQuorum(witness)) return false;
  return isInPartition(witness) && countsAsMember(report, witness.node) && !countsAsMember(witness, report.node);
}

function byCredibility(a: NodeReport, b: NodeReport): number {
  const ranksOf = (report: NodeReport): number[] => [
    Number(!report.isCorosyncHung),
    Number(hasCorosyncQuorum(report) === true),
    Number(!report.status.nodes.some(({ name, isRemote }) => name === report.node && isRemote)),
    report.status.nodes.filter(({ online }) => online).length,
  ];
  const [left, right] = [ranksOf(a), ranksOf(b)];
  return right.map((rank, index) => rank - left[index]!).find((difference) => difference !== 0) ?? 0;
}

function findDisagreement(source: NodeReport, node: string, report: HostReport): Disagreement["kind"] | undefined {
  if (report.isCorosyncHung) return "frozen";
  if (!isNodeReport(report)) return report.isPacemakerDown && countsAsMember(source, node) ? "unresponsive" : undefined;
  // A node that is joining or leaving makes no claim.
  if (!countsAsMember(report, node)) return undefined;
  const isGone = ({ status }: NodeReport, wanted: string): boolean =>
    !status.nodes.some(({ name, online, pending }) => name === wanted && (online || pending));
  if (node === source.node) return undefined;
  if (isGone(report, source.node)) return "split";
  return isGone(source, node) ? "stale" : undefined;
}

/**
 * A node's corosync does not always learn that another node has lost the vote of the quorum device. So each node speaks
 * for itself, and the others are believed only about a node that has not answered.
 */
function findMissingDeviceVotes(members: ReadonlyMap<string, HostReport>): string[] {
  const answers = [...members].flatMap(([node, report]) => {
    const { quorum = "" } = report;
    const flags = parseQuorumFlags(quorum);
    const name = corosyncNameOf(report) ?? node;
    return flags ? { node, name, hasDevice: flags.includes("Qdevice"), named: findNodesWithoutDeviceVote(quorum) } : [];
  });
  const isDeviceInUse = answers.some(({ hasDevice }) => hasDevice);
  const own = answers.filter(({ name, hasDevice, named }) => named.includes(name) || (isDeviceInUse && !hasDevice));
  const others = answers.flatMap(({ named }) => named).filter((one) => !answers.some(({ name }) => name === one));
  return [...new Set([...own.map(({ node }) => node), ...others])].sort();
}

/** A field is missing if the host has not answered that question. A host that ssh does not reach has only its address. */
export interface HostReport {
  /** The host's entry in `connection.hosts`. */
  readonly address: string;
  /** The host's node name in Pacemaker. */
  readonly node?: string | undefined;
  /** The output of `uname -n`. */
  readonly hostName?: string | undefined;
  /** The status as its own Pacemaker has it, which is out of date if its corosync hangs. */
  readonly status?: ClusterStatus | undefined;
  /** Whether Pacemaker is stopped or hangs. It is not set if the login user may not ask. */
  readonly isPacemakerDown?: boolean | undefined;
  /** The output of `corosync-quorumtool -s`. */
  readonly quorum?: string | undefined;
  /** Whether `corosync-quorumtool -s` has timed out. */
  readonly isCorosyncHung?: boolean | undefined;
  readonly addresses?: readonly NodeAddress[] | undefined;
  /** The nodes in its corosync.conf. */
  readonly corosyncNodes?: readonly CorosyncNode[] | undefined;
  /** Its corosync addresses that a Cluster has marked, because they have left `connection.hosts`. */
  readonly unnamedAddresses?: readonly string[] | undefined;
}

/** The report of a host whose Pacemaker answers. */
export type NodeReport = HostReport & { readonly node: string; readonly status: ClusterStatus };

const isNodeReport = (report: HostReport): report is NodeReport =>
  report.node !== undefined && report.status !== undefined;

/** Whether the reporting node counts the given node as a full member. */
const countsAsMember = ({ status }: NodeReport, node: string): boolean =>
  status.nodes.some(({ name, online, pending }) => name === node && online && !pending);

/** Whether the host's corosync has quorum. Returns undefined if corosync has not said. */
function hasCorosyncQuorum({ quorum = "" }: HostReport): boolean | undefined {
  const [, answer] = /^Quorate:\s+(Yes|No)/m.exec(quorum) ?? [];
  return answer === undefined ? undefined : answer === "Yes";
}

/** Returns the name under which the host's corosync lists the host itself. It can differ from the name in Pacemaker. */
const corosyncNameOf = ({ quorum = "" }: HostReport): string | undefined => /(\S+) \(local\)$/m.exec(quorum)?.[1];

/** Whether the node belongs to a partition that has elected a DC, and nothing shows that its status is out of date. */
const isInPartition = (report: NodeReport): boolean =>
  report.status.dc !== undefined && countsAsMember(report, report.node) && !report.isCorosyncHung;

/** Whether the node's Pacemaker claims quorum, and its own corosync does not contradict that. */
const claimsQuorum = (report: NodeReport): boolean =>
  isInPartition(report) && report.status.quorate && hasCorosyncQuorum(report) !== false;

/** Returns the node that the host is. Without Pacemaker, its other names are matched. The last resort is its address. */
export function nodeNameOf(report: HostReport, nodeNames: readonly string[]): string {
  const { node, hostName, address } = report;
  const shortName = (name: string): string | undefined => name.split(".")[0];
  return (
    node ??
    nodeNames.find((name) => name === corosyncNameOf(report)) ??
    nodeNames.find((name) => name === hostName) ??
    nodeNames.find(
      (name) => hostName !== undefined && (name === shortName(hostName) || shortName(name) === hostName),
    ) ??
    address
  );
}

/** Compares the addresses of each host with its own entry in its own corosync.conf. */
export function findReportedAddressFault(reports: readonly HostReport[]): AddressFault | undefined {
  const addressings = reports.flatMap((report) => {
    const { address: host, addresses, corosyncNodes = [], unnamedAddresses: unnamed = [] } = report;
    const node = nodeNameOf(
      report,
      corosyncNodes.map(({ name }) => name),
    );
    const listed = corosyncNodes.find(({ name }) => name === node)?.addresses;
    return listed && addresses ? [{ node, host, listed, present: addresses.map(({ ip }) => ip), unnamed }] : [];
  });
  const byNode = new Map(addressings.map((one) => [one.node, one]));
  return findAddressFault([...byNode.keys()].sort().map((node) => byNode.get(node)!));
}
