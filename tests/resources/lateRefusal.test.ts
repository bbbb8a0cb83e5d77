import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import test from "node:test";
import { createHandlers } from "../../provider/src/engine/handlers/handlers";
import { withEarlierChanges } from "../../provider/src/engine/handlers/preflight";
import { disruptionError } from "../../provider/src/engine/preview/disruption/violations";
import { resourceTypes } from "../../provider/src/registry";
import { startRun } from "../support/deployment";

test("a refusal names what the run has changed before it, and no step that was refused", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create taken ocf:heartbeat:Dummy");
  const handlers = createHandlers(startRun(), resourceTypes.get("floatingIp")!);
  const refused = { connection, resourceId: "taken", ip: "192.0.2.8" };
  await assert.rejects(handlers.create(refused), { message: /Nothing was changed\.$/ });

  const given = { connection, resourceId: "a", ip: "192.0.2.9" };
  const { outs } = await handlers.create(given);
  const updated = await handlers.update("a", outs, { ...given, ip: "192.0.2.10" });
  await handlers.delete("a", updated.outs);
  const message = /are not undone:\n +created: a\n +updated: a\n +deleted: a$/;
  await assert.rejects(handlers.create(refused), { kind: "conflict", message });
  assert.match((await handlers.check({}, refused)).failures[0]!.reason, message);
});

test("a late refusal by maxDisruption does not say that nothing was changed", () => {
  const effects = [{ resource: "b", what: "restarts" as const, from: ["node-01"], to: ["node-01"] }];
  const refusal = disruptionError([{ ids: ["b"], limit: "none", effects }]);
  const changes = Array.from({ length: 22 }, (_, index) => ({ id: `r${index}`, outcome: "updated" as const }));
  const { message } = withEarlierChanges(refusal, changes) as Error;
  assert.doesNotMatch(message, /Nothing was changed/);
  assert.match(message, /PACEMAKER_MAX_DISRUPTION=restart[^]*updated: r0, .*, r19, and 2 more$/);
});
