import { newCluster } from "./fakeSsh";
import { stopsSlowly } from "./slow";
import test, { afterEach, beforeEach, describe, mock } from "node:test";
import assert from "node:assert/strict";
import { holdsIn } from "../../provider/src/pacemaker/marks/holds";
import { markDependentsDirty } from "../../provider/src/engine/changes/marks/restore";
import { reserveBatchSlot } from "../../provider/src/pacemaker/transaction/batchWindow";
import { parseCib } from "../../provider/src/pacemaker/model/cib";
import type { Connection } from "../../provider/src/common/connection";
import { cibWith } from "../pacemaker/model/fixtures";
import { floatingIp, locationConstraint, primitive, resourceGroup, stonithLevel, tag } from "../support/provider";
import { sessionFor, setUrn } from "../support/deployment";
import { encodeManifest } from "../../provider/src/engine/manifest/codec";

type Properties = Record<string, unknown>;

beforeEach(() => {
  mock.method(process.stderr, "write", () => true);
});
afterEach(() => mock.restoreAll());

/** A group of addresses that runs, as a program has made it. */
async function made(ids: string[], more: Properties = {}) {
  const { cluster, connection } = newCluster();
  const inputs = (id: string): Properties => ({
    connection,
    resourceId: id,
    ip: `192.0.2.${30 + ids.indexOf(id)}`,
    monitorInterval: "30s",
    group: "web",
  });
  for (const id of ids) await floatingIp.create(inputs(id));
  const group = { connection, resourceId: "web", members: ids, ...more };
  const { outs } = await resourceGroup.create(group);
  const replace = async (id: string) => {
    await floatingIp.delete(id, inputs(id));
    return floatingIp.create(inputs(id));
  };
  const runs = (...running: string[]) =>
    assert.deepEqual(
      ids.filter((id) => cluster.runsOn(id) !== undefined),
      running,
    );
  return { cluster, connection, inputs, group, outs, replace, runs };
}

const membersIn = (cluster: Awaited<ReturnType<typeof made>>["cluster"]) =>
  cluster.group("web")?.members.map(({ id }) => id);

// As Pulumi does where a person forces it: no diff is asked for, and the group's inputs are the same.
describe("a member that is deleted and created again", () => {
  const ids = ["a", "b", "c"];

  for (const id of ids)
    test(`${id} returns to its position, and the stopped members start again`, async () => {
      const { cluster, replace, runs } = await made(ids);
      const before = cluster.cib().replace(/(epoch|num_updates)="\d+"/g, "");
      await replace(id);
      runs(...ids);
      assert.deepEqual(membersIn(cluster), ids);
      assert.equal(cluster.cib().replace(/(epoch|num_updates)="\d+"/g, ""), before);
    });

  test("keeps the later members stopped until it is back", async () => {
    const { inputs, runs } = await made(ids);
    await floatingIp.check({}, inputs("b"));
    await floatingIp.delete("b", inputs("b"));
    runs("a");
    await floatingIp.create(inputs("b"));
    runs(...ids);
  });

  test("restores the group and its meta attributes if it was the only member", async () => {
    const { cluster, replace, runs } = await made(["a"], { meta: { priority: 3 } });
    cluster.edit("resource meta web resource-stickiness=7");
    await replace("a");
    runs("a");
    assert.deepEqual(cluster.group("web")?.meta, { priority: "3", "resource-stickiness": "7" });
  });

  for (const order of [
    ["a", "b", "c"],
    ["c", "b", "a"],
    ["b", "a", "c"],
  ])
    test(`does not start before earlier members if all are replaced concurrently: ${order.join(", ")}`, async () => {
      const { cluster, inputs, runs } = await made(ids);
      await Promise.all(ids.map((id) => floatingIp.delete(id, inputs(id))));
      for (const [index, id] of order.entries()) {
        const there = order.slice(0, index + 1);
        await floatingIp.create(inputs(id));
        const missing = ids.findIndex((one) => !there.includes(one));
        runs(...(missing < 0 ? ids : ids.slice(0, missing)));
      }
      assert.deepEqual(membersIn(cluster), ids);
    });

  for (const order of [
    ["a", "b", "c"],
    ["c", "b", "a"],
    ["b", "c", "a"],
  ])
    test(`runs at its position if all are replaced in one transaction: ${order.join(", ")}`, async () => {
      const { cluster, connection, inputs, runs } = await made(ids);
      await Promise.all(ids.map((id) => floatingIp.delete(id, inputs(id))));
      const { length } = cluster.commits;
      const more = reserveBatchSlot(sessionFor(connection));
      const creating = order.map((id) => floatingIp.create(inputs(id)));
      setTimeout(() => more.end(), 200);
      await Promise.all(creating);
      assert.equal(cluster.commits.length, length + 1);
      assert.deepEqual(membersIn(cluster), ids);
      runs(...ids);
    });

  test("waits for its new group if the declared group has changed", async () => {
    const { cluster, connection, inputs, runs } = await made(ids);
    const two = ["b", "c"];
    await Promise.all(two.map((id) => floatingIp.delete(id, inputs(id))));
    const { length } = cluster.commits;
    const more = reserveBatchSlot(sessionFor(connection));
    const creating = [floatingIp.create({ ...inputs("c"), group: "mail" }), floatingIp.create(inputs("b"))];
    setTimeout(() => more.end(), 200);
    await Promise.all(creating);
    assert.equal(cluster.commits.length, length + 1);
    runs("a", "b");
    assert.deepEqual(membersIn(cluster), ["a", "b"]);
  });

  test("restores a ban on its group, even if another member is recreated in a different group", async () => {
    const { cluster, connection, inputs } = await made(["a", "b"]);
    cluster.constraints = `<rsc_location id="cli-ban-web" rsc="web" role="Started" node="node-03" score="-INFINITY"/>`;
    const both = ["a", "b"];
    for (const id of both) await floatingIp.check({}, inputs(id));
    await Promise.all(both.map((id) => floatingIp.delete(id, inputs(id))));
    const more = reserveBatchSlot(sessionFor(connection));
    const creating = [floatingIp.create(inputs("a")), floatingIp.create({ ...inputs("b"), group: "mail" })];
    setTimeout(() => more.end(), 200);
    await Promise.all(creating);
    assert.equal(cluster.constraints.match(/id="cli-ban-web"/g)?.length, 1);
  });

  test("waits for an earlier member that is still being deleted", async () => {
    const { cluster, inputs, runs } = await made(ids);
    for (const id of ["a", "b"]) await floatingIp.check({}, inputs(id));
    const end = stopsSlowly(cluster, "a");
    const deleted = floatingIp.delete("a", inputs("a"));
    await floatingIp.delete("b", inputs("b"));
    await floatingIp.create(inputs("b"));
    runs();
    end();
    await deleted;
    await floatingIp.create(inputs("a"));
    runs(...ids);
    assert.deepEqual(membersIn(cluster), ids);
  });

  test("waits for an earlier member also if the group lists plain ids and is not updated", async () => {
    const { cluster, inputs, outs, group, runs } = await made(["a", "b"]);
    for (const id of ["a", "b"]) await floatingIp.check({}, inputs(id));
    assert.equal((await resourceGroup.diff("web", outs, group)).changes, false);
    const end = stopsSlowly(cluster, "a");
    const deleted = floatingIp.delete("a", inputs("a"));
    await floatingIp.delete("b", inputs("b"));
    await floatingIp.create(inputs("b"));
    runs();
    end();
    await deleted;
    await floatingIp.create(inputs("a"));
    runs("a", "b");
  });

  test("is awaited by its group, which changes at the same time", async () => {
    const { cluster, inputs, outs, group, runs } = await made(["a", "b"]);
    await floatingIp.delete("a", inputs("a"));
    const changed = { ...group, meta: { priority: 3 } };
    const update = resourceGroup.update("web", outs, changed);
    await floatingIp.create(inputs("a"));
    await update;
    runs("a", "b");
    assert.deepEqual(membersIn(cluster), ["a", "b"]);
    assert.equal(cluster.group("web")?.meta.priority, "3");
  });

  test("keeps its group if the only other member leaves at the same time", async () => {
    const { cluster, connection, inputs, runs } = await made(["a", "b"]);
    cluster.tags.set("night", ["web"]);
    const end = stopsSlowly(cluster, "a");
    const deleted = floatingIp.delete("a", inputs("a"));
    await floatingIp.delete("b", inputs("b"));
    const more = reserveBatchSlot(sessionFor(connection));
    const created = floatingIp.create(inputs("b"));
    end();
    setTimeout(() => more.end(), 300);
    await Promise.all([deleted, created]);
    assert.deepEqual(membersIn(cluster), ["b"]);
    assert.deepEqual(cluster.tags.get("night"), ["web"]);
    await floatingIp.create(inputs("a"));
    runs("a", "b");
  });

  test("stays stopped, along with later members, if an operator had disabled it", async () => {
    const { cluster, replace, runs } = await made(ids);
    cluster.edit("resource meta b target-role=Stopped");
    await replace("b");
    runs("a");
    assert.deepEqual(cluster.primitive("b")?.meta, { "target-role": "Stopped" });
    await replace("a");
    runs("a");
    assert.deepEqual(membersIn(cluster), ids);
  });

  test("does not rejoin a group that was updated to other members", async () => {
    const { cluster, connection, inputs, outs, runs } = await made(ids);
    await floatingIp.delete("b", inputs("b"));
    const other = { ...inputs("b"), resourceId: "b2", ip: "192.0.2.77" };
    await floatingIp.create(other);
    const group = { connection, resourceId: "web", members: ["a", "b2", "c"] };
    await resourceGroup.update("web", outs, group);
    assert.deepEqual(membersIn(cluster), ["a", "b2", "c"]);
    await floatingIp.create(inputs("b"));
    assert.deepEqual(membersIn(cluster), ["a", "b2", "c"]);
    runs("a", "c");
  });
});

// The CLI was killed in between, so the in-memory state of the deleting process is lost.
test("a group with unchanged inputs has a diff if a member was recreated", async () => {
  const { cluster, inputs, outs, group, runs } = await made(["a", "b"]);
  cluster.edit("resource meta b target-role=Stopped pulumi-staged=web", "resource delete a");
  await floatingIp.create(inputs("a"));
  runs();
  assert.equal((await resourceGroup.diff("web", outs, group)).changes, true);
  await resourceGroup.update("web", outs, group);
  runs("a", "b");
  assert.equal((await resourceGroup.diff("web", outs, group)).changes, false);
});

test("a group whose id changes keeps its members", async () => {
  const { group, outs } = await made(["a", "b"]);
  const { failures } = await resourceGroup.check(outs, { ...group, resourceId: "web2" });
  assert.deepEqual(failures, []);
});

test("an object with unchanged inputs has a diff if it refers to a recreated resource", async () => {
  const { cluster, connection, replace } = await made(["a", "b"]);
  cluster.tags.set("night", ["a", "b"]);
  const inputs = { connection, resourceId: "night", resources: ["a", "b"] };
  const compared = async () => (await tag.diff("night", inputs, inputs)).changes;
  assert.equal(await compared(), false);
  await replace("a");
  assert.equal(await compared(), true);
});

test("an object with unchanged inputs has a diff if it refers to a recreated group", async () => {
  const { cluster, connection, group, outs } = await made(["a", "b"]);
  cluster.tags.set("night", ["web", "a"]);
  const inputs = { connection, resourceId: "night", resources: ["web", "a"] };
  await resourceGroup.delete("web", outs);
  await resourceGroup.create(group);
  assert.equal((await tag.diff("night", inputs, inputs)).changes, true);
});

test("a standalone resource that an operator disabled is recreated disabled", async () => {
  const { cluster, connection } = newCluster();
  const inputs = { connection, resourceId: "a", ip: "192.0.2.30", monitorInterval: "30s" };
  await floatingIp.create(inputs);
  cluster.edit("resource meta a target-role=Stopped");
  await floatingIp.delete("a", inputs);
  await floatingIp.create(inputs);
  assert.equal(cluster.runsOn("a"), undefined);
  assert.deepEqual(cluster.primitive("a")?.meta, { "target-role": "Stopped" });
});

test("a disabled resource stays disabled when its id changes", async () => {
  const { cluster, connection } = newCluster();
  const inputs = { connection, resourceId: "a", ip: "192.0.2.30", monitorInterval: "30s" };
  await floatingIp.create(inputs);
  cluster.edit("resource meta a target-role=Stopped");
  const next = { ...inputs, resourceId: "b" };
  await floatingIp.diff("a", inputs, next);
  await floatingIp.delete("a", inputs);
  await floatingIp.create(next);
  assert.equal(cluster.runsOn("b"), undefined);
});

test("a fencing level, whose id is generated, has a diff if its device was recreated", async () => {
  const { connection } = newCluster();
  const device = `<primitive id="plug" class="stonith" type="fence_x"/>`;
  const levels = `<fencing-topology><fencing-level id="fl-one-1" target="one" index="1" devices="plug"/></fencing-topology>`;
  const text = cibWith(device).replace("</configuration>", levels + "$&");
  markDependentsDirty(sessionFor(connection), parseCib(text), "plug");
  const changed = async (node: string) => {
    const inputs = { level: 1, node, devices: ["plug"] };
    const state = { connection, resourceId: `${node}-1`, ...inputs };
    return (await stonithLevel.diff(`${node}-1`, state, state)).changes;
  };
  assert.equal(await changed("one"), true);
  assert.equal(await changed("two"), false);
});

test("a constraint on a tag has a diff if it was removed with the tag's last resource", async () => {
  const { connection } = newCluster();
  const both = ["a", "b"];
  const text = cibWith(both.map((id) => `<primitive id="${id}" class="ocf" type="x"/>`).join(""), {
    constraints: `<rsc_location id="ban" rsc="night" node="one" score="-INFINITY"/>`,
    tags: `<tags><tag id="night"><obj_ref id="a"/><obj_ref id="b"/></tag></tags>`,
  });
  const inputs = { resource: "night", node: "one", score: "-INFINITY" };
  const state = { connection, resourceId: "ban", ...inputs };
  const found = [];
  for (const id of both) {
    markDependentsDirty(sessionFor(connection), parseCib(text), id);
    found.push((await locationConstraint.diff("ban", state, state)).changes);
  }
  assert.deepEqual(found, [false, true]);
});

test("a constraint whose score changes is never missing during the replacement", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create a ocf:heartbeat:Dummy");
  const inputs = (score: string) => ({
    connection,
    resource: "a",
    node: "node-01",
    score,
    resourceId: `location-a-node-01-${score}`,
  });
  const [olds, news] = [inputs("100"), inputs("200")];
  await locationConstraint.create(olds);
  await locationConstraint.diff(olds.resourceId, olds, news);
  await locationConstraint.delete(olds.resourceId, olds);
  assert.match(cluster.constraints, /location-a-node-01-200/);
  assert.doesNotMatch(cluster.constraints, /location-a-node-01-100/);
  const { length } = cluster.commits;
  await locationConstraint.create(news);
  assert.equal(cluster.commits.length, length);
});

// Pulumi replaces a tainted resource without calling diff.
test("a constraint that is recreated under the same id is never missing", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create a ocf:heartbeat:Dummy");
  const inputs = (score: string) => ({
    connection,
    resourceId: "ban",
    resource: "a",
    node: "node-01",
    score,
  });
  const [olds, news] = [inputs("-INFINITY"), inputs("-500")];
  await locationConstraint.create(olds);
  const { length } = cluster.commits;
  await locationConstraint.check({}, news);
  await locationConstraint.delete("ban", olds);
  assert.match(cluster.constraints, /id="ban" .*score="-500"/);
  const { outs } = await locationConstraint.create(news);
  assert.equal(cluster.commits.length, length + 1);
  await locationConstraint.delete("ban", outs);
  assert.doesNotMatch(cluster.constraints, /id="ban"/);
});

test("recreating a constraint fails if a running resource then fails to start", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create a ocf:heartbeat:Dummy");
  const inputs = (score: string) => ({
    connection,
    resourceId: "ban",
    resource: "a",
    node: "node-01",
    score,
  });
  const [olds, news] = [inputs("-500"), inputs("-INFINITY")];
  await locationConstraint.create(olds);
  await locationConstraint.diff("ban", olds, news);
  await locationConstraint.check({}, news);
  await locationConstraint.delete("ban", olds);
  // It has to move, and does not start there.
  cluster.edit("resource meta a target-role=Stopped");
  cluster.startFails.add("a");
  cluster.edit("resource meta a target-role=");
  await assert.rejects(locationConstraint.create(news), /a, which was running before the change, now fails to start/);
});

describe("a placement that moves from one constraint to another", () => {
  const both = () => {
    const { cluster, connection } = newCluster();
    cluster.edit("resource create a ocf:heartbeat:Dummy");
    const on = (resourceId: string, node: string) => ({
      connection,
      resourceId,
      resource: "a",
      node,
      score: "100",
    });
    return { cluster, on };
  };

  test("is accepted while the old constraint still has it", async () => {
    const { cluster, on } = both();
    const [olds, news] = [on("one", "node-02"), on("one", "node-01")];
    const added = on("two", "node-02");
    await locationConstraint.create(olds);
    const checked = [await locationConstraint.check(olds, news), await locationConstraint.check({}, added)];
    assert.deepEqual(
      checked.flatMap(({ failures }) => failures),
      [],
    );
    await locationConstraint.create(added);
    assert.match(cluster.constraints, /id="two"[^>]* node="node-02"/);
  });

  test("is refused if the program declares it twice", async () => {
    const { on } = both();
    const one = on("one", "node-02");
    await locationConstraint.create(one);
    await locationConstraint.check(one, one);
    const { failures } = await locationConstraint.check({}, on("two", "node-02"));
    assert.match(failures[0]?.reason ?? "", /the cluster already has an equivalent constraint, one\./);
  });
});

test("two fencing levels of a node may swap their numbers", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create ipmi stonith:fence_x", "resource create pdu stonith:fence_x");
  const level = (id: string, index: number) =>
    `<fencing-level id="${id}-level" target="node-01" index="${index}" devices="${id}"/>`;
  const stdout = cluster
    .cib()
    .replace("</configuration>", `<fencing-topology>${level("ipmi", 1)}${level("pdu", 2)}</fencing-topology>$&`);
  for (const node of cluster.nodes)
    node.answer = (argv) =>
      argv[0]?.endsWith("cibadmin") && argv.includes("--query") ? { code: 0, stdout, stderr: "" } : undefined;
  const declared = (id: string, index: number) => ({
    connection,
    resourceId: `${id}-level`,
    node: "node-01",
    level: index,
    devices: [id],
  });
  const __manifest = encodeManifest({ declaredIds: ["ipmi-level", "pdu-level"] });
  const swapped = async (id: string, from: number, to: number) => {
    const news = { ...declared(id, to), __manifest };
    return (await stonithLevel.check(declared(id, from), news)).failures;
  };
  assert.deepEqual(await swapped("ipmi", 1, 2), []);
  assert.deepEqual(await swapped("pdu", 2, 1), []);
});

/** A constraint on a resource, as a state of release 0.1 has it. */
async function bannedFrom(connection: Connection, { parent = "", name = "a-avoids-node-01", resource = "a" } = {}) {
  const type = "pulumi-nodejs:dynamic/pacemaker:";
  const types = `${parent === "" ? "" : `${type}${parent}$`}${type}LocationConstraint`;
  const resourceId = `location-${resource}-node-01--INFINITY`;
  const { outs } = await locationConstraint.create({
    connection,
    resourceId,
    resource,
    node: "node-01",
    score: "-INFINITY",
  });
  const state = { ...outs, resourceId, ownResources: undefined };
  setUrn(state, `urn:pulumi:test::infra::${types}::${name}`);
  return state;
}

describe("a constraint that was created with its resource", () => {
  const own = (connection: Connection) => ({ connection, resourceId: "a", agent: "ocf:heartbeat:Dummy" });
  const withA = () => {
    const { cluster, connection } = newCluster();
    cluster.edit("resource create a ocf:heartbeat:Dummy");
    const left = async (state: { resourceId: string }) => {
      await locationConstraint.delete(state.resourceId, state);
      return cluster.constraints.includes(state.resourceId);
    };
    return { cluster, connection, left };
  };

  test("is removed with the resource, not before", async () => {
    const { connection, left } = withA();
    const parent = "Clone";
    assert.equal(await left(await bannedFrom(connection, { parent })), true);
  });

  test("is removed on its own if the resource stays", async () => {
    const { connection, left } = withA();
    const state = await bannedFrom(connection, { parent: "Primitive" });
    await primitive.check(own(connection), own(connection));
    assert.equal(await left(state), false);
  });

  test("is removed on its own even if the connection has changed", async () => {
    const { connection, left } = withA();
    const state = await bannedFrom(connection, { parent: "Primitive" });
    const hosts = [...connection.hosts].reverse();
    const next = { ...connection, hosts };
    await primitive.check(own(connection), own(next));
    assert.equal(await left(state), false);
  });

  test("does not stay on a group that is left in the cluster for undeclared members", async () => {
    const { cluster, connection } = await made(["a", "b"]);
    cluster.edit("resource create theirs ocf:heartbeat:Dummy", "resource group add web theirs");
    const group = { parent: "ResourceGroup", resource: "web" };
    const state = await bannedFrom(connection, group);
    await locationConstraint.delete(state.resourceId, state);
    const members = { members: ["a", "b"] };
    await resourceGroup.delete("web", { connection, resourceId: "web", ...members });
    assert.deepEqual(
      cluster.group("web")?.members.map(({ id }) => id),
      ["theirs"],
    );
    assert.equal(cluster.constraints, "");
  });
});

test("constraints between an address and an undeclared clone are restored with the address, in a group or not", async () => {
  const { cluster, connection, replace, runs } = await made(["a", "b"]);
  cluster.edit("resource create ha ocf:pacemaker:Dummy");
  cluster.edit("resource clone ha");
  const tie = (id: string) =>
    `<rsc_colocation id="colocation-${id}-ha-clone-INFINITY" rsc="${id}" with-rsc="ha-clone" score="INFINITY"/>`;
  const vip = { connection, resourceId: "vip", ip: "192.0.2.77", monitorInterval: "30s" };
  await floatingIp.create(vip);
  cluster.constraints = tie("vip") + tie("a");
  await floatingIp.check({}, vip);
  await floatingIp.delete("vip", vip);
  await floatingIp.create(vip);
  await replace("a");
  runs("a", "b");
  assert.deepEqual(membersIn(cluster), ["a", "b"]);
  for (const id of ["vip", "a"]) assert.match(cluster.constraints, new RegExp(`"colocation-${id}-ha`));
});

test("an operator's ban on a resource or its group still applies after a replacement", async () => {
  const setting = await made(["a"]);
  const { cluster, inputs, connection } = setting;
  const ban = (id: string) =>
    `<rsc_location id="cli-ban-${id}" rsc="${id}" role="Started" node="node-03" score="-INFINITY"/>`;
  const alone = { connection, resourceId: "b", ip: "192.0.2.77" };
  await floatingIp.create(alone);
  cluster.constraints = ["a", "b", "web"].map(ban).join("");
  for (const one of [inputs("a"), alone]) {
    const id = String(one.resourceId);
    await floatingIp.check({}, one);
    await floatingIp.delete(id, one);
    assert.doesNotMatch(cluster.constraints, new RegExp(`rsc="${id}"`));
    await floatingIp.create(one);
  }
  for (const id of ["a", "b", "web"]) assert.match(cluster.constraints, new RegExp(`rsc="${id}"`));
  // What goes for good takes it along.
  await floatingIp.delete("b", alone);
  assert.doesNotMatch(cluster.constraints, /rsc="b"/);
});

test("an operator's constraint between two resources is restored if both are replaced concurrently", async () => {
  const { cluster, connection } = newCluster();
  const address = (resourceId: string, last: number) => ({
    connection,
    resourceId,
    ip: `192.0.2.${last}`,
    monitorInterval: "30s",
  });
  const both = [address("a", 41), address("b", 42)];
  for (const one of both) await floatingIp.create(one);
  cluster.constraints = `<rsc_colocation id="theirs" rsc="b" with-rsc="a" score="-INFINITY"/>`;
  for (const one of both) await floatingIp.check({}, one);
  await Promise.all(both.map((one) => floatingIp.delete(one.resourceId, one)));
  assert.equal(cluster.constraints, "");
  await Promise.all(both.map((one) => floatingIp.create(one)));
  assert.equal(cluster.constraints.match(/id="theirs"/g)?.length, 1);
});

describe("a resource with a mandatory colocation", () => {
  /** Two addresses, of which b needs a. */
  async function colocated() {
    const { cluster, connection } = newCluster();
    const a = { connection, resourceId: "a", ip: "192.0.2.41", monitorInterval: "30s" };
    const b = { ...a, resourceId: "b", ip: "192.0.2.42" };
    await Promise.all([floatingIp.create(a), floatingIp.create(b)]);
    cluster.constraints = `<rsc_colocation id="b-with-a" rsc="b" with-rsc="a" score="INFINITY"/>`;
    sessionFor(connection).cibCache.invalidate();
    return { cluster, a, b };
  }

  test("is held while the resource that it needs is replaced", async () => {
    const { cluster, a } = await colocated();
    await floatingIp.check({}, a);
    await floatingIp.delete("a", a);
    const holds = holdsIn(parseCib(cluster.cib()));
    assert.deepEqual(
      holds.map(({ purpose, resource, constraint }) => [purpose, resource, constraint]),
      [["waiting", "b", "b-with-a"]],
    );
  });

  test("gets its hold before it is deleted if both are replaced in one transaction", async () => {
    const { cluster, a, b } = await colocated();
    for (const one of [a, b]) await floatingIp.check({}, one);
    await Promise.all([floatingIp.delete("b", b), floatingIp.delete("a", a)]);
    // Pacemaker refuses a constraint on a resource that is gone.
    const commands = cluster.commits.at(-1)!;
    const hold = commands.findIndex((command) => /<rsc_location .*rsc="b"/.test(command));
    const deletion = commands.findIndex((command) => /^resource delete .*\bb\b/.test(command));
    assert.ok(hold >= 0 && hold < deletion, commands.join("\n"));
  });
});

test("the start of a resource is verified if its constraint was created first", async () => {
  const { cluster, connection } = newCluster();
  const a = { connection, resourceId: "a", ip: "192.0.2.41", monitorInterval: "30s" };
  const on = (score: string) => ({
    connection,
    resource: "a",
    node: "node-01",
    score,
    resourceId: `location-a-node-01-${score}`,
  });
  await floatingIp.create(a);
  await locationConstraint.create(on("100"));
  await floatingIp.check({}, { ...a, __manifest: encodeManifest({ constraints: { a: ["location-a-node-01-200"] } }) });
  await floatingIp.delete("a", a);
  cluster.startFails.add("a");
  await floatingIp.create(a);
  await locationConstraint.diff("x", on("100"), on("200"));
  await locationConstraint.delete("x", on("100"));
  await assert.rejects(locationConstraint.create(on("200")), { message: /a failed to start/ });
});

for (const atOnce of [true, false])
  test(`a ban on a group outlives all of its members, deleted ${atOnce ? "at once" : "in turn"}`, async () => {
    const { cluster, connection } = newCluster();
    const both = ["a", "b"].map((resourceId, index) => ({
      connection,
      resourceId,
      ip: `192.0.2.${41 + index}`,
      monitorInterval: "30s",
      group: "web",
    }));
    for (const one of both) await floatingIp.create(one);
    await resourceGroup.create({ connection, resourceId: "web", members: ["a", "b"] });
    cluster.constraints = `<rsc_location id="cli-ban-web" rsc="web" role="Started" node="node-03" score="-INFINITY"/>`;
    for (const one of both) await floatingIp.check({}, one);
    const gone = (one: (typeof both)[0]) => floatingIp.delete(one.resourceId, one);
    if (atOnce) await Promise.all(both.map(gone));
    else for (const one of both) await gone(one);
    await Promise.all(both.map((one) => floatingIp.create(one)));
    assert.equal(cluster.constraints.match(/id="cli-ban-web"/g)?.length, 1);
  });

test("a change of an input in replaceOnChanges replaces the resource", async () => {
  const { connection } = newCluster();
  const inputs = { connection, resourceId: "a", ip: "192.0.2.30", monitorInterval: "30s" };
  const next = { ...inputs, monitorInterval: "20s" };
  const replaces = async (...paths: string[]) => {
    await floatingIp.check(inputs, { ...next, __resource: { replaceOnChanges: paths } });
    return (await floatingIp.diff("a", inputs, next)).replaces;
  };
  assert.deepEqual(await replaces("ip"), []);
  assert.deepEqual(await replaces("monitorInterval"), ["monitorInterval"]);
  assert.deepEqual(await replaces("*"), ["monitorInterval"]);
  // A change of one option does not count as a change of another.
  const labelled = (iflabel: string) => ({ ...inputs, options: { arp_count: "5", iflabel } });
  const [olds, news] = [labelled("1"), labelled("2")];
  const __resource = { replaceOnChanges: ["options.arp_count"] };
  await floatingIp.check(olds, { ...news, __resource });
  assert.deepEqual((await floatingIp.diff("a", olds, news)).replaces, []);
});
