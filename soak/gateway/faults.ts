/** The faults of the gateway soak. Each is undone afterwards, and the stack then runs as it did before. */
import type { Lab } from "../../lab";
import { eventually, isControllerIdle, onNode, remembered, whereAre } from "../../harness/cluster";
import { ours } from "../../harness/commands/command";

/** All but the last are kinds of `npx pulumi-pacemaker drill`. */
export const faults = ["standby", "kill", "hang", "stop-node", "cut", "kill-milter"] as const;
export type Fault = (typeof faults)[number];

const milter = "smtp_opendkim";

export async function causeFault(lab: Lab, fault: Fault): Promise<void> {
  if (fault === "kill-milter") return killMilter(lab);
  const { code, stdout, stderr } = await ours(lab, ["drill", "--kind", fault]);
  if (code !== 0) throw new Error(`the drill "${fault}" failed: ${stdout}${stderr}`);
}

async function killMilter(lab: Lab): Promise<void> {
  const until = (what: string, holds: () => Promise<boolean>): Promise<true> =>
    eventually(what, async () => (await holds()) || undefined, 120);
  const hasFailed = async (): Promise<boolean> =>
    (await remembered(lab)).some((name) => name.startsWith(`fail-count-${milter}`));
  const node = await whereAre(lab, ["smtp_ip"]);
  await onNode(lab, node, "systemctl", "kill", "--signal=KILL", "opendkim");
  await until("Pacemaker to notice the killed milter", hasFailed);
  await until("Pacemaker to recover from the killed milter", () => isControllerIdle(lab));
  await onNode(lab, node, "crm_resource", "--cleanup", "--resource", milter);
  await until("the end of the cleanup", async () => !(await hasFailed()) && isControllerIdle(lab));
}
