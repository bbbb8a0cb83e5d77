/** The ratios between figures. Both sides of a ratio were measured in the same run. */
import { costFigure, costMeasures, costPrograms } from "./costFigures";
import { formationFigures } from "./formationFigures";
import { intakeFigure } from "./intakeFigures";
import { takeoverFigure, takeoverOutages } from "./keepalivedFigures";
import type { Figures } from "./measure";
import { moveFigure } from "./movesFigures";
import { replicationFigures } from "./replicationFigures";
import { requiresFigures } from "./requiresFigures";
import { largeSize, sizeCommands, sizeFigure, smallSize } from "./size/measure";
import { addressAlone, idleMeasure, twoNodeFigure } from "./twoNodesFigures";

/** A value that is computed from the figures; undefined where these were not measured. */
export interface Derived {
  readonly what: string;
  readonly measured: (figures: Figures) => number | undefined;
}

/** @param above a figure, or a figure and those to subtract from it */
const ratio = (what: string, above: string | string[], below: string): Derived => ({
  what,
  measured: (figures) => figures.ratio([above].flat(), [below]),
});

export const replicationRatio = ratio(
  "a dead active node less the timeouts, over a planned move",
  [replicationFigures.active, replicationFigures.timeouts],
  replicationFigures.move,
);

export const twoNodeIdleRatio = ratio(
  "processor time of an idle node: the guide's program on two nodes over only an address",
  twoNodeFigure("ours", idleMeasure),
  twoNodeFigure(addressAlone, idleMeasure),
);

export const intakeRatios: readonly Derived[] = (["cold", "hot"] as const).flatMap((standby) =>
  (["full queue", "hung policy server"] as const).map((fault) =>
    ratio(
      `${fault} over hung Postfix, ${standby} standby`,
      intakeFigure(standby, fault),
      intakeFigure(standby, "hung Postfix"),
    ),
  ),
);

export const ratios = {
  formation: ratio(
    "machines without a cluster to the first greeting: `pulumi up` over pcs by hand",
    formationFigures.ours,
    formationFigures.byHand,
  ),
  rawPatch: ratio("the provider over a raw patch, to the greeting", "ours, first handler to 220", "raw patch"),
  byHand: ratio("`pulumi up` over by hand, to the greeting", "ours, to 220", "by hand"),
  byHandToEnd: ratio("`pulumi up` over by hand, to the end", "ours, whole up", "by hand, to its end"),
  script: ratio("`pulumi up` over the script, to the greeting", "ours, to 220", "script"),
  ansible: ratio("`pulumi up` over Ansible, to the greeting", "ours, to 220", "Ansible"),
  ansibleToEnd: ratio("`pulumi up` over Ansible, to the end", "ours, whole up", "Ansible, to its end"),
  manyRawPatch: ratio("100 addresses: the provider over a raw patch", "100: ours", "100: raw patch"),
  manyPcs: ratio("100 addresses: the provider over `pcs -f`", "100: ours", "100: pcs -f"),
  noChange: ratio(
    "the provider without changes, 300 over 3",
    "300: our part of a no-op up",
    "3: our part of a no-op up",
  ),
  clusters: ratio("10 clusters at once over 1", "10 clusters at once", "1 cluster"),
  preview: ratio(
    "preview of 300 new addresses over one that contacts no cluster",
    "preview of 300",
    "preview of 300, no cluster contacted",
  ),
  previewChanges: ratio(
    "preview of 300 changed addresses over one that contacts no cluster",
    "preview of 300 changes",
    "preview of 300 changes, no cluster contacted",
  ),
  everyNode: ratio(
    "cold failover with `requires` on every node, over one without `requires`",
    requiresFigures.cold.everyNode,
    requiresFigures.cold.without,
  ),
} as const;

export const moveRatios: readonly Derived[] = (["cold", "hot"] as const).flatMap((standby) => [
  ratio(
    `longest wait with \`gracePeriod\`, ${standby} standby, over the plain cold move`,
    moveFigure(standby, true, "planned move, longest wait"),
    moveFigure("cold", false, "planned move, outage without load"),
  ),
  ...(["kill", "hang"] as const).map((fault) =>
    ratio(
      `outage of a ${fault} with \`gracePeriod\` over one without, ${standby} standby`,
      moveFigure(standby, true, `${fault}, outage`),
      moveFigure(standby, false, `${fault}, outage`),
    ),
  ),
]);

/** keepalived has no DC, so each power cut is compared with its only one. */
const keepalivedRatios: readonly Derived[] = (
  [
    ["our hot standby", "keepalived"],
    ["our fast values", "fast keepalived"],
    ["our fast values", "keepalived"],
  ] as const
).flatMap(([ours, theirs]) =>
  takeoverOutages.map((outage) =>
    ratio(
      `${outage}, ${ours} over ${theirs}`,
      takeoverFigure(ours, outage),
      takeoverFigure(theirs, outage.startsWith("power cut") ? "power cut" : outage),
    ),
  ),
);

const sizeRatios: readonly Derived[] = sizeCommands.map((command) =>
  ratio(
    `CPU time of \`${command}\`, ${largeSize} primitives over ${smallSize}`,
    sizeFigure(command, largeSize),
    sizeFigure(command, smallSize),
  ),
);

/** For each of `costMeasures`, the later ones of `costPrograms` over the first. */
export const costRatios: readonly (readonly Derived[])[] = costMeasures.map((measure) =>
  costPrograms
    .slice(1)
    .map((program) =>
      ratio(
        `${measure}: ${program} over ${costPrograms[0]}`,
        costFigure(program, measure),
        costFigure(costPrograms[0], measure),
      ),
    ),
);

/** Every ratio, for results.json and for the printed report. */
export const comparisons: readonly Derived[] = [
  ...Object.values(ratios),
  ...intakeRatios,
  ...moveRatios,
  twoNodeIdleRatio,
  ...keepalivedRatios,
  replicationRatio,
  ...sizeRatios,
  ...costRatios.flat(),
];
