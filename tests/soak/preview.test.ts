import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { initial } from "../../soak/chaos/stacks";
import { judge, tally } from "../../soak/preview/verdict";
import { planRound, topLevelIds } from "../../soak/preview/plan";

const empty = { predicted: [], happened: [], warned: [], failed: false };

describe("whether a preview was right", () => {
  for (const [what, differences, wanted] of [
    ["nothing predicted, nothing happened", {}, "agrees"],
    [
      "another node",
      { predicted: [["web moves from node-01 to node-02"]], happened: ["web moves from node-01 to node-03"] },
      "differs",
    ],
    [
      "another node, which the preview has named too",
      {
        predicted: [["a starts on node-01", "a starts on node-02"], ["web restarts on node-03"]],
        happened: ["a starts on node-02", "web restarts on node-03"],
      },
      "agrees",
    ],
    [
      "what may stay where it is, and does",
      { predicted: [["a moves from node-01 to node-02", ""]], happened: [] },
      "agrees",
    ],
    [
      "one thing more than was predicted",
      { predicted: [["a starts on node-01"]], happened: ["a starts on node-01", "web restarts on node-03"] },
      "differs",
    ],
    [
      "one thing less than was predicted",
      { predicted: [["a starts on node-01"], ["web restarts on node-03"]], happened: ["a starts on node-01"] },
      "differs",
    ],
    ["a failure that nobody spoke of", { failed: true }, "differs"],
    ["a failure since something is blocked", { failed: true, predicted: [["web is blocked on node-03"]] }, "agrees"],
    ["a failure that was predicted", { failed: true, warned: ["web is refused: ..."] }, "agrees"],
  ] as const)
    test(`${what}: ${wanted}`, () => assert.equal(judge({ ...empty, ...differences }), wanted));

  test("is counted by kind of change, and by kind of manual change", () => {
    const round = { operations: ["create a_ip1", "create a_s2"], manualChanges: [] };
    assert.deepEqual(
      tally([
        { verdict: "agrees", round },
        { verdict: "differs", round },
        { verdict: "agrees", round: { operations: ["update a_ip1"], manualChanges: [{ kind: "standby" }] } },
      ]),
      [
        ["create", "1 of 2"],
        ["update", "1 of 1"],
        ["by hand: standby", "1 of 1"],
      ],
    );
  });
});

test("each round changes something, and manual changes name existing resources", () => {
  for (let seed = 1; seed <= 10; seed += 1) {
    let state = initial("a");
    for (let number = 1; number <= 100; number += 1) {
      const round = planRound(seed, number, state, 3);
      assert.ok(round.operations.length > 0);
      for (const { resource } of round.manualChanges) assert.ok(topLevelIds(state).includes(resource));
      ({ state } = round);
    }
  }
});
