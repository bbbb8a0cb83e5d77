import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import { stopsSlowly } from "./slow";
import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { reserveBatchSlot } from "../../provider/src/pacemaker/transaction/batchWindow";
import { floatingIp, resourceGroup, systemdResource } from "../support/provider";
import { sessionFor, startRun } from "../support/deployment";

const stderr = captureStderr();

async function messageOf(work: Promise<unknown>): Promise<string> {
  const error = await work.then(
    () => assert.fail("it succeeded"),
    (thrown: Error) => thrown,
  );
  return error.message;
}

/** A service that stands by hot, and its address. */
async function made() {
  const { cluster, connection } = newCluster();
  for (const { units } of cluster.nodes) units.set("nginx", {});
  const common = { connection, monitorInterval: "30s", group: "web" };
  const inputs = {
    ip: { ...common, resourceId: "ip", ip: "192.0.2.31" },
    service: { ...common, resourceId: "s", unit: "nginx", standby: "hot" },
    group: { connection, resourceId: "web", members: ["ip", "s"], standby: "hot" },
  };
  const cold = { standby: undefined };
  const ip = await floatingIp.create(inputs.ip);
  const service = await systemdResource.create(inputs.service);
  assert.equal(cluster.runsOn("ip"), undefined);
  const group = await resourceGroup.create(inputs.group);
  return { cluster, inputs, ip, service, group, cold };
}

describe("a hot standby group", () => {
  test("starts in one change, and reports the node of the address", async () => {
    const { cluster, group } = await made();
    const commands = cluster.commits.at(-1)!.join("\n");
    assert.match(commands, /^resource clone s s-clone\n/);
    assert.match(commands, /rsc_colocation .*\n.*rsc_order .*\n.*--delete-all/);
    assert.equal(group.outs.activeNode, cluster.runsOn("ip"));
    assert.ok(group.outs.activeNode);
  });

  test("keeps serving after its service is replaced by another", async () => {
    const { cluster, group, service, inputs } = await made();
    for (const { units } of cluster.nodes) units.set("httpd", {});
    await systemdResource.create({ ...inputs.service, resourceId: "t", unit: "httpd" });
    await resourceGroup.update("web", group.outs, { ...inputs.group, members: ["ip", "t"] });
    await systemdResource.delete("s", service.outs);
    assert.deepEqual(cluster.primitive("ip")?.meta, {});
    assert.ok(cluster.runsOn("ip"));
  });

  test("changes to cold standby even if an earlier change of its service did not settle", async () => {
    const { cluster, group, service, inputs, cold } = await made();
    const news = { ...inputs.service, ...cold };
    const { outs } = await systemdResource.update("s", service.outs, news);
    const repeated = await systemdResource.update("s", { ...outs, incomplete: true }, news);
    assert.ok(!("incomplete" in repeated.outs));
    await resourceGroup.update("web", group.outs, { ...inputs.group, ...cold });
    assert.equal(cluster.primitive("s")?.clone, undefined);
    assert.deepEqual(
      cluster.group("web")?.members.map(({ id }) => id),
      ["ip", "s"],
    );
    assert.equal(cluster.runsOn("s"), "node-01");
  });

  test("leaves members running that are now declared without a group", async () => {
    const { cluster, connection } = newCluster();
    for (const { units } of cluster.nodes) units.set("nginx", {});
    const common = { connection, monitorInterval: "30s" };
    const address = { ...common, resourceId: "ip", ip: "192.0.2.31" };
    await floatingIp.check({}, address);
    await floatingIp.create(address);
    await systemdResource.create({
      ...common,
      resourceId: "s",
      unit: "nginx",
      group: "web",
      standby: "hot",
    });
    const { outs } = await resourceGroup.create({
      connection,
      resourceId: "web",
      members: ["ip", "s"],
      standby: "hot",
    });
    await resourceGroup.delete("web", outs);
    assert.ok(cluster.runsOn("ip"));
    assert.equal(cluster.runsOn("s"), undefined);
  });

  test("is deleted after its service has become a standalone resource", async () => {
    const { cluster, service, group, inputs } = await made();
    const alone = { ...inputs.service, group: undefined, standby: undefined };
    await systemdResource.check(service.outs, alone);
    await systemdResource.update("s", service.outs, alone);
    await resourceGroup.delete("web", group.outs);
    assert.ok(cluster.runsOn("s"));
  });

  test("succeeds if another address follows its service to another node", async () => {
    const { cluster, ip, service, inputs } = await made();
    cluster.edit("resource create vip ocf:heartbeat:IPaddr2 ip=192.0.2.40");
    cluster.constraints = `<rsc_colocation id="beside" rsc="vip" with-rsc="s-clone" score="INFINITY"/>${cluster.constraints}`;
    const other = cluster.nodes.find(({ name }) => name !== cluster.runsOn("ip"))!;
    for (const node of cluster.nodes)
      node.answer = async (argv) => {
        if (argv[0] !== "/usr/sbin/crm_mon") return undefined;
        const answer = await cluster.run(node, argv);
        const stdout = answer.stdout.replace(/(<resource id="vip"[^>]*>\s*<node name=")[^"]*/g, `$1${other.name}`);
        assert.match(stdout, /id="vip"/);
        return { ...answer, stdout };
      };
    const before = cluster.commits.length;
    await systemdResource.update("s", service.outs, { ...inputs.service, monitorInterval: "20s" });
    const { outs } = await floatingIp.update("ip", ip.outs as object as typeof inputs.ip, {
      ...inputs.ip,
      monitorInterval: "20s",
    });
    const changes = cluster.commits.slice(before).map((commands) => commands.join("\n"));
    assert.deepEqual(
      changes.map((change) => change.includes("interval=20s")),
      [true, true],
    );
    assert.ok(!("incomplete" in outs));
  });

  test("does not touch an undeclared address when its service's id changes", async () => {
    const { cluster, service, group, inputs } = await made();
    cluster.edit("resource create vip ocf:heartbeat:IPaddr2 ip=192.0.2.40");
    cluster.constraints += `<rsc_colocation id="beside" rsc="vip" with-rsc="s-clone" score="INFINITY"/>`;
    const next = { ...inputs.service, resourceId: "t" };
    await systemdResource.diff("s", service.outs, next);
    await systemdResource.delete("s", service.outs);
    await systemdResource.create(next);
    await resourceGroup.update("web", group.outs, { ...inputs.group, members: ["ip", "t"] });
    assert.deepEqual(cluster.primitive("vip")?.meta, {});
    assert.ok(cluster.runsOn("ip"));
  });

  test("is deleted even if a tag refers to its clone", async () => {
    const { cluster, group } = await made();
    cluster.tags.set("mail", ["s-clone"]);
    await resourceGroup.delete("web", group.outs);
    assert.equal(cluster.runsOn("s"), undefined);
  });

  test("keeps an operator's ban when its service is recreated", async () => {
    const { cluster, service, inputs } = await made();
    const ban = `<rsc_location id="ban" rsc="s-clone" node="node-03" score="-INFINITY"/>`;
    cluster.constraints += ban;
    await systemdResource.delete("s", service.outs);
    cluster.constraints = cluster.constraints.replace(ban, "");
    await systemdResource.create(inputs.service);
    assert.match(cluster.constraints, /"ban"/);
  });

  test("is started again after an interrupted delete", async () => {
    const { cluster, group, inputs } = await made();
    for (const id of ["ip", "s"]) cluster.edit(`resource meta ${id} target-role=Stopped pulumi-staged=${id}`);
    const found = await resourceGroup.read("web", group.outs);
    assert.equal(found.props!.incomplete, true);
    await resourceGroup.update("web", found.props!, inputs.group);
    for (const id of ["ip", "s"]) assert.ok(cluster.runsOn(id), id);
  });

  test("is unchanged when it is read again", async () => {
    const { group } = await made();
    const same = await resourceGroup.read("web", group.outs);
    assert.deepEqual(same.props, group.outs);
  });

  test("reports and repairs changes made by someone else", async () => {
    const { cluster, group, inputs } = await made();
    cluster.edit("resource meta s-clone interleave=false");
    cluster.constraints = cluster.constraints.replace(/<rsc_order[^<]*\/>/, "");
    stderr.text = "";
    const found = await resourceGroup.read("web", group.outs);
    assert.equal(found.props!.incomplete, true);
    assert.match(
      stderr.text,
      /web: the hot standby differs from what is declared: the constraint order-s-clone-ip-mandatory is missing; in s-clone, interleave is false/,
    );
    const after = await resourceGroup.update("web", found.props!, inputs.group);
    assert.ok(!("incomplete" in after.outs));
    assert.match(cluster.constraints, /rsc_order/);
    assert.equal(cluster.primitive("s")?.clone?.interleave, "true");
  });

  test("is recreated disabled if an operator had disabled it", async () => {
    const { cluster, group, inputs } = await made();
    cluster.edit("resource meta s-clone target-role=Stopped");
    await resourceGroup.delete("web", group.outs);
    await resourceGroup.create(inputs.group);
    assert.equal(cluster.primitive("s")?.clone?.["target-role"], "Stopped");
  });

  test("switches to cold and back to hot in one change each, leaving nothing behind", async () => {
    const { cluster, group, service, inputs, cold } = await made();
    await systemdResource.update("s", service.outs, { ...inputs.service, ...cold });
    const before = cluster.commits.length;
    const there = await resourceGroup.update("web", group.outs, { ...inputs.group, ...cold });
    // The second takes away what kept Pacemaker from stopping the one that serves.
    assert.equal(cluster.commits.length, before + 2);
    assert.match(
      cluster.commits.at(-2)!.join("\n"),
      /unclone s\n.*group add web ip s\n.*multiple-active=stop_unexpected/s,
    );
    assert.deepEqual(cluster.primitive("s")?.meta, {});
    assert.equal(cluster.constraints, "");
    await resourceGroup.update("web", there.outs, inputs.group);
    assert.equal(cluster.commits.length, before + 3);
    assert.equal(cluster.group("web"), undefined);
    assert.ok(cluster.primitive("s")?.clone);
  });

  test("stays hot, without a ban, if its other instances do not stop for a change to cold", async () => {
    const { cluster, group, inputs, cold } = await made();
    await floatingIp.create({ ...inputs.ip, resourceId: "later", ip: "192.0.2.32" });
    const { constraints } = cluster;
    // The in-memory cluster ignores bans.
    const update = resourceGroup.update("web", group.outs, { ...inputs.group, ...cold, members: ["ip", "s", "later"] });
    assert.match(await messageOf(update), /waited for s to stop on all nodes but node-01/);
    assert.match(cluster.commits.at(-2)!.join("\n"), /pulumi-waiting-\w+-s-clone/);
    assert.equal(cluster.constraints, constraints);
    assert.ok(cluster.primitive("s")?.clone);
  });

  test("loses the ban of an interrupted change to cold with the update of its group or its service", async () => {
    const { cluster, group, service, inputs } = await made();
    const { constraints } = cluster;
    const updates = [
      () => resourceGroup.update("web", { ...group.outs, incomplete: true }, inputs.group),
      () => systemdResource.update("s", { ...service.outs, standby: undefined }, inputs.service),
    ];
    for (const update of updates) {
      cluster.constraints += `<rsc_location id="pulumi-waiting-01234567-s-clone" rsc="s-clone" node="node-02" score="-INFINITY"/>`;
      startRun();
      assert.equal((await resourceGroup.read("web", group.outs)).props?.incomplete, true);
      await update();
      assert.equal(cluster.constraints, constraints);
    }
  });

  test("is removed after all its members have stopped", async () => {
    const { cluster, group, service, ip } = await made();
    await resourceGroup.delete("web", group.outs);
    const [stop, remove] = cluster.commits.slice(-2).map((all) => all.join("\n"));
    assert.match(stop!, /resource meta ip target-role=Stopped/);
    assert.match(stop!, /resource meta s target-role=Stopped/);
    assert.match(remove!, /resource unclone s/);
    await systemdResource.delete("s", service.outs);
    await floatingIp.delete("ip", ip.outs);
    assert.equal(cluster.primitive("s"), undefined);
    assert.equal(cluster.constraints, "");
  });

  test("refuses an undeclared clone before anything is stopped", async () => {
    const { cluster, connection } = newCluster();
    for (const { units } of cluster.nodes) units.set("nginx", {});
    cluster.edit("resource create s systemd:nginx", "resource clone s s-clone");
    const message = await messageOf(
      systemdResource.create({ connection, resourceId: "s", unit: "nginx", monitorInterval: "30s", group: "web" }),
    );
    assert.match(message, /s is part of the clone s-clone/);
    assert.deepEqual(
      cluster.log.filter((line) => /systemctl (stop|disable)/.test(line)),
      [],
    );
  });

  test("refuses a Postfix that needs the address, in preview and in create, and stops nothing", async () => {
    const { cluster, connection } = newCluster();
    for (const { units } of cluster.nodes) units.set("postfix", { ActiveState: "active", UnitFileState: "enabled" });
    cluster.node("node-02").answer = (argv) =>
      argv[0] === "/usr/sbin/postconf" && argv[1] === "-x"
        ? { code: 0, stderr: "", stdout: "inet_interfaces = 192.0.2.31\n" }
        : undefined;
    const inputs = {
      connection,
      resourceId: "s",
      unit: "postfix",
      standby: "hot",
      monitorInterval: "30s",
      group: "web",
      addresses: ["192.0.2.31"],
    };
    const { failures } = await systemdResource.check({}, inputs);
    const refusals = [failures.map(({ reason }) => reason).join(), await messageOf(systemdResource.create(inputs))];
    for (const refusal of refusals)
      assert.match(
        refusal,
        /^\[conflict\] s: Postfix cannot run as a hot standby:\n- on node-02: inet_interfaces contains 192\.0\.2\.31, .*\nAlternatively, set standby to "cold"\. Nothing was changed\.$/,
      );
    assert.deepEqual(
      cluster.log.filter((line) => /systemctl (stop|disable)/.test(line)),
      [],
    );
  });
});

test("recreates its address with a single colocation constraint", async () => {
  const { cluster, inputs } = await made();
  await floatingIp.delete("ip", inputs.ip);
  await floatingIp.create(inputs.ip);
  const bindings = cluster.constraints.match(/id="colocation-ip-s-clone-INFINITY"/g);
  assert.equal(bindings?.length, 1);
});

for (const order of [
  ["ip", "s"],
  ["s", "ip"],
])
  test(`recreates both members in one change, ${order.join(" first, then ")}`, async () => {
    const { cluster, inputs, ip, service } = await made();
    await systemdResource.delete("s", service.outs);
    await floatingIp.delete("ip", ip.outs);
    const { length } = cluster.commits;
    const more = reserveBatchSlot(sessionFor(inputs.ip.connection));
    const create = (id: string) => (id === "s" ? systemdResource.create(inputs.service) : floatingIp.create(inputs.ip));
    const creating = order.map(create);
    setTimeout(() => more.end(), 300);
    await Promise.all(creating);
    assert.equal(cluster.commits.length, length + 1);
    assert.ok(cluster.primitive("s")?.clone);
    assert.ok(cluster.runsOn("ip"));
    assert.ok(cluster.runsOn("s"));
  });

test("makes a recreated address wait for a service that is still being deleted", async () => {
  const { cluster, inputs, ip, service } = await made();
  await floatingIp.check({}, inputs.ip);
  await systemdResource.check({}, inputs.service);
  const end = stopsSlowly(cluster, "s");
  const deleted = systemdResource.delete("s", service.outs);
  while (cluster.primitive("s")?.meta["target-role"] !== "Stopped")
    await new Promise((resolve) => setTimeout(resolve, 10));
  await floatingIp.delete("ip", ip.outs);
  await floatingIp.create(inputs.ip);
  assert.equal(cluster.primitive("s")?.meta["target-role"], "Stopped");
  end();
  await deleted;
  await systemdResource.create(inputs.service);
  assert.ok(cluster.runsOn("ip"));
  assert.ok(cluster.runsOn("s"));
});
