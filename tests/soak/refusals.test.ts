import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { judge, refusedUser } from "../../soak/mail/refusals/judge";
import { drawRound, type Round } from "../../soak/mail/refusals/plan";

const twentyRounds = (seed: number): Round[] => Array.from({ length: 20 }, (_, index) => drawRound(seed, index + 1));

describe("the plan of the rounds of refusals", () => {
  test("has each refusal and each event in both kinds of standby within 20 rounds, and changes the standby once", () => {
    for (let seed = 0; seed < 50; seed += 1) {
      const rounds = twentyRounds(seed);
      assert.notEqual(rounds[0]!.standby, rounds[10]!.standby);
      for (const half of [rounds.slice(0, 10), rounds.slice(10)]) {
        assert.equal(new Set(half.map(({ standby }) => standby)).size, 1);
        const drawn = half.flatMap(({ steps }) => steps.map((step) => (step.kind === "refusal" ? step.of : step.kind)));
        assert.deepEqual(new Set(drawn), new Set(["node", "login", "wait", "blip", "move", "power cut"]));
        assert.ok(half.some(({ recipientReply }) => recipientReply));
      }
    }
  });

  test("has no step after a power cut", () => {
    for (const { steps } of twentyRounds(7)) assert.ok(steps.slice(0, -1).every(({ kind }) => kind !== "power cut"));
  });

  test("gives the same round with the command that repeats it", () => {
    for (const round of twentyRounds(7)) assert.deepEqual(drawRound(7, round.number, [round.standby]), round);
  });
});

describe("the judge of a round of refusals", () => {
  const valid = { sender: "a@origin.test", recipient: "someone@dest.test", messageId: "<1>", isAccepted: true };
  const refused = { ...valid, recipient: `${refusedUser}@dest.test`, messageId: "<2>" };
  const own = ["198.51.100.11"];
  const right = { arrived: ["<1>", "<notice>"], returned: ["<2>"], sources: own };

  test("accepts a delivery, a return for the recipient, and the loss of what was not accepted", () => {
    const attempts = [valid, refused, { ...valid, messageId: "<3>", isAccepted: false }];
    assert.deepEqual(judge(attempts, right, own), { accepted: 2, delivered: 1, returned: 1, wrong: [] });
  });

  for (const [failure, received] of [
    ["neither delivered nor returned: 1, such as <1>", { arrived: [] }],
    ["returned, although its recipient is valid: 1, such as <1>", { returned: ["<1>", "<2>"] }],
    ["not returned, although its recipient is refused: 1, such as <2>", { returned: [] }],
    ["a session came from 198.51.100.25, which is no node's own address", { sources: [...own, "198.51.100.25"] }],
  ] as const)
    test(`reports "${failure}"`, () => {
      assert.deepEqual(judge([valid, refused], { ...right, ...received }, own).wrong, [failure]);
    });

  test("fails a round without mail", () => {
    assert.deepEqual(judge([], right, own).wrong, ["no message was accepted"]);
  });
});
