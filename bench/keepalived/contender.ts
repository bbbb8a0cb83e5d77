/** One round of the comparison with keepalived. Every contender gets the same clients and the same faults. */
import { underLoad } from "../../harness/delivery/load";
import { recipient } from "../../harness/delivery/stack";
import { hungPostfix } from "../../harness/intake/conditions";
import { killPort, pullCable } from "../../harness/network/faults";
import { sh } from "../../harness/postfix/stack";
import { cutNode, type Lab } from "../../lab";
import { repairServiceNetwork } from "../../lab/serviceNetwork";
import { cutPower, outageSeconds, restorePower } from "../faults";
import { takeoverFigure, type ContenderName, type Takeover, type TakeoverMeasure } from "../keepalivedFigures";
import type { Benchmark } from "../measure";

/** Kills every process. An smtpd that outlived its master would keep the port open, and keepalived would see a hang. */
const killPostfix = `pkill -KILL -g "$(pgrep -x master)"`;

type Measured = Partial<Record<TakeoverMeasure, number>>;

/** A hang has a part of its own, because it depends on the health check alone. */
export type TakeoverPart = "keepalived" | "hang";

export interface PowerCut {
  readonly measure: TakeoverMeasure;
  /** Places the address, calls `cut` with the node that is to lose its power, and returns that result. */
  run(cut: (node: string) => Promise<number>): Promise<number>;
}

/** A way to keep the floating address on a node whose Postfix answers. A `phase` is a share of a period, from 0 to 1. */
export interface Contender {
  readonly name: ContenderName;
  /** Whether the address stays on a node whose Postfix was killed. */
  readonly restartsInPlace?: boolean;
  /** Undoes the last fault, and returns the node with the address. */
  restore(): Promise<string>;
  readonly powerCuts: readonly PowerCut[];
  /** The shell command with which an operator takes the address from a node. */
  handOver(node: string): string;
  /** A shell command that ends at this phase of the pause between two checks of Postfix. */
  awaitCheck(phase: number): string;
  /** Returns at this phase of the pause between two heartbeats of the active node. */
  awaitHeartbeat(phase: number): Promise<unknown>;
  /** Waits for the last reaction to the loss of a node. */
  awaitTakeover(lost: string): Promise<unknown>;
  /** Waits until a node has noticed that its network is back. */
  awaitNetwork(node: string): Promise<unknown>;
  /** Waits for a node that boots. */
  awaitBoot(node: string): Promise<unknown>;
}

/** The faults of the rounds are spread evenly over the pause between two checks, or between two heartbeats. */
export function contenderBenchmark(lab: Lab, contender: Contender, rounds: number, part: TakeoverPart): Benchmark {
  let round = 0;
  return {
    name: contender.name,
    async run() {
      const phase = (round + 0.5) / rounds;
      round += 1;
      const entries = Object.entries(await measureRound(lab, contender, phase, part)) as [TakeoverMeasure, number][];
      return Object.fromEntries(entries.map(([measure, value]) => [takeoverFigure(contender.name, measure), value]));
    },
  };
}

async function measureRound(lab: Lab, contender: Contender, phase: number, part: TakeoverPart): Promise<Measured> {
  const { "Postfix hangs": hang, ...others } = takeovers(lab, contender, phase);
  if (part === "hang") return hang();
  const measured: Measured = {};
  for (const measure of Object.values(others)) Object.assign(measured, await measure());
  return measured;
}

/** By fault: a function that restores the contender, causes the fault, and returns what the clients saw. */
export function takeovers(
  lab: Lab,
  contender: Omit<Contender, "name">,
  phase: number,
): Record<Takeover, () => Promise<Measured>> {
  const untilAddressLeaves = (node: string, script: string): Promise<string> =>
    sh(lab, node, `${script}; while [ -n "$(ip -o address show to ${lab.floatingAddress})" ]; do sleep 0.1; done`);
  const move = (node: string): Promise<string> => untilAddressLeaves(node, contender.handOver(node));
  const postfixFault = async (script: string, stays = false): Promise<number> => {
    const node = await contender.restore();
    const fault = `${contender.awaitCheck(phase)}; ${script}`;
    const seconds = await outageSeconds(lab, () => (stays ? sh(lab, node, fault) : untilAddressLeaves(node, fault)));
    await sh(lab, node, hungPostfix.undo);
    return seconds;
  };
  const networkFault = async (cause: typeof pullCable): Promise<number> => {
    const node = await contender.restore();
    const seconds = await outageSeconds(lab, async () => {
      await contender.awaitHeartbeat(phase);
      await cause(lab, node);
    });
    await repairServiceNetwork(lab);
    await contender.awaitNetwork(node);
    return seconds;
  };
  const powerCut = async (node: string): Promise<number> => {
    const seconds = await outageSeconds(lab, async () => {
      await contender.awaitHeartbeat(phase);
      await Promise.all([pullCable(lab, node), cutNode(lab, node)]);
      await cutPower(lab, node);
      await contender.awaitTakeover(node);
    });
    await repairServiceNetwork(lab);
    await restorePower(lab, node);
    await contender.awaitBoot(node);
    return seconds;
  };
  const onActiveNode = async <Result>(work: (node: string) => Promise<Result>): Promise<Result> =>
    work(await contender.restore());

  return {
    async "move under load"() {
      const loaded = await onActiveNode((node) => underLoad(lab, { recipient }, () => move(node)));
      return {
        "move under load, errors": loaded.refused + loaded.broken,
        "move under load, longest wait": loaded.longestWaitSeconds,
      };
    },
    "planned move": async () => ({
      "planned move": await onActiveNode((node) => outageSeconds(lab, () => move(node))),
    }),
    "Postfix killed": async () => ({ "Postfix killed": await postfixFault(killPostfix, contender.restartsInPlace) }),
    "Postfix hangs": async () => ({ "Postfix hangs": await postfixFault(hungPostfix.apply) }),
    "pulled cable": async () => ({ "pulled cable": await networkFault(pullCable) }),
    "dead port": async () => ({ "dead port": await networkFault(killPort) }),
    async "power cut"() {
      const measured: Measured = {};
      for (const cut of contender.powerCuts) measured[cut.measure] = await cut.run(powerCut);
      return measured;
    },
  };
}
