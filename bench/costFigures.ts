/** The names of the figures of the part "cost". */

export const costPrograms = ["only an address", "the cold program", "with the fast values"] as const;
export const costMeasures = [
  "processor time of an idle node, ms a second",
  "the first `pulumi up`, seconds",
  "Pulumi's state, kB",
] as const;

export const costFigure = (program: (typeof costPrograms)[number], measure: (typeof costMeasures)[number]): string =>
  `cost: ${program}, ${measure}`;
