/** The ratios and the goals. Both sides of a ratio were measured in the same run. */
import { formationFigures } from "./formationFigures";
import { intakeFigure } from "./intakeFigures";
import type { Figures } from "./measure";
import { outageFigure, recoveryFigure } from "./outages";
import { deadNodes, replicationFigure } from "./replicationFigures";
import { requiresFigures } from "./requiresFigures";
import { largeSize, sizeCommands, sizeFigure, smallSize } from "./size/measure";

/** A value that is computed from the figures; undefined where these were not measured. */
export interface Derived {
  readonly what: string;
  readonly measured: (figures: Figures) => number | undefined;
}

export interface Goal extends Derived {
  readonly atMost: number;
}

/** @param above a figure, or a figure and those to subtract from it */
const ratio = (what: string, above: string | string[], below: string): Derived => ({
  what,
  measured: (figures) => figures.ratio([above].flat(), [below]),
});

const highest = (what: string, name: string): Derived => ({
  what,
  measured(figures) {
    const values = figures.values.get(name);
    return values && Math.max(...values);
  },
});

const median = (what: string, name: string): Derived => ({ what, measured: (figures) => figures.median(name) });

/** The median of a figure, less the medians of the others. */
const excess = (what: string, ...names: string[]): Derived => ({
  what,
  measured(figures) {
    const medians = names.flatMap((name) => figures.median(name) ?? []);
    return medians.length === names.length ? medians.reduce((rest, one) => rest - one) : undefined;
  },
});

/** How much longer the outage of a killed Postfix is than that of a planned failover of the same stack. */
const killOverPlanned = (standby: "cold" | "hot"): Derived =>
  excess(
    `killed Postfix in ${standby} standby with \`healthCheck\`, seconds more than a planned failover`,
    outageFigure(`${standby} with healthCheck`, "kill"),
    outageFigure(`${standby} with healthCheck`, "standby"),
  );

const { cold, hot, byPacemaker } = requiresFigures;

/** Each of these should be zero. The limit allows for the variation between two measurements of the same failover. */
const requiresGoals: readonly Goal[] = [
  excess(
    "`requires`, cold: seconds added beyond the stops and starts by Pacemaker",
    cold.with,
    cold.without,
    byPacemaker,
  ),
  excess("`requires`, hot: seconds added", hot.with, hot.without),
].map((added) => ({ ...added, atMost: 0.1 }));

export const replicationRatios: readonly Derived[] = deadNodes.map((node) =>
  ratio(
    `dead ${node} node, the example's timeouts over the defaults`,
    replicationFigure("example", node),
    replicationFigure("default", node),
  ),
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
  rawPatch: ratio(
    "SmtpStack: the provider's part over one raw CIB patch, to the first greeting",
    "ours, first handler to 220",
    "raw patch",
  ),
  byHand: ratio("`pulumi up` over by hand, both to the first greeting", "ours, to 220", "by hand"),
  byHandToEnd: ratio("`pulumi up` over by hand, both to their ends", "ours, whole up", "by hand, to its end"),
  script: ratio("`pulumi up` over the script, both to the first greeting", "ours, to 220", "script"),
  ansible: ratio("`pulumi up` over Ansible, both to the first greeting", "ours, to 220", "Ansible"),
  ansibleToEnd: ratio("`pulumi up` over Ansible, both to their ends", "ours, whole up", "Ansible, to its end"),
  manyRawPatch: ratio("100 addresses: the provider's part over one raw CIB patch", "100: ours", "100: raw patch"),
  manyPcs: ratio("100 addresses: the provider's part over `pcs -f`", "100: ours", "100: pcs -f"),
  noChange: ratio(
    "the provider's part of an `up` without changes, 300 addresses over 3",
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
} as const;

export const sizeRatios: readonly Derived[] = sizeCommands.map((command) =>
  ratio(
    `CPU time of \`${command}\`, ${largeSize} primitives over ${smallSize}`,
    sizeFigure(command, largeSize),
    sizeFigure(command, smallSize),
  ),
);

export const goals: readonly Goal[] = [
  { ...median("planned failover in hot standby, seconds", outageFigure("hot", "standby")), atMost: 0.5 },
  { ...median("killed Postfix in hot standby, seconds from its detection", recoveryFigure("hot")), atMost: 1 },
  { ...killOverPlanned("cold"), atMost: 2.5 },
  { ...killOverPlanned("hot"), atMost: 2.5 },
  {
    ...median(
      "hung Postfix in cold standby with `healthCheck`, seconds",
      outageFigure("cold with healthCheck", "hang"),
    ),
    atMost: 35,
  },
  {
    ...median("hung Postfix in hot standby with `healthCheck`, seconds", outageFigure("hot with healthCheck", "hang")),
    atMost: 20,
  },
  {
    ...median(
      "hung Postfix in hot standby with the shortest settings, seconds",
      outageFigure("hot with the shortest healthCheck", "hang"),
    ),
    atMost: 5,
  },
  {
    ...ratio("cold failover with `requires` on every node, over one without `requires`", cold.everyNode, cold.without),
    atMost: 1.2,
  },
  ...requiresGoals,
  ...intakeRatios.map((outage) => ({ ...outage, atMost: 1.2 })),
  ...replicationRatios.map((outage) => ({ ...outage, atMost: 0.5 })),
  { ...ratios.formation, atMost: 0.6 },
  { ...ratios.rawPatch, atMost: 2 },
  { ...ratios.manyRawPatch, atMost: 2 },
  { ...ratios.noChange, atMost: 1.5 },
  {
    ...highest("remote commands of an `up` without changes, 300 addresses", "300: remote commands of a no-op up"),
    atMost: 6,
  },
  // Two for each node that runs some of them: its name, and what is there.
  { ...highest("remote commands of a refresh, 300 addresses", "300: remote commands of a refresh"), atMost: 12 },
  { ...ratios.preview, atMost: 1.2 },
  { ...highest("remote commands of a preview of 300 new addresses", "preview of 300: remote commands"), atMost: 4 },
  { ...ratios.previewChanges, atMost: 1.2 },
  {
    ...highest("remote commands of a preview of 300 changed addresses", "preview of 300 changes: remote commands"),
    atMost: 4,
  },
  {
    ...highest("seconds for which Postfix runs on a node without its address", "ours, seconds out of place"),
    atMost: 0,
  },
  { ...highest("changes of concurrent writers that were lost", "lost changes"), atMost: 0 },
  ...sizeRatios.map((growth) => ({ ...growth, atMost: 15 })),
];

/** The ratios that have no goal. */
export const comparisons: readonly Derived[] = Object.values(ratios).filter(
  ({ what }) => !goals.some((goal) => goal.what === what),
);
