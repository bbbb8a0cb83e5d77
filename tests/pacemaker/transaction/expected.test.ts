/** Tests the batch window: a transaction waits for the changes of resources that Pulumi has already checked. */
import test from "node:test";
import assert from "node:assert/strict";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import {
  recordChangeStart,
  expectChange,
  reserveBatchSlot,
} from "../../../provider/src/pacemaker/transaction/batchWindow";
import { trackMemberCheck } from "../../../provider/src/pacemaker/transaction/changes";
import type { BatchSlot } from "../../../provider/src/pacemaker/transaction/plan";
import { warmUpPcsRunner } from "../../../provider/src/pacemaker/transaction/stageOnNode";
import { transact } from "../../../provider/src/pacemaker/transaction/transact";
import { deferred } from "../../../provider/src/common/promises";
import { FakeCluster } from "./fakeCluster";
import { sessionFor } from "../../support/deployment";
import { shiftClock } from "../../support/clock";

const handle = (fake: FakeCluster) => sessionFor(fake.connection, fake.open);

const make = (fake: FakeCluster, id: string) =>
  transact(handle(fake), id, ({ cib }) =>
    cib.primitives.has(id) ? [] : [["resource", "create", id, "ocf:heartbeat:Dummy"]],
  );

test("expected changes that start in quick succession share one transaction", async () => {
  const fake = new FakeCluster();
  const ids = Array.from({ length: 12 }, (_, index) => `r${index}`);
  expectChange(handle(fake), ids[0]!);
  const made: Promise<unknown>[] = [];
  // Pulumi checks the next resource while the previous change starts.
  for (const [index, id] of ids.entries()) {
    recordChangeStart(handle(fake), id);
    const next = ids[index + 1];
    if (next !== undefined) expectChange(handle(fake), next);
    made.push(make(fake, id));
    await sleep(40);
  }
  await Promise.all(made);
  assert.equal(fake.commits.length, 1);
  assert.equal(fake.commits[0]!.length, ids.length);
});

test("after many consecutive changes, the transaction waits through short gaps for more", async () => {
  const fake = new FakeCluster();
  const made: Promise<unknown>[] = [];
  for (let index = 0; index < 10; index += 1) {
    expectChange(handle(fake), `r${index}`);
    await sleep(1);
    recordChangeStart(handle(fake), `r${index}`);
    // The first six changes start without a gap.
    if (index > 5) await sleep(120);
    made.push(make(fake, `r${index}`));
  }
  await Promise.all(made);
  assert.equal(fake.commits.length, 1);
});

test("a queued change is committed even if an expected change never starts", async () => {
  const fake = new FakeCluster();
  // Simulates Pulumi at its --parallel limit: it keeps checking the next resource, but starts no change.
  const ask = (): void => expectChange(handle(fake), "next");
  ask();
  const asking = setInterval(ask, 10);
  try {
    await Promise.all([make(fake, "one"), sleep(10_000).then(() => make(fake, "later"))]);
  } finally {
    clearInterval(asking);
    // Later tests use a cluster with the same nodes, and would otherwise wait for this change.
    recordChangeStart(handle(fake), "next");
  }
  assert.deepEqual(fake.commits, [
    ["resource create one ocf:heartbeat:Dummy"],
    ["resource create later ocf:heartbeat:Dummy"],
  ]);
});

/** Marks `count` changes as expected, as if Pulumi had checked all their resources at once, and returns the ids. */
function expectAll(fake: FakeCluster, count: number): string[] {
  const ids = Array.from({ length: count }, (_, index) => `r${index}`);
  for (const id of ids) expectChange(handle(fake), id);
  return ids;
}

const begin = (fake: FakeCluster, id: string) => {
  recordChangeStart(handle(fake), id);
  return make(fake, id);
};

test("a transaction waits for changes that were checked long ago, as long as changes keep starting", async () => {
  const fake = new FakeCluster();
  const made: Promise<unknown>[] = [];
  for (const id of expectAll(fake, 20)) {
    made.push(begin(fake, id));
    await sleep(100);
  }
  await Promise.all(made);
  assert.equal(fake.commits.length, 1);
});

test("a blocked event loop does not end the wait for the last expected change", async () => {
  const fake = new FakeCluster();
  const [first, ...others] = expectAll(fake, 10);
  const made = [begin(fake, first!)];
  for (const id of others) {
    await sleep(5);
    made.push(begin(fake, id));
  }
  expectChange(handle(fake), "last");
  await sleep(10);
  shiftClock(800);
  setTimeout(() => made.push(begin(fake, "last")), 100);
  await sleep(200);
  await Promise.all(made);
  assert.equal(fake.commits.length, 1);
});

test("a blocked event loop does not split consecutive changes into two transactions", async () => {
  const fake = new FakeCluster();
  const made: Promise<unknown>[] = [];
  for (const [index, id] of expectAll(fake, 12).entries()) {
    made.push(begin(fake, id));
    await sleep(100);
    if (index === 3) shiftClock(800);
  }
  await Promise.all(made);
  assert.equal(fake.commits.length, 1);
});

test("after a batch has stalled at the --parallel limit, the next batch of that size does not wait for more changes", async () => {
  const fake = new FakeCluster();
  const ids = expectAll(fake, 20);
  await Promise.all(ids.slice(0, 8).map((id) => begin(fake, id)));
  const next = ids.slice(8, 16).map((id) => begin(fake, id));
  await sleep(200);
  const late = begin(fake, ids[16]!);
  await Promise.all([...next, late]);
  assert.deepEqual(
    fake.commits.map((commands) => commands.length),
    [8, 8, 1],
  );
});

test("a member waits for the running check of another member of its group, and both share one transaction", async () => {
  const fake = new FakeCluster();
  const session = handle(fake);
  const create = (id: string, announcement?: BatchSlot) =>
    transact(session, id, () => [["resource", "create", id, "ocf:heartbeat:Dummy"]], { group: "mail", announcement });
  const check = deferred();
  trackMemberCheck(session, { resourceId: "service", group: "mail" }, check.promise);
  const address = create("address");
  await warmUpPcsRunner(session);
  await setImmediate();
  assert.equal(fake.commits.length, 0);

  expectChange(session, "service");
  check.resolve();
  await setImmediate();
  recordChangeStart(session, "service");
  await Promise.all([address, create("service", reserveBatchSlot(session))]);
  assert.deepEqual(
    fake.commits.map((commands) => commands.length),
    [2],
  );
});

test("a check that never ends does not keep another member of its group from being created", async () => {
  const fake = new FakeCluster();
  trackMemberCheck(handle(fake), { resourceId: "service", group: "mail" }, deferred().promise);
  await transact(handle(fake), "address", () => [["resource", "create", "address", "ocf:heartbeat:Dummy"]], {
    group: "mail",
  });
  assert.deepEqual(fake.commits, [["resource create address ocf:heartbeat:Dummy"]]);
});
