import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import test, { afterEach, beforeEach, mock } from "node:test";
import { floatingIp, primitive, resourceGroup } from "../support/provider";

/** What was written to the person during the test. */
let messages: string[];
beforeEach(() => {
  messages = [];
  mock.method(process.stderr, "write", (text: string) => {
    messages.push(...text.split("\n").filter(Boolean));
    return true;
  });
});
afterEach(() => mock.restoreAll());

/** A group and an address that stands alone, whose node has failed since; the next run has asked nobody yet. */
async function failedOver() {
  const { cluster, connection } = newCluster();
  for (const name of ["node-02", "node-03"]) cluster.standby.add(name);
  const common = { connection, monitorInterval: "30s" };
  const inputs = {
    web_ip: { ...common, resourceId: "web_ip", ip: "192.0.2.31", group: "web" },
    web: { connection, resourceId: "web", members: ["web_ip"] },
    lone: { ...common, resourceId: "lone", ip: "192.0.2.32" },
  };
  const member = (await floatingIp.create(inputs.web_ip)).outs;
  const web = (await resourceGroup.create(inputs.web)).outs;
  const lone = (await floatingIp.create(inputs.lone)).outs;
  assert.equal(web.activeNode, "node-01");
  assert.equal(lone.activeNode, "node-01");
  cluster.standby.clear();
  cluster.node("node-01").online = false;
  cluster.settle();
  const later = { ...connection, user: `${connection.user}-later` };
  for (const one of [...Object.values(inputs), member, web, lone]) one.connection = later;
  cluster.commits.length = 0;
  cluster.log.length = 0;
  messages = [];
  return { cluster, inputs, member, web, lone };
}

test("a run that does not query the cluster leaves the outputs unchanged", async () => {
  const { cluster, inputs, web, lone } = await failedOver();
  const diffs = [await resourceGroup.diff("web", web, inputs.web), await floatingIp.diff("lone", lone, inputs.lone)];
  assert.deepEqual(
    diffs.map(({ changes }) => changes),
    [false, false],
  );
  assert.deepEqual(cluster.log, []);
});

test("a failover does not change the answer of diff, so a saved plan stays valid", async () => {
  const { inputs, member, web } = await failedOver();
  const wanted = { ...inputs.web_ip, monitorInterval: "20s" };
  await floatingIp.diff("web_ip", member, wanted);
  await floatingIp.update("web_ip", member, wanted);
  const { changes } = await resourceGroup.diff("web", web, inputs.web);
  assert.equal(changes, false);
});

test("a failover gives one note, and none about an agent of the package", async () => {
  const { inputs, member, web, lone } = await failedOver();
  await floatingIp.update("web_ip", member, { ...inputs.web_ip, monitorInterval: "20s" });
  messages = [];
  const agent = {
    connection: inputs.web.connection,
    resourceId: "smtp_grace",
    agent: "ocf:pulumi-pacemaker:smtp_grace",
  };
  await primitive.diff("smtp_grace", { ...agent, activeNode: "node-01" }, agent);
  await resourceGroup.diff("web", web, inputs.web);
  await floatingIp.diff("lone", lone, inputs.lone);
  assert.deepEqual(messages, ['web: its output activeNode is out of date. "pulumi refresh" updates all outputs.']);
});

test("an update of the state alone stores the node that the run has seen, and does not touch the cluster", async () => {
  const { cluster, inputs, member, web } = await failedOver();
  await floatingIp.update("web_ip", member, { ...inputs.web_ip, monitorInterval: "20s" });
  const commits = cluster.commits.length;
  const { outs } = await resourceGroup.update("web", web, { ...inputs.web, rollback: true });
  assert.deepEqual(outs, { ...web, rollback: true, activeNode: "node-02" });
  assert.equal(cluster.commits.length, commits);
});

test("names the resources that were diffed before the offline node was noticed", async () => {
  const { inputs, member, lone } = await failedOver();
  await floatingIp.diff("lone", lone, inputs.lone);
  const wanted = { ...inputs.web_ip, monitorInterval: "20s" };
  await floatingIp.update("web_ip", member, wanted);
  assert.deepEqual(
    messages.filter((line) => line.startsWith("warning: cluster")),
    [
      'warning: cluster: offline: node-01. Continuing with the other nodes. The outputs of lone are out of date: run "pulumi up --refresh" to update them.',
    ],
  );
});
