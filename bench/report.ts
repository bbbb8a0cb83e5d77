/** The tables that are printed. */
import { keepalivedHead, keepalivedRows } from "./keepalived/table";
import { median, shown, type Figures } from "./measure";
import { columns, outageRows } from "./outages";
import { comparisons } from "./ratios";
import { twoNodeHead, twoNodeRows } from "./twoNodes/table";
import { table } from "../harness/figures/table";

export function tables(figures: Figures): string {
  const measured = [...figures.values].map(([name, values]) => [
    name,
    shown(median(values)),
    `${shown(Math.min(...values))} - ${shown(Math.max(...values))}`,
    String(values.length),
  ]);
  const compared = comparisons.flatMap(({ what, measured }) => {
    const value = measured(figures);
    return value === undefined ? [] : [[what, shown(value)]];
  });
  const outages = outageRows(figures);
  const takeovers = keepalivedRows(figures);
  const onTwoNodes = twoNodeRows(figures);
  return [
    table(["measured, in seconds unless told", "median", "range", "rounds"], measured),
    ...(outages.length > 0 ? [table(["seconds without a greeting", ...columns], outages)] : []),
    ...(takeovers.length > 0 ? [table(keepalivedHead, takeovers)] : []),
    ...(onTwoNodes.length > 0 ? [table(twoNodeHead, onTwoNodes)] : []),
    table(["ratio", "median"], compared),
  ].join("\n\n");
}
