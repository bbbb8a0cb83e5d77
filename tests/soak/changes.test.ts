import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { judge } from "../../soak/mail/changes/judge";
import { pairs } from "../../soak/mail/changes/pairs";
import { drawRounds, ways } from "../../soak/mail/changes/plan";

describe("the plan of the rounds of changes", () => {
  test("has every pair, way and standby in 20 rounds", () => {
    for (let seed = 0; seed < 20; seed += 1) {
      const rounds = drawRounds(seed, 20);
      assert.equal(new Set(rounds.flatMap(({ changed }) => changed)).size, pairs.length);
      assert.equal(new Set(rounds.map(({ way }) => way)).size, ways.length);
      assert.equal(new Set(rounds.map(({ standby }) => standby)).size, 2);
    }
  });

  test("changes exactly the drawn pairs, from what the round before has left", () => {
    const rounds = drawRounds(7, 40);
    for (const [index, { way, changed, before, after }] of rounds.entries()) {
      assert.deepEqual(new Set(pairs.filter((_, at) => before[at] !== after[at])), new Set(changed));
      if (index < 39) assert.deepEqual(rounds[index + 1]!.before, way === "a rollback" ? before : after);
    }
  });

  test("gives the same round with the command that repeats it", () => {
    for (const round of drawRounds(7, 20)) assert.deepEqual(drawRounds(7, round.number, [round.standby]).at(-1), round);
  });
});

describe("the judge of a round of changes", () => {
  const pair = pairs[0]!;
  const sent = { ...pair.envelope, messageId: "<1>", isAccepted: true };
  const arrived = { ...pair.envelope, messageId: "<1>", hop: pair.sides[0].hop.name };

  test("accepts the hop of either side", () => {
    for (const { hop } of pair.sides)
      assert.deepEqual(judge([pair], [sent], [{ ...arrived, hop: hop.name }]), { accepted: 1, missing: 0, wrong: [] });
  });

  for (const [failure, attempt, arrivals] of [
    ["has not arrived", sent, []],
    ["misrouted", sent, [{ ...arrived, hop: pairs[1]!.sides[0].hop.name }]],
    ["misrouted to other@dest.test", sent, [{ ...arrived, recipient: "other@dest.test" }]],
    ["a bounce notice", sent, [arrived, { ...arrived, messageId: "<2>", sender: "" }]],
    ["a client saw 451", { ...sent, isAccepted: false, error: "451" }, []],
  ] as const)
    test(`reports "${failure}"`, () => {
      const { wrong } = judge([pair], [attempt], arrivals);
      assert.equal(wrong.length, 1);
      assert.ok(wrong[0]!.includes(failure), wrong[0]);
    });
});
