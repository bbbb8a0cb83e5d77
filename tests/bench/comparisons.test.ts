import assert from "node:assert/strict";
import { test } from "node:test";
import { formatComparison, parseCompareArguments } from "../../bench/comparisons";
import { Figures } from "../../bench/measure";

test("bench:compare takes a commit, the rounds and a part", () => {
  assert.deepEqual(parseCompareArguments(["v1"]), { commit: "v1", rounds: 5, part: "speed" });
  assert.deepEqual(parseCompareArguments(["v1", "1", "--only", "intake"]), { commit: "v1", rounds: 1, part: "intake" });
  for (const args of [[], ["v1", "0"], ["v1", "1", "2"], ["v1", "--only"], ["v1", "--only", "drill"], ["v1", "--keep"]])
    assert.equal(parseCompareArguments(args), undefined, args.join(" "));
});

test("an outage is compared only if both versions have it in every round", () => {
  const figures = new Figures();
  const measured = {
    "intake: cold, full queue, before": [20, 30],
    "intake: cold, full queue, now": [10, 30],
    "intake: hot, full queue, before": [20, 30],
    "intake: hot, full queue, now": [10],
  };
  for (const [name, values] of Object.entries(measured)) for (const value of values) figures.add(name, value);
  assert.deepEqual(formatComparison({ commit: "v1", rounds: 2, part: "intake" }, figures), [
    "intake: cold, full queue: 25 s at v1, 20 s now, median of the 2 rounds' ratios 0.75",
  ]);
});
