import assert from "node:assert/strict";
import test from "node:test";
import { stopResources } from "../../../provider/src/engine/changes/stop";
import { FakeCluster } from "../../pacemaker/transaction/fakeCluster";
import { sessionFor } from "../../support/deployment";

test("stopResources does not wait for a resource that a concurrent change releases to run again", async () => {
  const fake = new FakeCluster();
  for (const id of ["a", "b"]) fake.edit(`resource create ${id} ocf:heartbeat:Dummy`);
  const cluster = sessionFor(fake.connection, fake.open);
  // Simulate a concurrent change that removes the stop marks from b before b has stopped.
  fake.stopFails.add("b");
  const [node] = fake.nodes;
  node!.answer = (argv) => {
    if (fake.primitive("b")?.meta["pulumi-staged"] && argv[0]!.endsWith("crm_mon"))
      fake.edit("resource meta b target-role= pulumi-staged=");
    return undefined;
  };
  await stopResources(cluster, "both", () => ["a", "b"]);
  assert.equal(fake.runsOn("a"), undefined);
  assert.ok(fake.runsOn("b"));
});
