/**
 * A rollout leaves its time on each node that it has reached. A node that is restored from a snapshot then has an
 * earlier time than the others, which every user can find out without the stack's state.
 */
import type { FileSet } from "../marks/outdated";
import { revisionFolder } from "../model/files";
import type { Host } from "../../ssh/exec";

export const revisionPath = (key: string): string => `${revisionFolder}/${key}`;

export interface FileRevision extends FileSet {
  readonly node: string;
  /** In epoch milliseconds, by the clock of the machine that ran the rollout. */
  readonly time: number;
}

/** @param perNode the names of Postfix's `perNode` parameters, which get a second line for the comparison of the nodes */
export function writeRevisionCommand({ key, readers }: FileSet, time: number, perNode?: readonly string[]): string[] {
  const lines = [[key, time, ...readers], ...(perNode ? [["per-node:", ...perNode]] : [])];
  const text = lines.map((words) => words.join(" ")).join("\n");
  return ["/bin/sh", "-c", 'mkdir -p "$1" && echo "$3" >"$2"', "revision", revisionFolder, revisionPath(key), text];
}

export async function readRevisions(host: Host, node: string): Promise<FileRevision[]> {
  const { stdout } = await host.exec(["/bin/grep", "-rsh", ".", revisionFolder], { reads: true });
  return [...stdout.matchAll(/^([\w.-]+) (\d+)(?: (.+))?$/gm)].map(([, key, time, readers]) => ({
    node,
    key: key!,
    time: Number(time),
    readers: readers?.split(" ") ?? [],
  }));
}

/** A missing revision proves nothing: the resource may have been deleted while the node that has one was down. */
export function findOldRevisions(revisions: readonly FileRevision[]): FileRevision[] {
  return revisions.filter(({ key, time }) => revisions.some((other) => other.key === key && other.time > time));
}
