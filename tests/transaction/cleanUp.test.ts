import assert from "node:assert/strict";
import { test } from "node:test";
import { cleanUpResource, reprobeResource } from "../../provider/src/cluster/cleanUp";
import { sessionFor } from "../support/deployment";
import { FakeCluster } from "./fakeCluster";

test("a cloned primitive is probed again as one instance, and is cleaned up as the whole clone", async () => {
  const fake = new FakeCluster();
  fake.edit("resource create c ocf:heartbeat:Dummy", "resource clone c");
  const session = sessionFor(fake.connection, fake.open);
  await reprobeResource(session, "c", "node-02");
  await cleanUpResource(session, "c");
  assert.deepEqual(
    fake.log.flatMap((line) => /crm_resource (.*)/.exec(line)?.[1] ?? []),
    ["--refresh --resource c --node node-02 --force", "--cleanup --resource c"],
  );
});
