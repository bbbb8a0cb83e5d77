import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { clusterProperties, nodeAttributes, resourceDefaults } from "../support/provider";

type Properties = Record<string, unknown>;

const name = "no-quorum-policy";

const stderr = captureStderr();

/** A cluster whose property one resource of a program has set, over what stood there before. */
async function setBy(resourceId: string, before: Record<string, string>) {
  const { cluster, connection } = newCluster();
  Object.assign(cluster.properties, before);
  const given = (id: string, value?: string) => ({
    connection,
    resourceId: id,
    adopt: "update",
    properties: value === undefined ? {} : { [name]: value },
  });
  const declare = (inputs: Properties, olds: Properties = {}) => clusterProperties.check(olds, inputs);
  const inputs = given(resourceId, "freeze");
  await declare(inputs);
  const { outs } = await clusterProperties.create(inputs);
  assert.equal(cluster.properties[name], "freeze");
  return { cluster, given, declare, inputs, state: outs! };
}

describe("a property that moves from one resource of the program to another", () => {
  const cases: Record<string, string>[] = [{}, { [name]: "stop" }];
  for (const before of cases)
    for (const isFirst of [true, false])
      test(`gets back what stood there before the first (${before[name] ?? "nothing"}), ${isFirst ? "which changes first" : "which changes last"}`, async () => {
        const { cluster, given, declare, inputs, state } = await setBy("one", before);
        const [rest, other] = [given("one"), given("other", "freeze")];
        await declare(rest, inputs);
        await declare(other);
        const leave = () => clusterProperties.update("one", state, rest);
        const take = () => clusterProperties.create(other);
        const changes = isFirst ? [leave(), take()] : [take(), leave()].reverse();
        const all = await Promise.all(changes);
        assert.equal(cluster.properties[name], "freeze");
        const taken = all[1]!.outs!;
        assert.deepEqual(taken.before, before);
        await clusterProperties.delete("other", taken);
        assert.deepEqual(cluster.properties, before);
      });

  test("which takes the place of the first, likewise", async () => {
    const { cluster, given, declare, state } = await setBy("one", {});
    const next = given("next", "freeze");
    // Another process knows nothing of what this one has checked.
    await declare(given("one"));
    await declare(next);
    await clusterProperties.delete("one", state);
    const { outs } = await clusterProperties.create(next);
    await clusterProperties.delete("next", outs!);
    assert.deepEqual(cluster.properties, {});
  });
});

test("a resource that takes over a value too early to record its original warns if that matters", async () => {
  for (const [before, isWarned] of [
    [{}, true],
    [{ [name]: "freeze" }, false],
  ] as const) {
    const { cluster, given, declare, inputs, state } = await setBy("one", before);
    // Another process, in which the program has a resource of another name.
    await declare(given("one"), inputs);
    const next = given("next", "freeze");
    await declare(next);
    const { outs } = await clusterProperties.create(next);
    stderr.text = "";
    await clusterProperties.delete("one", state);
    const words = `the property ${name} was not set before this program set it`;
    assert.equal(stderr.text.includes(words), isWarned);
    await clusterProperties.delete("next", outs!);
    assert.deepEqual(cluster.properties, { [name]: "freeze" });
  }
});

test("an attribute of a node that moves so gets back what it had, too", async () => {
  const { cluster, connection } = newCluster();
  const { attributes } = cluster.node("node-01");
  attributes.rack = "a";
  const given = (resourceId: string, own: Properties) => ({
    connection,
    resourceId,
    node: "node-01",
    adopt: "update",
    attributes: own,
  });
  const [one, rest] = [given("one", { rack: "b" }), given("one", {})];
  const other = given("other", { rack: "b" });
  await nodeAttributes.check({}, one);
  const { outs } = await nodeAttributes.create(one);
  await nodeAttributes.check(one, rest);
  await nodeAttributes.check({}, other);
  const [taken] = await Promise.all([nodeAttributes.create(other), nodeAttributes.update("one", outs!, rest)]);
  assert.equal(attributes.rack, "b");
  await nodeAttributes.delete("other", taken.outs!);
  assert.deepEqual(attributes, { rack: "a" });
});

test("a value that changes together with the resource's id stays owned", async () => {
  const { cluster, connection } = newCluster();
  // Pacemaker says nothing of its own options.
  for (const node of cluster.nodes)
    node.answer = (argv) => (argv[1] === "-c" ? { code: 0, stdout: "", stderr: "" } : undefined);
  const given = (resourceId: string, value: string) => ({
    connection,
    resourceId,
    properties: { [name]: value },
  });
  const [one, next] = [given("one", "freeze"), given("next", "stop")];
  await clusterProperties.check({}, one);
  const { outs } = await clusterProperties.create(one);
  // Another process knows nothing of what this one has checked.
  await clusterProperties.check(one, { ...one, properties: {} });
  const { failures } = await clusterProperties.check(one, next);
  assert.deepEqual(failures, []);
  await clusterProperties.diff("one", outs!, next);
  await clusterProperties.check({}, next);
  await clusterProperties.delete("one", outs!);
  const made = await clusterProperties.create(next);
  assert.equal(cluster.properties[name], "stop");
  await clusterProperties.delete("next", made.outs!);
  assert.deepEqual(cluster.properties, {});
});

test("nor is an attribute of a node refused that changes with it", async () => {
  const { cluster, connection } = newCluster();
  const given = (resourceId: string, rack: string) => ({
    connection,
    resourceId,
    node: "node-01",
    attributes: { rack },
  });
  const [one, next] = [given("one", "a"), given("next", "b")];
  await nodeAttributes.check({}, one);
  const { outs } = await nodeAttributes.create(one);
  await nodeAttributes.check(one, { ...one, attributes: {} });
  await nodeAttributes.check(one, next);
  await nodeAttributes.diff("one", outs!, next);
  await nodeAttributes.check({}, next);
  await nodeAttributes.delete("one", outs!);
  const made = await nodeAttributes.create(next);
  assert.equal(cluster.node("node-01").attributes.rack, "b");
  await nodeAttributes.delete("next", made.outs!);
  assert.equal(cluster.node("node-01").attributes.rack, undefined);
});

test("an attribute is deleted even if another resource declares a utilization with its name", async () => {
  const { cluster, connection } = newCluster();
  const on = (resourceId: string, more: Properties) => ({ connection, resourceId, node: "node-01", ...more });
  const one = on("one", { attributes: { memory: "high" } });
  const rest = on("one", { attributes: {} });
  await nodeAttributes.check({}, one);
  const { outs } = await nodeAttributes.create(one);
  await nodeAttributes.check({}, on("two", { utilization: { memory: 4096 } }));
  await nodeAttributes.check(one, rest);
  await nodeAttributes.update("one", outs!, rest);
  assert.equal(cluster.node("node-01").attributes.memory, undefined);
});

// As Pulumi does with what is tainted: no diff is asked for, and the inputs come as if they were new.
test("a property stays while its resource is replaced, and gets its original value back on delete", async () => {
  const cases: Record<string, string>[] = [{}, { [name]: "stop" }];
  for (const before of cases) {
    const { cluster, declare, inputs, state } = await setBy("one", before);
    await declare(inputs);
    const { length } = cluster.commits;
    await clusterProperties.delete("one", state);
    assert.equal(cluster.properties[name], "freeze");
    const { outs } = await clusterProperties.create(inputs);
    assert.equal(cluster.commits.length, length);
    assert.deepEqual(outs!.before, before);
    await clusterProperties.delete("one", outs!);
    assert.deepEqual(cluster.properties, before);
  }
});

test("of what is replaced on a change, what is the same stays, and what is not comes back", async () => {
  const { cluster, connection } = newCluster();
  // Pacemaker says nothing of its own options.
  for (const node of cluster.nodes)
    node.answer = (argv) => (argv[1] === "-c" ? { code: 0, stdout: "", stderr: "" } : undefined);
  const given = (more: Properties) => ({
    connection,
    resourceId: "one",
    properties: { [name]: "freeze", ...more },
  });
  const [olds, news] = [given({ "cluster-delay": "50s" }), given({ "cluster-delay": "70s" })];
  await clusterProperties.check({}, olds);
  const { outs } = await clusterProperties.create(olds);
  const __resource = { replaceOnChanges: ["properties"] };
  await clusterProperties.check(olds, { ...news, __resource });
  const { replaces } = await clusterProperties.diff("one", outs!, news);
  assert.deepEqual(replaces, ["properties"]);
  await clusterProperties.check({}, news);
  await clusterProperties.delete("one", outs!);
  assert.deepEqual(cluster.properties, { [name]: "freeze" });
  const made = await clusterProperties.create(news);
  assert.deepEqual(cluster.properties, news.properties);
  assert.deepEqual(made.outs!.before, {});
});

test("a node stays in standby while the resource that declares this is replaced", async () => {
  const { cluster, connection } = newCluster();
  const { attributes } = cluster.node("node-01");
  attributes.rack = "a";
  const inputs = {
    connection,
    resourceId: "one",
    node: "node-01",
    adopt: "update",
    attributes: { rack: "b" },
    standby: true,
  };
  await nodeAttributes.check({}, inputs);
  const { outs } = await nodeAttributes.create(inputs);
  await nodeAttributes.check({}, inputs);
  await nodeAttributes.delete("one", outs!);
  assert.deepEqual(attributes, { rack: "b", standby: "on" });
  const made = await nodeAttributes.create(inputs);
  await nodeAttributes.delete("one", made.outs!);
  assert.deepEqual(attributes, { rack: "a" });
});

test("a set of defaults stays while it is replaced by an identical one", async () => {
  const { cluster, connection } = newCluster();
  const cib = cluster.cib.bind(cluster);
  cluster.cib = () =>
    cib().replace(
      "</configuration>",
      `<rsc_defaults><meta_attributes id="stay"><nvpair id="stay-1" name="resource-stickiness" value="100"/></meta_attributes>` +
        `</rsc_defaults></configuration>`,
    );
  const inputs = { connection, resourceId: "stay", values: { "resource-stickiness": 100 } };
  await resourceDefaults.check({}, inputs);
  await resourceDefaults.delete("stay", { ...inputs, before: {} });
  const { outs } = await resourceDefaults.create(inputs);
  assert.deepEqual(cluster.commits, []);
  assert.deepEqual(outs!.before, {});
});

test("the original value is kept even if the cluster does not settle after a replacement", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create a ocf:heartbeat:Dummy");
  cluster.stopFails.add("a");
  const node = cluster.runsOn("a")!;
  const inputs = { connection, resourceId: "one", node, standby: true };
  const fails = async () => {
    await nodeAttributes.check({}, inputs);
    return nodeAttributes.create(inputs).then(
      () => assert.fail("it settled"),
      (error: { properties: Properties }) => error.properties,
    );
  };
  const first = await fails();
  await nodeAttributes.check({}, inputs);
  await nodeAttributes.delete("one", first);
  const { before } = (await fails()) as { before: { attributes: Properties } };
  assert.notEqual(before.attributes.standby, "on");
});
