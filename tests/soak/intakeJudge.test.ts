import assert from "node:assert/strict";
import { test } from "node:test";
import { judge, type Observation } from "../../soak/mail/intake/judge";
import { movesIn } from "../../soak/mail/intake/moves";
import type { Attempt } from "../../harness/intake/traffic";

const accepted: Attempt = {
  messageId: "<1@soak.lab.example>",
  isAccepted: true,
  node: "node-01",
  step: "end of data",
  reply: "250 Ok",
  client: "first.example",
  domainClass: "relay",
  began: 18_000,
  ended: 18_100,
};
const refused: Attempt = { ...accepted, isAccepted: false, step: "RCPT", reply: "451 4.3.0" };
const refusedLate: Attempt = { ...refused, step: "end of data" };

const ban = { from: "node-01", at: 20_000, isBanned: true };

const judged = (hasTraffic: boolean, code: number, attempts: Attempt[], rest: Partial<Observation> = {}) =>
  judge({
    hasTraffic,
    place: "active",
    active: "node-01",
    faultAt: 1000,
    outlastsMove: true,
    hasLostResource: false,
    comparison: { code, attempts },
    moves: [],
    attempts,
    isHealed: true,
    lost: [],
    ...rest,
  });

const holds = { violations: [] };
const falseAlarm = { violations: ["explain raised a false alarm"] };
const missed = { violations: ["explain missed that mail is refused"] };
const needlessMove = { violations: ["the check moved the address from a node that takes mail"] };

test("with traffic, explain exits with 2 exactly when no message is accepted", () => {
  assert.deepEqual(judged(true, 1, [accepted, refused]), holds);
  assert.deepEqual(judged(true, 2, [refused]), holds);
  assert.deepEqual(judged(true, 2, [accepted, refused]), falseAlarm);
  assert.deepEqual(judged(true, 0, [refusedLate]), missed);
  assert.deepEqual(judged(true, 3, [accepted]), { violations: ["explain gave no verdict"] });
});

test("without traffic, explain may miss only a late or a partial refusal, and each miss has its kind", () => {
  assert.deepEqual(judged(false, 2, [accepted]), falseAlarm);
  assert.deepEqual(judged(false, 0, [refused]), missed);
  assert.deepEqual(judged(false, 0, [accepted]), holds);
  assert.deepEqual(judged(false, 2, [accepted, refused]), holds);
  const allowed = (miss: string) => ({ violations: [], miss });
  assert.deepEqual(judged(false, 0, [refusedLate]), allowed("at DATA or later"));
  assert.deepEqual(judged(false, 0, [accepted, { ...refused, client: "second.example" }]), allowed("for some clients"));
  assert.deepEqual(
    judged(false, 0, [accepted, { ...refused, domainClass: "local" }]),
    allowed("for some classes of domain"),
  );
  assert.deepEqual(judged(false, 0, [accepted, refused]), allowed("for some attempts"));
});

test("the check may not move the address from a node that takes mail", () => {
  const moves = [ban];
  assert.deepEqual(judged(true, 0, [accepted, { ...refused, ended: 21_000 }], { moves }), needlessMove);
  assert.deepEqual(judged(true, 1, [accepted, refused], { moves }), holds);
  assert.deepEqual(judged(false, 0, [accepted], { moves, attempts: [] }), needlessMove);
  assert.deepEqual(judged(false, 2, [accepted, refused], { moves }), holds);
  const earlierOrElsewhere = [
    { ...accepted, began: 2000, ended: 2100 },
    { ...accepted, node: "node-02" },
  ];
  assert.deepEqual(judged(true, 2, [refused], { moves, attempts: earlierOrElsewhere }), holds);
});

test("only the recovery of a resource that has ended is Pacemaker's own move", () => {
  const moves = [{ ...ban, isBanned: false }];
  assert.deepEqual(judged(true, 0, [accepted], { moves, hasLostResource: true }), holds);
  assert.deepEqual(judged(true, 0, [accepted], { moves }), needlessMove);
  assert.deepEqual(judged(true, 0, [accepted], { moves: [ban], hasLostResource: true }), needlessMove);
});

test("a fault of all nodes moves nothing, unless a restart ends it", () => {
  assert.deepEqual(judged(true, 2, [refused], { place: "all", moves: [ban] }), {
    violations: ["the check moved the address for a fault that all nodes have"],
  });
  assert.deepEqual(judged(true, 2, [refused], { place: "all", moves: [ban], outlastsMove: false }), holds);
});

test("a refusal of the active node that explain has seen must be healed, and no message may be lost", () => {
  assert.deepEqual(judged(true, 2, [refused], { isHealed: false }), {
    violations: ["the cluster did not heal a fault of the active node"],
  });
  assert.deepEqual(judged(true, 2, [refused], { isHealed: false, place: "all" }), holds);
  assert.deepEqual(judged(false, 0, [refusedLate], { isHealed: false }).violations, []);
  assert.deepEqual(judged(true, 0, [accepted], { lost: [accepted.messageId] }), {
    violations: ["an accepted message is lost"],
  });
});

test("the journals of both nodes show the moves and their bans, and a restart in place is no move", () => {
  const result = (second: number, task: string, node: string) =>
    `${second}.0 ${node} pacemaker-controld[1]:  notice: Result of ${task} operation for smtp_ip on ${node}: ok`;
  const attribute = (second: number, node: string, change: string) =>
    `${second}.0 node-01 pacemaker-attrd[2]:  notice: Setting smtp_check[${node}] in instance_attributes: ${change}`;
  const journal = [
    result(10, "stop", "node-01"),
    result(11, "start", "node-01"),
    attribute(20, "node-01", "failing -> banned"),
    attribute(15, "node-02", "(unset) -> banned"),
    attribute(16, "node-02", "banned -> (unset)"),
    result(22, "stop", "node-01"),
    result(31, "start", "node-01"),
    result(23, "start", "node-02"),
    result(30, "stop", "node-02"),
  ];
  assert.deepEqual(movesIn(journal.join("\n")), [ban, { from: "node-02", at: 30_000, isBanned: false }]);
});
