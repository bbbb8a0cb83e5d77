import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { CorosyncConf } from "../../../provider/src/pacemaker/model/corosync/conf";
import { planSteps, type StepsRequest } from "../../../provider/src/machines/formation/plan/steps";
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

const withQuorum = ({ text }: CorosyncConf, ...settings: string[]) =>
  new CorosyncConf(text.replace("quorum {", ["quorum {", ...settings].join("\n")));

describe("the rules of votequorum", () => {
  const options = new Map([
    ["quorum.auto_tie_breaker", "1"],
    ["quorum.last_man_standing", "1"],
  ]);
  const four = confOf(1, 2, 3, 4).withOptions(options);
  const waiting = new Map([...options, ["quorum.wait_for_all", "1"]]);

  test("a tie breaker and last_man_standing need wait_for_all on an odd number of nodes", () => {
    assert.throws(() => plan([1, 2, 3], [], [1, 2, 3], { options }), /would not start.*need wait_for_all/);
    assert.throws(() => plan([1, 2, 3, 4], [], [1, 2, 3], { options, conf: four }), /would not start/);
    assert.deepEqual(plan([1, 2, 3, 4], [], [1, 2, 3], { options: waiting, conf: four }), ["restart", "remove n4"]);
  });

  test("they apply to a step in between", () => {
    assert.throws(() => plan([1, 2, 3, 4], [], [1, 2], { options, conf: four }), /while the cluster has n1, n2, n4:/);
  });

  test("options that fit only the new nodes are set after the nodes have changed", () => {
    assert.deepEqual(plan([1, 2, 3], [], [1, 2, 3, 4], { options }), ["join n4", "restart"]);
  });

  test("options that do not fit the nodes without a dead one are replaced in the file before it leaves", () => {
    const change = { conf: four, formerOptions: [...options.keys()] };
    assert.deepEqual(plan([1, 2, 3, 4], [4], [1, 2, 3], change), ["write", "remove n4", "restart"]);
  });

  test("a quorum device is refused beside settings of an adopted file that exclude it", () => {
    const adding = (algorithm: string, conf: CorosyncConf) => () =>
      plan([1, 2, 3, 4], [], [1, 2, 3, 4], { conf, device: { ...device, algorithm } });
    const plain = confOf(1, 2, 3, 4);
    for (const key of ["last_man_standing", "auto_tie_breaker", "allow_downscale", "two_node"])
      assert.throws(adding("ffsplit", withQuorum(plain, `${key}: 1`)), new RegExp(`${key} cannot be combined`));
    const weighted = new CorosyncConf(plain.text.replace("name: n1", "name: n1\nquorum_votes: 2"));
    assert.throws(adding("lms", weighted), /needs one vote for each node/);
    assert.doesNotThrow(adding("ffsplit", weighted));
  });

  test("a restart is refused if corosync would then wait for a vote that is missing", () => {
    const options = new Map([["quorum.wait_for_all", "1"]]);
    const withDevice = { conf: confOf(1, 2).withDevice(device), device, options };
    assert.deepEqual(plan([1, 2], [], [1, 2], { ...withDevice, isDeviceVoting: true }), ["restart"]);
    assert.throws(() => plan([1, 2], [], [1, 2], withDevice), /wait for all 3 votes.*does not vote now/);
    const conf = withQuorum(confOf(1, 2), "expected_votes: 3");
    assert.throws(() => plan([1, 2], [], [1, 2], { conf, options }), /wait for all 3 votes.*Remove expected_votes/);
  });
});

describe("expected_votes", () => {
  const three = (...settings: string[]) => withQuorum(confOf(1, 2, 3), ...settings);

  test("is removed when the votes change, if it only repeats their sum", () => {
    const conf = three("expected_votes: 3");
    for (const changed of [conf.withoutNode("n3"), conf.withNode("n4", ["10.0.0.4"]), conf.withDevice(device)])
      assert.doesNotMatch(changed.text, /expected_votes/);
    assert.match(conf.withOptions(new Map([["totem.token", "5000"]])).text, /expected_votes: 3/);
  });

  test("refuses a change of the votes if it is another number, or if corosync tracks it", () => {
    assert.throws(() => plan([1, 2, 3], [], [1, 2], { conf: three("expected_votes: 1") }), /cannot follow/);
    const conf = three("expected_votes_tracking: 1");
    assert.throws(() => plan([1, 2, 3], [], [1, 2], { conf }), /still expect the removed votes/);
    assert.deepEqual(plan([1, 2, 3], [], [1, 2, 3, 4], { conf }), ["join n4"]);
  });
});
