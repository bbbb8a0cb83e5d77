/**
 * While Pacemaker does not manage a resource, a change is either refused before it is written to the CIB, or is written
 * and takes effect later.
 */
import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { floatingIp, resourceGroup, systemdResource } from "../support/provider";
import { sessionFor } from "../support/deployment";

const stderr = captureStderr();

const inMaintenanceMode = `the cluster is in maintenance mode, so Pacemaker neither starts nor stops it. The change is in the CIB, and takes effect after you run "pcs property set maintenance-mode=false".`;

/** A cluster that runs the address `vip` on node-01. */
async function running(more: object = {}) {
  const { cluster, connection } = newCluster();
  for (const { units } of cluster.nodes) units.set("nginx", {});
  const common = { connection, monitorInterval: "30s" };
  const inputs = { ...common, resourceId: "vip", ip: "192.0.2.31", ...more };
  const { outs } = await floatingIp.create(inputs);
  sessionFor(connection).cibCache.invalidate();
  stderr.text = "";
  const update = (changes: object) => floatingIp.update("vip", outs!, { ...inputs, ...changes });
  return { cluster, common, update };
}

type Fake = Awaited<ReturnType<typeof running>>["cluster"];

for (const [why, wayOut, hold] of [
  [
    "the cluster is in maintenance mode",
    "pcs property set maintenance-mode=false",
    (cluster: Fake) => (cluster.maintenance = true),
  ],
  ["node-01 is in maintenance", "pcs node unmaintenance node-01", (cluster: Fake) => cluster.maintained.add("node-01")],
  ["vip is unmanaged", "pcs resource manage vip", (cluster: Fake) => cluster.unmanaged.add("vip")],
] as const)
  describe(`while ${why}`, () => {
    test("a change of the address or netmask is refused, and the CIB is unchanged", async () => {
      const { cluster, update } = await running({ cidrNetmask: 24 });
      hold(cluster);
      const commits = cluster.commits.length;
      for (const changes of [{ ip: "192.0.2.32" }, { cidrNetmask: 25 }])
        await assert.rejects(update(changes), {
          message:
            `[conflict] vip: its address cannot be changed, because ${why}: the old address would stay on node-01. ` +
            `Nothing was changed. Run "${wayOut}" to let Pacemaker manage it, then run this again.`,
        });
      assert.equal(cluster.commits.length, commits);
    });

    test("a change of an agent option is written, with a warning that it takes effect later", async () => {
      const { cluster, update } = await running();
      hold(cluster);
      const { outs } = await update({ options: { arp_count: 3 } });
      assert.equal(cluster.primitive("vip")?.options.arp_count, "3");
      assert.equal(outs!.activeNode, "node-01");
      assert.ok(
        stderr.text.includes(`The change is in the CIB, and takes effect after you run "${wayOut}".`),
        stderr.text,
      );
    });
  });

test("an unmanaged address can be changed in the update that removes is-managed=false", async () => {
  const { cluster, update } = await running({ meta: { "is-managed": false } });
  cluster.unmanaged.add("vip");
  await assert.rejects(update({ ip: "192.0.2.32" }), /cannot be changed/);
  cluster.beforePatch = () => cluster.unmanaged.clear();
  await update({ ip: "192.0.2.32", meta: {} });
  assert.equal(cluster.primitive("vip")?.options.ip, "192.0.2.32");
});

describe("in maintenance mode", () => {
  test("a new resource is created with a warning, can change its address, and starts after maintenance", async () => {
    const { cluster, common } = await running();
    cluster.maintenance = true;
    const inputs = { ...common, resourceId: "next", ip: "192.0.2.41", rollback: true };
    const { outs } = await floatingIp.create(inputs);
    assert.equal(outs!.activeNode, undefined);
    assert.equal(outs!.incomplete, undefined);
    assert.ok(stderr.text.includes(`next: ${inMaintenanceMode}`), stderr.text);
    await floatingIp.update("next", outs!, { ...inputs, ip: "192.0.2.42" });
    cluster.maintenance = false;
    cluster.settle();
    assert.ok(cluster.runsOn("next"));
  });

  for (const standby of [undefined, "hot"])
    test(`a new group with ${standby ?? "cold"} standby is created with a warning, and starts after maintenance`, async () => {
      const { cluster, common } = await running();
      cluster.maintenance = true;
      const member = { ...common, group: "web" };
      await floatingIp.create({ ...member, resourceId: "a", ip: "192.0.2.41" });
      await systemdResource.create({ ...member, resourceId: "s", unit: "nginx" });
      await resourceGroup.create({
        connection: common.connection,
        resourceId: "web",
        members: ["a", "s"],
        ...(standby && { standby }),
      });
      assert.ok(stderr.text.includes(`web: ${inMaintenanceMode}`), stderr.text);
      cluster.maintenance = false;
      cluster.settle();
      assert.ok(cluster.runsOn("a") && cluster.runsOn("s"));
    });

  test("a failed service check is a warning", async () => {
    const { cluster, update } = await running();
    cluster.maintenance = true;
    // The operator has taken the address off the node.
    cluster.node("node-01").answer = (argv) =>
      argv.join(" ").includes("ip -json address") ? { code: 0, stdout: "[]\n", stderr: "" } : undefined;
    const { outs } = await update({ monitorInterval: "10s" });
    assert.equal(outs!.activeNode, "node-01");
    assert.match(
      stderr.text,
      /vip: is not yet in the declared state, and the cluster is in maintenance mode\. Once Pacemaker manages it again, run "pulumi refresh" to recheck:\n +vip is Started on node-01, but 192\.0\.2\.31 is not on any interface/,
    );
  });

  test("a change from hot to cold standby is refused, and the CIB is unchanged", async () => {
    const { cluster, common } = await running();
    const member = { ...common, group: "web" };
    await floatingIp.create({ ...member, resourceId: "a", ip: "192.0.2.41" });
    await systemdResource.create({ ...member, resourceId: "s", unit: "nginx" });
    const cold = { connection: common.connection, resourceId: "web", members: ["a", "s"] };
    const { outs } = await resourceGroup.create({ ...cold, standby: "hot" });
    cluster.maintenance = true;
    sessionFor(common.connection).cibCache.invalidate();
    const commits = cluster.commits.length;
    await assert.rejects(
      resourceGroup.update("web", outs!, cold),
      /web: s cannot be stopped, because the cluster is in maintenance mode/,
    );
    assert.equal(cluster.commits.length, commits);
  });
});

test("a failed start is an error, although another member of the group is unmanaged", async () => {
  const { cluster, common } = await running();
  const member = { ...common, group: "web" };
  const web = { connection: common.connection, resourceId: "web" };
  await floatingIp.create({ ...member, resourceId: "a", ip: "192.0.2.41" });
  const { outs } = await resourceGroup.create({ ...web, members: ["a"] });
  cluster.unmanaged.add("a");
  cluster.startFails.add("b");
  await floatingIp.create({ ...member, resourceId: "b", ip: "192.0.2.42" });
  await assert.rejects(resourceGroup.update("web", outs!, { ...web, members: ["a", "b"] }), /b failed to start/);
});
