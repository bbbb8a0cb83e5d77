/** Sets up and removes DRBD on the nodes of a ReplicatedDisk. Starting and promoting it is left to Pacemaker. */
import { observeRecent, type ClusterReader } from "../../pacemaker/cib/cibReader";
import { cleanUpResource } from "../../pacemaker/cib/cleanUp";
import { openRule, closeRule, findOpeningCluster, inspectFirewall, readRecordedRules } from "../setup/firewall";
import { allFinished, toBase64, outputOf } from "../setup/scripts";
import type { ClusterNode } from "../../pacemaker/nodes/clusterNode";
import { findNodeByName, parseToolOutput, type NodeClient } from "../../pacemaker/nodes/nodeSet";
import { onEachNode } from "../../pacemaker/nodes/onEach";
import { PacemakerError } from "../../common/errors";
import { scaleLimit, timeoutAdvice } from "../../common/timeoutFactor";
import type { DiskRecord, DiskSpec } from "../../pacemaker/model/drbd/config";
import {
  diskMark,
  isConnected,
  parseReplicaState,
  parseReplicaFacts,
  type ReplicaFacts,
} from "../../pacemaker/model/drbd/facts";
import { drbdAgent } from "../../pacemaker/model/drbd/names";
import { findSoleWriter } from "../../pacemaker/model/drbd/standing";
import { isListed, rulesFor, type RecordedRule } from "../model/firewall";
import { choosePair, planReplicatedDisk, type DiskPlan } from "./plan/plan";
import { readNodeScript } from "../../common/nodeScripts";
import { withRootLock } from "../../node/rootLock";
import type { Host } from "../../ssh/exec";

/** A plan, with the nodes for which it was made. */
export interface DiskSurvey extends DiskPlan {
  readonly clusterNodes: ReadonlyMap<string, ClusterNode>;
  readonly factsByNode: ReadonlyMap<string, ReplicaFacts>;
  /** By node: the firewall rules to add. */
  readonly missingRules: ReadonlyMap<string, readonly RecordedRule[]>;
}

/** DRBD tries to connect every 10 s. */
const connectTimeoutSeconds = 40;

/**
 * Inspects the nodes, and plans the change.
 *
 * @throws PacemakerError if the plan refuses it, or if a node that is online cannot be reached.
 */
export async function surveyDisk(
  session: ClusterReader,
  spec: DiskSpec,
  record: DiskRecord | undefined,
): Promise<DiskSurvey> {
  const { cib, status } = await observeRecent(session);
  const nodes = status.nodes.filter(({ isRemote }) => !isRemote);
  const pair = choosePair(
    spec,
    nodes.map(({ name }) => name),
  );
  const involved = [...pair, ...(record?.replicas ?? []).map(({ node }) => node)];
  const inspected = await Promise.all(
    nodes
      .filter(({ name, online }) => online && involved.includes(name))
      .map(async ({ name: node }) => {
        const clusterNode = await findNodeByName(session, node);
        const formerBytes = record?.replicas.find((one) => one.node === node)?.bytes;
        if (clusterNode) return { node, clusterNode, facts: await inspectReplica(clusterNode, spec, formerBytes) };
        throw new PacemakerError(
          "connect",
          `${spec.name}: ${node} is online, but is not among the hosts of the connection that answer. Nothing was changed.`,
        );
      }),
  );
  const factsByNode = new Map(inspected.map(({ node, facts }) => [node, facts]));
  const plan = planReplicatedDisk(spec, pair, factsByNode, record, fenceHandlerText(), findSoleWriter(cib, spec.name));
  // A connection that works may pass a narrower rule of an operator, and needs no other.
  const unconnected = inspected.filter(
    ({ node, facts: { state } }) => pair.includes(node) && !(state && isConnected(state)),
  );
  const rules = await Promise.all(
    unconnected.map(async ({ node, clusterNode }) => {
      const peer = plan.replicas.find((one) => one.node !== node)!;
      return [node, await findMissingRules(clusterNode.host, spec, peer.address)] as const;
    }),
  );
  return {
    ...plan,
    missingRules: new Map(rules.filter(([, missing]) => missing.length > 0)),
    clusterNodes: new Map(inspected.map(({ node, clusterNode }) => [node, clusterNode])),
    factsByNode,
  };
}

/** Does the work of a plan. After an interruption, the next plan continues it. */
export async function setUpDisk(session: ClusterReader, spec: DiskSpec, survey: DiskSurvey): Promise<void> {
  const { work, clusterNodes, factsByNode, isNew } = survey;
  const handler = toBase64(fenceHandlerText());
  for (const [node, rules] of survey.missingRules)
    for (const rule of rules) await openRule(clusterNodes.get(node)!.host, rule, rule.clusterName);
  for (const { node } of work.filter(({ hasGrown }) => hasGrown))
    await runReplicaAction(clusterNodes.get(node)!, spec, ["grow", String(factsByNode.get(node)!.disk!.formerBytes)]);
  await allFinished(
    work.map(async ({ node, config, needsMetadata }) => {
      const clusterNode = clusterNodes.get(node)!;
      if (config !== undefined)
        await runReplicaAction(clusterNode, spec, ["configure"], `${toBase64(config)}\n${handler}\n`);
      const mark = diskMark(spec.name, isNew ? "unfinished" : "replica");
      if (needsMetadata) await runReplicaAction(clusterNode, spec, ["claim", factsByNode.get(node)!.disk!.text, mark]);
      if (!isNew) await runReplicaAction(clusterNode, spec, ["adjust"]);
    }),
  );
  if (isNew) await createFileSystem(session, spec, survey);
  if (work.length > 0) await retryFailedInstances(session, spec);
  const runsOnBoth = survey.replicas.every(({ node }) => factsByNode.get(node)?.state);
  if (runsOnBoth && work.some(({ isDetached }) => isDetached)) await connectReplicas(session, spec, survey, "wait");
}

/** @param action "connect" also brings DRBD up, which is otherwise left to Pacemaker */
async function connectReplicas(
  { connection }: NodeClient,
  spec: DiskSpec,
  { replicas, clusterNodes }: DiskSurvey,
  action: "connect" | "wait",
): Promise<void> {
  const seconds = Math.ceil(scaleLimit(connection, connectTimeoutSeconds));
  const outputs = await allFinished(
    replicas.map(({ node }) => runReplicaAction(clusterNodes.get(node)!, spec, [action, String(seconds)])),
  );
  if (outputs.map(parseReplicaState).every((state) => state && isConnected(state))) return;
  throw new PacemakerError(
    "cluster",
    `${spec.name}: DRBD did not connect ${replicas.map(({ address }) => address).join(" and ")} within ${seconds} s. Allow ` +
      `TCP port ${spec.port} between them, check that nothing else uses it, and run this again. ${timeoutAdvice}`,
  );
}

/** Connects the two new replicas, formats them, and takes them down again. Only then are they marked as replicas. */
async function createFileSystem(session: NodeClient, spec: DiskSpec, survey: DiskSurvey): Promise<void> {
  const pair = survey.replicas.map(({ node }) => survey.clusterNodes.get(node)!);
  const onBoth = (...action: [string, ...string[]]): Promise<string[]> =>
    allFinished(pair.map((clusterNode) => runReplicaAction(clusterNode, spec, action)));
  try {
    await connectReplicas(session, spec, survey, "connect");
    await runReplicaAction(pair[0]!, spec, ["format"]);
  } catch (error) {
    // If this fails too, the next run takes them down.
    await onBoth("down").catch(() => undefined);
    throw error;
  }
  await onBoth("down");
  await onBoth("mark", diskMark(spec.name, "replica"));
}

/** Pacemaker does not retry an instance whose start has failed, as it does on a disk without metadata. */
async function retryFailedInstances(session: ClusterReader, { name }: DiskSpec): Promise<void> {
  const { cib, status } = await observeRecent(session);
  for (const { id, agent, options } of cib.primitives.values())
    if (
      agent === drbdAgent &&
      options.drbd_resource === name &&
      status.failures.some(({ resource }) => resource === id)
    )
      await cleanUpResource(session, id);
}

/** Removes the configuration from the nodes that answer. The disks keep their data and their metadata. */
export async function removeDiskConfiguration(
  session: NodeClient,
  spec: DiskSpec,
  record: DiskRecord | undefined,
): Promise<void> {
  const reached = await onEachNode(session, async (clusterNode) => {
    await runReplicaAction(clusterNode, spec, ["remove"]);
    await closeReplicationPort(clusterNode.host, spec);
    return [clusterNode.node];
  });
  const missed = (record?.replicas ?? []).map(({ node }) => node).filter((node) => !reached.includes(node));
  if (missed.length > 0)
    session.reporter.warn(
      spec.name,
      `its files /etc/drbd.d/pulumi-pacemaker-${spec.name}.* stay on ${missed.join(", ")}: offline. They start nothing.`,
    );
}

/** Long enough to write the metadata and the file system of a large disk. */
const actionTimeoutSeconds = 600;

export function fenceHandlerText(): string {
  return `# Installed by pulumi-pacemaker. Do not edit.\n${withRootLock(readNodeScript(__dirname, "fence.sh"))}`;
}

async function runReplicaAction(
  { host }: Pick<ClusterNode, "host">,
  { name, port, disk }: DiskSpec,
  [action, ...args]: readonly [string, ...string[]],
  stdin = "",
): Promise<string> {
  const reads = action === "inspect";
  const result = await host.exec(
    ["/bin/sh", "-c", readNodeScript(__dirname, "replica.sh"), "sh", action, name, String(port), disk, ...args],
    { rights: "root", reads, stdin, timeoutSeconds: reads ? 30 : actionTimeoutSeconds },
  );
  return outputOf(host, `${action} ${name}`, result);
}

/** @param formerBytes the size that the state has for the disk */
async function inspectReplica(
  clusterNode: ClusterNode,
  spec: DiskSpec,
  formerBytes: number | undefined,
): Promise<ReplicaFacts> {
  const output = await runReplicaAction(clusterNode, spec, ["inspect", ...(formerBytes ? [String(formerBytes)] : [])]);
  return parseToolOutput(clusterNode, "the check of the disk", output, parseReplicaFacts);
}

/** Returns the rules that the node lacks for its peer. They are recorded for the Cluster, whose destroy closes them too. */
export async function findMissingRules(host: Host, { port }: DiskSpec, peerAddress: string): Promise<RecordedRule[]> {
  const clusterName = await findOpeningCluster(host);
  if (clusterName === undefined) return [];
  const facts = await inspectFirewall(host, [peerAddress]);
  return rulesFor(facts, `${port}/tcp`, [peerAddress])
    .filter((rule) => !isListed(facts, rule))
    .map((rule) => ({ ...rule, clusterName }));
}

async function closeReplicationPort(host: Host, { port }: DiskSpec): Promise<void> {
  for (const rule of await readRecordedRules(host))
    if (rule.port === `${port}/tcp`) await closeRule(host, rule, rule.clusterName);
}
