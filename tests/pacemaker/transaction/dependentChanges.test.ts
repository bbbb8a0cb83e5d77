/** A change that depends on an object joins the transaction that creates that object. */
import test from "node:test";
import assert from "node:assert/strict";
import type { Plan } from "../../../provider/src/pacemaker/transaction/plan";
import { transact, transactBlocked } from "../../../provider/src/pacemaker/transaction/transact";
import { PacemakerError } from "../../../provider/src/common/errors";
import { asResourceDeletion } from "../../../provider/src/pacemaker/pcs/commands";
import { FakeCluster } from "./fakeCluster";
import { sessionFor } from "../../support/deployment";

const handle = (fake: FakeCluster) => sessionFor(fake.connection, fake.open);

const agent = "ocf:heartbeat:Dummy";

/** Returns a plan that creates the resource if it is missing, and records in `seenIds` the ids that its batch creates. */
const creating =
  (id: string, seenIds: string[][] = []): Plan =>
  ({ cib }, coming) => {
    seenIds.push([...coming].sort());
    return cib.primitives.has(id) ? [] : [["resource", "create", id, agent]];
  };

/**
 * Submits a change that depends on the resource `id`. Its plan throws if `id` is neither in the CIB nor created in the
 * same batch.
 */
function dependentChange(fake: FakeCluster, id: string, makes = `on-${id}`) {
  return transactBlocked(
    handle(fake),
    makes,
    ({ cib }, coming) => {
      if (!cib.primitives.has(id) && !coming.has(id)) throw new PacemakerError("conflict", `${makes} names ${id}`);
      return [["resource", "meta", id, "named=1"]];
    },
    { makes, needs: (cib) => [id].filter((one) => !cib.primitives.has(one)) },
  );
}

const make = (fake: FakeCluster, id: string, seenIds: string[][] = []) =>
  transact(handle(fake), id, creating(id, seenIds), { makes: id });

test("a blocked change follows its dependency in the same transaction, and the plans see the ids that the batch creates", async () => {
  const fake = new FakeCluster();
  const seenIds: string[][] = [];
  const { applied: made } = dependentChange(fake, "b");
  await Promise.all([make(fake, "b", seenIds), made]);
  assert.deepEqual(fake.commits, [[`resource create b ${agent}`, "resource meta b named=1"]]);
  assert.deepEqual(seenIds, [["b", "on-b"]]);
});

test("a transitively blocked change joins the transaction, and a change with another dependency stays blocked", async () => {
  const fake = new FakeCluster();
  const other = dependentChange(fake, "z");
  const on = transactBlocked(handle(fake), "later", () => [["resource", "meta", "b", "later=1"]], {
    needs: ({ ids }) => ["on-b"].filter((id) => !ids.has(id)),
  });
  const first = dependentChange(fake, "b");
  await Promise.all([make(fake, "b"), first.applied, on.applied]);
  assert.deepEqual(fake.commits, [
    [`resource create b ${agent}`, "resource meta b named=1", "resource meta b later=1"],
  ]);
  other.giveUp(new Error("z never came"));
  await assert.rejects(other.applied, { message: "z never came" });
});

test("a change with two dependencies stays blocked until a transaction creates the second", async () => {
  const fake = new FakeCluster();
  const { applied } = transactBlocked(handle(fake), "both", () => [["resource", "group", "add", "both", "a", "b"]], {
    needs: (cib) => ["a", "b"].filter((id) => !cib.primitives.has(id)),
  });
  await make(fake, "a");
  await Promise.all([make(fake, "b"), applied]);
  assert.deepEqual(fake.commits, [
    [`resource create a ${agent}`],
    [`resource create b ${agent}`, "resource group add both a b"],
  ]);
});

test("if pcs rejects a dependency, unrelated changes are committed, and the blocked change joins the next attempt", async () => {
  const fake = new FakeCluster();
  fake.refuses = { words: "create b", code: 1, text: "Error: not b" };
  const { applied: made } = dependentChange(fake, "b");
  const [refused] = await Promise.allSettled([make(fake, "b"), make(fake, "c")]);
  assert.equal(refused.status, "rejected");
  assert.deepEqual(fake.commits, [[`resource create c ${agent}`]]);
  fake.refuses = undefined;
  await Promise.all([make(fake, "b"), made]);
  assert.deepEqual(fake.commits.slice(1), [[`resource create b ${agent}`, "resource meta b named=1"]]);
});

test("if the plan of a dependency throws, other plans see neither it nor the blocked change in the batch", async () => {
  const fake = new FakeCluster();
  const seenIds: string[][] = [];
  const waiting = dependentChange(fake, "b");
  const refused = transact(
    handle(fake),
    "b",
    () => {
      throw new Error("b is taken");
    },
    { makes: "b" },
  );
  await Promise.allSettled([refused, make(fake, "c", seenIds)]);
  assert.deepEqual(seenIds.at(-1), ["c"]);
  assert.deepEqual(fake.commits, [[`resource create c ${agent}`]]);
  waiting.begin();
  await assert.rejects(waiting.applied, { message: "on-b names b" });
});

test("a blocked change whose dependency exists is committed in its own transaction by begin()", async () => {
  const fake = new FakeCluster();
  await make(fake, "b");
  const { applied: made, begin } = dependentChange(fake, "b");
  begin();
  await made;
  assert.deepEqual(fake.commits.slice(1), [["resource meta b named=1"]]);
  // A second begin() neither repeats the change nor throws.
  begin();
  assert.equal(fake.commits.length, 2);
});

test("if every node loses its connection, a blocked change is rejected together with its dependency", async () => {
  const fake = new FakeCluster();
  const { applied: made } = dependentChange(fake, "b");
  for (const node of fake.nodes)
    node.answer = (argv) => {
      if (argv[0] !== "/bin/sh") return undefined;
      throw new PacemakerError("connect", `${node.name} is gone`, node.address);
    };
  const results = await Promise.allSettled([make(fake, "b"), made]);
  assert.deepEqual(
    results.map(({ status }) => status),
    ["rejected", "rejected"],
  );
  assert.deepEqual(fake.commits, []);
});

test("deletions follow all other commands of a transaction, which may still refer to the deleted resources", async () => {
  const fake = new FakeCluster();
  await Promise.all([make(fake, "a"), make(fake, "b")]);
  const session = handle(fake);
  const deletion = (id: string) => asResourceDeletion([["resource", "delete", id]]);
  await Promise.all([
    transact(session, "delete b", () => deletion("b")),
    transact(session, "delete a", () => [["resource", "meta", "b", "held=1"], ...deletion("a")]),
  ]);
  assert.deepEqual(fake.commits.at(-1), ["resource meta b held=1", "resource delete b", "resource delete a"]);
});
