/** The names of the figures of the part "keepalived". */

export const contenderNames = [
  "our cold standby",
  "our defaults",
  "keepalived",
  "our fast values",
  "fast keepalived",
] as const;
export type ContenderName = (typeof contenderNames)[number];

export const takeoverOutages = [
  "planned move",
  "Postfix killed",
  "Postfix hangs",
  "pulled cable",
  "dead port",
  "power cut",
  "power cut, active DC",
] as const;
export const takeoverMeasures = [
  ...takeoverOutages,
  "move under load, errors",
  "move under load, longest wait",
] as const;
export type TakeoverMeasure = (typeof takeoverMeasures)[number];

export const takeoverFigure = (contender: ContenderName, measure: TakeoverMeasure): string =>
  `keepalived: ${contender}, ${measure}`;
