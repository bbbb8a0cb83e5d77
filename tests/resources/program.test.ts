import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import test from "node:test";
import assert from "node:assert/strict";
import {
  clone,
  clusterProperties,
  floatingIp,
  locationConstraint,
  nodeAttributes,
  primitive,
  resourceGroup,
  systemdResource,
} from "../support/provider";
import { transact } from "../../provider/src/pacemaker/transaction/transact";
import { sessionFor, startRun } from "../support/deployment";
import { encodeManifest } from "../../provider/src/engine/manifest/codec";

const stderr = captureStderr();

const notListedWarning =
  `warning: b: its group web does not list it as a member, so it stays stopped. Add its ` +
  `resourceId to the members of web (for an SmtpStack, use its members input).\n`;

function declarations() {
  const { cluster, connection } = newCluster();
  const address = (id: string, last: number) => ({
    connection,
    resourceId: id,
    ip: `192.0.2.${last}`,
    monitorInterval: "30s",
    group: "web",
  });
  return { cluster, a: address("a", 31), b: address("b", 32), web: { connection, resourceId: "web", members: ["a"] } };
}

for (const order of [
  ["b", "web"],
  ["web", "b"],
] as const)
  test(`warns in each run of a member that its group does not list, checked in the order ${order.join(", ")}`, async () => {
    for (const isUnchanged of [false, true]) {
      const { cluster, ...inputs } = declarations();
      await floatingIp.create(inputs.a);
      cluster.log.length = 0;
      stderr.text = "";
      for (const one of order) {
        const olds = isUnchanged ? inputs[one] : {};
        const kind = one === "b" ? floatingIp : resourceGroup;
        const { failures } = await kind.check(olds, inputs[one]);
        assert.deepEqual(failures, []);
      }
      await resourceGroup.check(inputs.web, inputs.web);
      assert.equal(stderr.text, notListedWarning);
      if (isUnchanged) assert.deepEqual(cluster.log, []);
    }
  });

test("does not warn of a member that its group lists", async () => {
  const { a, web } = declarations();
  await floatingIp.create(a);
  await floatingIp.check(a, a);
  await resourceGroup.check(web, web);
  assert.equal(stderr.text, "");
});

const without =
  `warning: b: its group web is not declared in this program, and nothing else starts it: it stays stopped until a ` +
  `ResourceGroup (or an SmtpStack) with that id lists it as a member. Declare the group, or fix the id.\n`;

test("warns in each run of a waiting member whose group is not declared", async () => {
  const { b, web } = declarations();
  const check = async (isNew: boolean, groups: string[]) => {
    stderr.text = "";
    startRun();
    const wanted = { ...b };
    const given = { ...wanted, __manifest: encodeManifest({ groups }) };
    const { inputs } = await floatingIp.check(isNew ? {} : wanted, given);
    assert.deepEqual(inputs, wanted);
    return stderr.text;
  };
  assert.equal(await check(true, ["web"]), "");
  assert.equal(await check(true, ["other"]), without);
  await floatingIp.create(b);
  assert.equal(await check(false, []), without);
  assert.equal(await check(false, ["other"]), without);
  // Another program's group has taken it.
  await resourceGroup.create({ ...web, members: ["b"] });
  assert.equal(await check(false, []), "");
});

test("refuses a clone of a single-node resource, whichever is checked last", async () => {
  const asked = async (...declared: [kind: typeof primitive, inputs: object, olds?: object][]) => {
    const { connection } = newCluster();
    const reasons: string[] = [];
    for (const [kind, inputs, olds = {}] of declared) {
      const given = { connection, ...inputs };
      const had = { connection, ...olds };
      const { failures } = await kind.check((Object.keys(olds).length > 0 ? had : {}) as never, given as never);
      reasons.push(...failures.map(({ reason }) => reason));
    }
    return reasons;
  };
  const address = { resourceId: "ip", ip: "192.0.2.31", monitorInterval: "30s" };
  const unit = { resourceId: "web", unit: "nginx", monitorInterval: "30s" };
  const group = { resourceId: "all", members: ["a", "ip"] };
  const of = (resource: string) => ({ resourceId: "many", resource });
  const noAddress = (where: string) => [
    `[validation] many: ip${where} is a FloatingIp, and a clone would put its one address on several nodes at once. Declare a ` +
      `FloatingIp for each of the nodes instead (examples/active-active), or a Primitive with agent "ocf:heartbeat:IPaddr2" ` +
      `if the nodes should share the address.`,
  ];
  const noUnit = [
    `[validation] many: web is a SystemdResource, which runs its unit on one node, and stops and disables it on the others. ` +
      `Declare a Primitive with agent "systemd:nginx" instead, and clone that.`,
  ];
  // What stands in the state is not looked at again.
  const ip = [floatingIp, address, address] as const;
  const service = [systemdResource, unit, unit] as const;
  const web = [resourceGroup, group, group] as const;
  assert.deepEqual(await asked([...ip], [clone, of("ip")]), noAddress(""));
  assert.deepEqual(await asked([...service], [clone, of("web")]), noUnit);
  const grouped = noAddress(", a member of all,");
  assert.deepEqual(await asked([...ip], [...web], [clone, of("all")]), grouped);
  // Some other resource's clone, and one that was there before, are nobody's business.
  assert.deepEqual(await asked([...ip], [clone, of("x"), of("x")]), []);
  const old = [clone, of("ip"), of("ip")] as const;
  assert.deepEqual(await asked([...ip], [...old]), []);
  assert.deepEqual(await asked([...old], [floatingIp, address]), noAddress(""));
});

test("refuses two resources of any type with one id, but not a repeated check of one resource", async () => {
  const { connection } = newCluster();
  const common = { connection, resourceId: "demo" };
  const dummy = { ...common, agent: "ocf:pacemaker:Dummy" };
  const unit = { ...common, unit: "nginx" };
  const reasons = async (kind: typeof primitive, inputs: object, name: string, olds: object = inputs) => {
    const given = { ...inputs, __resource: { displayName: name } };
    const { failures } = await kind.check(olds as never, given as never);
    return failures.map(({ reason }) => reason);
  };
  assert.deepEqual(await reasons(primitive, dummy, '"a"'), []);
  assert.deepEqual(await reasons(primitive, dummy, '"a"'), []);
  const refused = (names: string) => [
    `[validation] demo: two resources of this program have this id, ${names}, and each would undo the other. Give one of ` +
      `them a different resourceId, or remove one.`,
  ];
  assert.deepEqual(await reasons(primitive, dummy, '"b"'), refused('Primitive "a" and Primitive "b"'));
  assert.deepEqual(await reasons(systemdResource, unit, '"a"', {}), refused('Primitive "a" and SystemdResource "a"'));
  // What is the id of nothing in the configuration may be anything's, but once of its kind.
  const properties = { ...common, properties: { "no-quorum-policy": "stop" } };
  assert.deepEqual(await reasons(clusterProperties, properties, '"a"'), []);
  assert.equal((await reasons(clusterProperties, properties, '"b"')).length, 1);
  const node = { ...common, node: "node-01", attributes: { rack: "a" } };
  assert.deepEqual(await reasons(nodeAttributes, node, '"a"'), []);
  // Another connection counts as another cluster. newCluster() would start a new run, which knows no ids.
  const elsewhere = { ...dummy, connection: { ...connection, user: "other" } };
  assert.deepEqual(await reasons(primitive, elsewhere, '"b"'), []);
  // The id that it gives up is free.
  const renamed = { ...dummy, resourceId: "other" };
  assert.deepEqual(await reasons(primitive, renamed, '"a"'), []);
  assert.deepEqual(await reasons(primitive, dummy, '"b"'), []);
});

test("knows a referenced resource of the program before it is checked, and does not store that in the state", async () => {
  const { connection } = newCluster();
  const constraint = { connection, resourceId: "c", resource: "spool", node: "node-01", score: "5" };
  assert.deepEqual(
    await locationConstraint.check({}, { ...constraint, __manifest: encodeManifest({ declaredIds: ["spool"] }) }),
    { inputs: constraint, failures: [] },
  );
  const { program } = sessionFor(connection);
  assert.equal(program.isDeclared("spool"), true);
  assert.equal(program.isDeclared("c"), true);
  assert.equal(program.isDeclared("node-01"), false);
});

test("creates checked resources in one transaction, even if their creates start at intervals", async () => {
  const { cluster, connection } = newCluster();
  const all = Array.from({ length: 8 }, (_, index) => ({
    connection,
    resourceId: `r${index}`,
    ip: `192.0.2.${31 + index}`,
    monitorInterval: "30s",
    group: "later",
  }));
  for (const one of all) await floatingIp.check({}, one);
  const made: Promise<unknown>[] = [];
  for (const one of all) {
    made.push(floatingIp.create(one));
    await new Promise((done) => setTimeout(done, 150));
  }
  await Promise.all(made);
  assert.equal(cluster.commits.length, 1);
});

test("recreates a new member that another tool removes by overwriting the whole configuration", async () => {
  const { cluster, a, web } = declarations();
  await floatingIp.create(a);
  const someone = sessionFor({ ...a.connection, user: "someone" });
  await transact(someone, "a", () => [["resource", "delete", "a"]]);
  stderr.text = "";
  await resourceGroup.create(web);
  assert.equal(
    stderr.text,
    `warning: a: was removed by someone else's change right after it was created (older pcs commands, for example, overwrite ` +
      `the whole configuration). It was recreated. Run "pulumi up --refresh" to check whether anything else is missing.\n`,
  );
  assert.notEqual(cluster.runsOn("a"), undefined);
});

test("does not recreate a member that the program deleted", async () => {
  const { cluster, a, web } = declarations();
  const { id, outs } = await floatingIp.create(a);
  await floatingIp.delete(id, outs!);
  const made = resourceGroup.create(web);
  await new Promise((done) => setTimeout(done, 1000));
  assert.equal(cluster.primitive("a"), undefined);
  await floatingIp.create(a);
  await made;
});
