/** The owner marks, with the handlers of two stacks on a cluster in memory. */
import assert from "node:assert/strict";
import test from "node:test";
import type { Properties } from "../../../provider/src/engine/manifest/inputs";
import { namedMark } from "../../../provider/src/pacemaker/marks/owner";
import { captureStderr } from "../../resources/captureStderr";
import { newCluster } from "../../resources/fakeSsh";
import { handlersOf, setUrn, startRun } from "../../support/deployment";

const stderr = captureStderr();

/** Returns the steps of one resource in one stack. Each step is a run of its own. */
function resourceIn(stack: string, type: string, given: Properties, state?: Properties) {
  const handlers = handlersOf(type);
  const named = (properties: Properties) => {
    const copy = { ...properties };
    setUrn(copy, `urn:pulumi:${stack}::mail::pulumi-nodejs:dynamic/pacemaker:Type::${String(given.resourceId)}`);
    return copy;
  };
  const id = String(given.resourceId);
  return {
    async up(changes: Properties = {}) {
      startRun();
      const { inputs, failures } = await handlers.check(state ? given : {}, named({ ...given, ...changes }));
      if (failures[0]) throw new Error(failures[0].reason);
      if (!state) state = (await handlers.create(named(inputs))).outs;
      else if ((await handlers.diff(id, state, named(inputs))).changes)
        state = (await handlers.update(id, state, named(inputs))).outs;
      given = inputs;
    },
    async destroy() {
      startRun();
      await handlers.delete(id, named(state!));
    },
    movedTo: (other: string) => resourceIn(other, type, given, state),
  };
}

function twoStacks(type: string, inputs: Properties) {
  const { cluster, connection } = newCluster();
  const [first, second] = ["first", "second"].map((stack) => resourceIn(stack, type, { connection, ...inputs }));
  return { cluster, connection, first: first!, second: second! };
}

const address = { resourceId: "web_ip", ip: "192.0.2.31" };
const mark = "pulumi-owner-web_ip";

test("an object and its mark are created in one transaction, and the delete removes both", async () => {
  const { cluster, first } = twoStacks("floatingIp", address);
  await first.up();
  assert.equal(cluster.commits.length, 1);
  assert.deepEqual(cluster.marks, { [mark]: "mail/first" });
  await first.destroy();
  assert.deepEqual([cluster.resources, cluster.marks], [[], {}]);
});

test("another stack adopts the object with a warning, and its delete leaves the object running", async () => {
  const { cluster, first, second } = twoStacks("floatingIp", address);
  await first.up();
  await second.up();
  await second.destroy();
  const handOver = `To hand it over to this stack, run on a node:
    crm_attribute --set-name pulumi-cluster-marks --name ${mark} --update mail/second\n`;
  assert.equal(
    stderr.text,
    `warning: web_ip: belongs to the stack mail/first. This stack can adopt it, but will neither change nor delete it. ${handOver}` +
      `warning: web_ip: is left as it is in the cluster, because it belongs to the stack mail/first. To delete it from this stack, declare it again. ${handOver}`,
  );
  assert.equal(cluster.commits.length, 1);
  assert.notEqual(cluster.runsOn("web_ip"), undefined);
});

test("another stack cannot change the object, neither in its create nor in an update", async () => {
  const { cluster, first, second } = twoStacks("floatingIp", address);
  await first.up();
  const refusal = /differs from what is declared[^]*belongs to the stack mail\/first, so this stack cannot change it/;
  await assert.rejects(second.up({ monitorInterval: "5s", adopt: "update" }), refusal);
  await second.up();
  await assert.rejects(second.up({ monitorInterval: "5s" }), refusal);
  assert.equal(cluster.commits.length, 1);

  await first.up({ monitorInterval: "5s" });
  await second.up({ monitorInterval: "5s" });
  assert.equal(cluster.commits.length, 2);
});

test("after a hand-over the new owner changes and deletes the object, and the former one does not", async () => {
  const { cluster, first, second } = twoStacks("floatingIp", address);
  await first.up();
  await second.up();
  cluster.marks[mark] = "mail/second";
  await first.destroy();
  await second.up({ ip: "192.0.2.32" });
  assert.equal(cluster.primitive("web_ip")!.options.ip, "192.0.2.32");
  await second.destroy();
  assert.deepEqual([cluster.resources, cluster.marks], [[], {}]);
});

test("an object without a mark is adopted, changed and deleted, and gets no mark", async () => {
  const { cluster, first } = twoStacks("floatingIp", address);
  cluster.edit("resource create web_ip ocf:heartbeat:IPaddr2 ip=192.0.2.31 op monitor interval=30s");
  await first.up();
  assert.deepEqual(cluster.commits, []);
  await first.up({ monitorInterval: "5s" });
  assert.deepEqual(cluster.marks, {});
  await first.destroy();
  assert.deepEqual(cluster.resources, []);
});

test("a renamed stack changes its object, and writes its new name into the mark", async () => {
  const { cluster, first } = twoStacks("floatingIp", address);
  await first.up();
  const renamed = first.movedTo("renamed");
  await renamed.up();
  assert.deepEqual(cluster.marks, { [mark]: "mail/renamed" });
  assert.equal(cluster.commits.at(-1)!.length, 1);
  await renamed.movedTo("again").up({ monitorInterval: "5s" });
  assert.deepEqual(cluster.marks, { [mark]: "mail/again" });
  assert.equal(stderr.text.includes("belongs to"), false);
});

test("a renamed stack deletes its object without an update before", async () => {
  const { cluster, first } = twoStacks("floatingIp", address);
  await first.up();
  await first.movedTo("renamed").destroy();
  assert.deepEqual([cluster.resources, cluster.marks], [[], {}]);
});

test("the mark of an object that an operator has deleted binds nobody, and goes with the stack's next delete", async () => {
  const { cluster, connection, first, second } = twoStacks("floatingIp", address);
  const [gone, other] = ["gone", "other"].map((resourceId, index) =>
    resourceIn("first", "floatingIp", { connection, resourceId, ip: `192.0.2.4${index}` }),
  );
  for (const resource of [first, gone!, other!]) await resource.up();
  cluster.edit("resource delete web_ip", "resource delete gone");
  await second.up();
  await other!.destroy();
  assert.deepEqual(cluster.marks, { [mark]: "mail/second" });
});

test("a stack does not put the resource of another stack into a group", async () => {
  const { cluster, connection, first } = twoStacks("floatingIp", address);
  await first.up();
  const deployment = startRun();
  deployment.recordStackOf("urn:pulumi:second::mail::type::name");
  await handlersOf("floatingIp").check({}, { connection, ...address, group: "web" });
  const { failures } = await handlersOf("resourceGroup").check(
    {},
    { connection, resourceId: "web", members: ["web_ip"] },
  );
  assert.match(failures[0]!.reason, /web: web_ip belongs to the stack mail\/first, so this stack cannot change it/);
  assert.equal(cluster.commits.length, 1);
});

test("each property has an owner of its own", async () => {
  const shared = { "migration-limit": "5" };
  const { cluster, first, second } = twoStacks("clusterProperties", { resourceId: "properties", properties: shared });
  for (const node of cluster.nodes)
    node.answer = (argv) =>
      argv.join(" ").includes("--list-options") ? { code: 0, stdout: "", stderr: "" } : undefined;
  await first.up();
  await assert.rejects(
    second.up({ properties: { "migration-limit": "6" }, adopt: "update" }),
    /the property migration-limit belongs to the stack mail\/first/,
  );
  await second.up({ properties: { ...shared, "batch-limit": "7" } });
  assert.deepEqual(cluster.marks, {
    "pulumi-owner.property.migration-limit": "mail/first",
    "pulumi-owner.property.batch-limit": "mail/second",
  });
  await second.up({ properties: shared });
  assert.deepEqual([cluster.properties, Object.values(cluster.marks)], [shared, ["mail/first"]]);

  cluster.marks["pulumi-owner.property.migration-limit"] = "mail/second";
  await first.destroy();
  assert.deepEqual(cluster.properties, shared);
});

test("a node's attribute has an owner, and a mode that is off already has none", async () => {
  const inputs = { resourceId: "rack", node: "node-01", attributes: { rack: "a" }, standby: false };
  const { cluster, first, second } = twoStacks("nodeAttributes", inputs);
  await first.up();
  assert.deepEqual(cluster.marks, { "pulumi-owner.attribute.node-01.rack": "mail/first" });
  await assert.rejects(
    second.up({ attributes: { rack: "b" }, adopt: "update" }),
    /rack of the node node-01 belongs to/,
  );
  await first.destroy();
  assert.deepEqual(cluster.marks, {});
});

test("an ACL that forbids the mark does not prevent the create", async () => {
  const { cluster, first } = twoStacks("floatingIp", address);
  cluster.properties["enable-acl"] = "true";
  cluster.refuses = { words: "--allow-create", code: 4, text: "Permission denied" };
  await first.up();
  assert.notEqual(cluster.runsOn("web_ip"), undefined);
  assert.match(stderr.text, /web_ip: its owner mark could not be changed/);
});

test("different names get different marks, which are valid ids", () => {
  const names = [
    ["a.b", "c"],
    ["a", "b.c"],
    ["a_2e_b", "c"],
    ['"<ü ', "c"],
  ].map((parts) => namedMark(...parts));
  assert.equal(new Set(names).size, names.length);
  for (const name of names) assert.match(name, /^[\w.-]+$/);
});
