import assert from "node:assert/strict";
import { test } from "node:test";
import { conditions } from "../../soak/intake/conditions";
import { disagreement, drawRound } from "../../soak/intake/plan";

const draw = (seed: number) => Array.from({ length: 20 }, (_, index) => drawRound(seed, "hot", index + 1));

test("twenty rounds have every condition, in an order that the seed decides", () => {
  assert.deepEqual(new Set(draw(1).map(({ condition }) => condition)), new Set(conditions));
  assert.deepEqual(draw(1), draw(1));
  assert.notDeepEqual(draw(1), draw(2));
});

test("a missed fault, a false alarm, a wrong standby and a wrong cause do not hold", () => {
  const judge = (isAccepted: boolean, code: number, expected = [code], line = "full") =>
    disagreement({ isAccepted, code, line }, expected, /full/);
  assert.deepEqual([judge(true, 0), judge(true, 1), judge(false, 2)], [undefined, undefined, undefined]);
  assert.equal(judge(false, 0), "the message was not accepted, but the exit code is 0");
  assert.equal(judge(true, 2), "the message was accepted, but the exit code is 2");
  assert.equal(judge(true, 0, [1]), "the exit code is 0, and not 1");
  assert.equal(judge(false, 2, [2], "hung"), "the cause is not /full/");
});
