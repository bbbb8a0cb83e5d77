/**
 * Finds the longest stalls of the active node that the values of the fast takeover tolerate.
 * docs/internals/measurements.md#no-false-failovers has them.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { deployFastTakeover, ringIds } from "../../harness/delivery/takeover";
import { hungPostfix } from "../../harness/intake/conditions";
import { awaitIdle, restore } from "../../harness/intake/stack";
import { Operations } from "../../harness/life/operations";
import { addressNode, everywhere, sh, waitForResults } from "../../harness/postfix/stack";
import type { Lab } from "../../lab";

interface Stall {
  readonly name: string;
  readonly apply: string;
  readonly undo: string;
  /** The lengths to try, in ascending order. The first must be tolerated, and one must cause a failover. */
  readonly seconds: readonly number[];
}

const stalls: readonly Stall[] = [
  { ...hungPostfix, seconds: [1.5, 2, 2.5, 3, 5] },
  {
    name: "stopped corosync",
    apply: "pkill -STOP -x corosync",
    undo: "pkill -CONT -x corosync",
    seconds: [0.3, 0.5, 0.7, 0.9, 1.1, 2],
  },
];

const tries = 5;
/** The time in which a check that was under way during a stall comes to its decision. */
const decisionMs = 2000;

/** Returns the number of the first try that stops or starts a resource, and whether corosync has lost its token. */
async function tryStall(
  lab: Lab,
  { apply, undo }: Stall,
  seconds: number,
): Promise<{ failedTry?: number; hasNewRing: boolean }> {
  const [node, operations, rings] = await Promise.all([addressNode(lab), Operations.watch(lab), ringIds(lab)]);
  let hasNewRing = false;
  for (let count = 1; count <= tries; count += 1) {
    await waitForResults(lab, everywhere(lab, "passed"));
    await sh(lab, node, `${apply}; sleep ${seconds}; ${undo}`);
    await sleep(decisionMs);
    await awaitIdle(lab);
    hasNewRing = !isDeepStrictEqual(await ringIds(lab), rings);
    if ((await operations.words()).length > 0) return { failedTry: count, hasNewRing };
  }
  return { hasNewRing };
}

test("the stalls that the values of the fast takeover tolerate", async (t) => {
  const lab = await deployFastTakeover(t);
  for (const stall of stalls)
    await t.test(stall.name, async (t) => {
      await restore(lab, "hot");
      for (const seconds of stall.seconds) {
        const { failedTry, hasNewRing } = await tryStall(lab, stall, seconds);
        const outcome = failedTry === undefined ? `no failover in ${tries} tries` : `a failover in try ${failedTry}`;
        t.diagnostic(`${stall.name}, ${seconds} s: ${outcome}${hasNewRing ? ", a new membership" : ""}`);
        if (failedTry !== undefined) return assert.notEqual(seconds, stall.seconds[0], outcome);
      }
      assert.fail("Even the longest stall has caused no failover.");
    });
});
