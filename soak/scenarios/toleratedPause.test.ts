/** Finds the longest pause of the active machine that moves nothing, for the times that pacemaker/model/timing.ts derives. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "../../harness/cluster";
import { awaitIdle } from "../../harness/intake/stack";
import { Operations } from "../../harness/life/operations";
import { assertWhole } from "../../harness/network/stack";
import { everywhere, waitForResults } from "../../harness/postfix/stack";
import { Faults } from "../../harness/withoutQuorum/faults";
import { deployRelay } from "../../harness/withoutQuorum/stack";
import { waitOnline, type Lab } from "../../lab";
import { defaultToleratedPauseMs, shortestToleratedPauseMs } from "../../provider/src/pacemaker/model/timing";

const tries = 5;
const stepMs = 200;
/** The time in which the nodes find each other again. */
const reunionMs = 3000;

/** Neither the processes nor the kernel answer, as in the last moment of a live migration. */
async function movesAddress(lab: Lab, pauseMs: number): Promise<boolean> {
  await waitOnline(lab);
  await waitForResults(lab, everywhere(lab, "passed"));
  const node = await eventually("a whole cluster", () => assertWhole(lab), 120);
  const operations = await Operations.watch(lab);
  await new Faults(lab).during([{ kind: "freeze", node, isSilent: true }], () => sleep(pauseMs));
  await sleep(reunionMs);
  await awaitIdle(lab);
  return (await operations.all()).some(({ resource }) => ["smtp_ip", "smtp_service"].includes(resource));
}

for (const toleratedPauseMs of [defaultToleratedPauseMs, shortestToleratedPauseMs])
  test(`the times for a pause of ${toleratedPauseMs} ms`, async (t) => {
    const { lab } = await deployRelay(t, 2, { hasIpv6: true, timing: { toleratedPauseMs, nodes: 2, links: 1 } });
    for (let pauseMs = toleratedPauseMs; pauseMs <= 3 * toleratedPauseMs; pauseMs += stepMs) {
      for (let count = 1; count <= tries; count += 1)
        if (await movesAddress(lab, pauseMs)) {
          t.diagnostic(`${pauseMs} ms: a move in try ${count}`);
          return assert.notEqual(pauseMs, toleratedPauseMs);
        }
      t.diagnostic(`${pauseMs} ms: no move in ${tries} tries`);
    }
    assert.fail("Even the longest pause has moved nothing.");
  });
