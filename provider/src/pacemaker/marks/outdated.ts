/**
 * The node attributes that record which nodes lack the files of a resource. They say nothing about the files' content.
 * See docs/decisions/0024-outdated-nodes.md.
 */
import type { Cib } from "../model/cib";
import { nodeSettings, unconditionalValues } from "../model/settings";
import { removeNodeMark, writeNodeMark, type PcsCommand } from "../pcs/commands";

const prefix = "pulumi-outdated-";

/**
 * - `pending`: a rollout has begun, and has not come to the node. A rollback removes this mark.
 * - `missed`: a rollout has ended without the node.
 * - `unlisted`: the same, because the node is not among `connection.hosts`.
 */
export type OutdatedReason = "pending" | "missed" | "unlisted";

/** The files of one resource. */
export interface FileSet {
  /** The name of the resource's type, a dash, and its id. */
  readonly key: string;
  /** What reads the files. See mail/model/fileReaders.ts. */
  readonly readers: readonly string[];
}

export interface OutdatedMark extends FileSet {
  readonly node: string;
  readonly reason: OutdatedReason;
}

export const resourceIdOf = ({ key }: FileSet): string => key.slice(key.indexOf("-") + 1);

export const outdatedAttribute = (key: string): string => `${prefix}${key}`;

export const isOutdatedAttribute = (name: string): boolean => name.startsWith(prefix);

/** The transient attribute of a node that had the address when it was marked, and may keep it. */
export const exemptAttribute = (key: string): string => `pulumi-exempt-${key}`;

export function readOutdatedMarks(cib: Cib): OutdatedMark[] {
  if (!cib.text.includes(prefix)) return [];
  return cib.nodes.flatMap((node) =>
    Object.entries(unconditionalValues(nodeSettings(cib, node)?.attributes ?? []))
      .filter(([name]) => isOutdatedAttribute(name))
      .map(([name, value]): OutdatedMark => {
        const [word, ...readers] = value.split(" ");
        const reason = word === "pending" || word === "unlisted" ? word : "missed";
        return { node, key: name.slice(prefix.length), reason, readers };
      }),
  );
}

/** Returns the commands after which the CIB has exactly these marks. */
export function planOutdatedMarks(cib: Cib, desired: readonly OutdatedMark[]): PcsCommand[] {
  const existing = readOutdatedMarks(cib);
  const counterpart = (marks: readonly OutdatedMark[], { node, key }: OutdatedMark): OutdatedMark | undefined =>
    marks.find((mark) => mark.node === node && mark.key === key);
  const valueOf = (mark?: OutdatedMark): string => (mark ? [mark.reason, ...mark.readers].join(" ") : "");
  const nodeId = ({ node }: OutdatedMark): string => nodeSettings(cib, node)!.id;
  return [
    ...existing
      .filter((mark) => !counterpart(desired, mark))
      .map((mark) => removeNodeMark(nodeId(mark), outdatedAttribute(mark.key))),
    ...desired
      .filter((mark) => valueOf(mark) !== valueOf(counterpart(existing, mark)))
      .map((mark) => writeNodeMark(nodeId(mark), outdatedAttribute(mark.key), valueOf(mark))),
  ];
}
