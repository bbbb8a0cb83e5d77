/** What a power cut of the active node costs the guide's program on virtual machines, with each kind of fencing. */
import type { TestContext } from "node:test";
import { succeeded } from "../harness/cluster";
import type { Bmcs } from "../harness/fencing/bmcs";
import { query } from "../harness/machines/observe";
import { update } from "../harness/machines/project";
import {
  awaitStandbys,
  outageSeconds,
  placeAddress,
  rejoin,
  survivorsOf,
  waitFenced,
} from "../harness/production/cluster";
import { addBmcs, guideProject } from "../harness/production/example";
import { nodes } from "../harness/production/guide";
import { labDown, labUp, resetsOf, startNode, stopNode, type Lab, type Log } from "../lab";
import type { BenchOptions } from "./arguments";
import { fencingFigures as names } from "./fencingFigures";
import { runInterleaved, type Benchmark, type Figures } from "./measure";

/** Returns what could not be measured, and why. */
export async function measureFencing(
  { suite, drillRounds, keep }: BenchOptions,
  figures: Figures,
  say: Log,
): Promise<string[]> {
  const name = "bench-virtual";
  const cleanUp: (() => unknown)[] = [];
  const context = { after: (work) => void cleanUp.push(work as () => unknown) } as TestContext;
  try {
    const lab = await labUp({ name, suite, stage: "bare", nodes: 3, virtual: 3 }, say);
    const project = await guideProject(context, lab);
    succeeded(await update(project));
    const failures = await runInterleaved([withoutFencing(lab), withWatchdog(lab)], drillRounds, figures, say);
    const bmcs = await addBmcs(context, project);
    succeeded(await update(project));
    const withBmcs = [withLiveBmc(lab, bmcs), withSilentBmc(lab, bmcs)];
    return [...failures, ...(await runInterleaved(withBmcs, drillRounds, figures, say))];
  } finally {
    for (const clean of cleanUp.reverse()) await clean();
    if (!keep) await labDown(name);
  }
}

interface Steps {
  readonly prepare?: (survivor: string) => Promise<unknown>;
  readonly cut: (node: string) => Promise<unknown>;
  /** Runs when the node counts as offline. */
  readonly restore: (node: string, survivor: string) => Promise<unknown>;
}

/** The node of the first round is the DC, and that of each other round is not. */
function powerCut(lab: Lab, name: string, { prepare, cut, restore }: Steps): Benchmark {
  let round = 0;
  return {
    name,
    async run() {
      const active = await placeAddress(lab, (round += 1) === 1);
      const survivor = survivorsOf(active)[0]!;
      await prepare?.(survivor);
      const began = Date.now();
      const seconds = await outageSeconds(lab, () => cut(active));
      await waitFenced(lab, active);
      await restore(active, survivor);
      await rejoin(lab, active);
      await awaitStandbys(lab);
      const reset = nodes.filter((node) => resetsOf(lab, node).some((at) => at > began));
      if (reset.length > 0) throw new Error(`${reset.join(", ")} was reset`);
      return { [name]: seconds };
    },
  };
}

const withoutFencing = (lab: Lab): Benchmark =>
  powerCut(lab, names.without, {
    prepare: (survivor) =>
      query(lab, survivor, "crm_attribute --name stonith-enabled --update false; crm_resource --wait"),
    cut: (node) => stopNode(lab, node),
    async restore(node, survivor) {
      await query(lab, survivor, "crm_attribute --name stonith-enabled --delete");
      // The fencing begins now, and would reset a node that has rejoined.
      await waitFenced(lab, node);
      await startNode(lab, node);
    },
  });

const withWatchdog = (lab: Lab): Benchmark =>
  powerCut(lab, names.watchdog, { cut: (node) => stopNode(lab, node), restore: (node) => startNode(lab, node) });

/** The agent switches the machine on again. */
const withLiveBmc = (lab: Lab, { power }: Bmcs): Benchmark =>
  powerCut(lab, names.liveBmc, { cut: (node) => power.off(node), restore: () => Promise.resolve() });

const withSilentBmc = (lab: Lab, bmcs: Bmcs): Benchmark =>
  powerCut(lab, names.silentBmc, {
    cut: (node) => Promise.all([bmcs.vanish(node), bmcs.power.off(node)]),
    async restore(node, survivor) {
      await bmcs.repair(node);
      await bmcs.power.on(node);
      await query(lab, survivor, deviceRestartCommand(`bmc-${node}`));
    },
  });

/**
 * Returns the command that stops a fence device, clears its failures and starts it again. Without the stop, a monitor
 * that still waits for the BMC can fail after the cleanup, and `on-fail=stop` then keeps the device stopped.
 */
function deviceRestartCommand(id: string): string {
  const device = `crm_resource --resource ${id}`;
  return [
    `${device} --meta --set-parameter target-role --parameter-value Stopped`,
    "crm_resource --wait",
    `${device} --cleanup`,
    `${device} --meta --delete-parameter target-role`,
  ].join(" && ");
}
