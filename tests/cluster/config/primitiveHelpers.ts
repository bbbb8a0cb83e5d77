/** Helpers for the file-backed and the live tests of Primitive. */
import { type Lab } from "../../../lab";
import { onEveryNode } from "../harness";

export const canary = "canary-of-an-option";

export const primitive = (id: string, inputs: Record<string, unknown>, more = "") =>
  `const ${id} = new pacemaker.Primitive("${id}", { connection, ...${JSON.stringify(inputs)}${more} });\n`;

export const secret = `, options: { fake: "one", passwd: pulumi.secret("${canary}") }`;

export const declared = {
  agent: "ocf:pacemaker:Dummy",
  operations: { monitor: { interval: "20s", timeout: "15s" } },
  meta: { "migration-threshold": 3 },
  utilization: { memory: 100 },
};

export const changed = { ...declared, operations: { monitor: { interval: "10s", timeout: "15s" } } };

/** Returns the times of the state file on each node. The agent writes it at every start. */
export async function startTimes(lab: Lab, id: string): Promise<string> {
  const found = await onEveryNode(
    lab,
    `stat -c %W.%Y /run/Dummy-${id}.state /run/resource-agents/Dummy-${id}.state 2>/dev/null || true`,
  );
  return Object.values(found).join("|");
}
