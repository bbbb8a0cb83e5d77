/** Tests the order in which resources stop when they are deleted, because of an order constraint or a group. */
import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import { stopsSlowly } from "./slow";
import test from "node:test";
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { floatingIp, orderConstraint, resourceGroup, systemdResource } from "../support/provider";

captureStderr();

/** Creates an ungrouped address and service, then creates and deletes the given order constraints between them. */
async function made(...orders: [first: string, then: string][]) {
  const { cluster, connection } = newCluster();
  for (const { units } of cluster.nodes) units.set("demo", {});
  const common = { connection, monitorInterval: "30s" };
  const address = { ...common, resourceId: "ip", ip: "192.0.2.30" };
  const service = { ...common, resourceId: "s", unit: "demo" };
  const { outs: ip } = await floatingIp.create(address);
  const { outs: s } = await systemdResource.create(service);
  for (const [first, then] of orders) {
    const resourceId = `${first}-then-${then}`;
    const inputs = { connection, resourceId, first, then };
    const { outs } = await orderConstraint.create(inputs);
    // Pulumi deletes the constraint first, because it depends on both resources.
    await orderConstraint.delete(resourceId, outs);
  }
  assert.equal(cluster.constraints, "");
  const isToStop = (id: string): boolean =>
    cluster.commits.flat().some((command) => command.startsWith(`resource meta ${id} target-role=Stopped`));
  const deleteBoth = async () => {
    const deletions = [floatingIp.delete("ip", ip), systemdResource.delete("s", s)];
    const ended = await Promise.allSettled(deletions);
    return ended.map(({ status }) => status);
  };
  return { cluster, isToStop, deleteBoth };
}

test("an address is not stopped until the service that is ordered after it has stopped", async () => {
  const { cluster, isToStop, deleteBoth } = await made(["ip", "s"]);
  const end = stopsSlowly(cluster, "s");
  const deleted = deleteBoth();
  while (!isToStop("s")) await sleep(10);
  await sleep(500);
  assert.equal(isToStop("ip"), false);
  end();
  assert.deepEqual(await deleted, ["fulfilled", "fulfilled"]);
  assert.equal(isToStop("ip"), true);
  assert.deepEqual(cluster.resources, []);
});

test("an address keeps running if the service that is ordered after it fails to stop", async () => {
  const { cluster, deleteBoth } = await made(["ip", "s"]);
  cluster.stopFails.add("s");
  assert.deepEqual(await deleteBoth(), ["rejected", "rejected"]);
  assert.ok(cluster.runsOn("ip"));
});

test("an address keeps running if the delete of the service that is ordered after it is refused", async () => {
  const { cluster, deleteBoth } = await made(["ip", "s"]);
  cluster.edit("resource group add other s");
  // Wait for the cached CIB to expire.
  await sleep(400);
  assert.deepEqual(await deleteBoth(), ["rejected", "rejected"]);
  assert.ok(cluster.runsOn("ip"));
});

test("two resources whose order constraints form a cycle are both deleted", async () => {
  const { cluster, deleteBoth } = await made(["ip", "s"], ["s", "ip"]);
  assert.deepEqual(await deleteBoth(), ["fulfilled", "fulfilled"]);
  assert.deepEqual(cluster.resources, []);
});

test("a member is not removed until every later member of its group has stopped", async () => {
  const { cluster, connection } = newCluster();
  const a = { connection, resourceId: "a", ip: "192.0.2.30", monitorInterval: "30s", group: "web" };
  await Promise.all([floatingIp.create(a), floatingIp.create({ ...a, resourceId: "b", ip: "192.0.2.31" })]);
  await resourceGroup.create({ connection, resourceId: "web", members: ["a", "b"] });
  // b stops only after more reads of the status than the removal itself needs.
  const end = stopsSlowly(cluster, "b");
  let readsLeft = 5;
  let wasRemovedEarly = false;
  for (const node of cluster.nodes) {
    const answer = node.answer!;
    node.answer = (argv, options) => {
      if (readsLeft > 0 && argv[0]!.endsWith("crm_mon") && cluster.runsOn("b") === undefined) {
        wasRemovedEarly ||= cluster.primitive("a") === undefined;
        readsLeft -= 1;
        if (readsLeft === 0) end();
      }
      return answer(argv, options);
    };
  }
  await floatingIp.delete("a", a);
  assert.equal(wasRemovedEarly, false);
  assert.equal(cluster.primitive("a"), undefined);
});
