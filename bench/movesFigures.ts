/** The names of the figures of the parts "moves" and "idle-move". */

export const moveMeasures = [
  "planned move, longest wait",
  "planned move, errors",
  "planned move, outage without load",
  "kill, outage",
  "hang, outage",
  "power cut, outage without load",
] as const;
export type MoveMeasure = (typeof moveMeasures)[number];

export const moveFigure = (standby: "cold" | "hot", isGraceful: boolean, measure: MoveMeasure): string =>
  `moves: ${standby} ${isGraceful ? "with" : "without"} gracePeriod, ${measure}`;

export const idleMoveFigure = "idle-move: hot, longest wait";
