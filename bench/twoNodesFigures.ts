/** The names of the faults and figures of the part "two-nodes". */
import { takeoverFaults, type TakeoverMeasure } from "./keepalivedFigures";

export const twoNodeSides = ["ours", "keepalived"] as const;
export type TwoNodeSide = (typeof twoNodeSides)[number];
/** The program that ours is compared with when it is idle. */
export const addressAlone = "only an address";

/** The bad days on which errors are counted. */
export const loadedDays = ["switch back after 30 s", "heartbeats lost for 60 s", "the other node returns"] as const;
export type LoadedDay = (typeof loadedDays)[number];

export const loneSurvivor = "all but a passive node die";
export const loneBoot = "only that node boots";

export const twoNodeFaults = ["idle", ...takeoverFaults, loneSurvivor, loneBoot, ...loadedDays] as const;
export type TwoNodeFault = (typeof twoNodeFaults)[number];

export const idleMeasure = "processor time of an idle node, ms a second";

type OfLoad = "errors" | "messages accepted" | "longest wait";
export const loadMeasure = (day: LoadedDay, what: OfLoad): `${LoadedDay}, ${OfLoad}` => `${day}, ${what}`;

export type TwoNodeMeasure =
  TakeoverMeasure | typeof loneSurvivor | typeof loneBoot | typeof idleMeasure | ReturnType<typeof loadMeasure>;
export type TwoNodeMeasured = Partial<Record<TwoNodeMeasure, number>>;

export const twoNodeFigure = (side: TwoNodeSide | typeof addressAlone, measure: TwoNodeMeasure): string =>
  `two nodes: ${side}, ${measure}`;
