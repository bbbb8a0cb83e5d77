/** What a power cut of the active node costs the guide's program: with a live BMC on containers, with a dead one on machines. */
import type { TestContext } from "node:test";
import { startProber } from "../harness/cluster/outage";
import { bmcAddress, bmcLogin, type Bmcs } from "../harness/fencing/bmcs";
import { query, waitOn, waitSettled } from "../harness/machines/observe";
import { deployWithBmcs } from "../harness/production/example";
import { nodes } from "../harness/production/guide";
import { labDown, labUp, resetsOf, type Lab, type Log } from "../lab";
import { waitUntil } from "../lab/wait";
import type { BenchOptions } from "./arguments";
import { fencingFigures as names } from "./fencingFigures";
import { runInterleaved, type Benchmark, type Figures } from "./measure";

/** Returns what could not be measured, and why. */
export async function measureFencing(
  part: "fencing" | "watchdog",
  { suite, drillRounds, keep }: BenchOptions,
  figures: Figures,
  say: Log,
): Promise<string[]> {
  const isVirtual = part === "watchdog";
  const name = isVirtual ? "bench-virtual" : "bench-machines";
  const cleanUp: (() => unknown)[] = [];
  try {
    const lab = await labUp({ name, suite, stage: "bare", nodes: 3, virtual: isVirtual ? 3 : 0 }, say);
    const { bmcs } = await deployWithBmcs(
      { after: (work) => void cleanUp.push(work as () => unknown) } as TestContext,
      lab,
    );
    const benchmarks = isVirtual ? [withDeadBmc(lab, bmcs)] : [withoutFencing(lab, bmcs), withLiveBmc(lab, bmcs)];
    return await runInterleaved(benchmarks, drillRounds, figures, say);
  } finally {
    for (const clean of cleanUp.reverse()) await clean();
    if (!keep) await labDown(name);
  }
}

/** Waits until each node runs everything that it should, and returns the active one. */
async function awaitStandbys(lab: Lab): Promise<string> {
  for (const node of nodes) await waitOn(lab, node, "Postfix", "pidof pacemaker-controld && pidof master");
  await waitOn(lab, nodes[0]!, "all resources", "crm_resource --wait && ! crm_mon -1r | grep -q Stopped");
  await waitSettled(lab, nodes);
  return (await query(lab, nodes[0]!, "crm_resource --quiet --locate --resource smtp_ip")).trim();
}

async function outageSeconds(lab: Lab, cut: () => Promise<unknown>): Promise<number> {
  const prober = startProber(lab, new AbortController().signal, 200);
  try {
    await prober.greeted(5, Date.now());
    const began = Date.now();
    await cut();
    const since = Date.now() + 500;
    const look = async (): Promise<string | undefined> => (prober.firstSince(since) > 0 ? undefined : "there is none");
    await waitUntil("a greeting", look, { timeoutMs: 420_000 });
    return prober.outageSince(began) / 1000;
  } finally {
    await prober.stop();
  }
}

/** The agent is then timed as it switches the same machine on again, which is all that it has to do after a power cut. */
const withoutFencing = (lab: Lab, { power }: Bmcs): Benchmark => ({
  name: names.without,
  async run() {
    const active = await awaitStandbys(lab);
    const other = nodes.find((node) => node !== active)!;
    await query(lab, other, "crm_attribute --name stonith-enabled --update false; crm_resource --wait");
    const seconds = await outageSeconds(lab, () => power.off(active));
    await query(lab, other, "crm_resource --wait");
    const options = Object.entries({ ip: bmcAddress(active), lanplus: 1, cipher: 3, ...bmcLogin, action: "reboot" });
    const began = performance.now();
    await query(lab, other, `printf '%s=%s\\n' ${options.flat().join(" ")} | fence_ipmilan`);
    const agentSeconds = (performance.now() - began) / 1000;
    await awaitStandbys(lab);
    await query(lab, other, "crm_attribute --name stonith-enabled --delete");
    return { [names.without]: seconds, [names.agent]: agentSeconds };
  },
});

const withLiveBmc = (lab: Lab, { power }: Bmcs): Benchmark => ({
  name: names.liveBmc,
  async run() {
    const active = await awaitStandbys(lab);
    return { [names.liveBmc]: await outageSeconds(lab, () => power.off(active)) };
  },
});

const withDeadBmc = (lab: Lab, bmcs: Bmcs): Benchmark => ({
  name: names.deadBmc,
  async run() {
    const active = await awaitStandbys(lab);
    const began = Date.now();
    const seconds = await outageSeconds(lab, () => Promise.all([bmcs.fail(active), bmcs.power.off(active)]));
    await bmcs.repair(active);
    await bmcs.power.on(active);
    await awaitStandbys(lab);
    const reset = nodes.filter((node) => resetsOf(lab, node).some((at) => at > began));
    if (reset.length > 0) throw new Error(`${reset.join(", ")} was reset`);
    return { [names.deadBmc]: seconds };
  },
});
