/** Helpers for the file-backed and the live tests of fencing. */
import { type Lab } from "../../../lab";
import { cib, fenceAgent, onNode } from "../harness";
import { all } from "../harness/xml";

export const canary = fenceAgent.password;

export const device = (id: string, inputs: Record<string, unknown>) =>
  `const ${id} = new pacemaker.StonithDevice("${id}", { connection, ...${JSON.stringify(inputs)} });\n`;

export const level = (id: string, inputs: string) =>
  `new pacemaker.StonithLevel("${id}", { connection, ${inputs} });\n`;

export const pcs = (lab: Lab, ...args: string[]) => onNode(lab, lab.nodes[0]!.name, "pcs", ...args);

export const declared = {
  agent: fenceAgent.name,
  options: { switch: "one", password: canary, pcmk_delay_base: "0s" },
  hosts: ["node-01", "node-02", "node-03"],
  operations: { monitor: { interval: "60s", timeout: "20s" } },
};

export const levelsOf = async (lab: Lab) =>
  all(await cib(lab), "fencing-level").map(({ attributes }) => {
    const entries = Object.entries(attributes);
    return Object.fromEntries(entries.filter(([name]) => name !== "id"));
  });
