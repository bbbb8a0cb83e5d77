/** A Cluster whose machines get other addresses, on machines in memory. */
import { formedCluster } from "./fakeMachines";
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import type { Connection } from "../../../provider/src/common/connection";
import { PacemakerError } from "../../../provider/src/common/errors";
import type { CorosyncConf } from "../../../provider/src/pacemaker/model/corosync/conf";
import { convergeCluster, type UnfinishedClusterError } from "../../../provider/src/machines/formation/converge";
import { prepareChange } from "../../../provider/src/machines/formation/prepare";
import { refreshCluster } from "../../../provider/src/machines/formation/refresh";
import { surveyCluster, type ClusterRequest } from "../../../provider/src/machines/formation/survey";
import { toOutputs } from "../../../provider/src/machines/cluster/handlers";
import { handlersOf } from "../../support/deployment";

const next = (number: number): string => `198.51.100.1${number}`;

const preview = async (request: ClusterRequest) => prepareChange(await surveyCluster(request));

const failureOf = (request: ClusterRequest) =>
  convergeCluster(request).then(
    () => assert.fail("The change succeeded."),
    (error: UnfinishedClusterError) => ((error.reason ?? error) as Error).message,
  );

/** Three nodes, of which those with these numbers have a new ssh address, instead of or beside the former one. */
function renumbered(numbers: number[], former: "kept" | "removed", edit?: (conf: CorosyncConf) => CorosyncConf) {
  const formed = formedCluster(3, edit);
  const { cluster, machines, request } = formed;
  const hosts = request.spec.connection.hosts.map((host, index) =>
    numbers.includes(index + 1) ? next(index + 1) : host,
  );
  for (const number of numbers) {
    const machine = machines[number - 1]!;
    machine.addresses = [next(number), ...(former === "kept" ? machine.addresses : [])];
    cluster.nodes[number - 1]!.address = next(number);
  }
  // Nothing answers at a former address.
  const gone = request.spec.connection.hosts.filter((host) => !hosts.includes(host));
  const { open } = cluster;
  Object.defineProperty(cluster, "open", {
    value: (connection: Connection, host: string) =>
      gone.includes(host)
        ? Promise.reject(new PacemakerError("connect", `${host} does not answer`))
        : open(connection, host),
  });
  Object.defineProperty(cluster, "quorate", { get: () => machines.filter((one) => one.isConnected()).length >= 2 });
  const withHosts = formed.declaring({ connection: { ...request.spec.connection, hosts } });
  const declaring = (some: number[], addressOf = next): ClusterRequest => ({
    ...withHosts,
    spec: { ...withHosts.spec, nodes: some.map((number) => ({ host: next(number), addresses: [addressOf(number)] })) },
  });
  const moved = numbers.reduce((conf, number) => conf.withNode(`node-0${number}`, [next(number)]), formed.conf);
  const takeMessages = (): string => formed.messages.splice(0).join("\n").replaceAll('\\"', '"');
  return { ...formed, withHosts, declaring, moved, takeMessages };
}

function assertRunsWith({ cluster, machines }: ReturnType<typeof renumbered>, { text }: CorosyncConf): void {
  for (const { conf, pending, active } of machines.slice(0, 3))
    assert.deepEqual([conf, pending, [...active].sort()], [text, undefined, ["corosync", "pacemaker"]]);
  assert.equal(cluster.maintenance, false);
}

describe("an address that the program no longer names", () => {
  const warning =
    /no longer names: 192\.0\.2\.12 on node-02.*host: "198\.51\.100\.12", addresses: \["198\.51\.100\.12"\]/;

  test("is reported by the update, which restarts nothing, and by each later refresh", async () => {
    const formed = renumbered([2], "kept");
    const record = await convergeCluster(formed.withHosts);
    assert.match(formed.takeMessages(), warning);
    assertRunsWith(formed, formed.conf);
    assert.ok(!formed.actions.some(({ action }) => action.startsWith("stop")));
    const later = renumbered([2], "kept");
    later.machines[1]!.unnamed = formed.machines[1]!.unnamed;
    await refreshCluster({ ...later.withHosts, record });
    assert.match(later.takeMessages(), warning);
  });

  for (const [choice, addressOf] of [
    ["the new one", next],
    ["the former one", () => "192.0.2.12"],
  ] as const)
    test(`is no longer reported once ${choice} is declared`, async () => {
      const formed = renumbered([2], "kept");
      const record = await convergeCluster(formed.withHosts);
      assert.deepEqual(formed.machines[1]!.unnamed, ["192.0.2.12"]);
      formed.takeMessages();
      await convergeCluster({ ...formed.declaring([2], addressOf), record });
      assert.doesNotMatch(formed.takeMessages(), /no longer names/);
      assert.deepEqual(formed.machines[1]!.unnamed, []);
      assertRunsWith(formed, formed.conf.withNode("node-02", [addressOf(2)]));
    });

  test("is not reported if corosync has a network of its own, or if ssh now passes NAT", async () => {
    const apart = renumbered([2], "kept", (conf) => conf.withNode("node-02", ["203.0.113.12"]));
    apart.machines[1]!.addresses.push("203.0.113.12");
    await convergeCluster(apart.withHosts);
    assert.doesNotMatch(apart.takeMessages(), /corosync (still )?uses/);
    const translated = renumbered([2], "kept");
    translated.machines[1]!.addresses = ["192.0.2.12"];
    await convergeCluster(translated.withHosts);
    assert.doesNotMatch(translated.takeMessages(), /corosync (still )?uses/);
  });
});

describe("an address that its machine lacks", () => {
  test("is named by an update that does not declare the new one", async () => {
    const formed = renumbered([2], "removed");
    await convergeCluster(formed.withHosts);
    assert.match(
      formed.takeMessages(),
      /its machine lacks: 192\.0\.2\.12 on node-02.*addresses: \["198\.51\.100\.12"\]/,
    );
    assert.equal(formed.machines[0]!.conf, formed.conf.text);
  });

  test("is named as the cause if no node has quorum", async () => {
    const formed = renumbered([1, 2, 3], "removed");
    await assert.rejects(
      preview(formed.withHosts),
      /its machine lacks: 192\.0\.2\.11 on node-01, .*no node has quorum/,
    );
  });

  test("is named in the diff of a Cluster that is unchanged", async () => {
    const { machines, request, takeMessages } = renumbered([], "kept");
    const { inputs } = await handlersOf("cluster").check({}, { ...request.spec, resourceId: "mail" });
    const state = { ...inputs, ...toOutputs(request.spec, request.record!) };
    machines[2]!.addresses = [next(3)];
    takeMessages();
    assert.equal((await handlersOf("cluster").diff("mail", state, inputs)).changes, false);
    assert.match(takeMessages(), /its machine lacks: 192\.0\.2\.13 on node-03/);
  });

  for (const [state, numbers, stopped] of [
    ["one node is apart", [2], []],
    ["one node is stopped", [2], [2]],
    ["no node has quorum", [1, 2, 3], []],
    ["no node runs", [1, 2, 3], [1, 2, 3]],
  ] as const)
    test(`is replaced by the declared one while ${state}`, async () => {
      const formed = renumbered([...numbers], "removed");
      for (const number of stopped) formed.machines[number - 1]!.active.clear();
      const request = formed.declaring([...numbers]);
      assert.deepEqual(
        (await preview(request)).steps.map(({ kind }) => kind),
        ["restart"],
      );
      await convergeCluster(request);
      assertRunsWith(formed, formed.moved);
      const stops = formed.actions.filter(({ action }) => action === "stop pacemaker");
      assert.deepEqual(
        stops.map(({ isInMaintenance }) => isInMaintenance),
        Array(3).fill(stopped.length < 3),
      );
    });

  test("is not replaced on some nodes only, nor while a node does not answer", async () => {
    const formed = renumbered([1, 2], "removed");
    assert.match(await failureOf(formed.declaring([1])), /replaced at once.*192\.0\.2\.12 on node-02/);
    formed.cluster.nodes[2]!.openFails = new PacemakerError("connect", "node-03 does not answer");
    assert.match(await failureOf(formed.declaring([1, 2])), /need every node, but none .* is node-03/);
    assert.deepEqual(formed.actions, []);
  });

  test("leaves an operator's maintenance mode on", async () => {
    const formed = renumbered([2], "removed");
    formed.cluster.properties["maintenance-mode"] = "true";
    await convergeCluster(formed.declaring([2]));
    assert.equal(formed.machines[1]!.conf, formed.moved.text);
    assert.equal(formed.cluster.maintenance, true);
  });

  test("gives the majority its former file back if corosync does not start", async () => {
    const formed = renumbered([2], "removed");
    formed.machines[1]!.rejects = () => true;
    assert.match(await failureOf(formed.declaring([2])), /the previous corosync.conf was restored/);
    assert.deepEqual(
      formed.machines.slice(0, 3).map(({ conf, pending, active }) => [conf, pending, active.size]),
      [2, 0, 2].map((units) => [formed.conf.text, undefined, units]),
    );
    assert.equal(formed.cluster.maintenance, false);
  });

  test("is replaced by the next run if one has ended after it gave some nodes the new file", async () => {
    for (const written of [[1], [1, 2], [1, 2, 3]]) {
      const formed = renumbered([1, 2, 3], "removed");
      for (const number of written)
        Object.assign(formed.machines[number - 1]!, { conf: formed.moved.text, pending: "addresses" });
      await convergeCluster(formed.declaring([1, 2, 3]));
      assertRunsWith(formed, formed.moved);
      assert.ok(!formed.actions.some(({ action }) => action.startsWith("configure")));
    }
  });
});
