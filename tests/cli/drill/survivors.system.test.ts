/** A drill asks every node before it injects its fault. */
import assert from "node:assert/strict";
import test from "node:test";
import { PacemakerError } from "../../../provider/src/common/errors";
import { startPair } from "./pair";

type Pair = Awaited<ReturnType<typeof startPair>>;

const fenceFirst = ["--kind", "fence", "--node", "node-01"];

/** Checks the refusal with the hosts in both orders. */
async function assertRefused(pair: Pair, args: string[], reason: RegExp) {
  for (const order of ["forward", "backward"]) {
    const { code, stderr } = await pair.drill(...args);
    assert.deepEqual(pair.actions, [], order);
    assert.match(stderr, reason);
    assert.equal(code, 1);
    pair.cluster.nodes.reverse();
  }
}

test("a node is not fenced while the other one lacks the vote of the quorum device", async (t) => {
  const pair = await startPair(t);
  pair.deviceVoters = ["node-01"];
  await assertRefused(
    pair,
    fenceFirst,
    /without node-01, node-02 would lose quorum: .* gives no vote there\. Start .*corosync-qdevice on the nodes.* Nothing was done/,
  );
});

test("the node that lacks the vote may be fenced", async (t) => {
  const pair = await startPair(t);
  pair.deviceVoters = ["node-02"];
  pair.on.fence = () => pair.restarted.push("node-01");
  const { code, stdout, stderr } = await pair.drill(...fenceFirst);
  assert.match(stdout, /^fence: ip \(\S+\) stays on node-02\n/, stderr);
  assert.equal(code, 0);
});

test("the other drills need that vote too, if they stop the node or a failed stop would fence it", async (t) => {
  const pair = await startPair(t);
  pair.deviceVoters = ["node-02"];
  await assertRefused(pair, ["--kind", "stop-node"], /without node-02, node-01 would lose quorum/);
  await assertRefused(pair, [], /fences node-02 if a stop fails there, and then node-01 would lose quorum/);
});

test("a survivor that does not answer is a reason to refuse", async (t) => {
  const pair = await startPair(t);
  pair.cluster.node("node-01").openFails = new PacemakerError("connect", "no route to host");
  await assertRefused(pair, ["--kind", "stop-node"], /the votes of node-01 cannot be read/);
});

test("a drill is refused while the hosts disagree about the members", async (t) => {
  const pair = await startPair(t);
  pair.missed = { "node-02": "node-01" };
  await assertRefused(pair, [], /the hosts disagree about the cluster: node-01 takes itself for a member/);
});

test("a drill is refused while a second node has the address", async (t) => {
  const pair = await startPair(t);
  pair.otherHolders = ["node-01"];
  await assertRefused(pair, [], /Pacemaker runs 127.0.0.1 on node-02, but node-01 has that address/);
});
