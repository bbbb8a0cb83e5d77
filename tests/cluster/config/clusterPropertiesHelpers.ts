/** Helpers for the file-backed and the live tests of ClusterProperties. */
import { type Lab } from "../../../lab";
import { onNode } from "../harness";

export const properties = (id: string, declared: Record<string, unknown>, more: Record<string, unknown> = {}) =>
  `new pacemaker.ClusterProperties("${id}", { connection, ...${JSON.stringify({ properties: declared, ...more })} });\n`;

export const pcs = (lab: Lab, ...args: string[]) => onNode(lab, lab.nodes[0]!.name, "pcs", ...args);
