/** Takes down and restarts a cluster in memory, whose machines report their facts and record their actions. */
import { formedCluster } from "./fakeMachines";
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { parseCib } from "../../../provider/src/pacemaker/model/cib";
import { clusterMarks } from "../../../provider/src/pacemaker/model/settings";
import { convergeCluster } from "../../../provider/src/machines/formation/converge";
import { destroyCluster } from "../../../provider/src/machines/formation/destroy";
import { removeNode } from "../../../provider/src/machines/formation/leave";
import { restartWithConf } from "../../../provider/src/machines/formation/restart";
import { memberMachines, surveyCluster, type ClusterRequest } from "../../../provider/src/machines/formation/survey";

async function restart(request: ClusterRequest) {
  const survey = await surveyCluster(request);
  const [members, conf] = [memberMachines(survey), survey.conf!];
  await restartWithConf({ survey, conf, members, running: new Set(members.keys()) }, conf);
}

describe("deleting a Cluster", () => {
  test("takes down every node of an empty cluster", async () => {
    const { request, actions } = formedCluster();
    await destroyCluster(request);
    assert.deepEqual(actions.map(({ node, action }) => `${action} ${node}`).sort(), [
      "destroy node-01",
      "destroy node-02",
      "destroy node-03",
    ]);
  });

  for (const [title, suffix, destroyed] of [
    ["after a lost state takes down the cluster that a stack of the same name has created", "", 3],
    ["leaves the cluster of another stack running", "-other", 0],
  ] as const)
    test(title, async () => {
      const { request, actions } = formedCluster();
      const { connection } = request.spec;
      const hostKeys = Object.fromEntries(connection.hosts.map((host) => [host, "SHA256:pinned"]));
      const spec = { ...request.spec, startOnBoot: false, connection: { ...connection, hostKeys } };
      const withoutState = { ...request, spec, urn: `${request.urn}${suffix}`, record: undefined };
      await destroyCluster({ ...withoutState, record: await convergeCluster(withoutState) });
      assert.equal(actions.filter(({ action }) => action === "destroy").length, destroyed);
    });

  test("is refused while the cluster has a single resource", async () => {
    const { cluster, request, actions } = formedCluster();
    cluster.edit("resource create theirs ocf:heartbeat:Dummy");
    await assert.rejects(destroyCluster(request), { kind: "conflict", message: /still has the resources theirs\./ });
    assert.deepEqual(actions, []);
  });
});

test("a removal that finds mail after the standby says what it has changed, and keeps the node", async () => {
  const { cluster, conf, request, actions } = formedCluster();
  cluster.edit("resource create smtp systemd:postfix");
  const survey = await surveyCluster(request);
  const members = memberMachines(survey);
  await assert.rejects(removeNode({ survey, conf, members, running: new Set(members.keys()) }, "node-03", true, conf), {
    message: /--drain node-03".* first\. The removal stopped after node-03 was put in standby.* queue is empty\.$/,
  });
  assert.deepEqual(
    actions.map(({ action }) => action),
    ["begin leave", "finish leave"],
  );
});

test("mail in a spool does not keep its node in the cluster", async () => {
  const { cluster, conf, request, actions } = formedCluster();
  cluster.edit(
    "resource create spool ocf:heartbeat:Filesystem directory=/var/spool/postfix",
    "resource create smtp systemd:postfix",
  );
  const node = cluster.node("node-03");
  const { answer } = node;
  const stdout = "folder /etc/postfix\nqueue /var/spool/postfix\nmount /var/spool/postfix\nnow 1000\ndeferred 1\nend\n";
  node.answer = (argv, options) => {
    // Pacemaker forgets the node as soon as it is taken down.
    if (argv.at(-1) === "destroy") cluster.nodes.splice(cluster.nodes.indexOf(node), 1);
    return argv[2]?.includes("queue_directory") ? { code: 0, stdout, stderr: "" } : answer?.(argv, options);
  };
  const survey = await surveyCluster(request);
  const members = memberMachines(survey);
  await removeNode({ survey, conf, members, running: new Set(members.keys()) }, "node-03", true, conf);
  assert.ok(actions.some(({ node, action }) => node === "node-03" && action === "destroy"));
});

describe("a restart of corosync", () => {
  test("happens in maintenance mode, which it ends afterwards", async () => {
    const { cluster, actions, request } = formedCluster();
    await restart(request);
    assert.equal(actions.filter(({ action }) => action === "stop corosync").length, 3);
    assert.ok(actions.every(({ isInMaintenance }) => isInMaintenance));
    assert.equal(cluster.maintenance, false);
    assert.deepEqual(clusterMarks(parseCib(cluster.cib())), {});
  });

  test("leaves the maintenance mode on if an operator has turned it on", async () => {
    const { cluster, actions, request } = formedCluster();
    cluster.edit("property set maintenance-mode=true");
    await restart(request);
    assert.equal(actions.filter(({ action }) => action === "stop corosync").length, 3);
    assert.equal(cluster.maintenance, true);
  });
});
