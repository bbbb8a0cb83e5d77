/** The names of the figures of the parts "keepalived" and "hang". */

export const contenderNames = [
  "our cold standby",
  "our hot standby",
  "keepalived",
  "our fast values",
  "fast keepalived",
] as const;
/** Our hot standby with the times of keepalived's script. Only its hang is measured. */
export const likeKeepalived = "our check with keepalived's times";
export type ContenderName = (typeof contenderNames)[number] | typeof likeKeepalived;

export const takeoverFaults = [
  "move under load",
  "planned move",
  "Postfix killed",
  "Postfix hangs",
  "pulled cable",
  "dead port",
  "power cut",
] as const;
export type Takeover = (typeof takeoverFaults)[number];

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
