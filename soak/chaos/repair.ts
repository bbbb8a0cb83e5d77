/** Restores a healthy cluster, using only the steps that an operator would take. */
import { execOnNode, healNode, startNode, waitOnline, type Lab } from "../../lab";
import { eventually } from "../../harness/cluster/wait";
import { faults, type FaultContext } from "./faults";
import type { PlannedFault } from "./plan";

export function faultContextOf(lab: Lab, { node }: PlannedFault, cli: number): FaultContext {
  const [name, other] = [node, node + 1].map((index) => lab.nodes[index % lab.nodes.length]!.name) as [string, string];
  return { lab, node: name, other, cli };
}

const daemons = ["corosync", "pacemaker", "pcsd", "ssh"];

/** Starts the daemons that systemd has not restarted. */
async function startDaemons(lab: Lab, node: string): Promise<void> {
  await execOnNode(
    lab,
    node,
    [
      "/bin/sh",
      "-c",
      `for unit in ${daemons.join(" ")}; do
        systemctl is-active --quiet $unit || { systemctl reset-failed $unit; systemctl start --no-block $unit; }
      done`,
    ],
    { timeoutMs: 60_000 },
  );
}

/** Undoes the faults of a round, and waits until every node is online. */
export async function repair(lab: Lab, planned: readonly PlannedFault[]): Promise<void> {
  // The other repairs need the nodes to be connected and running.
  for (const { name } of lab.nodes) {
    await healNode(lab, name);
    await startNode(lab, name);
  }
  const undo = async (fault: PlannedFault): Promise<void> => {
    await faults[fault.kind].repair?.(faultContextOf(lab, fault, 0));
  };
  const needCluster = ["standby", "ban", "write by hand"];
  for (const fault of planned) if (!needCluster.includes(fault.kind)) await undo(fault);
  await eventually(
    "every node to be online",
    async () => {
      for (const { name } of lab.nodes) await startDaemons(lab, name);
      await waitOnline(lab, undefined, 15_000);
      return true;
    },
    120,
  );
  for (const fault of planned) if (needCluster.includes(fault.kind)) await undo(fault);
}
