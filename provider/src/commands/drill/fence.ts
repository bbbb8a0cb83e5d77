/** The drill "fence": has Pacemaker fence a node, and shows by the boot ids which machines have restarted. */
import type { ClusterReader } from "../../cluster/cibReader";
import type { ClusterNode } from "../../cluster/nodes/clusterNode";
import { deprioritizeNode } from "../../cluster/nodes/nodeSet";
import type { Observation } from "../../cluster/observation";
import { PacemakerError } from "../../common/errors";
import { poll } from "../../common/poll";
import { quoteOutput } from "../../common/toolOutput";
import { describeDevices, fencingNodesOf } from "../../fencing/agents";
import { describeFailure, faultsOf, tryDevice } from "../../fencing/trial";
import { describeSharedMachine, findSharedMachines } from "../../model/fenceAgent";
import { enabledFencingDevices, isFencedByWatchdog, mayFence } from "../../model/fencing";
import { parsePlacement } from "../../model/placement";
import { findNode } from "../../remotePostfix/queues";
import type { FencingReport } from "./report";

interface Machine extends ClusterNode {
  readonly bootId: string;
}

/** Returns why fencing the node would fail or hit another machine, as far as that can be known without trying. */
export async function findFenceRefusal(
  session: ClusterReader,
  { cib, status }: Observation,
  node: string,
): Promise<string | undefined> {
  const nodes = fencingNodesOf(status);
  if (!nodes.includes(node)) return `the cluster has no node ${node} that is online; it has ${nodes.join(", ")}`;
  if (!status.fencing) return "fencing is off";
  const placement = parsePlacement(cib.text);
  const devices = await describeDevices(session, status, enabledFencingDevices(cib, placement, Date.now()));
  const shared = findSharedMachines(devices, nodes).find((one) => one.nodes.includes(node));
  if (shared) return describeSharedMachine(shared).problem;
  const switches = devices.filter((device) => device.metadata.hasPowerStatus && mayFence(device, node));
  if (switches.length === 0)
    return isFencedByWatchdog(placement) ? undefined : `neither a power switch nor a watchdog would restart ${node}`;
  // The watchdog would restart the node too, and hide that its device fails.
  const faults: string[] = [];
  for (const device of switches) {
    const [fault] = faultsOf(await tryDevice(session, status, device, [node]));
    if (!fault) return undefined;
    faults.push(describeFailure(device, fault));
  }
  return faults.join("; ");
}

async function readBootId({ host }: ClusterNode): Promise<string> {
  const argv = ["/bin/cat", "/proc/sys/kernel/random/boot_id"];
  const { code, stdout } = await host.exec(argv, { reads: true, timeoutSeconds: 10 });
  if (code === 0) return stdout.trim();
  throw new PacemakerError("cluster", `the boot id of ${host.label} could not be read.`, host.address);
}

/** @throws PacemakerError if a node cannot be reached, because the drill could not show that it has kept running. */
export function readMachines(session: ClusterReader, { status }: Observation): Promise<Machine[]> {
  return Promise.all(
    fencingNodesOf(status).map(async (name) => {
      const clusterNode = await findNode(session, name);
      return { ...clusterNode, bootId: await readBootId(clusterNode) };
    }),
  );
}

/** Asks another node to fence this one, and waits until some machine has restarted and all of them answer. */
export async function fenceNode(
  session: ClusterReader,
  machines: readonly Machine[],
  node: string,
  { seconds, signal }: { readonly seconds: number; readonly signal: AbortSignal },
): Promise<FencingReport> {
  if (session.nodes.clusterNode?.node === node) deprioritizeNode(session, session.nodes.clusterNode);
  const { host } = machines.find((one) => one.node !== node)!;
  const result = await host
    .exec(["/usr/sbin/stonith_admin", "--reboot", node], { rights: "root", timeoutSeconds: seconds })
    .catch((error: unknown) => {
      // The device may have switched the node that has asked.
      if (error instanceof PacemakerError && error.kind === "unknown-outcome") return undefined;
      throw error;
    });
  if (result && result.code !== 0)
    throw new PacemakerError(
      "cluster",
      `Pacemaker could not fence ${node} (exit code ${result.code}):\n${quoteOutput(host, result.stderr || result.stdout)}\n` +
        `See "pcs stonith history" and "journalctl -t pacemaker-fenced" on the other nodes, and check that ${node} is on.`,
    );
  let report: FencingReport = { node, restarted: [], unchanged: [], silent: [] };
  for await (const round of poll({ intervalMs: 2000, signal })) {
    const ids = await Promise.all(machines.map((one) => readBootId(one).catch(() => undefined)));
    const having = (fits: (now: string | undefined, before: string) => boolean): string[] =>
      machines.filter(({ bootId }, index) => fits(ids[index], bootId)).map((one) => one.node);
    report = {
      node,
      restarted: having((now, before) => now !== undefined && now !== before),
      unchanged: having((now, before) => now === before),
      silent: having((now) => now === undefined),
    };
    if ((report.restarted.length > 0 && report.silent.length === 0) || round.isPast(seconds) || signal.aborted) break;
  }
  return report;
}
