/** Sets up and removes DRBD on the nodes of a ReplicatedDisk. Starting and promoting it is left to Pacemaker. */
import { observeRecent } from "../cluster/cibReader";
import { cleanUpResource } from "../cluster/cleanUp";
import { fenceHandlerText, inspectReplica, runReplicaAction } from "../cluster/drbd/replica";
import { allFinished, toBase64 } from "../cluster/machines/scripts";
import { findNodeByName, type ClusterNode } from "../cluster/nodes/nodeSet";
import { onEachNode } from "../cluster/nodes/onEach";
import { PacemakerError } from "../common/errors";
import { scaleLimit, timeoutAdvice } from "../common/timeoutFactor";
import type { DiskSpec } from "../model/drbd/config";
import { diskMark, type ReplicaFacts } from "../model/drbd/facts";
import { drbdAgent } from "../model/drbd/names";
import { parseReplicaState } from "../model/drbd/state";
import { choosePair, planReplicatedDisk, type DiskPlan, type DiskRecord } from "../plan/replicatedDisk";
import type { ClusterSession } from "../session/clusterSession";

/** A plan, with the nodes for which it was made. */
export interface DiskSurvey extends DiskPlan {
  readonly members: ReadonlyMap<string, ClusterNode>;
  readonly factsByNode: ReadonlyMap<string, ReplicaFacts>;
}

/** DRBD tries to connect every 10 s. */
const connectTimeoutSeconds = 40;

/**
 * Inspects the nodes, and plans the change.
 *
 * @throws PacemakerError if the plan refuses it, or if a node that is online cannot be reached.
 */
export async function surveyDisk(
  session: ClusterSession,
  spec: DiskSpec,
  record: DiskRecord | undefined,
): Promise<DiskSurvey> {
  const nodes = (await observeRecent(session)).status.nodes.filter(({ isRemote }) => !isRemote);
  const pair = choosePair(
    spec,
    nodes.map(({ name }) => name),
  );
  const involved = [...pair, ...(record?.replicas ?? []).map(({ node }) => node)];
  const inspected = await Promise.all(
    nodes
      .filter(({ name, online }) => online && involved.includes(name))
      .map(async ({ name: node }) => {
        const member = await findNodeByName(session, node);
        if (member) return { node, member, facts: await inspectReplica(member, spec) };
        throw new PacemakerError(
          "connect",
          `${spec.name}: ${node} is online, but is not among the hosts of the connection that answer. Nothing was changed.`,
        );
      }),
  );
  const factsByNode = new Map(inspected.map(({ node, facts }) => [node, facts]));
  return {
    ...planReplicatedDisk(spec, pair, factsByNode, record, fenceHandlerText()),
    members: new Map(inspected.map(({ node, member }) => [node, member])),
    factsByNode,
  };
}

/** Does the work of a plan. After an interruption, the next plan continues it. */
export async function setUpDisk(session: ClusterSession, spec: DiskSpec, survey: DiskSurvey): Promise<void> {
  const { work, members, factsByNode, isNew } = survey;
  const handler = toBase64(fenceHandlerText());
  await allFinished(
    work.map(async ({ node, config, needsMetadata }) => {
      const member = members.get(node)!;
      if (config !== undefined)
        await runReplicaAction(member, spec, ["configure"], `${toBase64(config)}\n${handler}\n`);
      const mark = diskMark(spec.name, isNew ? "unfinished" : "replica");
      if (needsMetadata) await runReplicaAction(member, spec, ["claim", factsByNode.get(node)!.disk!.text, mark]);
      if (!isNew) await runReplicaAction(member, spec, ["adjust"]);
    }),
  );
  if (isNew) await createFileSystem(session, spec, survey);
  if (work.length > 0) await retryFailedInstances(session, spec);
}

/** Connects the two new replicas, formats them, and takes them down again. Only then are they marked as replicas. */
async function createFileSystem(
  { connection }: ClusterSession,
  spec: DiskSpec,
  { replicas, members }: DiskSurvey,
): Promise<void> {
  const pair = replicas.map(({ node }) => members.get(node)!);
  const onBoth = (...action: [string, ...string[]]): Promise<string[]> =>
    allFinished(pair.map((member) => runReplicaAction(member, spec, action)));
  const seconds = Math.ceil(scaleLimit(connection, connectTimeoutSeconds));
  try {
    const states = await onBoth("connect", String(seconds));
    if (!states.every((state) => parseReplicaState(state)?.connection === "Connected"))
      throw new PacemakerError(
        "cluster",
        `${spec.name}: DRBD did not connect ${replicas.map(({ address }) => address).join(" and ")} within ${seconds} s. Allow ` +
          `TCP port ${spec.port} between them, check that nothing else uses it, and run this again. ${timeoutAdvice}`,
      );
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
async function retryFailedInstances(session: ClusterSession, { name }: DiskSpec): Promise<void> {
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
  session: ClusterSession,
  spec: DiskSpec,
  record: DiskRecord | undefined,
): Promise<void> {
  const reached = await onEachNode(session, async (member) => {
    await runReplicaAction(member, spec, ["remove"]);
    return [member.node];
  });
  const missed = (record?.replicas ?? []).map(({ node }) => node).filter((node) => !reached.includes(node));
  if (missed.length > 0)
    session.reporter.warn(
      spec.name,
      `its files /etc/drbd.d/pulumi-pacemaker-${spec.name}.* stay on ${missed.join(", ")}: offline. They start nothing.`,
    );
}
