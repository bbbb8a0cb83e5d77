/** The outages that the part "drill" measures: the names of their figures, and their table. */
import type { DrillKind } from "../provider/src/cli/drill/report";
import { shown, type Figures } from "./measure";

/** The stacks, by the name that their figures have. */
export type Stack =
  "cold" | "hot" | "cold with healthCheck" | "hot with healthCheck" | "hot with the shortest healthCheck";

export const outageFigure = (stack: Stack, kind: DrillKind): string => `outage: ${stack}, ${kind}`;

/** The part of a killed Postfix's outage after Pacemaker has learned of it. */
export const recoveryFigure = (stack: Stack): string => `${outageFigure(stack, "kill")}, from its detection`;

/** How long a hang was watched in which nothing failed over. It is no outage, because the drill has ended it. */
export const noFailoverFigure = (stack: Stack): string => `no failover: ${stack}, hang`;

export const tokenFigure = "drill: token and consensus";
export const shortTimeoutsFigure = "drill: cold with timeouts of 5 s, standby";

/** The stacks that get every kind of fault. */
export const columns: readonly Stack[] = ["cold", "cold with healthCheck", "hot", "hot with healthCheck"];

/** The rows of the table, each with a label and a cell for each of `columns`. Rows without a figure are left out. */
export function outageRows(figures: Figures): string[][] {
  const missing = "-";
  const median = (name: string): string => {
    const value = figures.median(name);
    return value === undefined ? missing : shown(value);
  };
  const outage = (kind: DrillKind) => (stack: Stack) => median(outageFigure(stack, kind));
  const hang = (stack: Stack): string => {
    const watched = figures.median(noFailoverFigure(stack));
    return watched === undefined ? outage("hang")(stack) : `no failover in ${watched} s`;
  };
  const shortest = (stack: Stack): string =>
    stack === "hot with healthCheck" ? hang("hot with the shortest healthCheck") : missing;
  const rows: [string, (stack: Stack) => string][] = [
    ["`standby`: a planned failover", outage("standby")],
    ["`stop-node`: the cluster stops", outage("stop-node")],
    ["`kill`: Postfix's master dies", outage("kill")],
    ["`kill`, from its detection", (stack) => median(recoveryFigure(stack))],
    ["`hang`: Postfix is suspended", hang],
    ["`hang`, shortest settings", shortest],
    ["`cut`: the node is isolated", outage("cut")],
  ];
  return rows
    .map(([label, cell]) => [label, ...columns.map(cell)])
    .filter(([, ...cells]) => cells.some((cell) => cell !== missing));
}
