/** Finds the nodes that lack the current files of a `PostfixConfiguration` or a `SynchronizedFiles`. */
import { findOldRevisions, readRevisions, type FileRevision } from "../../pacemaker/nodes/fileRevisions";
import type { NodeClient } from "../../pacemaker/nodes/nodeSet";
import { queryNodes } from "../../pacemaker/nodes/onEach";
import { groupEntries } from "../../common/groups";
import { readOutdatedMarks, resourceIdOf, type FileSet } from "../../pacemaker/marks/outdated";
import type { Cib } from "../../pacemaker/model/cib";
import { findReaders } from "../model/fileReaders";
import { joinWithAnd } from "../../inspect/diagnosis/causes/evidence";
import { inlineRemedy, type Diagnostic, type Remedy } from "../../inspect/diagnosis/diagnostic";
import type { ClusterInspection } from "../../inspect/diagnosis/inspectCluster";
import { maintainedTableHint } from "../../pacemaker/model/files";

/** A node, and the id of a resource whose files it lacks. */
export type MissingFiles = [node: string, resource: string];

/**
 * A plain `up` does nothing if the state does not know that the node is behind.
 *
 * @param hasMissedRollout if not, something else has changed the files, and they may be newer than the declared ones
 */
const remedyFor = (hasMissedRollout: boolean): Remedy =>
  inlineRemedy(
    ["pulumi up --refresh"],
    (up) =>
      `: run ${up} while that node is up. That discards what was changed in these files there` +
      (hasMissedRollout ? "" : `. ${maintainedTableHint}`),
  );

export async function readFileRevisions(session: NodeClient, { status }: ClusterInspection): Promise<FileRevision[]> {
  const online = status.nodes.filter((node) => node.online).map(({ name }) => name);
  return [...(await queryNodes(session, online, ({ host, node }) => readRevisions(host, node))).values()].flat();
}

/**
 * Returns one remark for each node. Files whose reader is unknown count for every resource.
 *
 * @param compared what a comparison of the nodes with the stack's state has found
 */
export function diagnoseOutdatedNodes(
  cib: Cib,
  requested: ReadonlySet<string>,
  revisions: readonly FileRevision[],
  compared: readonly MissingFiles[] = [],
): Diagnostic[] {
  const isRequested = ({ readers }: FileSet): boolean => {
    const primitives = findReaders(cib, readers);
    return primitives.length === 0 || primitives.some(({ id }) => requested.has(id));
  };
  const marks = readOutdatedMarks(cib).filter(isRequested);
  const recorded = [...marks, ...findOldRevisions(revisions).filter(isRequested)];
  const missing = [...recorded.map((files): MissingFiles => [files.node, resourceIdOf(files)]), ...compared];
  return [...groupEntries(missing.filter(([node]) => cib.nodes.includes(node)))].map(([node, resources]) => {
    const isUnlisted = marks.some((mark) => mark.node === node && mark.reason === "unlisted");
    return {
      code: "outdated-files",
      subject: node,
      nodes: [node],
      text:
        `${node} lacks the current files of ${joinWithAnd([...new Set(resources)])}` +
        (isUnlisted ? ", and must be added to connection.hosts" : ""),
      remedy: remedyFor(recorded.some((files) => files.node === node)),
    };
  });
}
