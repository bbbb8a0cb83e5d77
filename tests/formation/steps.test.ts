import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { planSteps, type StepsRequest } from "../../provider/src/plan/formation/steps";
import { confOf, nodeOf } from "./support";

const device = { address: "10.0.0.9", algorithm: "ffsplit" };

/** Returns the steps from the nodes `before`, of which `down` are offline, to the nodes `after`. */
function plan(before: number[], down: number[], after: number[], more: Partial<StepsRequest> = {}): string[] {
  const names = (numbers: number[]) => new Set(numbers.map((number) => `n${number}`));
  return planSteps({
    clusterName: "mail",
    conf: confOf(...before),
    online: names(before.filter((number) => !down.includes(number))),
    isDeviceVoting: false,
    isRestartPending: false,
    nodes: after.map(nodeOf),
    joining: names(after.filter((number) => !before.includes(number))),
    device: undefined,
    options: new Map(),
    formerOptions: [],
    ...more,
  }).map((step) => ("node" in step ? `${step.kind} ${step.node}` : step.kind));
}

describe("the steps of a change", () => {
  test("there are none for an unchanged cluster, even with a node down", () => {
    assert.deepEqual(plan([1, 2, 3], [3], [1, 2, 3]), []);
  });

  test("dead nodes leave before the new ones join, and live nodes after that", () => {
    assert.deepEqual(plan([1, 2, 3], [3], [1, 4, 5]), ["remove n3", "join n4", "join n5", "remove n2"]);
    assert.deepEqual(plan([1, 2], [2], [1, 3]), ["remove n2", "join n3"]);
    assert.deepEqual(plan([1], [], [2]), ["join n2", "remove n1"]);
  });

  test("a step that would lose quorum is refused", () => {
    assert.throws(() => plan([1, 2, 3], [3], [1, 2, 3, 4]), /adding n4 would lose quorum.* 3 of 4 votes, and 2/);
    assert.throws(() => plan([1, 2, 3], [3], [1, 3]), /removing n2 would lose quorum/);
    assert.throws(() => plan([1, 2], [2], [1, 2, 3]), /adding n3 would lose quorum/);
  });

  test("the vote of a quorum device counts only while the device gives it", () => {
    const withDevice = { conf: confOf(1, 2).withDevice(device), device };
    assert.deepEqual(plan([1, 2], [2], [1, 3], { ...withDevice, isDeviceVoting: true }), ["remove n2", "join n3"]);
    assert.throws(() => plan([1, 2], [2], [1, 3], withDevice), /would lose quorum/);
  });

  test("another device replaces the old one, which needs every node", () => {
    const other = {
      conf: confOf(1, 2).withDevice(device),
      device: { ...device, algorithm: "lms" },
      isDeviceVoting: true,
    };
    assert.deepEqual(plan([1, 2], [], [1, 2], other), ["remove device", "add device"]);
    assert.throws(() => plan([1, 2], [2], [1, 2], other), /needs every node, but n2 is offline/);
  });

  test("a rebuilt machine keeps its place, and one with another address takes over the name", () => {
    const joining = new Set(["n3"]);
    assert.deepEqual(plan([1, 2, 3], [3], [1, 2, 3], { joining }), ["join n3"]);
    const nodes = [nodeOf(1), nodeOf(2), { ...nodeOf(4), name: "n3" }];
    assert.deepEqual(plan([1, 2, 3], [3], [], { joining, nodes }), ["remove n3", "join n3"]);
  });

  test("an option is reloaded where corosync can do that, and a restart needs every node", () => {
    const token = { options: new Map([["totem.token", "1000"]]) };
    const quorum = { options: new Map([["quorum.wait_for_all", "1"]]) };
    assert.deepEqual(plan([1, 2, 3], [3], [1, 2, 3], token), ["reload"]);
    assert.deepEqual(plan([1, 2, 3], [], [1, 2, 3], quorum), ["restart"]);
    assert.throws(() => plan([1, 2, 3], [3], [1, 2, 3], quorum), /restarting corosync needs every node/);
  });

  test("an unfinished restart is repeated when every node is online", () => {
    const pending = { isRestartPending: true };
    assert.deepEqual(plan([1, 2], [], [1, 2], pending), ["restart"]);
    assert.deepEqual(plan([1, 2], [2], [1, 2], pending), []);
    assert.deepEqual(plan([1, 2], [2], [1], pending), ["remove n2", "restart"]);
  });

  test("only an option that the program had declared is removed", () => {
    const conf = confOf(1).withOptions(new Map([["totem.token", "1000"]]));
    assert.deepEqual(plan([1], [], [1], { conf }), []);
    assert.deepEqual(plan([1], [], [1], { conf, formerOptions: ["totem.token"] }), ["reload"]);
  });
});
