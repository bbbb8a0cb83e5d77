/** Each step of a Cluster asks the nodes that stay for their own votes, on machines in memory. */
import { formedCluster } from "./fakeMachines";
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { convergeCluster, type UnfinishedClusterError } from "../../../provider/src/machines/formation/converge";
import { prepareChange } from "../../../provider/src/machines/formation/prepare";
import { surveyCluster, type ClusterRequest } from "../../../provider/src/machines/formation/survey";

const preview = async (request: ClusterRequest) => prepareChange(await surveyCluster(request));

const failureOf = (request: ClusterRequest) =>
  convergeCluster(request).then(
    () => assert.fail("The change succeeded."),
    (error: UnfinishedClusterError) => ((error.reason ?? error) as Error).message,
  );

/** Nodes to which the fifth machine gives its vote as a quorum device. */
function withDevice(count: number) {
  const formed = formedCluster(count, (conf) => conf.withDevice({ address: "192.0.2.15", algorithm: "ffsplit" }));
  for (const machine of formed.machines.slice(0, count)) machine.hasDeviceVote = true;
  // The cluster has no resources that would have to move.
  const stdout = "<r><cluster_status/><actions/><revised_cluster_status><resources/></revised_cluster_status></r>";
  for (const node of formed.cluster.nodes) {
    const answer = node.answer!;
    node.answer = (argv, options) =>
      argv[0]!.endsWith("crm_simulate") ? { code: 0, stdout, stderr: "" } : answer(argv, options);
  }
  const quorumDevice = { connection: formed.on(5), algorithm: "ffsplit" };
  const keeping = (...numbers: number[]) => formed.declaring({ quorumDevice, connection: formed.on(...numbers) });
  const changes = () => formed.actions.map(({ action }) => action).filter((one) => /^(begin|destroy|stop)/.test(one));
  /** Calls `event` when a node gets this action of node.sh. */
  function onAction(action: string, event: () => void): void {
    for (const node of formed.cluster.nodes) {
      const answer = node.answer!;
      node.answer = (argv, options) => {
        if (argv.slice(4).join(" ") === action) event();
        return answer(argv, options);
      };
    }
  }
  return { ...formed, quorumDevice, keeping, changes, onAction };
}

describe("the preview", () => {
  test("refuses to leave a node alone that lacks the vote of the quorum device, and lets that node leave", async () => {
    const { machines, keeping } = withDevice(2);
    machines[1]!.hasDeviceVote = false;
    await assert.rejects(
      preview(keeping(2)),
      /removing node-01 would lose quorum.* gives no vote to node-02\. Start .*corosync-qdevice on the nodes/,
    );
    assert.equal((await preview(keeping(1))).steps.length, 1);
  });

  test("refuses a restart after which one node would wait for the vote of the device", async () => {
    const { machines, declaring, quorumDevice } = withDevice(2);
    const request = declaring({ quorumDevice, quorum: { wait_for_all: true } });
    assert.equal((await preview(request)).steps.length, 1);
    machines[1]!.hasDeviceVote = false;
    await assert.rejects(preview(request), /would wait for all 3 votes.* gives no vote to node-02/);
  });

  test("lets a device go that gives no vote", async () => {
    const { machines, request } = withDevice(2);
    for (const machine of machines) machine.hasDeviceVote = false;
    assert.deepEqual(
      (await preview(request)).steps.map(({ kind }) => kind),
      ["remove device"],
    );
  });

  test("refuses a removal, a restart and a change of the device if a survivor does not show its votes", async () => {
    const { machines, declaring, request, quorumDevice, keeping } = withDevice(2);
    machines[1]!.showsVotes = false;
    for (const [change, name] of [
      [keeping(2), "removing node-01"],
      [declaring({ quorumDevice, quorum: { wait_for_all: true } }), "restarting corosync"],
      [declaring({ quorumDevice, watchdog: {} }), "restarting corosync"],
      [request, "removing the quorum device"],
    ] as const)
      await assert.rejects(preview(change), new RegExp(`${name} is refused, because the votes of node-02 cannot be`));
    assert.equal((await preview(keeping(1))).steps.length, 1);
  });
});

describe("a vote that is lost after the preview", () => {
  test("stops a removal before it begins", async () => {
    const { machines, keeping, changes, onAction } = withDevice(2);
    onAction("keys", () => (machines[1]!.hasDeviceVote = false));
    assert.match(await failureOf(keeping(2)), /removing node-01 is refused, because node-02 would lose quorum/);
    assert.deepEqual(changes(), []);
  });

  test("keeps a node whose resources have moved, and ends its standby", async () => {
    const { machines, keeping, changes, onAction } = withDevice(2);
    onAction("begin leave", () => (machines[1]!.hasDeviceVote = false));
    assert.match(await failureOf(keeping(2)), /removing node-01 is refused, because node-02 would lose quorum/);
    assert.deepEqual([changes(), machines[0]!.pending], [["begin leave"], undefined]);
  });

  test("stops a restart before a daemon stops", async () => {
    const { machines, declaring, quorumDevice, changes, onAction } = withDevice(2);
    onAction("keys", () => (machines[1]!.hasDeviceVote = false));
    assert.match(
      await failureOf(declaring({ quorumDevice, quorum: { wait_for_all: true } })),
      /restarting corosync is refused, because node-02 would lose quorum: quorum needs 3 votes, and only 2/,
    );
    assert.deepEqual(changes(), []);
  });
});

test("after a restart, Pacemaker starts only when every node has quorum", async () => {
  const { machines, declaring, quorumDevice, actions, onAction } = withDevice(2);
  onAction("start corosync", () => (machines[1]!.showsVotes = false));
  assert.match(
    await failureOf(declaring({ quorumDevice, quorum: { wait_for_all: true } })),
    /192.0.2.12 sees 0 of 2 nodes, without quorum/,
  );
  assert.ok(!actions.some(({ action }) => action === "start pacemaker"));
});
