import { newCluster } from "../../resources/fakeSsh";
import { captureStderr } from "../../resources/captureStderr";
import assert from "node:assert/strict";
import test from "node:test";
import { unknownValue } from "../../../provider/src/engine/lifecycle/schema";
import { patchProviderService, encodeChangedInputs } from "../../../provider/src/cli/plugin/service";
import { configure } from "./configure";
import { config, provider } from "./provider";

const stderr = captureStderr();
const urn = "urn:pulumi:test::infra::pacemaker:index:FloatingIp::web_ip";

test("a forced replacement that creates before it deletes leaves the resource unchanged", async () => {
  const { cluster, connection } = newCluster();
  const ids = () => cluster.resources.map(({ id }) => id);
  const make = async (resourceId: string, ip: string) => {
    const given = { connection, resourceId, ip, cidrNetmask: 24 };
    const { inputs, failures } = await provider.check!(urn, {}, given);
    assert.deepEqual(failures, []);
    return provider.create!(urn, inputs);
  };
  const first = await make("web_ip", "192.0.2.31");
  await make("web_ip", "192.0.2.31");
  await provider.delete!("web_ip", urn, first.outs);
  assert.deepEqual(ids(), ["web_ip"]);
  assert.match(stderr.text, /web_ip: it was not replaced and is unchanged/);

  // What has got another id is another object.
  await make("web_address", "192.0.2.32");
  await provider.delete!("web_ip", urn, first.outs);
  assert.deepEqual(ids(), ["web_address"]);
});

test("keeps a resource whose deletion is pending from an earlier replacement", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create left ocf:heartbeat:IPaddr2 ip=192.0.2.33");
  const left = urn.replace("web_ip", "left");
  const declared = { connection, resourceId: "left", ip: "192.0.2.33" };
  const { inputs } = await provider.check!(left, declared, declared);
  await provider.diff!("left", left, declared, inputs);
  await provider.delete!("left", left, declared);
  assert.ok(cluster.primitive("left"));

  // With deleteBeforeReplace, Pulumi asks as if it were new before it deletes it.
  await provider.check!(left, {}, declared);
  await provider.delete!("left", left, declared);
  assert.equal(cluster.primitive("left"), undefined);
});

test("deletes a resource that is removed from the program while its dependency is replaced", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create extra ocf:heartbeat:IPaddr2 ip=192.0.2.34");
  const extra = urn.replace("web_ip", "extra");
  const state = { connection, resourceId: "extra", ip: "192.0.2.34" };
  // So Pulumi asks whether it has to go before what it names.
  await provider.diff!("extra", extra, state, { ...state, ip: unknownValue });
  await provider.delete!("extra", extra, state);
  assert.equal(cluster.primitive("extra"), undefined);
});

test("deletes a resource even after a refresh has diffed it", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create seen ocf:heartbeat:IPaddr2 ip=192.0.2.35");
  const seen = urn.replace("web_ip", "seen");
  const state = { connection, resourceId: "seen", ip: "192.0.2.35" };
  await provider.diff!("seen", seen, state, state);
  await provider.delete!("seen", seen, state);
  assert.equal(cluster.primitive("seen"), undefined);
});

test("keeps a resource that is renamed in the program and has the same id", async () => {
  const { cluster, connection } = newCluster();
  const given = { connection, resourceId: "web_ip", ip: "192.0.2.31" };
  const { inputs } = await provider.check!(urn, {}, given);
  const { outs } = await provider.create!(urn, inputs);
  await provider.create!(urn.replace("web_ip", "address"), inputs);
  await provider.delete!("web_ip", urn, outs);
  assert.notEqual(cluster.runsOn("web_ip"), undefined);
});

test("changes the id of an address regardless of the key order of the connection", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create old ocf:heartbeat:IPaddr2 ip=192.0.2.31");
  const { hosts, privateKey, user } = connection;
  patchProviderService(config);
  configure({ user, privateKey, hosts });
  // So Pulumi hands over what it has.
  const sorted = { hosts, privateKey, user };
  const state = { connection: sorted, ip: "192.0.2.31", resourceId: "old" };
  const declared = { ip: "192.0.2.31", resourceId: "new" };
  const { inputs } = await provider.check!(urn, state, declared);
  const news = { ...(inputs as object), connection: sorted };
  const { replaces } = await provider.diff!("old", urn, state, news);
  assert.deepEqual(replaces, ["resourceId", ...encodeChangedInputs(["resourceId", "monitorInterval"])]);
  const again = await provider.check!(urn, {}, declared);
  assert.deepEqual(again.failures, []);
});
