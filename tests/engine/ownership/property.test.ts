/**
 * Two stacks and two clusters that look alike go through random stories. PACEMAKER_TEST_SEED chooses other stories, and
 * PACEMAKER_TEST_STORIES their number. A failure prints the shortest story that was found, with each commit.
 */
import assert from "node:assert/strict";
import test from "node:test";
import fc from "fast-check";
import { story } from "./steps";
import { cases, World, type Case } from "./world";

const seed = Number(process.env.PACEMAKER_TEST_SEED ?? 1);
const numRuns = Number(process.env.PACEMAKER_TEST_STORIES ?? 130);

test("no run deletes or changes an object that its stack neither made nor was handed", async (context) => {
  const seen: Case[] = [];
  await fc.assert(
    fc.asyncProperty(story, (drawn) => new World((what) => seen.push(what)).play(drawn)),
    { seed, numRuns, unbiased: true },
  );
  for (const what of cases) context.diagnostic(`${what}: ${seen.filter((one) => one === what).length} times`);
  const missed = cases.filter((what) => !seen.includes(what));
  assert.deepEqual(missed, [], "The stories have to reach every case of interest.");
});
