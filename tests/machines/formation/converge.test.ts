/** Changes of corosync that fail or are refused, on machines in memory. */
import { formedCluster, urn } from "./fakeMachines";
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { toBase64 } from "../../../provider/src/machines/setup/scripts";
import type { CorosyncConf } from "../../../provider/src/pacemaker/model/corosync/conf";
import { convergeCluster, type UnfinishedClusterError } from "../../../provider/src/machines/formation/converge";
import { findDrift } from "../../../provider/src/machines/formation/drift";
import { prepareChange } from "../../../provider/src/machines/formation/prepare";
import { surveyCluster, type ClusterRequest } from "../../../provider/src/machines/formation/survey";
import { recordOf, toOutputs } from "../../../provider/src/machines/cluster/handlers";

const unstartable = { auto_tie_breaker: true, last_man_standing: true };
const withUnstartable = (conf: CorosyncConf) =>
  conf.withOptions(new Map(Object.keys(unstartable).map((name) => [`quorum.${name}`, "1"])));

const preview = async (request: ClusterRequest) => prepareChange(await surveyCluster(request));

const failureOf = (request: ClusterRequest) =>
  convergeCluster(request).then(
    () => assert.fail("The change succeeded."),
    (error: UnfinishedClusterError) => ((error.reason ?? error) as Error).message,
  );

function assertRunsWith({ cluster, machines }: ReturnType<typeof formedCluster>, { text, nodes }: CorosyncConf) {
  for (const { conf, pending, active } of machines.slice(0, nodes.length))
    assert.deepEqual([conf, pending, [...active].sort()], [text, undefined, ["corosync", "pacemaker"]]);
  assert.equal(cluster.maintenance, false);
}

describe("a daemon that does not start", () => {
  test("in a restart gets the previous file back on every node, and the maintenance mode ends", async () => {
    const formed = formedCluster();
    formed.machines[1]!.rejects = (conf) => conf.includes("wait_for_all");
    const message = await failureOf(formed.declaring({ quorum: { wait_for_all: true } }));
    assert.match(message, /corosync has ended[^]*the previous corosync.conf was restored/);
    assertRunsWith(formed, formed.conf);
  });

  test("with either file is reported, and the next run starts the cluster", async () => {
    const formed = formedCluster();
    formed.machines[1]!.rejects = () => true;
    assert.match(await failureOf(formed.declaring({ quorum: { wait_for_all: true } })), /failed as well/);
    formed.machines[1]!.rejects = () => false;
    await convergeCluster(formed.request);
    assertRunsWith(formed, formed.conf);
  });

  test("on a new node takes that node out of corosync.conf again", async () => {
    const formed = formedCluster(2);
    formed.cluster.nodes.splice(3);
    const [third] = formed.cluster.nodes.slice(2);
    const answer = third!.answer!;
    // Pacemaker has never seen the new node.
    third!.answer = (words, options) => {
      if (words.includes("destroy")) formed.cluster.nodes.pop();
      return answer(words, options);
    };
    formed.machines[2]!.rejects = () => true;
    assert.match(await failureOf(formed.declaring({ connection: formed.on(1, 2, 3) })), /was restored/);
    for (const { conf } of formed.machines.slice(0, 2)) assert.equal(conf, formed.conf.text);
    assert.equal(formed.machines[2]!.conf, undefined);
  });
});

describe("what a failed run has left", () => {
  /** Leaves the cluster as a run does that ends after it has stopped the daemons. */
  async function stoppedWith(edit: (conf: CorosyncConf) => CorosyncConf) {
    const formed = formedCluster();
    for (const machine of formed.machines) machine.rejects = () => true;
    await failureOf(formed.declaring({ quorum: { wait_for_all: true } }));
    const bad = edit(formed.conf).text;
    for (const machine of formed.machines.slice(0, 3))
      Object.assign(machine, { conf: bad, previous: formed.conf.text, rejects: (conf: string) => conf === bad });
    return formed;
  }

  test("is repaired from the previous file, whatever is wrong with the present one", async () => {
    for (const edit of [withUnstartable, (conf: CorosyncConf) => conf.withOptions(new Map([["totem.join", "7"]]))]) {
      const formed = await stoppedWith(edit);
      await convergeCluster(formed.request);
      assertRunsWith(formed, formed.conf);
    }
  });

  test("is repaired even if the program is still refused", async () => {
    const formed = await stoppedWith(withUnstartable);
    assert.match(await failureOf(formed.declaring({ quorum: unstartable })), /corosync would not start/);
    assertRunsWith(formed, formed.conf);
  });

  for (const rebooted of [1, 3])
    test(`is repaired from the program if ${rebooted} of 3 nodes have rebooted with a reloaded bad file`, async () => {
      const formed = formedCluster(3, withUnstartable);
      for (const machine of formed.machines) machine.rejects = (conf) => conf === formed.conf.text;
      for (const machine of formed.machines.slice(3 - rebooted)) machine.active.clear();
      const formerSpec = formed.declaring({ quorum: unstartable }).spec;
      await convergeCluster({ ...formed.declaring({ quorum: { last_man_standing: true } }), formerSpec });
      assertRunsWith(formed, formed.conf.withOptions(new Map([["quorum.auto_tie_breaker", undefined]])));
      assert.ok(
        formed.actions.every(
          ({ action, isInMaintenance }) => rebooted === 3 || isInMaintenance || !/^stop/.test(action),
        ),
      );
    });

  test("is drift if corosync could not start from it", async () => {
    const { request, conf } = formedCluster(3, withUnstartable);
    const drift = findDrift(await surveyCluster(request), conf, request.record!.nodes);
    assert.match(drift["node-01"]!.join(), /corosync cannot start from its corosync.conf/);
  });
});

describe("the preview", () => {
  test("applies votequorum's rules to a new cluster", async () => {
    const { declaring, on } = formedCluster(0);
    const of = (...numbers: number[]) => preview(declaring({ connection: on(...numbers), quorum: unstartable }));
    await assert.rejects(of(1, 2, 3), /corosync would not start/);
    await of(1, 2, 3, 4);
  });

  test("refuses clones with one host name unless neither node has that name", async () => {
    const { declaring, on, machines } = formedCluster(0);
    machines[1]!.hostName = "node-01";
    const connection = on(1, 2);
    const [a, b] = connection.hosts.map((host, index) => ({ host, name: "ab"[index]! }));
    await assert.rejects(preview(declaring({ connection, nodes: [b!] })), /would run there as the node node-01/);
    await preview(declaring({ connection, nodes: [a!, b!] }));
  });

  test("refuses a new node whose name a present node would take for its own", async () => {
    const { declaring, on, machines } = formedCluster(2);
    machines[0]!.hostName = "mx.example.org";
    const nodes = [{ host: "192.0.2.13", name: "mx" }];
    await assert.rejects(preview(declaring({ connection: on(1, 2, 3), nodes })), /192.0.2.11: .* as the node mx,/);
  });

  test("recommends an alias to a resource that adopts the cluster of another URN", async () => {
    const { request, messages } = formedCluster();
    const hostKeys = Object.fromEntries(request.spec.connection.hosts.map((host) => [host, "SHA256:pinned"]));
    const spec = { ...request.spec, startOnBoot: false, connection: { ...request.spec.connection, hostKeys } };
    await preview({ ...request, spec, record: undefined });
    assert.deepEqual(messages, []);
    await preview({ ...request, spec, record: undefined, urn: `${urn}-renamed` });
    assert.match(messages.join(), /destroy will leave the cluster running.*aliases: .*Cluster::mail/);
  });
});

describe("a quorum device", () => {
  function adding(deviceUsers: string, isRunningQdevice = false) {
    const { declaring, on, machines } = formedCluster(2);
    machines[4]!.deviceUsers = deviceUsers;
    if (isRunningQdevice) machines[0]!.active.add("corosync-qdevice");
    return preview(declaring({ quorumDevice: { connection: on(5), algorithm: "ffsplit" } }));
  }

  test("is refused if another cluster of the name is connected, or has claimed it and is stopped", async () => {
    await assert.rejects(adding("client 10.0.0.1\n"), /another cluster named mail: it is connected from 10.0.0.1/);
    await assert.rejects(adding(`claim ${toBase64("urn:prod")} other\n`), /that of urn:prod.*run "rm /);
  });

  test("accepts the cluster's own claim after a rename or with a new key, and its own nodes behind NAT", async () => {
    await adding(`claim ${toBase64("urn:former")} key\nclient ::ffff:192.0.2.11\n`);
    await adding(`claim ${toBase64(urn)} former\n`);
    await adding("client 10.0.0.1\n", true);
    await assert.rejects(adding("client 10.0.0.1\nclient 10.0.0.1\n", true), /another cluster/);
  });
});

test("an option that a failed update has written is removed if the program no longer declares it", async () => {
  const formed = formedCluster();
  const [node] = formed.cluster.nodes;
  const answer = node!.answer!;
  node!.answer = (words, options) =>
    words.includes("start-on-boot") ? { code: 1, stdout: "", stderr: "failed" } : answer(words, options);
  const record = await convergeCluster(formed.declaring({ totem: { token: 5000 } })).then(
    () => assert.fail("The change succeeded."),
    (error: UnfinishedClusterError) => recordOf(toOutputs(formed.request.spec, error.record)),
  );
  assert.match(formed.machines[0]!.conf!, /token: 5000/);
  node!.answer = answer;
  assert.equal((await convergeCluster({ ...formed.request, record })).attemptedOptions, undefined);
  assertRunsWith(formed, formed.conf);
});

test("the compression model none, which corosync refuses in its file, removes the option and is no drift", async () => {
  const formed = formedCluster(3, (conf) => conf.withOptions(new Map([["transport.compression.model", "zlib"]])));
  const request = formed.declaring({ transport: { compression: { model: "none" } } });
  const { nodes } = await convergeCluster(request);
  const survey = await surveyCluster(request);
  assert.doesNotMatch(survey.conf!.text, /compression/);
  assert.doesNotMatch(JSON.stringify(findDrift(survey, survey.conf!, nodes)), /compression/);
  assert.deepEqual((await preview(request)).steps, []);
});
