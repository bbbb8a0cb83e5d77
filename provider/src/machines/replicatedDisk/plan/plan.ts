/** Decides what a ReplicatedDisk does on its two nodes, or why it must do nothing. */
import { renderDrbdConfig, type DiskRecord, type DiskSpec, type Replica } from "../../../pacemaker/model/drbd/config";
import { contentOf, type ReplicaFacts } from "../../../pacemaker/model/drbd/facts";
import { judgeReplicas } from "../../../pacemaker/model/drbd/standing";
import { assertIsCurrent, assertNoSplitBrain, assertNothingIsMissing, assertReplicaStays } from "./dataLoss";
import { examine, refusal, type Examined } from "./examine";

export interface NodeWork {
  readonly node: string;
  /** The configuration to write. Undefined if the node has it, and has the fence handler. */
  readonly config: string | undefined;
  /** Whether the disk gets new metadata. Without `isNew`, DRBD then copies the other replica onto it. */
  readonly needsMetadata: boolean;
  /** Whether the metadata moves to the end of a disk that has grown. */
  readonly hasGrown: boolean;
  /** Whether DRBD runs, but has given up its connection or its disk. */
  readonly isDetached: boolean;
}

export interface DiskPlan {
  readonly replicas: readonly Replica[];
  /** Whether the file system is created. Both nodes then have work. */
  readonly isNew: boolean;
  readonly work: readonly NodeWork[];
  /** The nodes that are offline, or whose blank disk waits for the node that is. */
  readonly pendingNodes: string[];
}

/**
 * Returns the names of the two nodes.
 *
 * @throws PacemakerError if the cluster does not have exactly two and `nodes` is not set, or lacks one of `nodes`.
 */
export function choosePair(spec: DiskSpec, clusterNodes: readonly string[]): readonly string[] {
  const pair = spec.nodes ?? clusterNodes;
  if (pair.length === 2 && pair.every((node) => clusterNodes.includes(node))) return [...pair].sort();
  throw refusal(
    spec,
    `a disk is replicated between two nodes, and the cluster has ${clusterNodes.join(", ")}. ` +
      (clusterNodes.length < 2 ? "Add a node first." : `Set "nodes" to two of these names.`),
  );
}

/**
 * @param factsByNode the facts of the nodes that are online, among the pair and the nodes of the record
 * @param handler the text of the fence handler
 * @param soleWriter the node to which the fence handler has restricted the promotion
 * @throws PacemakerError (conflict) if the change could overwrite or abandon data, or a node cannot run DRBD.
 */
export function planReplicatedDisk(
  spec: DiskSpec,
  pair: readonly string[],
  factsByNode: ReadonlyMap<string, ReplicaFacts>,
  record: DiskRecord | undefined,
  handler: string,
  soleWriter?: string,
): DiskPlan {
  if (record && record.port !== spec.port)
    throw refusal(spec, `the port cannot change from ${record.port}, because it is also the number of the device.`);
  const isJoining = (node: string): boolean => record?.replicas.every((one) => one.node !== node) === true;
  const evidence = [...factsByNode]
    .filter(([node, { disk }]) => disk && contentOf(spec.name, disk) === "replica" && !isJoining(node))
    .map(([node, { state, disk }]) => ({ node, state, generation: disk!.metadata!.generation }));
  const standings = judgeReplicas(evidence, soleWriter);
  const mayBeLastCopy = (node: string): boolean =>
    (record ? !isJoining(node) : standings.size > 0) && ![...standings.values()].includes("current");
  const reached = pair.flatMap((node) => {
    const facts = factsByNode.get(node);
    return facts ? [examine(spec, node, facts, mayBeLastCopy(node))] : [];
  });
  const replicas = pair.map((node) => {
    const replica = [...reached.map((one) => one.replica), ...(record?.replicas ?? [])].find(
      (one) => one.node === node,
    );
    if (replica) return replica;
    throw refusal(spec, `${node} is offline, but must be online when it gets its replica.`);
  });
  const sources = reached.filter(({ content, replica }) => content === "replica" && !isJoining(replica.node));
  if (record && (record.disk !== spec.disk || pair.some(isJoining)))
    assertReplicaStays(spec, pair, sources, factsByNode, record);
  assertNoSplitBrain(spec, standings);
  const isNew = reached.length === 2 && sources.length === 0;
  if (isNew && record) assertNothingIsMissing(spec, reached);
  // An old replica on a joining node has missed writes that the other node no longer keeps track of.
  const targets = reached.filter(
    ({ content, replica, facts }) => content !== "replica" || (isJoining(replica.node) && !facts.state),
  );
  const canFill = isNew || sources.length > 0;
  const [[source], [target]] = [sources, targets];
  if (source && target) {
    const { node } = source.replica;
    const lostNode = (record?.replicas ?? replicas).find((one) => one.node !== node)!.node;
    // Nothing has been written to a disk whose set-up has not ended.
    if (target.content !== "unfinished") assertIsCurrent(spec, source, standings.get(node)!, lostNode, soleWriter);
    assertLargeEnough(spec, target, source);
  }
  const work = reached.map((one): NodeWork => {
    const { replica, facts } = one;
    const config = renderDrbdConfig(
      spec,
      replica,
      replicas.find((other) => other !== replica)!,
    );
    return {
      node: replica.node,
      config: facts.config === config && facts.handler === handler ? undefined : config,
      needsMetadata: canFill && targets.includes(one),
      hasGrown: !targets.includes(one) && one.disk.formerBytes !== undefined,
      isDetached:
        !targets.includes(one) && (facts.state?.connection === "StandAlone" || facts.state?.disk === "Diskless"),
    };
  });
  return {
    replicas,
    isNew,
    work: work.filter((one) => one.config !== undefined || one.needsMetadata || one.hasGrown || one.isDetached),
    pendingNodes: [
      ...pair.filter((node) => !factsByNode.has(node)),
      ...(canFill ? [] : targets.map(({ replica }) => replica.node)),
    ],
  };
}

/** DRBD keeps 36 KiB, and a bit for each 4 KiB of the device, at the end of the disk. */
const diskBytesFor = (deviceBytes: number): number => deviceBytes + 4096 * (9 + Math.ceil(deviceBytes / 2 ** 27));

function assertLargeEnough(spec: DiskSpec, target: Examined, source: Examined): void {
  const { deviceBytes } = source.disk.metadata!;
  const needed = deviceBytes > 0 ? diskBytesFor(deviceBytes) : source.disk.bytes;
  if (target.disk.bytes < needed)
    throw refusal(
      spec,
      `on ${target.replica.node}, ${spec.disk} has ${target.disk.bytes} bytes, but a copy of the other replica needs ${needed}. Use a larger disk.`,
    );
}
