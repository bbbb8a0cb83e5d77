/** The table of the comparison with keepalived. */
import { contenderNames, takeoverFigure, takeoverMeasures } from "../keepalivedFigures";
import { withTwoDigits, type Figures } from "../measure";

export const keepalivedHead = ["seconds, or errors", ...contenderNames];

/** A row of which nothing was measured is left out. */
export function keepalivedRows(figures: Figures): string[][] {
  return takeoverMeasures.flatMap((measure) => {
    const medians = contenderNames.map((contender) => figures.median(takeoverFigure(contender, measure)));
    if (medians.every((value) => value === undefined)) return [];
    return [[measure, ...medians.map((value) => (value === undefined ? "-" : withTwoDigits(value)))]];
  });
}
