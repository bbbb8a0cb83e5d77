/** The pauses of a wait, on a clock that the test moves. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { poll } from "../../provider/src/common/poll";
import { shiftClock } from "../support/clock";

test("a wait rests between its queries only on slow nodes", async () => {
  const pauseAfter = async (roundMs: number, timeoutFactor?: number) => {
    const pauses: number[] = [];
    const pause = (milliseconds: number) => Promise.resolve(void pauses.push(milliseconds));
    const rounds = poll({ intervalMs: 100, nodes: { timeoutFactor }, pause });
    await rounds.next();
    shiftClock(roundMs);
    await rounds.next();
    return pauses[0];
  };
  assert.equal(await pauseAfter(3000), 100);
  assert.equal(await pauseAfter(3000, 1.5), 1500);
  assert.equal(await pauseAfter(3000, 30), 6000);
  assert.equal(await pauseAfter(10, 30), 100);
  assert.equal(await pauseAfter(60_000, 30), 15_000);
});
