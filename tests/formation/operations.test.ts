/** Takes down and restarts a cluster in memory, whose machines report their facts and record their actions. */
import { newCluster } from "../resources/fakeSsh";
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, test } from "node:test";
import { toBase64 } from "../../provider/src/cluster/machines/scripts";
import { readNodeScript } from "../../provider/src/common/nodeScripts";
import { parseCib } from "../../provider/src/model/cib";
import { clusterMarks } from "../../provider/src/model/settings";
import { destroyCluster } from "../../provider/src/operations/formation/destroy";
import { removeNode } from "../../provider/src/operations/formation/leave";
import { restartWithConf } from "../../provider/src/operations/formation/restart";
import { memberMachines, surveyCluster } from "../../provider/src/operations/formation/survey";
import { REPO } from "../../scripts/cli/places";
import { sessionFor } from "../support/deployment";
import { confOf } from "./support";

const urn = "urn:pulumi:test::mail::pacemaker:index:Cluster::mail";
const scriptOf = (name: string) => readNodeScript(join(REPO, "provider/src/cluster/machines"), name);

/** A running cluster that the Cluster with `urn` has created. */
function formedCluster() {
  const { cluster, connection } = newCluster();
  Object.defineProperty(cluster, "maintenance", { get: () => cluster.properties["maintenance-mode"] === "true" });
  const conf = cluster.nodes.reduce((all, { name, address }) => all.withNode(name, [address]), confOf());
  const actions: { node: string; action: string; isInMaintenance: boolean }[] = [];
  const [inspectScript, actionScript] = [scriptOf("inspect.sh"), scriptOf("node.sh")];
  for (const node of cluster.nodes)
    node.answer = ([, , script, , ...words]) => {
      if (script === actionScript) {
        actions.push({ node: node.name, action: words.join(" "), isInMaintenance: cluster.maintenance });
        return { code: 0, stdout: "", stderr: "" };
      }
      if (script?.includes("queue_directory"))
        return { code: 0, stdout: "folder /etc/postfix\nnow 1000\ndeferred 1\nend\n", stderr: "" };
      if (script !== inspectScript) return undefined;
      const facts = [
        `address ${node.address}`,
        `conf ${toBase64(conf.text)}`,
        `owner ${toBase64(urn)}`,
        "active pacemaker",
        ...cluster.resources.map(({ id }) => `resource ${id}`),
      ];
      return { code: 0, stdout: facts.join("\n"), stderr: "" };
    };
  const request = {
    session: sessionFor(connection),
    urn,
    spec: { connection, clusterName: "mail", startOnBoot: true, trustOnFirstUse: false },
    record: {
      isCreated: true,
      nodes: cluster.nodes.map(({ name, address }) => ({ host: address, name, addresses: [address], versions: {} })),
      trustedKeys: Object.fromEntries(connection.hosts.map((host) => [host, { key: "SHA256:recorded" }])),
    },
  };
  const restart = async () => {
    const survey = await surveyCluster(request);
    const members = memberMachines(survey);
    await restartWithConf({ survey, conf, members, running: new Set(members.keys()) }, conf);
  };
  return { cluster, conf, request, actions, restart };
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

describe("a restart of corosync", () => {
  test("happens in maintenance mode, which it ends afterwards", async () => {
    const { cluster, actions, restart } = formedCluster();
    await restart();
    assert.equal(actions.filter(({ action }) => action === "stop corosync").length, 3);
    assert.ok(actions.every(({ isInMaintenance }) => isInMaintenance));
    assert.equal(cluster.maintenance, false);
    assert.deepEqual(clusterMarks(parseCib(cluster.cib())), {});
  });

  test("leaves the maintenance mode on if an operator has turned it on", async () => {
    const { cluster, actions, restart } = formedCluster();
    cluster.edit("property set maintenance-mode=true");
    await restart();
    assert.equal(actions.filter(({ action }) => action === "stop corosync").length, 3);
    assert.equal(cluster.maintenance, true);
  });
});
