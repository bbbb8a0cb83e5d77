/** The table of the comparison with keepalived. */
import { contenderNames, takeoverFigure, takeoverMeasures } from "../keepalivedFigures";
import type { Figures } from "../measure";

export const keepalivedHead = ["seconds, or errors", ...contenderNames];

/** The rounds differ by more than a third digit, and the client connects every 25 ms. */
export const withTwoDigits = (value: number): string => value.toFixed(value >= 9.95 || Number.isInteger(value) ? 0 : 1);

/** A row of which nothing was measured is left out. */
export function keepalivedRows(figures: Figures): string[][] {
  return takeoverMeasures.flatMap((measure) => {
    const medians = contenderNames.map((contender) => figures.median(takeoverFigure(contender, measure)));
    if (medians.every((value) => value === undefined)) return [];
    return [[measure, ...medians.map((value) => (value === undefined ? "-" : withTwoDigits(value)))]];
  });
}
