/** Helpers for the file-backed and the live tests of AclRole. */
import { type Lab } from "../../../lab";
import { onEveryNode, onNode } from "../harness";
import type { TestContext } from "node:test";

export const pcs = (lab: Lab, ...words: string[]) => onNode(lab, lab.nodes[0]!.name, "pcs", ...words);

export const role = (inputs: Record<string, unknown>, name = "watch") =>
  `new pacemaker.AclRole("${name}", { connection, ...${JSON.stringify(inputs)} });\n`;

export const enableAcls = `new pacemaker.ClusterProperties("acls", { connection, properties: { "enable-acl": true } });\n`;

/** Creates the user alice on every node, until the test ends. */
export async function addAlice(t: TestContext, lab: Lab): Promise<void> {
  await onEveryNode(lab, "useradd --groups haclient --shell /bin/sh alice");
  t.after(() => onEveryNode(lab, "userdel alice"));
}
