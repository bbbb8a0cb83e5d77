/**
 * The node attributes that record that a fencing device answers, but not for that node. The device's monitor passes
 * then, so monitoring could not know it otherwise. See docs/decisions/0026-a-trial-of-fencing-devices.md.
 */
import type { Cib } from "../model/cib";
import { nodeSettings, unconditionalValues } from "../model/settings";
import { removeNodeMark, writeNodeMark, type PcsCommand } from "../pcs/commands";

const prefix = "pulumi-unfenced-";

export const isUnfencedAttribute = (name: string): boolean => name.startsWith(prefix);

export function readUnfencedNodes(cib: Cib, device: string): string[] {
  return cib.nodes.filter((node) => prefix + device in unconditionalValues(nodeSettings(cib, node)?.attributes ?? []));
}

/** Returns the commands after which exactly these nodes have the device's mark. */
export function planUnfencedNodes(cib: Cib, device: string, nodes: readonly string[]): PcsCommand[] {
  const marked = readUnfencedNodes(cib, device);
  return cib.nodes
    .filter((node) => marked.includes(node) !== nodes.includes(node))
    .map((node) => {
      const { id } = nodeSettings(cib, node)!;
      return nodes.includes(node) ? writeNodeMark(id, prefix + device, "true") : removeNodeMark(id, prefix + device);
    });
}
