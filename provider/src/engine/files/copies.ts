/** Keeps a copy of content that the package did not write, before it is replaced or deleted. */
import type { Reporter } from "../../common/reporter";
import type { FilesNode } from "./inspect";
import { copyFiles } from "./script";

/** The folder on each node that has the copies. Only root may enter it, and the package never removes anything there. */
export const copyFolder = "/var/backups/pulumi-pacemaker";

/** The files of a node that need a copy. */
export interface ForeignFiles {
  readonly at: FilesNode;
  readonly paths: readonly string[];
}

/**
 * Makes the copies on all nodes, and names each of them.
 *
 * @throws PacemakerError if one of them cannot be made.
 */
export async function keepCopies(reporter: Reporter, resource: string, nodes: readonly ForeignFiles[]): Promise<void> {
  const copyOn = async ({ at, paths }: ForeignFiles): Promise<void> => {
    const copies = Object.entries(await copyFiles(at.target, at.node, { paths, copyFolder }));
    for (const [path, copy] of copies)
      reporter.note(
        resource,
        `${path} on ${at.node} has content that this package did not write. A copy is in ${copy}.`,
      );
  };
  const outcomes = await Promise.allSettled(nodes.filter(({ paths }) => paths.length > 0).map(copyOn));
  const failure = outcomes.find((outcome) => outcome.status === "rejected");
  if (failure) throw failure.reason;
}
