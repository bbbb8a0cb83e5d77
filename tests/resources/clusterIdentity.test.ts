/** Two clusters with the same node names, each of which has two sets of addresses. */
import assert from "node:assert/strict";
import { afterEach, describe, mock, test } from "node:test";
import { parseClusterResources } from "../../provider/src/cli/stackState";
import { PacemakerError } from "../../provider/src/common/errors";
import { compareIdentities } from "../../provider/src/pacemaker/model/identity";
import { locateOperations } from "../../provider/src/engine/preview/otherClusters";
import { resourceTypes } from "../../provider/src/registry";
import { sessionFor, setUrn, startRun } from "../support/deployment";
import { floatingIp, systemdResource } from "../support/provider";
import { FakeCluster } from "../pacemaker/transaction/fakeCluster";

type State = Record<string, unknown>;

afterEach(() => {
  delete process.env.PACEMAKER_FORGET_HOSTS;
});

/** Gives the nodes the machine ids of these disks, and the boot ids of this start. */
function boot(cluster: FakeCluster, disks: string, start: string) {
  for (const node of cluster.nodes) {
    const stdout = `/etc/machine-id:${disks}-${node.name}\n/proc/sys/kernel/random/boot_id:${start}-${node.name}\n`;
    node.answer = (argv) => (argv.includes("/etc/machine-id") ? { code: 0, stdout, stderr: "" } : undefined);
  }
  return cluster;
}

const machines = (name: string) => boot(new FakeCluster(), name, name);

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

/** The state is that of "old" on the network "a". The program's "other" has the same id in a copy of those disks. */
async function withCopy() {
  const found = await deployed();
  const copy = boot(found.twin, "production", "copy");
  const other = named("other", await create("other", via("twin")));
  found.nextRun();
  return { ...found, copy, other };
}

/** Does what `pulumi up` does for a resource that the program declares with this connection. */
async function declare(name: string, state: State, connection: object, more = {}) {
  const { inputs } = await floatingIp.check(state, named(name, { ...address(connection), ...more }));
  return floatingIp.diff("ip", state, named(name, inputs));
}

describe("a cluster that is switched off, while a copy of its disks runs", () => {
  const advice = /no answer[^]*switched off, start them[^]*PACEMAKER_FORGET_HOSTS=a-11,a-12,a-13 /;
  async function switchedOff() {
    const found = await withCopy();
    delete found.world.networks.a;
    return found;
  }

  for (const verb of ["delete", "read"] as const) {
    test(`a ${verb} does not go to the copy that the configuration names`, async () => {
      const { copy, state } = await switchedOff();
      configure(via("twin"));
      await assert.rejects(floatingIp[verb]("ip", state), advice);
      assert.ok(copy.runsOn("ip"));
    });

    test(`a ${verb} does not go to the copy that the program names for another resource`, async () => {
      const { copy, state } = await switchedOff();
      await floatingIp.check({}, named("web", { ...address(via("twin")), resourceId: "web", ip: "192.0.2.32" }));
      await assert.rejects(floatingIp[verb]("ip", state), advice);
      assert.ok(copy.runsOn("ip"));
    });
  }

  test("a delete does not go to the copy through a connection that keeps most addresses", async () => {
    const { copy, state } = await switchedOff();
    configure({ ...via("a"), hosts: ["a-11", "a-12", "twin-13"] });
    await assert.rejects(floatingIp.delete("ip", state), advice);
    assert.ok(copy.runsOn("ip"));
  });

  test("a delete does not trust boot ids that were recorded at other addresses", async () => {
    const { copy, state, other } = await switchedOff();
    configure(via("twin"));
    await assert.rejects(floatingIp.delete("ip", { ...state, __cluster: other.__cluster }), advice);
    assert.ok(copy.runsOn("ip"));
  });

  test("a delete is no rename because the program keeps the id in the copy", async () => {
    const { copy, state, other } = await switchedOff();
    await declare("other", other, via("twin"));
    await assert.rejects(floatingIp.delete("ip", state), /not deleted on a-11.*or a copy of it.*start the machines/);
    assert.ok(copy.runsOn("ip"));
  });

  test("a delete in the copy is no rename either", async () => {
    const { state, other } = await switchedOff();
    await declare("old", state, via("a"));
    await assert.rejects(floatingIp.delete("ip", other), /not deleted on twin-11.*or a copy of it/);
  });

  test("the commands do not take its resources for those of the copy", async () => {
    const { state } = await switchedOff();
    const resources = [{ urn: "old", type: "pacemaker:index:FloatingIp", inputs: {}, outputs: state }];
    const session = sessionFor(via("twin"));
    assert.deepEqual(await parseClusterResources(JSON.stringify({ deployment: { resources } }), session), []);
    const type = resourceTypes.get("floatingIp")!;
    const planned = { urn: "ip", name: "ip", type, inputs: state, isReplacement: false, after: [] };
    assert.equal((await locateOperations(session, [{ ...planned, verb: "delete" }]))[0]!.cluster, "unknown");
  });
});

test("while a cluster and its copy both run, a delete goes to its own", async () => {
  const { cluster, copy, state, other } = await withCopy();
  await declare("other", other, via("twin"));
  await floatingIp.delete("ip", state);
  assert.deepEqual([cluster.resources.length, copy.resources.length], [0, 1]);
});

describe("a cluster whose former addresses are gone", () => {
  async function moved({ isRestarted }: { isRestarted: boolean }) {
    const found = await deployed();
    delete found.world.networks.a;
    if (isRestarted) boot(found.cluster, "production", "second");
    return found;
  }

  test("is known by a node that has not been restarted, also for a resource that leaves the program", async () => {
    const { cluster, state } = await moved({ isRestarted: false });
    await floatingIp.check({}, named("web", { ...address(via("b")), resourceId: "web", ip: "192.0.2.32" }));
    await floatingIp.delete("ip", state);
    assert.deepEqual(cluster.resources, []);
  });

  test("after a restart, needs the update that the error names before a delete", async () => {
    const { cluster, state, nextRun } = await moved({ isRestarted: true });
    configure(via("b"));
    await assert.rejects(floatingIp.delete("ip", state), /still declared:\n +pulumi up --refresh=false/);
    nextRun();
    await declare("old", state, via("b"));
    const { outs } = await floatingIp.update("ip", state, address(via("b")));
    nextRun();
    await floatingIp.delete("ip", outs);
    assert.deepEqual(cluster.resources, []);
  });

  test("after a restart, has a resource replaced at the addresses that the program names for it", async () => {
    const { cluster, state } = await moved({ isRestarted: true });
    assert.deepEqual((await declare("old", state, via("b"), { resourceId: "next" })).replaces, ["resourceId"]);
    await floatingIp.delete("ip", state);
    assert.deepEqual(cluster.resources, []);
  });
});

describe("a restart of all nodes", () => {
  test("changes nothing in a refresh", async () => {
    const { cluster, state } = await deployed();
    boot(cluster, "production", "second");
    assert.deepEqual((await floatingIp.read("ip", state)).props, state);
  });

  for (const [what, hosts] of [
    ["the same addresses", ["a-11", "a-12", "a-13"]],
    ["most of the addresses", ["a-11", "a-12", "b-13"]],
  ] as const)
    test(`leaves a delete the configuration's new key for ${what}`, async () => {
      const { cluster, world, state } = await deployed();
      boot(cluster, "production", "second");
      world.key = "second";
      configure({ hosts, privateKey: "second" });
      await floatingIp.delete("ip", state);
      assert.deepEqual(cluster.resources, []);
    });
});

test("after all nodes are reinstalled, the refusal names a refresh, which finds the resource gone", async () => {
  const { twin, world, state } = await deployed();
  Object.assign(world, { key: "second", networks: { a: twin, twin } });
  const update = (network: string) => floatingIp.update("ip", state, address(via(network, "second")));
  await assert.rejects(update("a"), /another cluster[^]*reinstalled[^]*\n +pulumi up --refresh\n/);
  await assert.rejects(update("twin"), /Nothing was changed\. Correct the connection/);
  configure(via("a", "second"));
  assert.deepEqual(await floatingIp.read("ip", state), {});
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
    ["a node is rebuilt", of({ a: "1", b: "2", c: "9" }), "alike"],
    ["all are rebuilt", of({ a: "7", b: "8", c: "9" }), "different"],
    ["all are rebuilt with the same corosync.conf", of({ a: "7", b: "8", c: "9" }, { uuid: "u" }), "unknown"],
    ["the cluster is formed anew", { ...stored, uuid: "v" }, "different"],
    ["a node has moved to another cluster", of({ c: "3", d: "4", e: "5" }), "unknown"],
    ["only the rebuilt node answers", of({ c: "9" }, { nodes: stored.nodes }), "unknown"],
  ] as const)
    assert.equal(compareIdentities(stored, present), expected, what);
  const booted = (id: string) => of({ a: "1" }, { boots: { a: id } });
  assert.equal(compareIdentities(booted("x"), booted("y")), "different", "a copy of the disk");
  assert.equal(compareIdentities(booted("x"), booted("x")), "same");
  const recorded = of({ a: "1" }, { recorded: { route: "r", boots: { a: "x" } } });
  assert.equal(compareIdentities(recorded, booted("x")), "same", "it still runs");
  assert.equal(compareIdentities(recorded, booted("y")), "alike", "a restart, or a copy");
  const withoutBootId = of({ a: "1" }, { boots: {} });
  assert.equal(compareIdentities(withoutBootId, withoutBootId), "alike");
  const through = (node: string) => of({ [node]: node }, { nodes: ["a", "b"], uuid: "u", boots: { [node]: node } });
  assert.equal(compareIdentities(through("a"), through("b")), "alike", "no node answers through both");
});
