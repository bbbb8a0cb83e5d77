/** What the picture shows. */
import { drillKinds } from "../provider/src/cli/drill/report";
import type { Panel } from "./chart";
import type { Figures } from "./measure";
import { columns, outageFigure } from "./outages";

interface Wanted {
  readonly title: string;
  readonly bars: readonly (readonly [label: string, figure: string, ours?: boolean])[];
}

const smtp: Wanted = {
  title: "An address and Postfix on three nodes, to the first 220",
  bars: [
    ["Ansible, community.general", "Ansible"],
    ["by hand, a command at a time", "by hand"],
    ["script, pcs -f and one push", "script"],
    ["pulumi up, to its end", "ours, whole up", true],
    ["pulumi up", "ours, to 220", true],
    ["pulumi up, our part", "ours, first handler to 220", true],
    ["one raw CIB patch: the limit", "raw patch"],
  ],
};

const scale = (size: number): Wanted => ({
  title: `${size} addresses in groups of five, until all are started`,
  bars: [
    ["pcs -f, one by one", `${size}: pcs -f`],
    ["pulumi up, our part", `${size}: ours`, true],
    ["one raw CIB patch: the limit", `${size}: raw patch`],
  ],
});

const drills: Wanted = {
  title: "Each kind of failover, as a drill's client sees it, seconds without a banner",
  bars: drillKinds.flatMap((kind) =>
    columns.map((stack) => [`${kind}, ${stack}`, outageFigure(stack, kind), stack.endsWith("healthCheck")] as const),
  ),
};

export function panels(figures: Figures): Panel[] {
  return [smtp, ...figures.sizes().map(scale), drills]
    .map(({ title, bars }) => ({
      title,
      unit: "s",
      bars: bars.flatMap(([label, figure, ours = false]) => {
        const value = figures.median(figure);
        return value === undefined ? [] : [{ label, value, ours }];
      }),
    }))
    .filter(({ bars }) => bars.length > 1);
}
