/** Keeps the marks of outdated nodes in the CIB true, in such a way that no address moves because a node is marked. */
import { cibadmin, observeRecent, type Observation } from "../../pacemaker/cib/cibReader";
import { runClusterCommand } from "../../pacemaker/nodes/nodeSet";
import { transact } from "../../pacemaker/transaction/transact";
import {
  exemptAttribute,
  readOutdatedMarks,
  resourceIdOf,
  type FileSet,
  type OutdatedReason,
} from "../../pacemaker/marks/outdated";
import type { Cib } from "../../pacemaker/model/cib";
import { parsePlacement } from "../../pacemaker/model/placement";
import { removeTransientNodeMark, writeTransientNodeMark, type PcsCommand } from "../../pacemaker/pcs/commands";
import { hasDerivedScores, planOutdatedNodes } from "./placement";
import type { ClusterSession } from "../session/clusterSession";
import type { StackFinder } from "../lifecycle/service";
import { errorMessage } from "../../common/errors";
import type { RolloutObserver } from "./rollout";

/** By node: why it lacks the files of one resource. */
export type OutdatedNodes = ReadonlyMap<string, OutdatedReason>;

export function outdatedNodesOf(cib: Cib, key: string): OutdatedNodes {
  return new Map(readOutdatedMarks(cib).flatMap((mark) => (mark.key === key ? [[mark.node, mark.reason]] : [])));
}

/** Marks exactly these nodes as lacking the files. A node that has an address when it is marked gets an exemption first. */
export async function markOutdatedNodes(session: ClusterSession, files: FileSet, nodes: OutdatedNodes): Promise<void> {
  const observation = await observeRecent(session);
  const marked = outdatedNodesOf(observation.cib, files.key);
  const exemption = exemptAttribute(files.key);
  if (marked.size + nodes.size === 0 && !observation.fullXml.includes(`"${exemption}"`)) return;
  const serving = findServingNodes(session.service.stacks, observation, files).filter((node) => nodes.has(node));
  const facts = parsePlacement(observation.fullXml).nodes;

  for (const { name, id } of facts)
    if (serving.includes(name) && !marked.has(name)) await changeStatus(session, writeTransientNodeMark(id, exemption));
  await transact(session, `record the nodes without the files of ${files.key}`, (current) =>
    planOutdatedNodes(session.service.stacks, current, [
      ...readOutdatedMarks(current.cib).filter(({ key }) => key !== files.key),
      ...[...nodes].map(([node, reason]) => ({ ...files, node, reason })),
    ]),
  );
  for (const { name, id, attributes } of facts)
    if (attributes.has(exemption) && !serving.includes(name))
      await changeStatus(session, removeTransientNodeMark(id, exemption));
}

function findServingNodes(stacks: StackFinder, { cib, status }: Observation, { readers }: FileSet): string[] {
  return stacks
    .findReadingStacks(cib, readers)
    .flatMap(({ addresses }) => addresses)
    .flatMap(({ id }) => status.resources.get(id)?.nodes ?? [])
    .filter((node) => status.nodes.some(({ name, online }) => name === node && online));
}

/** A transaction changes only the configuration. Unlike attrd_updater, cibadmin returns after the CIB has the change. */
async function changeStatus(session: ClusterSession, [, ...words]: PcsCommand): Promise<void> {
  const { clusterNode } = await observeRecent(session);
  await runClusterCommand(clusterNode, [cibadmin, ...words], { reads: false });
  session.cibCache.invalidate();
}

/**
 * Brings the scores in line with the marks, after a change that may have created, regrouped or constrained a stack. It asks
 * the cluster only if the session has seen marks or such scores.
 */
export async function followOutdatedMarks(session: ClusterSession): Promise<void> {
  const { lastCib } = session.cibCache;
  if (!lastCib || !(hasDerivedScores(lastCib) || readOutdatedMarks(lastCib).length > 0)) return;
  await transact(session, "prefer the nodes with current files", (current) =>
    planOutdatedNodes(session.service.stacks, current, readOutdatedMarks(current.cib)),
  );
}

// Keeps the CIB's marks true at each step of a rollout, so that they also hold if the run is killed.

export interface RolloutScope {
  /** The nodes that are about to get the files. */
  readonly outdated: readonly string[];
  readonly down: readonly string[];
  readonly unlisted: readonly string[];
  /** The nodes that have missed files which this rollout leaves out. */
  readonly behind: readonly string[];
  /** The nodes that have missed an earlier rollout, according to the state. */
  readonly pendingBefore: readonly string[];
  /** Whether the files were rolled out before, so that a service may use an earlier version. */
  readonly isUpdate: boolean;
  readonly isQuorate: boolean;
}

/** A cluster that cannot take the marks does not stop the rollout, because the files may be what repairs it. */
export class RolloutRecord implements RolloutObserver {
  private before: OutdatedNodes = new Map();
  private marks = new Map<string, OutdatedReason>();
  /** The nodes whose marks may be wrong, because the last write has failed. */
  unrecorded: readonly string[] = [];

  constructor(
    private readonly session: ClusterSession,
    private readonly files: FileSet,
    private readonly scope: RolloutScope,
  ) {}

  async begin(): Promise<void> {
    const { outdated, down, unlisted, pendingBefore, isUpdate } = this.scope;
    await this.write(async () => {
      const { cib } = await observeRecent(this.session);
      this.before = outdatedNodesOf(cib, this.files.key);
      this.marks = new Map(this.before);
      const isInUse = isUpdate || this.session.service.stacks.findReaders(cib, this.files.readers).length > 0;
      for (const node of [...(isInUse ? outdated : []), ...down, ...unlisted])
        if (!this.marks.has(node)) this.marks.set(node, pendingBefore.includes(node) ? "missed" : "pending");
    });
  }

  /** A node that was behind before keeps its mark until the end, or it could draw the address during the rollout. */
  async updated(node: string): Promise<void> {
    if (this.marks.get(node) === "pending") await this.write(() => this.marks.delete(node));
  }

  async committed(): Promise<void> {
    const { down, unlisted, behind, isQuorate } = this.scope;
    if (!isQuorate && down.length > 0) this.warn("no reachable node has quorum.");
    await this.write(() => {
      this.marks = new Map<string, OutdatedReason>([
        ...[...down, ...behind].map((node) => [node, "missed"] as const),
        ...unlisted.map((node) => [node, "unlisted"] as const),
      ]);
    });
  }

  async rolledBack(unrestored: readonly string[]): Promise<boolean> {
    // An interrupted rollout may have updated a node that has gone down since.
    const wasInterrupted = [...this.before.values()].includes("pending");
    const ahead = wasInterrupted ? this.scope.down.filter((node) => !this.before.has(node)) : [];
    await this.write(() => {
      this.marks = new Map([...this.marks].filter(([, reason]) => reason !== "pending"));
      for (const node of [...unrestored, ...ahead]) this.marks.set(node, "missed");
    });
    return this.unrecorded.length === 0;
  }

  private async write(changeMarks: () => unknown): Promise<void> {
    if (!this.scope.isQuorate) return;
    const earlier = [...this.unrecorded, ...this.marks.keys()];
    try {
      await changeMarks();
      await markOutdatedNodes(this.session, this.files, this.marks);
      this.unrecorded = [];
    } catch (error) {
      this.unrecorded = [...new Set([...earlier, ...this.marks.keys()])];
      this.warn(errorMessage(error));
    }
  }

  private warn(cause: string): void {
    this.session.reporter.warn(
      resourceIdOf(this.files),
      `the cluster could not be told which nodes lack these files, so a failover may choose one of them: ${cause}`,
    );
  }
}
