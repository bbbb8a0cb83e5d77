/** Deleting a group or a clone does not stop a resource in it that the run might not delete. */
import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { clone, floatingIp, resourceGroup, systemdResource } from "../support/provider";
import type { Engine } from "../../provider/src/engine/pulumi/engine";
import { sessionFor } from "../support/deployment";

type Properties = Record<string, unknown>;

const stderr = captureStderr();

/** Makes this a provider process whose CLI cannot be found, so that any resource may be left out of the run. */
function hideCommandLine(): void {
  const engine: Engine = { cliArguments: () => undefined, isUpdating: () => false, urnOf: () => undefined };
  // All sessions of the current run share one PulumiHost.
  Object.assign(sessionFor({ hosts: ["node-01"] }).pulumi, { engine });
}

/** The same properties with another SSH user, so that the handlers get a new session, as in a later run. */
function later(properties: Properties, run = "later"): Properties {
  const connection = properties.connection as { user: string };
  return { ...properties, connection: { ...connection, user: `${connection.user}-${run}` } };
}

const keeping = (kept: Properties) => ({ __kept: { retained: [], protected: [], ...kept } });

/** The group web of the addresses a and b. */
async function createGroup(more: Properties = {}) {
  const { cluster, connection } = newCluster();
  const address = async (resourceId: string, last: number) => {
    const inputs = { connection, resourceId, ip: `192.0.2.${last}`, monitorInterval: "30s", group: "web" };
    return { inputs: later(inputs), outs: later((await floatingIp.create(inputs)).outs) };
  };
  const [a, b] = [await address("a", 31), await address("b", 32)];
  const inputs = { connection, resourceId: "web", members: ["a", "b"], ...more };
  const { outs } = await resourceGroup.create(inputs);
  cluster.commits.length = 0;
  const running = () => ["a", "b"].filter((id) => cluster.runsOn(id));
  return { cluster, a, b, web: { inputs: later(inputs), outs: later(outs) }, running };
}

describe("a deleted group", () => {
  test("stops its members in a run that is known to delete them", async () => {
    const { cluster, web, running } = await createGroup(keeping({ protected: ["a"] }));
    await resourceGroup.delete("web", web.outs);
    assert.deepEqual(running(), []);
    assert.equal(cluster.group("web"), undefined);
  });

  test("stops no member if the run may exclude its members, and can be adopted again", async () => {
    const { cluster, web, running } = await createGroup();
    hideCommandLine();
    await resourceGroup.delete("web", web.outs);
    assert.deepEqual(running(), ["a", "b"]);
    assert.deepEqual(cluster.commits, [["resource meta web pulumi-deleted=web,a,b"]]);
    assert.match(stderr.text, /web: stays in the cluster, because removing it would stop a, b/);
    await resourceGroup.create(web.inputs);
    assert.deepEqual(cluster.group("web")?.meta, {});
  });

  test("is adopted again after it has lost a member", async () => {
    const { b, web, running } = await createGroup();
    hideCommandLine();
    await resourceGroup.delete("web", web.outs);
    await floatingIp.delete("b", b.outs);
    await floatingIp.create(later(b.inputs));
    await resourceGroup.create(later(web.inputs));
    assert.deepEqual(running(), ["a", "b"]);
  });

  test("is removed with its last member, and no member starts in between", async () => {
    const { cluster, a, b, web, running } = await createGroup();
    hideCommandLine();
    await resourceGroup.delete("web", web.outs);
    await floatingIp.delete("a", a.outs);
    assert.deepEqual(running(), []);
    assert.match(stderr.text, /a: b depended on it and had to stop/);
    await floatingIp.delete("b", b.outs);
    assert.deepEqual(cluster.resources, []);
  });

  test("is removed when its members are deleted at the same time", async () => {
    const { cluster, a, b, web } = await createGroup();
    hideCommandLine();
    await resourceGroup.delete("web", web.outs);
    await Promise.all([floatingIp.delete("a", a.outs), floatingIp.delete("b", b.outs)]);
    assert.deepEqual(cluster.resources, []);
    assert.doesNotMatch(stderr.text, /had to stop/);
  });

  test("leaves a protected member running when the one before it is deleted", async () => {
    const { a, web, running } = await createGroup(keeping({ protected: ["b"] }));
    hideCommandLine();
    await resourceGroup.delete("web", web.outs);
    await floatingIp.delete("a", a.outs);
    assert.deepEqual(running(), ["b"]);
  });

  test("leaves a retained member running in a full destroy", async () => {
    const { b, web, running } = await createGroup(keeping({ retained: ["a"] }));
    await resourceGroup.delete("web", web.outs);
    await floatingIp.delete("b", b.outs);
    assert.deepEqual(running(), ["a"]);
  });

  test("does not stop members that stay in the program, and lets one leave the group later", async () => {
    const { cluster, a, b, web, running } = await createGroup();
    for (const { inputs } of [a, b]) await floatingIp.check(inputs, inputs);
    await resourceGroup.delete("web", web.outs);
    assert.deepEqual(running(), ["a", "b"]);
    const alone = { ...b.inputs };
    delete alone.group;
    await floatingIp.update("b", b.outs, alone);
    assert.deepEqual(running(), ["a", "b"]);
    assert.equal(cluster.groupOf("b"), undefined);
    assert.deepEqual(cluster.primitive("b")?.meta, {});
  });
});

test("the address of a deleted hot standby group keeps running until its service is deleted, and then stays stopped", async () => {
  const { cluster, connection } = newCluster();
  for (const { units } of cluster.nodes) units.set("nginx", {});
  const common = { connection, monitorInterval: "30s", group: "web" };
  const ip = await floatingIp.create({ ...common, resourceId: "ip", ip: "192.0.2.31" });
  const service = await systemdResource.create({ ...common, resourceId: "s", unit: "nginx", standby: "hot" });
  const group = await resourceGroup.create({ connection, resourceId: "web", members: ["ip", "s"], standby: "hot" });
  hideCommandLine();
  await resourceGroup.delete("web", later(group.outs));
  assert.ok(cluster.runsOn("ip"));
  await systemdResource.delete("s", later(service.outs));
  assert.equal(cluster.runsOn("ip"), undefined);
  await floatingIp.delete("ip", later(ip.outs));
  assert.deepEqual(cluster.resources, []);
});

for (const [why, more, prepare] of [
  ["may be left out of the run", {}, hideCommandLine],
  ["is retained", keeping({ retained: ["db"] }), () => undefined],
] as const)
  test(`a deleted clone stays while its resource ${why}, and is removed with it`, async () => {
    const { cluster, connection } = newCluster();
    const db = await floatingIp.create({ connection, resourceId: "db", ip: "192.0.2.31", monitorInterval: "30s" });
    const { outs } = await clone.create({ connection, resourceId: "db-clone", resource: "db", ...more });
    prepare();
    await clone.delete("db-clone", later(outs));
    assert.ok(cluster.runsOn("db"));
    assert.ok(cluster.primitive("db")?.clone);
    await floatingIp.delete("db", later(db.outs, "last"));
    assert.deepEqual(cluster.resources, []);
  });

test("a new member whose group may be left out of the run gets a warning and is marked incomplete", async () => {
  const { connection } = newCluster();
  hideCommandLine();
  const inputs = { connection, resourceId: "a", ip: "192.0.2.31", monitorInterval: "30s", group: "web" };
  const { outs } = await floatingIp.create(inputs);
  assert.match(stderr.text, /a: stays stopped until its group web starts it/);
  assert.equal(outs.incomplete, true);
});

describe("the record of retained members", () => {
  const retained = keeping({ retained: ["a"] });

  test("is stored by an update that does not touch the cluster", async () => {
    const { cluster, web } = await createGroup(keeping({}));
    const { inputs } = await resourceGroup.check(web.inputs, { ...web.inputs, ...retained });
    assert.equal((await resourceGroup.diff("web", web.outs, inputs)).changes, true);
    const { outs } = await resourceGroup.update("web", web.outs, inputs);
    assert.deepEqual(outs.__kept, retained.__kept);
    assert.deepEqual(cluster.commits, []);
    assert.equal((await resourceGroup.diff("web", outs, inputs)).changes, false);
  });

  test("causes a warning and no diff if the state is from a release without it", async () => {
    const { web } = await createGroup();
    const { inputs } = await resourceGroup.check(web.inputs, { ...web.inputs, ...retained });
    assert.equal((await resourceGroup.diff("web", web.outs, inputs)).changes, false);
    assert.match(stderr.text, /web: its state does not record retainOnDelete on a/);
  });
});
