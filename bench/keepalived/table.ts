/** The table of the comparison with keepalived. */
import { contenderNames, takeoverFigure, takeoverMeasures } from "../keepalivedFigures";
import { shown, type Figures } from "../measure";
import { keepalivedRatios } from "../ratios";

export const keepalivedHead = ["seconds, or errors", ...contenderNames, "ratio"];

/** A row of which nothing was measured is left out. */
export function keepalivedRows(figures: Figures): string[][] {
  return takeoverMeasures.flatMap((measure, index) => {
    const medians = contenderNames.map((contender) => figures.median(takeoverFigure(contender, measure)));
    if (medians.every((value) => value === undefined)) return [];
    const ratio = keepalivedRatios[index]?.measured(figures)?.toFixed(2) ?? "-";
    return [[measure, ...medians.map((value) => (value === undefined ? "-" : shown(value))), ratio]];
  });
}
