/** What waits for what it needs looks for it, unless it is part of a transaction that has looked. */
import test from "node:test";
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { transact } from "../../provider/src/pacemaker/transaction/transact";
import { PacemakerError } from "../../provider/src/common/errors";
import { transactWithDependencies, waitForDependencies } from "../../provider/src/engine/changes/dependencies";
import { FakeCluster } from "../pacemaker/transaction/fakeCluster";
import { sessionFor } from "../support/deployment";

const handle = (fake: FakeCluster) => sessionFor(fake.connection, fake.open);

const make = (fake: FakeCluster, id: string) =>
  transact(
    handle(fake),
    id,
    ({ cib }) => (cib.primitives.has(id) ? [] : [["resource", "create", id, "ocf:heartbeat:Dummy"]]),
    { makes: id },
  );

const name = (fake: FakeCluster, id: string) =>
  transactWithDependencies(handle(fake), `on-${id}`, () => [["resource", "meta", id, "named=1"]], {
    makes: `on-${id}`,
    needs: (cib) => [id].filter((one) => !cib.primitives.has(one)),
    tooLate: (missing) => new PacemakerError("conflict", missing),
  });

const looks = ({ log }: FakeCluster): number => log.filter((line) => line.includes("cibadmin --query")).length;

/** Staging takes so long that who looks for what is missing would look several times. */
function slow(): FakeCluster {
  const fake = new FakeCluster();
  for (const node of fake.nodes)
    node.answer = async (argv, options) => {
      if (argv[0] !== "/bin/sh") return undefined;
      await sleep(1500);
      return fake.run(node, argv, options);
    };
  return fake;
}

test("a dependency in the same transaction is not polled for", async () => {
  const [alone, together] = [slow(), slow()];
  await Promise.all([make(alone, "b"), make(alone, "c")]);
  await Promise.all([make(together, "b"), name(together, "b")]);
  assert.equal(together.commits.length, 1);
  assert.equal(looks(together), looks(alone));
});

test("a dependency that another process creates is found", async () => {
  const fake = new FakeCluster();
  const made = name(fake, "b");
  await sleep(300);
  const other = sessionFor({ ...fake.connection, user: "other" }, fake.open);
  await transact(other, "b", () => [["resource", "create", "b", "ocf:heartbeat:Dummy"]]);
  await made;
  assert.deepEqual(fake.commits.slice(1), [["resource meta b named=1"]]);
});

test("on a shadow cluster, a dependency from another process is not waited for", async () => {
  const fake = new FakeCluster();
  const shadow = handle(fake).fork(fake.open, { isMuted: true });
  let reads = 0;
  await assert.rejects(
    waitForDependencies(
      shadow,
      () => {
        reads += 1;
        return ["b"];
      },
      (missing) => new PacemakerError("conflict", `${missing} is missing`),
    ),
    /b is missing/,
  );
  assert.equal(reads, 1);
});
