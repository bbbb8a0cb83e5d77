/** The order of the faults in a round of the part "two-nodes". */
import { hungPostfix } from "../../harness/intake/conditions";
import { onEveryNode } from "../../harness/cluster";
import { setPorts } from "../../harness/withoutQuorum/links";
import { startNode } from "../../lab";
import { repairServiceNetwork } from "../../lab/serviceNetwork";
import { allDone } from "../../lab/wait";
import { takeovers } from "../keepalived/contender";
import { takeoverFaults } from "../keepalivedFigures";
import type { Benchmark } from "../measure";
import {
  loneBoot,
  loneSurvivor,
  twoNodeFigure,
  type TwoNodeFault,
  type TwoNodeMeasure,
  type TwoNodeMeasured,
} from "../twoNodesFigures";
import { heartbeatsLost, lastNode, switchAway } from "./badDays";
import type { Side } from "./sides";

/** Outages are timed while the other side is idle. The two long faults hit both sides at once, and only count errors. */
export function faultBenchmarks(sides: readonly Side[], wanted: readonly TwoNodeFault[], rounds: number): Benchmark[] {
  const phaseOf = (round: number): number => (round + 0.5) / rounds;
  const ifWanted = (names: TwoNodeFault[], those: readonly Side[], measure: Measure): Benchmark[] =>
    names.some((name) => wanted.includes(name)) ? [benchmark(names[0]!, those, measure)] : [];
  return [
    ...sides.flatMap((one) => [
      ...takeoverFaults.flatMap((fault) =>
        ifWanted([fault], [one], (side, round) => takeovers(side.lab, side, phaseOf(round))[fault]()),
      ),
      ...ifWanted([loneSurvivor, loneBoot, "the other node returns"], [one], (side, round) =>
        lastNode(side, phaseOf(round)),
      ),
    ]),
    ...ifWanted(["switch back after 30 s"], sides, (side, round) => switchAway(side, round % 2 === 1)),
    ...ifWanted(["heartbeats lost for 60 s"], sides, heartbeatsLost),
  ];
}

/** @param round counts from 0 */
type Measure = (side: Side, round: number) => Promise<TwoNodeMeasured>;

function benchmark(fault: TwoNodeFault, sides: readonly Side[], measure: Measure): Benchmark {
  let round = -1;
  return {
    name: `${fault} (${sides.map(({ name }) => name).join(" and ")})`,
    async run() {
      round += 1;
      const figures: Record<string, number> = {};
      const measureSide = async (side: Side): Promise<void> => {
        try {
          for (const [name, value] of Object.entries(await measure(side, round)))
            figures[twoNodeFigure(side.name, name as TwoNodeMeasure)] = value;
        } catch (error) {
          await endFaults(side).catch(() => undefined);
          throw new Error(`${side.name}: ${(error as Error).message}`, { cause: error });
        }
      };
      await allDone(sides.map(measureSide));
      return figures;
    },
  };
}

/** A measurement that has failed may leave its fault behind, and the later ones would fail too. */
async function endFaults(side: Side): Promise<void> {
  const { lab } = side;
  await setPorts(lab, "cluster", new Map(lab.nodes.map(({ name }) => [name, "up"])));
  await repairServiceNetwork(lab);
  for (const { name } of lab.nodes) await startNode(lab, name);
  for (const { name } of lab.nodes) await side.awaitBoot(name);
  await onEveryNode(lab, hungPostfix.undo);
}
