/** Collects the evidence for the lint rules from a running cluster. */
import type { ClusterNode } from "../../../pacemaker/nodes/clusterNode";
import { readJointView } from "../../../pacemaker/nodes/hostReports";
import { readVotes } from "../../../pacemaker/nodes/votes";
import { PacemakerError } from "../../../common/errors";
import { createLintEvidence, votingNodeNames, type LintEvidence, type NodeSnapshot } from "../evidence";
import type { ClusterStatus } from "../../../pacemaker/model/status";
import { isGated, type JointView } from "../../../pacemaker/model/jointView";
import { parseQuorumFlags } from "../../../pacemaker/model/votes";
import {
  asPacemakerError,
  parseToolOutput,
  readPartitionStatus,
  readStatus,
  type NodeClient,
} from "../../../pacemaker/nodes/nodeSet";
import { observe, type ClusterReader } from "../../../pacemaker/cib/cibReader";
import { parseNodeSnapshot, inspectionJobs, findInspectionTargets, type InspectionTargets } from "./probe";
import { runJobs } from "./jobs";
import type { ServiceLint, ServiceProbe } from "../service";
import { describeDevices } from "../../fencing/agents";
import { tryDevice, type DeviceTrial } from "../../fencing/trial";
import { enabledFencingDevices } from "../../../pacemaker/model/fencing";
import { observeSideOf } from "../../diagnosis/observeAnySide";

/** A node that could not be inspected, with the error that prevented it. */
export interface UninspectedNode {
  readonly node: string;
  readonly error: PacemakerError;
}

/**
 * Asks all hosts for their view, reads the CIB and the status from the side that counts, and then runs the inspection
 * script on each online node. Nodes that are offline or cannot be inspected are returned in `unseen`.
 *
 * @throws PacemakerError if no node of the cluster's partition can be queried.
 */
export async function collectLintEvidence(
  session: ClusterReader,
  service: ServiceLint,
): Promise<{ evidence: LintEvidence; unseen: readonly UninspectedNode[] }> {
  const { view, clusterNode: source } = await readJointView(session);
  const isOwnSide = isGated(view.source.status) && !view.source.status.quorate;
  // This throws. The search for another node with quorum could find one whose status is out of date.
  if (!isOwnSide && !view.source.status.quorate && view.disagreements.length > 0) await readStatus(source);
  const { clusterNode, status, fullXml: whole } = await (isOwnSide ? observeSideOf(source) : observe(session));
  const quorum = await readQuorum(clusterNode, view);
  const clusterEvidence = parseToolOutput(clusterNode, "cibadmin", whole, (text) =>
    createLintEvidence(text, status, { ...quorum, view }),
  );
  const targets = findInspectionTargets(clusterEvidence);
  const nodes = new Map<string, NodeSnapshot>();
  const unseen: UninspectedNode[] = [];
  const asking = service.collect(session, clusterEvidence);
  await Promise.all(
    votingNodeNames(clusterEvidence).map(async (node) => {
      try {
        const nodeStatus = status.nodes.find(({ name }) => name === node);
        if (!nodeStatus?.online) throw new PacemakerError("connect", `${node} is offline.`);
        nodes.set(node, await inspectNode(session, node, targets, service.probe(session, clusterEvidence, node)));
      } catch (error) {
        unseen.push({ node, error: asPacemakerError(error) });
      }
    }),
  );
  const ofService = await asking;
  const statusAfter = await (isOwnSide ? readPartitionStatus : readStatus)(clusterNode);
  return {
    evidence: { ...clusterEvidence, ...ofService, nodes, status: withoutChangedResources(status, statusAfter) },
    unseen,
  };
}

/** Tries one device after the other, because several may share a power switch that allows one login at a time. */
export async function tryFencingDevices(
  session: ClusterReader,
  { cib, placement, status, now }: LintEvidence,
  mayLogIn: boolean,
): Promise<DeviceTrial[]> {
  const trials: DeviceTrial[] = [];
  for (const device of await describeDevices(session, status, enabledFencingDevices(cib, placement, now)))
    trials.push(await tryDevice(session, status, device, mayLogIn ? undefined : []));
  return trials;
}

/**
 * Returns `before` without the resources whose role or nodes changed while the nodes were inspected. The nodes' reports
 * about those resources may be inconsistent.
 */
function withoutChangedResources(before: ClusterStatus, after: ClusterStatus): ClusterStatus {
  const resources = [...before.resources].filter(([id, { nodes, role }]) => {
    const resourceAfter = after.resources.get(id);
    return resourceAfter?.role === role && resourceAfter.nodes.join() === nodes.join();
  });
  return { ...before, resources: new Map(resources) };
}

/** Returns what corosync-quorumtool prints, which is nothing if the login user may not run it. */
async function readQuorum(
  clusterNode: ClusterNode,
  { source, nodesWithoutDeviceVote }: JointView,
): Promise<Pick<LintEvidence, "quorumFlags" | "nodesWithoutDeviceVote">> {
  // The view keeps no errors. Asking again reports one, such as a missing rule for sudo.
  const isUnanswered = source.quorum === undefined && !source.isCorosyncHung;
  const quorumFlags = isUnanswered ? (await readVotes(clusterNode))?.flags : parseQuorumFlags(source.quorum ?? "");
  return quorumFlags ? { quorumFlags, nodesWithoutDeviceVote } : {};
}

/** Runs the lint's and the service's commands on a node, in one remote command. */
async function inspectNode(
  session: NodeClient,
  node: string,
  targets: InspectionTargets,
  probe: ServiceProbe,
): Promise<NodeSnapshot> {
  const { snapshot, reading } = await runJobs(
    session,
    node,
    { ...inspectionJobs(targets), ...probe.jobs },
    (results) => ({
      snapshot: parseNodeSnapshot(targets, results),
      reading: probe.read(results),
    }),
  );
  return { ...snapshot, ...(await reading) };
}
