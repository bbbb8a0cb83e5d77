/** Writes the marks of outdated nodes to the CIB, in such a way that no address moves because a node is marked. */
import { cibadmin, observeRecent, type Observation } from "../../pacemaker/cib/cibReader";
import { runClusterCommand } from "../../pacemaker/nodes/nodeSet";
import { transact } from "../../pacemaker/transaction/transact";
import { exemptAttribute, readOutdatedMarks, type FileSet, type OutdatedReason } from "../../pacemaker/marks/outdated";
import type { Cib } from "../../pacemaker/model/cib";
import { parsePlacement } from "../../pacemaker/model/placement";
import { removeTransientNodeMark, writeTransientNodeMark, type PcsCommand } from "../../pacemaker/pcs/commands";
import { hasDerivedScores, planOutdatedNodes } from "./placement";
import type { ClusterSession } from "../session/clusterSession";
import type { StackFinder } from "../lifecycle/service";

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
