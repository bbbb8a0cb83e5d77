/** What one host of a connection says about itself and its cluster, and what follows from that report alone. */
import { findAddressFault, type AddressFault } from "./corosync/addressFaults";
import type { CorosyncNode } from "./corosync/conf";
import type { NodeAddress } from "./network";
import type { ClusterStatus } from "./status";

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

export const isNodeReport = (report: HostReport): report is NodeReport =>
  report.node !== undefined && report.status !== undefined;

/** Whether the reporting node counts the given node as a full member. */
export const countsAsMember = ({ status }: NodeReport, node: string): boolean =>
  status.nodes.some(({ name, online, pending }) => name === node && online && !pending);

/** Whether the host's corosync has quorum. Returns undefined if corosync has not said. */
export function hasCorosyncQuorum({ quorum = "" }: HostReport): boolean | undefined {
  const [, answer] = /^Quorate:\s+(Yes|No)/m.exec(quorum) ?? [];
  return answer === undefined ? undefined : answer === "Yes";
}

/** Returns the name under which the host's corosync lists the host itself. It can differ from the name in Pacemaker. */
export const corosyncNameOf = ({ quorum = "" }: HostReport): string | undefined =>
  /(\S+) \(local\)$/m.exec(quorum)?.[1];

/** Whether the node belongs to a partition that has elected a DC, and nothing shows that its status is out of date. */
export const isInPartition = (report: NodeReport): boolean =>
  report.status.dc !== undefined && countsAsMember(report, report.node) && !report.isCorosyncHung;

/** Whether the node's Pacemaker claims quorum, and its own corosync does not contradict that. */
export const claimsQuorum = (report: NodeReport): boolean =>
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
