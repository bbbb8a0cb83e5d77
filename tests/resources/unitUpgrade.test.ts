/** An upgrade turns the wrapper `postfix` into the real unit, on one node after the other. */
import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import test from "node:test";
import assert from "node:assert/strict";
import { startRun } from "../support/deployment";
import { systemdResource } from "../support/provider";

const stderr = captureStderr();

async function upgraded(count: number, unit = {}) {
  const { cluster, connection } = newCluster();
  for (const { units } of cluster.nodes) {
    units.set("postfix", { Type: "oneshot", RemainAfterExit: "yes", Wants: "postfix@-.service" });
    units.set("postfix@-", {});
  }
  const inputs = { connection, resourceId: "mail", unit: "postfix", followWrapper: true, monitorInterval: "30s" };
  const { outs } = await systemdResource.create(inputs);
  for (const { units } of cluster.nodes.slice(-count)) units.set("postfix", { Type: "forking", ...unit });
  startRun();
  return { cluster, inputs, outs };
}

test("a mixed cluster keeps the instance, and can be updated", async () => {
  const { cluster, inputs, outs } = await upgraded(2);
  assert.equal((await systemdResource.read("mail", outs)).props!.drift, undefined);
  await systemdResource.update("mail", outs, { ...inputs, monitorInterval: "20s" });
  assert.equal(cluster.primitive("mail")?.agent, "systemd:postfix@-");
});

test("the new unit is disabled on a node that has enabled it", async () => {
  const { cluster, inputs, outs } = await upgraded(1, { UnitFileState: "enabled", WantedBy: "multi-user.target" });
  const { props } = await systemdResource.read("mail", outs);
  assert.deepEqual(props!.drift, { "node-03": { "postfix.service": "is enabled" } });
  await systemdResource.update("mail", props!, inputs);
  assert.equal(cluster.nodes[2]!.units.get("postfix")!.UnitFileState, "disabled");
});

test("the instance stays while a node cannot be asked", async () => {
  const { cluster, inputs, outs } = await upgraded(3);
  cluster.nodes[2]!.online = false;
  assert.equal((await systemdResource.read("mail", outs)).props!.drift, undefined);
  await systemdResource.update("mail", outs, { ...inputs, monitorInterval: "20s" });
  assert.equal(cluster.primitive("mail")?.agent, "systemd:postfix@-");
});

test("after the last node, a refresh announces the new unit, and the update changes to it", async () => {
  const { cluster, inputs, outs } = await upgraded(3, { Conflicts: "postfix@-.service" });
  cluster.nodes[0]!.units.set("postfix@-", { ActiveState: "active" });
  const commits = cluster.commits.length;
  const { props } = await systemdResource.read("mail", outs);
  assert.match(stderr.text, /"pulumi up" restarts the service as postfix\./);
  assert.equal((await systemdResource.diff("mail", props!, inputs)).changes, true);
  const updated = await systemdResource.update("mail", props!, inputs);
  assert.equal(cluster.primitive("mail")?.agent, "systemd:postfix");
  assert.equal(cluster.commits.length, commits + 1);
  assert.doesNotMatch(stderr.text, /conflicts with it/);
  startRun();
  assert.equal((await systemdResource.read("mail", updated.outs)).props!.drift, undefined);
});
