import assert from "node:assert/strict";
import test from "node:test";
import { createMemo, indexBy } from "../../../provider/src/pacemaker/model/lookup";

test("a lookup returns each matching item once, in the order of the list", () => {
  const words = [..."0123456789", "ab", "bb", "c", "a"];
  const lookup = indexBy(words, (word) => [...word]);
  assert.deepEqual(lookup(["b", "a", "9"]), ["9", "ab", "bb", "a"]);
  assert.deepEqual(lookup(["x"]), []);
});

test("a memo computes once for each function and source", () => {
  const memo = createMemo();
  let calls = 0;
  const length = (list: number[]) => (calls++, list.length);
  const first = (list: number[]) => list[0];
  const list = [7, 8];
  assert.deepEqual([memo(length, list), memo(first, list), memo(length, list), calls], [2, 7, 2, 1]);
  assert.equal(memo(length, [...list, 9]), 3);
});
