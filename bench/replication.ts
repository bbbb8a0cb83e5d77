/** What a dead node costs examples/replicated-mail, beside a planned move and the timeouts that it has to wait for. */
import type { TestContext } from "node:test";
import { succeeded } from "../harness/cluster";
import { replicatedMailProject } from "../harness/machines/example";
import { deliver, startTraffic, type Traffic } from "../harness/machines/mail";
import { clusterNodes, otherNode, query, waitRedundant } from "../harness/machines/observe";
import { openMachines, update } from "../harness/machines/project";
import { rejoin } from "../harness/production/cluster";
import { labDown, resetsOf, startNode, stopNode, type Lab, type Log } from "../lab";
import { waitUntil } from "../lab/wait";
import type { BenchOptions } from "./arguments";
import { runInterleaved, type Benchmark, type Figures } from "./measure";
import { replicationFigures as names } from "./replicationFigures";

/** Returns what could not be measured, and why. */
export async function measureReplication(
  { suite, drillRounds, keep }: BenchOptions,
  figures: Figures,
  say: Log,
): Promise<string[]> {
  const name = "bench-virtual";
  const cleanUp: (() => unknown)[] = [];
  const context = { after: (work) => void cleanUp.push(work as () => unknown) } as TestContext;
  try {
    const { lab } = await openMachines({ name, suite }, say);
    succeeded(await update(await replicatedMailProject(context, lab)));
    const began = Date.now();
    const benchmarks = [timeouts(lab), plannedMove(lab), powerCut(lab, "active"), powerCut(lab, "passive")];
    const failures = await runInterleaved(benchmarks, drillRounds, figures, say);
    const reset = clusterNodes.filter((node) => resetsOf(lab, node).some((at) => at > began));
    return [...failures, ...reset.map((node) => `${node} was reset`)];
  } finally {
    for (const clean of cleanUp.reverse()) await clean();
    if (!keep) await labDown(name);
  }
}

/** Corosync's token and consensus timeouts, and the wait for the watchdog. */
const timeouts = (lab: Lab): Benchmark => ({
  name: names.timeouts,
  async run() {
    const script = `for key in token consensus; do corosync-cmapctl -g runtime.config.totem.$key | sed 's/.*= //'; done
      crm_attribute --name stonith-watchdog-timeout --query --quiet`;
    const lines = (await query(lab, clusterNodes[0]!, script)).split("\n");
    const [tokenMs = NaN, consensusMs = NaN, waitSeconds = NaN] = lines.map((line) => parseInt(line));
    return { [names.timeouts]: (tokenMs + consensusMs) / 1000 + waitSeconds };
  },
});

const plannedMove = (lab: Lab): Benchmark => ({
  name: names.move,
  async run() {
    const active = await waitRedundant(lab);
    const seconds = await outageSeconds(lab, otherNode(active), () =>
      query(lab, active, "crm_standby --update on; crm_resource --wait"),
    );
    await query(lab, active, "crm_standby --delete");
    return { [names.move]: seconds };
  },
});

const powerCut = (lab: Lab, dead: "active" | "passive"): Benchmark => ({
  name: names[dead],
  async run() {
    const active = await waitRedundant(lab);
    const node = dead === "active" ? active : otherNode(active);
    const seconds = await outageSeconds(lab, otherNode(node), () => stopNode(lab, node));
    await startNode(lab, node);
    await rejoin(lab, node);
    return { [names[dead]]: seconds };
  },
});

function awaitMore({ accepted }: Traffic): Promise<void> {
  const wanted = accepted.length + 2;
  const look = (): Promise<string | undefined> => Promise.resolve(accepted.length < wanted ? "none is" : undefined);
  return waitUntil("a message to be accepted", look, { timeoutMs: 420_000, intervalMs: 100 });
}

/** Returns the longest time between two accepted messages. */
async function outageSeconds(lab: Lab, survivor: string, fault: () => Promise<unknown>): Promise<number> {
  const traffic = startTraffic(lab, 200);
  try {
    await awaitMore(traffic);
    await fault();
    await awaitMore(traffic);
  } finally {
    await traffic.stop();
  }
  const lost = await deliver(lab, survivor, traffic.accepted);
  if (lost.length > 0) throw new Error(`${lost.length} accepted messages are lost`);
  return Math.max(...traffic.times.slice(1).map((time, index) => time - traffic.times[index]!)) / 1000;
}
