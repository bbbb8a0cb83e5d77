/** What is not installed on a node: the first look there says so, and Pacemaker lists no failure for it. */
import { listed, pcsFor } from "./causes/evidence";
import type { Situation } from "./inspectCluster";
import { pastOperationsOf } from "./operationHistory";

/** The exit code of an agent that lacks what it is to run. */
const notInstalled = 5;

/** @param nodes where it counts (everywhere) */
export function missingOn(
  situation: Situation,
  id: string,
  nodes?: readonly string[],
): string | undefined {
  const { evidence } = situation;
  const own = pastOperationsOf(situation, [id]);
  const found = own.filter(
    ({ node, task, interval, exitCode }, at) =>
      task === "monitor" &&
      interval === 0 &&
      exitCode === notInstalled &&
      (nodes?.includes(node) ?? true) &&
      // What was looked at again may be there now.
      own.findLastIndex((one) => one.node === node) === at,
  );
  return found.length > 0
    ? `${id} lacks something on ${listed(found.map(({ node }) => node).sort())} that it needs (not installed, exit code 5); once that is ` +
        `there, Pacemaker has to look again: "${pcsFor(evidence.placement, id)} refresh ${id}"`
    : undefined;
}

/** How a sentence begins that knows no reason. */
export const isUnknown = (line: string): boolean =>
  line.includes("for a reason that is not known here");
