/** Decides what a ReplicatedDisk does on its two nodes, or why it must do nothing. */
import { PacemakerError } from "../common/errors";
import { renderDrbdConfig, type DiskSpec, type Replica } from "../model/drbd/config";
import { contentOf, type DiskContent, type DiskFacts, type ReplicaFacts } from "../model/drbd/facts";

/** What the last successful change has stored. */
export interface DiskRecord {
  readonly disk: string;
  readonly port: number;
  readonly replicas: readonly Replica[];
}

export interface NodeWork {
  readonly node: string;
  /** The configuration to write. Undefined if the node has it, and has the fence handler. */
  readonly config: string | undefined;
  /** Whether the disk gets new metadata. Without `isNew`, DRBD then copies the other replica onto it. */
  readonly needsMetadata: boolean;
}

export interface DiskPlan {
  readonly replicas: readonly Replica[];
  /** Whether the file system is created. Both nodes then have work. */
  readonly isNew: boolean;
  readonly work: readonly NodeWork[];
  /** The nodes that are offline, or whose blank disk waits for the node that is. */
  readonly pendingNodes: string[];
}

const refusal = ({ name }: DiskSpec, problem: string): PacemakerError =>
  new PacemakerError("conflict", `${name}: ${problem} Nothing was changed.`);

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
 * @throws PacemakerError (conflict) if the change could overwrite or abandon data, or a node cannot run DRBD.
 */
export function planReplicatedDisk(
  spec: DiskSpec,
  pair: readonly string[],
  factsByNode: ReadonlyMap<string, ReplicaFacts>,
  record: DiskRecord | undefined,
  handler: string,
): DiskPlan {
  if (record && record.port !== spec.port)
    throw refusal(spec, `the port cannot change from ${record.port}, because it is also the number of the device.`);
  const reached = pair.flatMap((node) => {
    const facts = factsByNode.get(node);
    return facts ? [examine(spec, node, facts)] : [];
  });
  const replicas = pair.map((node) => {
    const replica = [...reached.map((one) => one.replica), ...(record?.replicas ?? [])].find(
      (one) => one.node === node,
    );
    if (replica) return replica;
    throw refusal(spec, `${node} is offline, but must be online when it gets its replica.`);
  });
  const isJoining = (node: string): boolean => record?.replicas.every((one) => one.node !== node) === true;
  const sources = reached.filter(({ content, replica }) => content === "replica" && !isJoining(replica.node));
  if (record && (record.disk !== spec.disk || pair.some(isJoining)))
    assertDataStays(spec, pair, sources, factsByNode, record);
  const isNew = reached.length === 2 && sources.length === 0;
  // An old replica on a joining node has missed writes that the other node no longer keeps track of.
  const targets = reached.filter(
    ({ content, replica, facts }) => content !== "replica" || (isJoining(replica.node) && !facts.state),
  );
  const canFill = isNew || sources.length > 0;
  if (sources.length > 0) assertLargeEnough(spec, targets, record?.replicas ?? sources.map(({ replica }) => replica));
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
    };
  });
  return {
    replicas,
    isNew,
    work: work.filter(({ config, needsMetadata }) => config !== undefined || needsMetadata),
    pendingNodes: [
      ...pair.filter((node) => !factsByNode.has(node)),
      ...(canFill ? [] : targets.map(({ replica }) => replica.node)),
    ],
  };
}

/** A node of the pair that can run DRBD, and whose disk is ours to use. */
interface Examined {
  readonly replica: Replica;
  readonly facts: ReplicaFacts;
  readonly disk: DiskFacts;
  readonly content: Exclude<DiskContent, "foreign">;
}

function examine(spec: DiskSpec, node: string, facts: ReplicaFacts): Examined {
  const { hostName, address, disk, state } = facts;
  const refuse = (problem: string): PacemakerError => refusal(spec, `on ${node}, ${problem}`);
  if (!facts.hasTools)
    throw refuse(
      `drbdadm or the agent ocf:linbit:drbd is missing. Install drbd-utils, such as by "packages" of the Cluster.`,
    );
  if (!facts.module.startsWith("8.4."))
    throw refuse(
      `the kernel has ${facts.module === "" ? "no module drbd" : `DRBD ${facts.module}`}. ` +
        `DRBD 8.4 is needed, which Debian's standard kernel has.`,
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
  if (!disk) throw refuse(`${spec.disk} is not a block device. Both nodes need a disk at that path.`);
  const content = contentOf(spec.name, disk);
  if (content === "foreign")
    throw refuse(
      `${spec.disk} is neither blank nor a replica of ${spec.name}: it has the signature ${disk.signatures.join(", ") || "drbd"}. ` +
        `Choose another disk. If you are sure that nothing on it is needed, "wipefs --all ${spec.disk}" makes it blank.`,
    );
  const ownDevice = `drbd${spec.port}`;
  const users = disk.holders.filter((holder) => holder !== ownDevice);
  if (users.length > 0) throw refuse(`${spec.disk} is in use by ${users.join(", ")}. Choose another disk.`);
  if (state && state.disk !== "Diskless" && !disk.holders.includes(ownDevice))
    throw refuse(`/dev/${ownDevice} runs on another disk than ${spec.disk}. Name the disk that it uses.`);
  return { replica: { node, hostName, address, bytes: disk.bytes }, facts, disk, content };
}

/** Refuses a change of the disk or of the nodes, unless a replica that stays has the newest data. */
function assertDataStays(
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
  const isCurrent = ({ facts: { state } }: Examined): boolean =>
    state?.disk === "UpToDate" && state.peerDisk !== "DUnknown";
  if (!sources.some(isCurrent))
    throw refusal(
      spec,
      `the data is on ${record.disk} of ${former.join(" and ")}, and no node would keep a replica that runs and is up to date. ` +
        `Replace one node at a time, while "npx pulumi-pacemaker status" shows the other one as up to date.`,
    );
}

function assertLargeEnough(spec: DiskSpec, targets: readonly Examined[], former: readonly Replica[]): void {
  const needed = Math.min(...former.map(({ bytes }) => bytes));
  const small = targets.find(({ disk }) => disk.bytes < needed);
  if (small)
    throw refusal(
      spec,
      `on ${small.replica.node}, ${spec.disk} has ${small.disk.bytes} bytes, but a copy of the other replica needs ${needed}. Use a larger disk.`,
    );
}
