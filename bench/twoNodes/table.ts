/** The table of the part "two-nodes", of which the README shows some rows. */
import { takeoverMeasures } from "../keepalivedFigures";
import { withTwoDigits, type Figures } from "../measure";
import {
  idleMeasure,
  loadMeasure,
  loneBoot,
  loneSurvivor,
  twoNodeFigure,
  twoNodeSides,
  type TwoNodeMeasure,
} from "../twoNodesFigures";

export const twoNodeHead = ["seconds, or errors", "the guide's program", "keepalived"] as const;

const measures: readonly TwoNodeMeasure[] = [
  ...takeoverMeasures,
  loadMeasure("switch back after 30 s", "errors"),
  loadMeasure("heartbeats lost for 60 s", "errors"),
  loneSurvivor,
  loneBoot,
  loadMeasure("the other node returns", "errors"),
  idleMeasure,
];

/** A row of which nothing was measured is left out. Errors are those of the worst round, which a median would hide. */
export function twoNodeRows(figures: Figures): string[][] {
  return measures.flatMap((measure) => {
    const cells = twoNodeSides.map((side) => {
      const name = twoNodeFigure(side, measure);
      const values = figures.values.get(name);
      if (!values) return "-";
      return withTwoDigits(measure.endsWith(", errors") ? Math.max(...values) : figures.median(name)!);
    });
    return cells.every((cell) => cell === "-") ? [] : [[measure, ...cells]];
  });
}
