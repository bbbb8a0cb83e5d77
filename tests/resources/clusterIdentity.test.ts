/** Two clusters with the same node names, each of which has two sets of addresses. */
import assert from "node:assert/strict";
import { afterEach, describe, mock, test } from "node:test";
import { PacemakerError } from "../../provider/src/common/errors";
import { compareIdentities } from "../../provider/src/model/identity";
import { locateOperations } from "../../provider/src/preview/otherClusters";
import { resourceTypes } from "../../provider/src/resources/registry";
import { sessionFor, setUrn, startRun } from "../support/deployment";
import { floatingIp, systemdResource } from "../support/provider";
import { FakeCluster } from "../transaction/fakeCluster";

type State = Record<string, unknown>;

afterEach(() => {
  delete process.env.PACEMAKER_FORGET_HOSTS;
});

function machines(name: string) {
  const cluster = new FakeCluster();
  for (const node of cluster.nodes)
    node.answer = (argv) =>
      argv.includes("/etc/machine-id")
        ? { code: 0, stdout: `/etc/machine-id:${name}-${node.name}\n`, stderr: "" }
        : undefined;
  return cluster;
}

const via = (network: string, privateKey = "first") => ({
  hosts: [11, 12, 13].map((n) => `${network}-${n}`),
  privateKey,
});

/** Starts a run of a stack that has this connection in its configuration. */
const configure = (connection: object) =>
  mock.method(startRun().pulumi, "configuredConnection", async () => connection);

function named(name: string, properties: State) {
  const copy = { ...properties };
  setUrn(copy, `urn:pulumi:test::infra::pulumi-nodejs:dynamic/pacemaker:FloatingIp::${name}`);
  return copy;
}

const address = (connection: object) => ({ connection, resourceId: "ip", ip: "192.0.2.31", monitorInterval: "30s" });

const create = async (name: string, connection: object) =>
  (await floatingIp.create(named(name, (await floatingIp.check({}, named(name, address(connection)))).inputs))).outs;

/** Deploys an address through the network "a", and starts the next run. */
async function deployed(hasIdentity = true) {
  const [cluster, twin] = [machines("production"), machines("staging")];
  const world = { key: "first", networks: { a: cluster, b: cluster, twin } as Record<string, FakeCluster> };
  const messages: string[] = [];
  const nextRun = () =>
    startRun(
      async (connection, host) => {
        const [network = "", number] = host.split("-");
        if (!world.networks[network]) throw new PacemakerError("connect", "no answer");
        if (connection.privateKey !== world.key) throw new PacemakerError("auth", "login refused");
        return { ...(await world.networks[network].open(connection, `192.0.2.${number}`)), address: host };
      },
      async ({ text }) => void messages.push(text),
    );
  nextRun();
  const state = await create("old", via("a"));
  if (!hasIdentity) delete state.__cluster;
  nextRun();
  return { cluster, twin, world, messages, nextRun, state: named("old", state) };
}

for (const hasIdentity of [true, false])
  describe(`a state ${hasIdentity ? "with" : "without"} an identity`, () => {
    test("opens without a diff, and a refresh leaves it as it is", async () => {
      const { state } = await deployed(hasIdentity);
      assert.equal((await floatingIp.diff("ip", state, address(via("a")))).changes, false);
      assert.deepEqual((await floatingIp.read("ip", state)).props, state);
    });

    test("keeps its object in a rename with other addresses", async () => {
      const { cluster, state } = await deployed(hasIdentity);
      await create("new", via("b"));
      await floatingIp.delete("ip", state);
      assert.ok(cluster.runsOn("ip"));
    });

    test("keeps it also if the former addresses are gone, or is refused", async () => {
      const { cluster, world, state } = await deployed(hasIdentity);
      delete world.networks.a;
      await create("new", via("b"));
      const deletion = floatingIp.delete("ip", state);
      await (hasIdentity ? deletion : assert.rejects(deletion, /not deleted.*may be the same cluster/));
      assert.ok(cluster.runsOn("ip"));
    });

    test("is deleted if its id stays only in a cluster with the same names", async () => {
      const { cluster, twin, state } = await deployed(hasIdentity);
      await create("new", via("twin"));
      await floatingIp.delete("ip", state);
      assert.deepEqual([cluster.resources.length, twin.resources.length], [0, 1]);
    });

    test("takes new addresses and a new key, and then has an identity", async () => {
      const { cluster, world, state } = await deployed(hasIdentity);
      world.key = "second";
      const commits = cluster.commits.length;
      const { changes, replaces } = await floatingIp.diff("ip", state, address(via("b", "second")));
      assert.deepEqual([changes, replaces], [true, []]);
      const { outs } = await floatingIp.update("ip", state, address(via("b", "second")));
      assert.deepEqual(outs.connection, via("b", "second"));
      assert.ok(outs.__cluster);
      assert.equal(cluster.commits.length, commits);
    });

    test("does not take a wrong key, of which the preview warns", async () => {
      const { state, messages } = await deployed(hasIdentity);
      await floatingIp.diff("ip", state, address(via("a", "wrong")));
      assert.match(messages.join(), /login refused/);
      await assert.rejects(floatingIp.update("ip", state, address(via("a", "wrong"))), { kind: "auth" });
    });

    test("does not take empty machines, in the preview or in the update", async () => {
      const { world, state } = await deployed(hasIdentity);
      delete world.networks.a;
      for (const verb of ["diff", "update"] as const)
        await assert.rejects(floatingIp[verb]("ip", state, address(via("twin"))), /changed connection.* leads to/);
    });

    test("does not take another cluster that has the same resource", async () => {
      const { state } = await deployed(hasIdentity);
      await create("other", via("twin"));
      await assert.rejects(floatingIp.update("ip", state, address(via("twin"))), /leads to another cluster/);
    });

    test("is refreshed and deleted with the key of the stack's configuration", async () => {
      const { cluster, world, state } = await deployed(hasIdentity);
      world.key = "second";
      await assert.rejects(floatingIp.read("ip", state), /login refused[^]*pulumi up --refresh=false/);
      configure(via("a", "second"));
      assert.deepEqual((await floatingIp.read("ip", state)).props, state);
      await floatingIp.delete("ip", state);
      assert.deepEqual(cluster.resources, []);
    });

    test("is not read in another cluster that the configuration names", async () => {
      const { world, state } = await deployed(hasIdentity);
      delete world.networks.a;
      configure(via("twin"));
      await assert.rejects(floatingIp.read("ip", state), { kind: "connect" });
    });

    test("has its delete previewed through other addresses, but not in another cluster", async () => {
      const { state } = await deployed(hasIdentity);
      const inputs = { ...state, connection: via("a", "[secret]") };
      const type = resourceTypes.get("floatingIp")!;
      const planned = { urn: "ip", name: "ip", type, verb: "delete", inputs, isReplacement: false, after: [] } as const;
      const locate = async (network: string) =>
        (await locateOperations(sessionFor(via(network)), [planned]))[0]!.cluster;
      assert.deepEqual([await locate("b"), await locate("twin")], [undefined, "different"]);
    });
  });

test("nothing is deleted in another cluster that has got the stored addresses", async () => {
  const { twin, world, state, nextRun } = await deployed();
  await create("other", via("twin"));
  nextRun();
  world.networks.a = twin;
  await assert.rejects(floatingIp.delete("ip", state), /now lead to other machines/);
  assert.ok(twin.runsOn("ip"));
});

test("the command for machines that are gone is printed once, and forgets only their resources", async () => {
  const { world, state } = await deployed();
  const other = await create("other", via("twin"));
  delete world.networks.a;
  await assert.rejects(floatingIp.read("ip", state), /PACEMAKER_FORGET_HOSTS=a-11,a-12,a-13 pulumi refresh --yes$/);
  await assert.rejects(floatingIp.read("ip", state), /^[^\n]*see the error of another resource\.$/);
  process.env.PACEMAKER_FORGET_HOSTS = "a-11,a-12,a-13";
  assert.deepEqual(await floatingIp.read("ip", state), {});
  assert.equal((await floatingIp.read("ip", other)).id, "ip");
});

test("a unit that was enabled again is drift, which an update ends without a change of the CIB", async () => {
  const { cluster, nextRun } = await deployed();
  for (const { units } of cluster.nodes) units.set("nginx", {});
  const inputs = { connection: via("a"), resourceId: "web", unit: "nginx", monitorInterval: "30s" };
  const { outs } = await systemdResource.create(inputs);
  cluster.node("node-03").units.set("nginx", { UnitFileState: "enabled" });
  nextRun();
  const drifted = (await systemdResource.read("web", outs)).props!;
  assert.deepEqual(drifted.drift, { "node-03": { "nginx.service": "is enabled" } });
  const commits = cluster.commits.length;
  await systemdResource.update("web", drifted, inputs);
  assert.equal((await systemdResource.read("web", drifted)).props!.drift, undefined);
  assert.equal(cluster.commits.length, commits);
});

test("identities are compared by their machines", () => {
  const of = (machines: Record<string, string>, more = {}) => ({ nodes: Object.keys(machines), machines, ...more });
  const stored = of({ a: "1", b: "2", c: "3" }, { uuid: "u" });
  for (const [what, present, expected] of [
    ["a node is rebuilt", of({ a: "1", b: "2", c: "9" }), "same"],
    ["all are rebuilt", of({ a: "7", b: "8", c: "9" }), "different"],
    ["all are rebuilt with the same corosync.conf", of({ a: "7", b: "8", c: "9" }, { uuid: "u" }), "unknown"],
    ["the cluster is formed anew", { ...stored, uuid: "v" }, "different"],
    ["a node has moved to another cluster", of({ c: "3", d: "4", e: "5" }), "unknown"],
    ["only the rebuilt node answers", of({ c: "9" }, { nodes: stored.nodes }), "unknown"],
  ] as const)
    assert.equal(compareIdentities(stored, present), expected, what);
  const booted = (id: string) => of({ a: "1" }, { boots: { a: id } });
  assert.equal(compareIdentities(booted("x"), booted("y")), "different", "a copy of the disk");
});
