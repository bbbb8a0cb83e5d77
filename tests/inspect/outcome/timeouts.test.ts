import { test } from "node:test";
import assert from "node:assert/strict";
import { waitUntilStopped } from "../../../provider/src/engine/changes/stop";
import { startTimeoutSeconds, waitForStart } from "../../../provider/src/engine/waits/start";
import { observe } from "../../../provider/src/pacemaker/cib/cibReader";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { cibWith } from "../../pacemaker/model/fixtures";
import { FakeCluster } from "../../pacemaker/transaction/fakeCluster";
import { sessionFor } from "../../support/deployment";

test("the start timeout covers the sum of the resources' start timeouts", async () => {
  const fake = new FakeCluster();
  const ids = ["a", "b", "c", "d"];
  for (const id of ids) fake.edit(`resource create ${id} ocf:heartbeat:Dummy op start timeout=100s`);
  const { cib } = await observe(sessionFor(fake.connection, fake.open));
  assert.equal(startTimeoutSeconds({}, cib, ids.slice(1)), 300);
  assert.equal(startTimeoutSeconds({}, cib, ids), 400);
});

test("the start timeout includes the stop timeout of a dependent resource that has to stop first", () => {
  const dummy = (id: string, operations = "") =>
    `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy">${operations}</primitive>`;
  const slow = `<operations><op id="db-stop" name="stop" interval="0s" timeout="20min"/></operations>`;
  const constraints = `<rsc_order id="o" first="fs" then="db"/>`;
  const cib = parseCib(cibWith(dummy("fs") + dummy("db", slow), { constraints }));
  assert.equal(startTimeoutSeconds({}, cib, ["fs"]), 300 + 1100);
  // The factor scales our own part of the limit, and not the timeout that the user has given.
  assert.equal(startTimeoutSeconds({ timeoutFactor: 10 }, cib, ["fs"]), 3000 + 1100);
});

test("the waits for start and stop last longer for a resource with long operation timeouts", async () => {
  const fake = new FakeCluster();
  fake.edit("resource create a ocf:heartbeat:Dummy op start timeout=10min stop timeout=5min");
  const cluster = sessionFor(fake.connection, fake.open);
  fake.idle = false;

  for (const { name } of fake.nodes) fake.standby.add(name);
  fake.settle();
  setTimeout(() => {
    fake.standby.clear();
    fake.settle();
  }, 500_000);
  assert.ok(await waitForStart(cluster, "a", ["a"]));

  const { cib } = await observe(cluster);
  setTimeout(() => fake.edit("resource meta a target-role=Stopped"), 280_000);
  await waitUntilStopped(cluster, cib, ["a"]);
  assert.equal(fake.runsOn("a"), undefined);
});
