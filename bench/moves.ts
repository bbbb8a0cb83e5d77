/** What a planned move, a crash and a hang cost ten clients, without and with `gracePeriod` and `autoDrain`. */
import type { Lab } from "../lab";
import { startProber } from "../harness/cluster/outage";
import type { Standby } from "../harness/postfix/standby";
import { underLoad } from "../harness/delivery/load";
import { deliveryInputs, recipient } from "../harness/delivery/stack";
import { hungPostfix } from "../harness/intake/conditions";
import { makeSticky, restore } from "../harness/intake/stack";
import { startRelay } from "../harness/mail/relay";
import { addressLeaves, addressNode, sh } from "../harness/postfix/stack";
import { LabStack } from "./failover";
import { awaitEndOfCheck, type IntakeRun } from "./intake";
import { runInterleaved, type Benchmark } from "./measure";
import { moveFigure, type MoveMeasure } from "./movesFigures";
import { BenchProject } from "./project";

type Measured = Partial<Record<MoveMeasure, number>>;

/** Returns what could not be measured, and why. */
export async function measureMoves({ lab, rounds, figures, cleanUp, say }: IntakeRun): Promise<string[]> {
  const stack = new LabStack(lab, await BenchProject.make(lab, "", cleanUp));
  const relay = await startRelay(lab);
  const failures: string[] = [];
  const benchmark = (standby: Standby, isGraceful: boolean): Benchmark => ({
    name: `${standby}, ${isGraceful ? "with" : "without"} gracePeriod`,
    async run() {
      const plain = isGraceful ? {} : { gracePeriod: undefined, autoDrain: undefined };
      const inputs = { ...deliveryInputs(standby), ...plain, strandedMail: "leave" };
      const measured = await stack.with(inputs, () => measureAll(lab, standby));
      const entries = Object.entries(measured) as [MoveMeasure, number][];
      return Object.fromEntries(entries.map(([measure, value]) => [moveFigure(standby, isGraceful, measure), value]));
    },
  });
  try {
    for (const standby of ["cold", "hot"] as const)
      failures.push(
        ...(await runInterleaved([benchmark(standby, false), benchmark(standby, true)], rounds, figures, say)),
      );
    await stack.destroy();
  } finally {
    await relay.stop();
  }
  return failures;
}

async function measureAll(lab: Lab, standby: Standby): Promise<Measured> {
  await makeSticky(lab);
  const onActiveNode = async <Result>(work: (node: string) => Promise<Result>): Promise<Result> => {
    await restore(lab, standby);
    const result = await work(await addressNode(lab));
    await restore(lab, standby);
    return result;
  };
  const move = async (node: string): Promise<void> => {
    await sh(lab, node, `crm_attribute --node ${node} --name standby --update on`);
    await addressLeaves(lab, node);
  };
  const loaded = await onActiveNode((node) => underLoad(lab, { recipient }, () => move(node)));
  const faultUnderLoad = (script: string): Promise<number> =>
    onActiveNode(async (node) => {
      let seconds = NaN;
      await underLoad(lab, { recipient }, async () => {
        seconds = await outageSeconds(lab, () => sh(lab, node, `${awaitEndOfCheck}; ${script}`));
        await sh(lab, node, hungPostfix.undo);
      });
      return seconds;
    });
  return {
    "planned move, longest wait": loaded.longestWaitSeconds,
    "planned move, errors": loaded.refused + loaded.broken,
    "planned move, outage without load": await onActiveNode((node) => outageSeconds(lab, () => move(node))),
    "kill, outage": await faultUnderLoad("pkill -KILL -x master"),
    "hang, outage": await faultUnderLoad(hungPostfix.apply),
  };
}

/** The longest time without a greeting for a client that connects every 25 ms. */
async function outageSeconds(lab: Lab, cause: () => Promise<unknown>): Promise<number> {
  const prober = startProber(lab, new AbortController().signal);
  try {
    await prober.greeted(10, Date.now());
    const began = Date.now();
    await cause();
    await prober.greeted(40, Date.now());
    return prober.outageSince(began) / 1000;
  } finally {
    await prober.stop();
  }
}
