/** The values of the input `maxDisruption`. */

/** The disruption levels, from the least to the most severe. */
export const disruptions = ["none", "reload", "restart", "move", "stop"] as const;

export type Disruption = (typeof disruptions)[number];
