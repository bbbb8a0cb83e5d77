import assert from "node:assert/strict";
import { test } from "node:test";
import type { CreatingChange } from "../../../provider/src/pacemaker/transaction/writer";
import { deferred } from "../../../provider/src/common/promises";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import type { ClusterStatus } from "../../../provider/src/pacemaker/model/status";
import { RunJournal } from "../../../provider/src/engine/session/journal/runJournal";
import { cibWith } from "../../pacemaker/model/fixtures";

const plan = { isInSameGroup: true, constraintsToAwait: () => [] };
const dummy = (id: string) => `<primitive id="${id}" class="ocf" provider="heartbeat" type="Dummy"/>`;
const address = (id: string) => `<primitive id="${id}" class="ocf" provider="heartbeat" type="IPaddr2"/>`;
const cibWithGroup = (...members: string[]) =>
  parseCib(cibWith(`<group id="mail">${members.map(dummy).join("")}</group>`));

test("a pending create succeeds a deleted resource until it begins, and a recorded replacement takes precedence", () => {
  const { replacements } = new RunJournal();
  const [olds, pending, news] = [{ resourceId: "a" }, { resourceId: "a", agent: "other" }, { resourceId: "b" }];
  replacements.expectCreate(pending);
  assert.equal(replacements.successorOf("a"), pending);
  assert.equal(replacements.replacementOf("a"), undefined);
  replacements.beginCreate("a");
  assert.equal(replacements.successorOf("a"), undefined);
  replacements.expectCreate(pending);
  replacements.record(olds, news);
  assert.equal(replacements.successorOf("a"), news);
  assert.equal(replacements.predecessorOf("b"), olds);
  assert.equal(replacements.predecessorOf("a"), undefined);
});

test("the plan of a replacement applies to both ids, and only an equal id counts as returning", () => {
  const { replacements } = new RunJournal();
  replacements.beginDelete("old", "new", plan);
  replacements.beginDelete("same", "same", plan);
  for (const id of ["old", "new", "same"]) assert.equal(replacements.planFor(id), plan);
  assert.deepEqual(
    ["old", "new", "same"].filter((id) => replacements.returnsWithSameId(id)),
    ["same"],
  );
});

test("a rollback ends the replay and the return of a resource, but its dependents are still held", () => {
  const journal = new RunJournal();
  journal.replacements.beginDelete("a", "a", plan);
  journal.created.record({ makes: "a" } as CreatingChange);
  journal.recordRollback("a");
  assert.deepEqual(journal.created.claimLost(["a"]), []);
  assert.equal(journal.replacements.returnsWithSameId("a"), false);
  assert.equal(journal.replacements.planFor("a"), plan);
});

test("only one caller gets a lost create", () => {
  const { created } = new RunJournal();
  const change = { makes: "a" } as CreatingChange;
  created.record(change);
  assert.deepEqual(created.claimLost(["a", "foreign"]), [change]);
  assert.deepEqual(created.claimLost(["a"]), []);
});

test("a resource counts as being deleted only while its delete runs, even if that fails", async () => {
  const { removed } = new RunJournal();
  assert.equal(await removed.whileDeleting("a", async () => removed.isDeleting("a")), true);
  assert.equal(removed.isDeleting("a"), false);
  await assert.rejects(
    removed.whileDeleting("a", () => Promise.reject(new Error("does not stop"))),
    /does not stop/,
  );
  assert.equal(removed.isDeleting("a"), false);
});

test("a removal that is planned twice records each lost constraint once", () => {
  const { removed } = new RunJournal();
  const ban = { id: "ban", element: { name: "rsc_location", attributes: { id: "ban" }, children: [] } };
  removed.recordRemoval("a", { restorable: [ban], onEmptiedTags: ["on-tag"] });
  removed.recordRemoval("a", { restorable: [ban], onEmptiedTags: [] });
  assert.deepEqual(removed.lostConstraints(), [ban]);
  assert.deepEqual([removed.wasLostWithTag("on-tag"), removed.wasLostWithTag("ban")], [true, false]);
  assert.deepEqual(removed.withEarlierRemovals("b"), ["b", "a"]);
});

test("a delete sees that the delete of a dependent has failed, even if that was before it began", async () => {
  const { deleteOrder } = new RunJournal();
  deleteOrder.recordStartOrders([
    ["address", "failing"],
    ["address", "deleted"],
  ]);
  await assert.rejects(deleteOrder.track("failing", () => Promise.reject(new Error("does not stop"))));
  await deleteOrder.track("deleted", () => Promise.resolve());
  assert.deepEqual(await deleteOrder.waitForDependents("address"), ["failing"]);
});

test("only a delete call of Pulumi waits, and not for orders that form a cycle", async () => {
  const { deleteOrder } = new RunJournal();
  deleteOrder.recordStartOrders([
    ["a", "b"],
    ["b", "c"],
    ["c", "a"],
  ]);
  assert.equal(deleteOrder.mayHaveToWait("a"), false);
  const end = deferred();
  const calls = ["a", "b", "unordered"].map((id) => deleteOrder.track(id, () => end.promise));
  assert.deepEqual([deleteOrder.mayHaveToWait("a"), deleteOrder.mayHaveToWait("unordered")], [true, false]);
  assert.deepEqual(await deleteOrder.waitForDependents("a"), []);
  end.resolve();
  await Promise.all(calls);
  assert.equal(deleteOrder.mayHaveToWait("a"), false);
});

test("a group keeps the positions from its first delete until it is complete", () => {
  const { groups } = new RunJournal();
  const member = { resourceId: "a", group: "mail" };
  groups.recordPosition(cibWithGroup("a", "b", "c"), "a", "mail");
  groups.recordPosition(cibWithGroup("b", "c"), "b", "mail");
  groups.recordWaiting("a", "mail");
  assert.deepEqual(groups.formerGroup(member)?.members, ["a", "b", "c"]);
  assert.equal(groups.hasPosition({ resourceId: "a", group: "other" }), false);
  assert.equal(groups.hasPosition({ resourceId: "new", group: "mail" }), false);
  assert.deepEqual([groups.hasWaitingMembers("mail", ["a"]), groups.hasWaitingMembers("other", ["a"])], [true, false]);
  groups.recordComplete("mail", ["a", "b", "c"]);
  assert.equal(groups.hasPosition(member), false);
  assert.equal(groups.hasWaitingMembers("mail", ["a"]), false);
});

test("a hot standby keeps the members from its first delete until it is complete", () => {
  const { groups } = new RunJournal();
  const cibWithAddresses = (...ids: string[]) =>
    parseCib(
      cibWith(`${ids.map(address).join("")}<clone id="smtp-clone">${dummy("smtp")}</clone>`, {
        constraints: ids
          .map((id) => `<rsc_colocation id="with-${id}" rsc="${id}" with-rsc="smtp-clone" score="INFINITY"/>`)
          .join(""),
      }),
    );
  const member = { resourceId: "ip", group: "mail" };
  groups.recordPosition(cibWithAddresses("ip", "foreign"), "ip", "mail");
  groups.recordPosition(cibWithAddresses("foreign"), "smtp", "mail");
  assert.deepEqual(groups.formerHotStandby(member)?.members, ["ip", "smtp"]);
  assert.equal(groups.anyFormerHotStandby("smtp"), groups.formerHotStandby(member));
  assert.equal(groups.hasPosition(member), true);
  groups.recordComplete("mail", ["ip", "smtp"]);
  assert.equal(groups.hasPosition(member), false);
});

test("the create of a constraint that a delete has written keeps its released resources, and gets the status once", () => {
  const { startBlockers } = new RunJournal();
  const status = {} as ClusterStatus;
  startBlockers.recordMissing(["order"]);
  startBlockers.recordWrittenByDelete("order", status, ["web"]);
  assert.equal(startBlockers.blocksStart("order"), true);
  assert.equal(startBlockers.takeStatusBeforeDelete("order"), status);
  assert.equal(startBlockers.takeStatusBeforeDelete("order"), undefined);
  startBlockers.recordWritten("order", []);
  assert.equal(startBlockers.blocksStart("order"), false);
  assert.equal(startBlockers.wasWrittenByDelete("order"), true);
  assert.deepEqual(startBlockers.releasedBy("order"), ["web"]);
  assert.equal(startBlockers.takeStatusBeforeDelete("other"), undefined);
  assert.equal(startBlockers.wasWrittenByDelete("other"), false);
});

test("overlapping calls reapply an unchanged dependent once, and a later call does so again", async () => {
  const { updates } = new RunJournal();
  let calls = 0;
  updates.recordUnchanged("mail", { referencedIds: ["a"], reapply: async () => calls++ });
  const reapply = () => updates.unchangedDependent("mail")!.reapply();
  await Promise.all([reapply(), reapply()]);
  assert.equal(calls, 1);
  await reapply();
  assert.equal(calls, 2);
  const mayWait = () => ["mail", "other", undefined].map((group) => updates.mayWaitForUnchanged(group));
  assert.deepEqual(mayWait(), [true, false, true]);
  updates.recordChanged("mail");
  assert.deepEqual(mayWait(), [false, false, false]);
});

test("a transferred original value takes precedence, even if it says that the setting was not set", () => {
  const { originalValues } = new RunJournal();
  assert.equal(originalValues.transfer("claim", undefined), undefined);
  assert.equal(originalValues.resolve("claim", "ours"), undefined);
});

test("a late transfer reports a wrongly assumed original value once", () => {
  const { originalValues } = new RunJournal();
  assert.equal(originalValues.resolve("wrong", "ours"), "ours");
  assert.deepEqual(originalValues.transfer("wrong", "theirs"), { assumed: "ours" });
  assert.equal(originalValues.transfer("wrong", "theirs"), undefined);
  originalValues.resolve("right", "theirs");
  assert.equal(originalValues.transfer("right", "theirs"), undefined);
});

test("the unit that a check has read serves one create, unless the configuration has changed or time has passed", (t) => {
  const { checks } = new RunJournal();
  const cib = cibWithGroup("a");
  const changed = { ...cib, version: { ...cib.version, epoch: cib.version.epoch + 1 } };
  const units = { unit: "a", declared: "a", names: new Set(["a"]), pendingNodes: [], starters: new Map() };
  const clock = t.mock.method(performance, "now", () => 0);
  checks.recordUnit("a", cib, units);
  assert.equal(checks.takeUnit("b", cib), undefined);
  assert.equal(checks.takeUnit("a", cib), units);
  assert.equal(checks.takeUnit("a", cib), undefined);
  checks.recordUnit("a", cib, units);
  assert.equal(checks.takeUnit("a", changed), undefined);
  checks.recordUnit("a", cib, units);
  clock.mock.mockImplementation(() => 60_000);
  assert.equal(checks.takeUnit("a", cib), undefined);
});
