/** Decides what a ReplicatedDisk does on its two nodes, or why it must do nothing. */
import {
  renderDrbdConfig,
  acceptReplicaCommand,
  splitBrainRemedy,
  clearDiskCommand,
  type DiskRecord,
  type DiskSpec,
  type Replica,
} from "../../../pacemaker/model/drbd/config";
import { contentOf, type ReplicaFacts, type DiskContent, type DiskFacts } from "../../../pacemaker/model/drbd/facts";
import { judgeReplicas, type Standing } from "../../../pacemaker/model/drbd/standing";
import { drbdConfigPath } from "../../../pacemaker/model/drbd/names";
import { PacemakerError, refusedChange } from "../../../common/errors";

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

// The refusals that keep a change of a ReplicatedDisk from giving up data. Each throws a PacemakerError (conflict).

function assertNoSplitBrain(spec: DiskSpec, standings: ReadonlyMap<string, Standing>): void {
  if (![...standings.values()].includes("diverged")) return;
  throw refusal(
    spec,
    `the replicas on ${[...standings.keys()].join(" and ")} have a split brain: each has changes that the other one lacks. ` +
      `${splitBrainRemedy(spec.name)}.`,
  );
}

/**
 * Refuses to copy a replica that may lack data. DRBD takes any replica for the current one once it meets a new disk.
 *
 * @param lostNode the node that had the other replica
 */
function assertIsCurrent(
  spec: DiskSpec,
  { replica: { node }, facts: { state }, disk }: Examined,
  standing: Standing,
  lostNode: string,
  soleWriter: string | undefined,
): void {
  if (standing === "current") return;
  const problem = !disk.metadata?.generation.isConsistent
    ? `is an incomplete copy, so any of its files may be missing or damaged`
    : standing === "behind"
      ? `is out of date: everything that ${lostNode} has written without it, such as accepted mail, would be lost`
      : `may be out of date: anything that ${lostNode} has written without it, such as accepted mail, would be lost`;
  const command = acceptReplicaCommand(spec, state?.disk, soleWriter !== undefined && soleWriter !== node);
  throw refusal(
    spec,
    `only the replica on ${node} would be left, and it ${problem}. If the former disk of ${lostNode} still exists, ` +
      `let it connect first. To accept the loss, run "${command}" on ${node}, and then run this again.`,
  );
}

/** Refuses a new file system on nodes that are set up for an earlier one. */
function assertNothingIsMissing(spec: DiskSpec, reached: readonly Examined[]): void {
  if (reached.some(({ content }) => content === "unfinished")) return;
  const nodes = reached.filter(({ facts }) => facts.config !== undefined).map(({ replica }) => replica.node);
  if (nodes.length === 0) return;
  throw refusal(
    spec,
    `${spec.disk} is blank on both nodes, so all of its data, such as queued mail, would be lost. If a former disk still exists, ` +
      `put it back. To accept the loss, run "rm ${drbdConfigPath(spec.name)}" on ${nodes.join(" and ")}, and then run this again.`,
  );
}

/** Refuses a change of the disk or of the nodes that keeps no replica, or that takes one away while it is in use. */
function assertReplicaStays(
  spec: DiskSpec,
  pair: readonly string[],
  sources: readonly Examined[],
  factsByNode: ReadonlyMap<string, ReplicaFacts>,
  record: DiskRecord,
): void {
  const former = record.replicas.map(({ node }) => node);
  const promoted = former.find((node) => !pair.includes(node) && factsByNode.get(node)?.state?.role === "Primary");
  if (promoted !== undefined)
    throw refusal(
      spec,
      `${promoted} would lose its replica while it uses it. Run "pcs node standby ${promoted}", and then run this again.`,
    );
  if (!sources.some(({ facts }) => facts.state))
    throw refusal(
      spec,
      `the data is on ${record.disk} of ${former.join(" and ")}, and no node would keep a replica that runs and is up to date. ` +
        `Replace one node at a time, while "npx pulumi-pacemaker status" shows the other one as up to date.`,
    );
}

// Checks that a node can run DRBD, and that its disk is ours to use.

const refusal = ({ name }: DiskSpec, problem: string): PacemakerError => refusedChange(`${name}: ${problem}`);

/** A node of the pair that can run DRBD, and whose disk is ours to use. */
export interface Examined {
  readonly replica: Replica;
  readonly facts: ReplicaFacts;
  readonly disk: DiskFacts;
  readonly content: Exclude<DiskContent, "foreign">;
}

/**
 * @param mayBeLastCopy whether the node has had a replica, and no other one is known to be current
 * @throws PacemakerError (conflict) for the first problem.
 */
function examine(spec: DiskSpec, node: string, facts: ReplicaFacts, mayBeLastCopy: boolean): Examined {
  const { hostName, address, disk, state } = facts;
  const refuse = (problem: string): PacemakerError => refusal(spec, `on ${node}, ${problem}`);
  if (!facts.hasTools)
    throw refuse(
      `drbdadm or the agent ocf:linbit:drbd is missing. Install drbd-utils, such as by "packages" of the Cluster.`,
    );
  if (!facts.module.startsWith("8.4."))
    throw refuse(
      `the kernel has ${facts.module === "" ? "no module drbd" : `DRBD ${facts.module}`}. ` +
        `DRBD 8.4 is needed, which Debian's standard kernel linux-image-amd64 has.`,
    );
  if (address === undefined) throw refuse(`"corosync-cfgtool -s" shows no address, on which DRBD would replicate.`);
  if (!/^[\w.-]+$/.test(node + hostName))
    throw refuse(
      `the names of the node and its host, ${JSON.stringify(hostName)}, may only have letters, digits and "_.-".`,
    );
  if (facts.rivals.length > 0)
    throw refuse(
      `the DRBD resource ${facts.rivals.join(", ")} already has this name, or the minor number ${spec.port}. Set another id or port.`,
    );
  if (facts.isUnreadable) throw refuse(`${spec.disk} cannot be read. See "journalctl -k" there, and replace the disk.`);
  if (!disk) throw refuse(`${spec.disk} is not a block device. Both nodes need a disk at that path.`);
  const content = contentOf(spec.name, disk);
  if (content === "foreign") throw refuse(describeForeignDisk(spec, disk, mayBeLastCopy));
  const ownDevice = `drbd${spec.port}`;
  const users = disk.holders.filter((holder) => holder !== ownDevice);
  if (users.length > 0) throw refuse(`${spec.disk} is in use by ${users.join(", ")}. Choose another disk.`);
  if (state && state.disk !== "Diskless" && !disk.holders.includes(ownDevice))
    throw refuse(`/dev/${ownDevice} runs on another disk than ${spec.disk}. Name the disk that it uses.`);
  return { replica: { node, hostName, address, bytes: disk.bytes }, facts, disk, content };
}

function describeForeignDisk(spec: DiskSpec, { metadata, signatures }: DiskFacts, mayBeLastCopy: boolean): string {
  const types = signatures.join(", ") || (metadata ? "drbd" : "");
  const found = types === "" ? "data in its first MiB" : `the signature ${types}`;
  const remedy =
    metadata || signatures.includes("drbd")
      ? `It may be the last copy of another DRBD resource. Declare that under its former id, or choose another disk.`
      : mayBeLastCopy
        ? `It may hold the last copy of the data, so keep it. Bring back the other replica, or give this node another disk.`
        : `Choose another disk. If you are sure that nothing on it is needed, "${clearDiskCommand(spec.disk)}" makes it blank.`;
  return `${spec.disk} is neither blank nor a replica of ${spec.name}: it has ${found}. ${remedy}`;
}
