/** Collects the evidence for the lint rules from a running cluster. */
import type { ClusterNode } from "../../../pacemaker/nodes/clusterNode";
import { readJointView } from "../../../pacemaker/nodes/hostReports";
import { readVotes } from "../../../pacemaker/nodes/votes";
import { PacemakerError } from "../../../common/errors";
import {
  createLintEvidence,
  votingNodeNames,
  type LintEvidence,
  type NodeSnapshot,
  type PostfixSnapshot,
} from "../evidence";
import type { ClusterStatus } from "../../../pacemaker/model/status";
import { isGated, type JointView } from "../../../pacemaker/model/jointView";
import { parseQuorumFlags } from "../../../pacemaker/model/votes";
import { pythonCommand } from "../../../common/python";
import {
  asPacemakerError,
  findNodeByName,
  parseToolOutput,
  readPartitionStatus,
  readStatus,
  type NodeClient,
} from "../../../pacemaker/nodes/nodeSet";
import { observe, type ClusterReader } from "../../../pacemaker/cib/cibReader";
import {
  parseNodeSnapshot,
  buildInspectionScript,
  findInspectionTargets,
  type JobResults,
  type InspectionTargets,
} from "./probe";
import { quoteOutput } from "../../../common/toolOutput";
import { serverUsesProgram, type PostfixTexts, type ServerUse } from "../../../mail/lint/uses";
import type { PostfixSetup } from "../../../mail/comparison/model/sync";
import { readPostfixSetups } from "../../../mail/comparison/configDifferences";
import { askPolicy } from "../../../mail/configuration/policy";
import { describeDevices } from "../../fencing/agents";
import { tryDevice, type DeviceTrial } from "../../fencing/trial";
import { enabledFencingDevices } from "../../../pacemaker/model/fencing";
import { observeSideOf } from "../../diagnosis/observeAnySide";

/** A node that could not be inspected, with the error that prevented it. */
export interface UninspectedNode {
  readonly node: string;
  readonly error: PacemakerError;
}

/** The timeout of the inspection script on one node. */
const inspectionTimeoutSeconds = 45;

/**
 * Asks all hosts for their view, reads the CIB and the status from the side that counts, and then runs the inspection
 * script on each online node. Nodes that are offline or cannot be inspected are returned in `unseen`.
 *
 * @throws PacemakerError if no node of the cluster's partition can be queried.
 */
export async function collectLintEvidence(
  session: ClusterReader,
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
  const asking = askPolicy(session, clusterEvidence, "relaying");
  await Promise.all(
    votingNodeNames(clusterEvidence).map(async (node) => {
      try {
        const nodeStatus = status.nodes.find(({ name }) => name === node);
        if (!nodeStatus?.online) throw new PacemakerError("connect", `${node} is offline.`);
        const snapshot = await inspectNode(session, node, targets);
        const postfix = new Map<string, PostfixSnapshot>();
        for (const [instance, one] of snapshot.postfix) {
          const setup = (await readSetupWithSudo(session, node, instance)) ?? one.setup;
          postfix.set(instance, { ...one, setup, uses: await findServerUses(session, node, setup) });
        }
        nodes.set(node, { ...snapshot, postfix });
      } catch (error) {
        unseen.push({ node, error: asPacemakerError(error) });
      }
    }),
  );
  const relaying = await asking;
  const statusAfter = await (isOwnSide ? readPartitionStatus : readStatus)(clusterNode);
  return {
    evidence: { ...clusterEvidence, nodes, relaying, status: withoutChangedResources(status, statusAfter) },
    unseen,
  };
}

/** The inspection script runs without sudo, so for a login other than root it leaves out files such as passwords. */
async function readSetupWithSudo(
  session: NodeClient,
  node: string,
  instance: string,
): Promise<PostfixSetup | undefined> {
  const { user = "root", sudo } = session.connection;
  if (user === "root" || sudo === false) return undefined;
  return (await readPostfixSetups(session, [node], instance)).setups.get(node);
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

/** Inspects only one Postfix instance on a node. Returns undefined if its configuration cannot be read. */
export async function inspectPostfix(
  session: NodeClient,
  node: string,
  instance: string,
): Promise<PostfixSnapshot | undefined> {
  const targets: InspectionTargets = {
    units: [],
    addresses: [],
    stoppedAddresses: [],
    agents: new Map(),
    postfix: [instance],
  };
  return (await inspectNode(session, node, targets)).postfix.get(instance);
}

/** Runs the inspection script on a node, and returns the state of its systemd units, addresses and files. */
function inspectNode(session: NodeClient, node: string, targets: InspectionTargets): Promise<NodeSnapshot> {
  const script = buildInspectionScript(targets, session.connection, node);
  return runScript(session, node, script, (text) => parseNodeSnapshot(targets, JSON.parse(text) as JobResults));
}

/** Returns the servers that the settings name, except those that Postfix spawns itself. The node only runs the search. */
export function findServerUses(session: NodeClient, node: string, settings: PostfixTexts): Promise<ServerUse[]> {
  return runScript(session, node, serverUsesProgram(settings), (text) => JSON.parse(text) as ServerUse[]);
}

async function runScript<Result>(
  session: NodeClient,
  node: string,
  stdin: string,
  parse: (text: string) => Result,
): Promise<Result> {
  const clusterNode = await findNodeByName(session, node);
  if (!clusterNode)
    throw new PacemakerError(
      "connect",
      `${node} cannot be reached through any host in connection.hosts. Add its address, or check that it accepts SSH connections.`,
    );
  const { code, stdout, stderr } = await clusterNode.host.exec(pythonCommand("-"), {
    reads: true,
    stdin,
    timeoutSeconds: inspectionTimeoutSeconds,
  });
  if (code !== 0)
    throw new PacemakerError(
      "cluster",
      `${node} could not be queried for its units, addresses and files, exit code ${code}:\n${quoteOutput(clusterNode.host, stderr)}`,
      clusterNode.host.address,
    );
  return parseToolOutput(clusterNode, "the inspection script", stdout, parse);
}
