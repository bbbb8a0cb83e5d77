/** The plan and the verdict of the soak on virtual machines. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { faultKinds, planRound, type Fault, type FaultKind, type Role } from "../../soak/machines/plan";
import { judgeRound, type Observed } from "../../soak/machines/verdict";

const fault = (kind: FaultKind, on: Role = "active"): Fault => ({ kind, on, seconds: 1 });
const change = (at: number, node: string, isPrimary: boolean) => ({ at, node, isPrimary });
const quiet = {
  resets: { active: 0, passive: 0 },
  roleChanges: [change(0, "a", true)],
  primary: "a",
  lost: [],
  wasRefused: false,
};
const judged = (faults: Fault[], observed: Partial<Observed>) =>
  judgeRound(faults, { ...quiet, ...observed }).join(" ");

test("a seed gives the same rounds, with every kind, singly and in pairs", () => {
  const rounds = (seed: number) => Array.from({ length: 20 }, (_, index) => planRound(seed, index + 1));
  assert.deepEqual(rounds(1), rounds(1));
  assert.notDeepEqual(rounds(1), rounds(2));
  assert.deepEqual(new Set(rounds(1).map(([first]) => first!.kind)), new Set(faultKinds));
  assert.deepEqual(new Set(rounds(1).map(({ length }) => length)), new Set([1, 2]));
});

test("only a node that loses quorum may be reset, and only once", () => {
  const once = { resets: { active: 1, passive: 0 } };
  assert.equal(judged([fault("cut network")], once), "");
  assert.equal(judged([fault("dead quorum device"), fault("power cut", "passive")], once), "");
  for (const one of [fault("quick reboot"), fault("cut network", "passive"), fault("dead quorum device")])
    assert.match(judged([one], once), /active node had 1 resets, and may have 0/);
  assert.match(judged([fault("cut network")], { resets: { active: 2, passive: 0 } }), /may have 1/);
});

test("two primaries are found, and so is a promotion that was not seen", () => {
  const [first, down, up] = [change(0, "a", true), change(1, "a", false), change(2, "b", true)];
  assert.equal(judged([], { roleChanges: [first, down, up], primary: "b" }), "");
  assert.match(judged([], { roleChanges: [first, up, down], primary: "b" }), /Both nodes were primary/);
  assert.match(judged([], { primary: "b" }), /does not show its promotion/);
});

test("a loss needs a refusal, and a refusal needs a reason", () => {
  const onlyCopy = [fault("standby", "passive"), fault("blank disk")];
  assert.equal(judged(onlyCopy, { lost: ["<1>"], wasRefused: true }), "");
  assert.match(judged(onlyCopy, { lost: ["<1>"] }), /1 accepted messages are lost/);
  assert.match(judged([fault("blank disk")], { wasRefused: true }), /although a current replica was left/);
});
