import assert from "node:assert/strict";
import test from "node:test";
import { stopResources } from "../../provider/src/operations/stop";
import { FakeCluster } from "../transaction/fakeCluster";
import { sessionFor } from "../support/deployment";

test("what another change takes elsewhere and starts there is not waited for", async () => {
  const fake = new FakeCluster();
  for (const id of ["a", "b"])
    fake.edit(`resource create ${id} ocf:heartbeat:Dummy`);
  const cluster = sessionFor(fake.connection, fake.open);
  // As soon as it is to stop, it is to run again.
  fake.stopFails.add("b");
  const [node] = fake.nodes;
  node!.answer = (argv) => {
    if (
      fake.primitive("b")?.meta["pulumi-staged"] &&
      argv[0]!.endsWith("crm_mon")
    )
      fake.edit("resource meta b target-role= pulumi-staged=");
    return undefined;
  };
  await stopResources(cluster, "both", () => ["a", "b"]);
  assert.equal(fake.runsOn("a"), undefined);
  assert.ok(fake.runsOn("b"));
});
