/** What a planned move, a crash, a hang and a power cut cost clients, without and with `gracePeriod` and `autoDrain`. */
import { waitOnline, type Lab } from "../lab";
import type { Standby } from "../harness/postfix/standby";
import { underLoad } from "../harness/delivery/load";
import { openSession } from "../harness/delivery/openSession";
import { deliveryInputs, coldInputs, recipient } from "../harness/delivery/stack";
import { hungPostfix } from "../harness/intake/conditions";
import { makeSticky, restore } from "../harness/intake/stack";
import { startRelay } from "../harness/mail/relay";
import { addressLeaves, addressNode, sh } from "../harness/postfix/stack";
import { LabStack } from "./failover";
import { cutPower, outageSeconds, restorePower } from "./faults";
import { awaitEndOfCheck, type IntakeRun } from "./intake";
import { runInterleaved, type Benchmark } from "./measure";
import { idleMoveFigure, moveFigure, type MoveMeasure } from "./movesFigures";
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
      const plain = isGraceful ? {} : { gracePeriod: undefined, autoDrain: false };
      const inputs = { ...deliveryInputs(standby), ...plain, strandedMail: "leave" };
      const measured = await stack.with(inputs, () => measureAll(lab, standby, isGraceful));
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

async function moveAway(lab: Lab, node: string): Promise<void> {
  await sh(lab, node, `crm_attribute --node ${node} --name standby --update on`);
  await addressLeaves(lab, node);
}

/** Measures the longest wait for a greeting in a planned move, just before which another client has fallen silent. */
export async function measureIdleMove({ lab, rounds, figures, cleanUp, say }: IntakeRun): Promise<string[]> {
  const stack = new LabStack(lab, await BenchProject.make(lab, "", cleanUp));
  const relay = await startRelay(lab);
  const run = () =>
    stack.with({ ...deliveryInputs("hot"), strandedMail: "leave" }, async () => {
      await restore(lab, "hot");
      const node = await addressNode(lab);
      const { longestWaitSeconds, errors } = await underLoad(lab, { recipient, seconds: [0.5, 0.5] }, async () => {
        const session = await openSession(lab, "idle");
        await moveAway(lab, node).finally(() => session.close());
      });
      await restore(lab, "hot");
      if (errors.length > 0) throw new Error(`Clients have seen errors: ${errors.join(", ")}`);
      return { [idleMoveFigure]: longestWaitSeconds };
    });
  try {
    const failures = await runInterleaved([{ name: "a move beside an idle connection", run }], rounds, figures, say);
    await stack.destroy();
    return failures;
  } finally {
    await relay.stop();
  }
}

/** The shell commands of the faults that `bench:compare` causes on the active node. */
export const plainFaults: Readonly<Record<string, string>> = {
  "planned move": 'crm_attribute --node "$(uname -n)" --name standby --update on; crm_resource --wait',
  kill: "pkill -KILL -x master",
  hang: hungPostfix.apply,
};

/** Returns the outage without load, for the inputs of the cold program that release 0.3.0 knows. */
export function measurePlainFault(lab: Lab, stack: LabStack, standby: Standby, fault: string): Promise<number> {
  return stack.with({ ...coldInputs, standby, healthCheck: { acceptsMail: true }, meta: undefined }, async () => {
    await makeSticky(lab);
    await restore(lab, standby);
    const node = await addressNode(lab);
    const seconds = await outageSeconds(lab, () => sh(lab, node, `${awaitEndOfCheck}; ${plainFaults[fault]}`));
    await sh(lab, node, hungPostfix.undo);
    return seconds;
  });
}

async function measureAll(lab: Lab, standby: Standby, isGraceful: boolean): Promise<Measured> {
  await makeSticky(lab);
  await restore(lab, standby);
  const onActiveNode = async <Result>(work: (node: string) => Promise<Result>): Promise<Result> => {
    const result = await work(await addressNode(lab));
    await restore(lab, standby);
    return result;
  };
  const move = (node: string): Promise<void> => moveAway(lab, node);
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
  const powerCut = async (node: string): Promise<number> => {
    const seconds = await outageSeconds(lab, () => cutPower(lab, node));
    await restorePower(lab, node);
    await waitOnline(lab);
    return seconds;
  };
  return {
    "planned move, longest wait": loaded.longestWaitSeconds,
    "planned move, errors": loaded.refused + loaded.broken,
    "planned move, outage without load": await onActiveNode((node) => outageSeconds(lab, () => move(node))),
    "kill, outage": await faultUnderLoad("pkill -KILL -x master"),
    "hang, outage": await faultUnderLoad(hungPostfix.apply),
    ...(isGraceful && { "power cut, outage without load": await onActiveNode(powerCut) }),
  };
}
