/** Helpers for the file-backed and the live tests of NodeAttributes. */
import { type Lab } from "../../../lab";
import { cib, onNode } from "../harness";
import { all } from "../harness/xml";
import { values } from "../life/observe";

export const node = (id: string, inputs: Record<string, unknown>) =>
  `new pacemaker.NodeAttributes("${id}", { connection, ...${JSON.stringify(inputs)} });\n`;

export const pcs = (lab: Lab, ...args: string[]) => onNode(lab, lab.nodes[0]!.name, "pcs", ...args);

/** Returns the attributes and the utilization of a node. */
export async function attributesOf(lab: Lab, name: string): Promise<Record<string, string>> {
  return values(all(await cib(lab), "node").find(({ attributes }) => attributes.uname === name));
}
