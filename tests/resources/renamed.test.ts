import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import assert from "node:assert/strict";
import test, { mock } from "node:test";
import { PacemakerError } from "../../provider/src/common/errors";
import { floatingIp } from "../support/provider";
import { startRun, sessionFor, setUrn } from "../support/deployment";

captureStderr();

const urnOf = (name: string): string => `urn:pulumi:test::infra::pulumi-nodejs:dynamic/pacemaker:FloatingIp::${name}`;

test("a resource that is renamed in the program with the same resourceId survives the delete of its old URN", async () => {
  const { cluster, connection } = newCluster();
  const declared = (name: string) => {
    const inputs = { connection, resourceId: "web_ip", ip: "192.0.2.31", monitorInterval: "30s" };
    setUrn(inputs, urnOf(name));
    return inputs;
  };
  const old = declared("old");
  await floatingIp.create(old);
  // The old state still holds an earlier private key.
  old.connection = { ...connection, privateKey: "of last year" };
  await floatingIp.create(declared("new"));
  await floatingIp.delete("web_ip", old);
  assert.notEqual(cluster.runsOn("web_ip"), undefined);

  await floatingIp.delete("web_ip", declared("new"));
  assert.deepEqual(cluster.resources, []);
});

test("a renamed resource survives the delete of its old URN in the run after an interrupted rename", async () => {
  const { cluster, connection } = newCluster();
  const inputs = (name?: string) => {
    const declared = { connection, resourceId: "web_ip", ip: "192.0.2.31", monitorInterval: "30s" };
    if (name !== undefined) setUrn(declared, urnOf(name));
    return declared;
  };
  // Simulates the earlier run that created the resource under both names. This run does not see a URN for it.
  const made = await floatingIp.create(inputs());
  await floatingIp.diff("web_ip", made.outs, inputs("new"));
  await floatingIp.delete("web_ip", inputs("old"));
  assert.notEqual(cluster.runsOn("web_ip"), undefined);
});

/**
 * Creates an address whose state has no URN. Only `check` gets a URN, from the program, as happens when the prototypes
 * are not patched.
 */
async function withoutUrns() {
  const { cluster, connection } = newCluster();
  const inputs = { connection, resourceId: `ip_${connection.user}`, ip: "192.0.2.31", monitorInterval: "30s" };
  const { id, outs } = await floatingIp.create({ ...inputs });
  const check = async (olds: Record<string, unknown>) =>
    (await floatingIp.check(olds, { ...inputs, __resource: { urn: urnOf("new") } })).inputs;
  const staysAfterDelete = async () => {
    await floatingIp.delete(id, outs);
    return cluster.runsOn(id) !== undefined;
  };
  return { id, outs, inputs, check, staysAfterDelete };
}

test("without URNs in the requests, a renamed resource survives the delete of the old one", async () => {
  const { check, staysAfterDelete } = await withoutUrns();
  const { outs } = await floatingIp.create(await check({}));
  assert.equal(await staysAfterDelete(), true);
  assert.equal(outs.__resource, undefined, "a stored URN would go stale");
});

test("without URNs, a renamed resource survives the delete in the run after an interrupted rename", async () => {
  const { id, outs, inputs, check, staysAfterDelete } = await withoutUrns();
  await floatingIp.diff(id, outs, await check(inputs));
  assert.equal(await staysAfterDelete(), true);
});

test("without URNs, a resource that Pulumi replaces after an empty diff is deleted", async () => {
  const { id, outs, inputs, check, staysAfterDelete } = await withoutUrns();
  await floatingIp.diff(id, outs, await check(inputs));
  await check({});
  assert.equal(await staysAfterDelete(), false);
});

test("without URNs, a resource that only a refresh has diffed is deleted", async () => {
  const { id, outs, inputs, staysAfterDelete } = await withoutUrns();
  await floatingIp.diff(id, outs, { ...inputs });
  assert.equal(await staysAfterDelete(), false);
});

test("a refresh of the old URN after the new one was created does not make the old URN the owner", async () => {
  const { id, outs, inputs, check, staysAfterDelete } = await withoutUrns();
  await floatingIp.create(await check({}));
  const old = { ...inputs };
  for (const one of [old, outs]) setUrn(one, urnOf("old"));
  await floatingIp.diff(id, outs, old);
  assert.equal(await staysAfterDelete(), true);
});

test("a resource that is removed in the run that changes the private key is deleted with the new key", async () => {
  const { cluster, connection } = newCluster();
  const inputs = (resourceId: string, ip: string) => ({ connection, resourceId, ip, monitorInterval: "30s" });
  const kept = inputs("kept", "192.0.2.31");
  const gone = inputs("gone", "192.0.2.32");
  await floatingIp.create(kept);
  await floatingIp.create(gone);
  const open = cluster.open.bind(cluster);
  mock.method(cluster, "open", (...given: Parameters<typeof open>) =>
    given[0].privateKey === "of last year" ? Promise.reject(new PacemakerError("auth", "refused")) : open(...given),
  );
  const old = { ...connection, privateKey: "of last year" };
  await floatingIp.check({ ...kept, connection: old }, kept);
  await floatingIp.delete("gone", { ...gone, connection: old });
  assert.equal(cluster.runsOn("gone"), undefined);
});

test("a delete uses a checked connection only if its hosts, proxy and port match those in the state", async () => {
  const old = { hosts: ["10.9.0.1", "10.9.0.2", "10.9.0.3"], user: "moved" };
  const opened = new Set<object>();
  const deployment = startRun((connection) => {
    opened.add(connection);
    throw new PacemakerError("auth", "refused");
  });
  /** Returns the connections that a delete opens for a state with the old connection. */
  const usedByDelete = async () => {
    opened.clear();
    const state = { connection: old, resourceId: "gone", ip: "192.0.2.32" };
    await assert.rejects(floatingIp.delete("gone", state), { kind: "auth" });
    return [...opened];
  };
  for (const other of [
    { ...old, hosts: ["10.9.0.3", "10.9.0.4", "10.9.0.5"] },
    { ...old, proxy: { hosts: ["bastion.branch.example"] } },
    { ...old, port: 2202 },
    // This is the input of a Cluster, without the host keys that it has recorded.
    { ...old, membershipId: "pending" },
  ]) {
    deployment.recordCheckedSession(sessionFor(other));
    assert.deepEqual(await usedByDelete(), [old]);
  }
  const renewed = { ...old, privateKey: "new" };
  deployment.recordCheckedSession(sessionFor(renewed));
  assert.deepEqual(await usedByDelete(), [renewed]);
});
