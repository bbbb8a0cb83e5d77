import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import { test } from "node:test";
import { PacemakerError } from "../../provider/src/common/errors";
import { createHandlers } from "../../provider/src/engine/handlers/handlers";
import { resourceTypes } from "../../provider/src/registry";
import { currentRun } from "../support/deployment";

test("creating SynchronizedFiles does not require Pacemaker to run on any node", async () => {
  const { cluster, connection } = newCluster();
  for (const node of cluster.nodes) node.openFails = new PacemakerError("connect", "Pacemaker runs nowhere");
  const files = createHandlers(currentRun(), {
    ...resourceTypes.get("synchronizedFiles")!,
    apply: () => Promise.resolve({ existed: true, outputs: {} }),
  } as never);
  const inputs = { connection, resourceId: "f", files: {} };
  const { outs } = await files.create(inputs);
  assert.equal(outs!.resourceId, "f");
});
