/** The wait for a service that runs on every node, while one node lacks it. */
import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import assert from "node:assert/strict";
import test from "node:test";
import { waitForHotStandby } from "../../provider/src/engine/waits/hotStandby";
import { sessionFor } from "../support/deployment";

const stderr = captureStderr();

/** Returns what a member and its group print when they wait for the service, which a constraint keeps off node-02. */
async function warningsWith(constraint: string): Promise<string> {
  const { cluster, connection } = newCluster(["node-01", "node-02"]);
  cluster.edit("resource create dkim ocf:pacemaker:Dummy");
  cluster.edit("resource clone dkim dkim-clone");
  cluster.constraints += `<rsc_location id="${constraint}" rsc-pattern=".*" node="node-02" score="-INFINITY"/>`;
  // The cluster in memory has no scheduler that would follow the constraint.
  Object.assign(cluster, { usable: () => cluster.nodes.slice(0, 1) });
  stderr.text = "";
  for (const label of ["dkim", "stack"]) {
    const started = await waitForHotStandby(sessionFor(connection), label, { service: "dkim", addresses: [] });
    assert.equal(started?.node, "node-01");
  }
  return stderr.text;
}

test("a new node that waits for its setup causes no warning", async () => {
  assert.equal(await warningsWith("pulumi-joining-node-02-postfixConfiguration-smtp_postfix"), "");
});

test("an operator's ban causes one warning, however many resources wait", async () => {
  assert.equal((await warningsWith("ban")).match(/dkim does not run on node-02/g)?.length, 1);
});
