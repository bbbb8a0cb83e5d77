import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseInspection, type ClusterInspection } from "../../../provider/src/inspect/diagnosis/inspectCluster";
import { explainResources, type Answers } from "../../../provider/src/cli/explain/answer";
import { parseStatus } from "../../../provider/src/pacemaker/model/status";

export const suites = ["bookworm", "trixie"] as const;
export type Suite = (typeof suites)[number];

process.env.TZ = "UTC";

/** When the looks at the clusters below were taken, in milliseconds. */
export const night = Date.UTC(2026, 11, 18, 3, 21, 40);

/**
 * A cluster with a bit of everything, as Pacemaker's own tools show it: `mail`, a group, has just failed on node-01 and moved;
 * `off` is disabled, `banned` is banned from every node, `broken` fails wherever it is started; node-03 is in standby. Made
 * by crm_simulate from the configuration, which writes down what would have happened; the times are set by hand.
 *
 * @param change of the CIB's text
 * @param look changes what crm_mon and crm_simulate tell of the nodes and resources, which both do in the same words
 */
export function nightOn(
  suite: Suite,
  change: (cib: string) => string = (cib) => cib,
  look: (seen: string) => string = (seen) => seen,
): ClusterInspection {
  const file = (what: string): string => readFileSync(join(__dirname, "fixtures", suite, `night-${what}.xml`), "utf8");
  return parseInspection("node-01", parseStatus(look(file("mon"))), change(file("cib")), look(file("sim")), night);
}

/** Returns the parsed output of `explain --json`. */
export function explainAsJson(...args: Parameters<typeof explainResources>): Answers {
  return JSON.parse(JSON.stringify(explainResources(...args))) as Answers;
}
