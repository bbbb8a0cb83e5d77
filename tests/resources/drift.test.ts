/** The drift between a stack's state and the cluster that `status` reports. */
import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import { test } from "node:test";
import { detectDrift } from "../../provider/src/cli/status/drift";
import { resourceTypes } from "../../provider/src/registry";
import { sessionFor } from "../support/deployment";

const declared = (kind: string, state: Record<string, unknown>) => ({
  name: String(state.resourceId),
  kind,
  state,
  secrets: [],
});

test("unfinished updates are reported with their nodes, also for file resources, which are not compared", async () => {
  const { connection } = newCluster();
  const tag = resourceTypes.get("tag")!.normalize({ connection, resourceId: "t", resources: [] } as never) as object;
  const files = { connection, resourceId: "files" };
  const found = await detectDrift(sessionFor(connection).deployment, [
    declared("synchronizedFiles", { ...files, pendingNodes: ["node-03"] }),
    declared("postfixConfiguration", { ...files, drift: { "node-02": { "/etc/postfix/main.cf": "differs" } } }),
    declared("synchronizedFiles", { ...files, pendingNodes: [] }),
    declared("tag", { ...tag, incomplete: true }),
  ]);
  assert.deepEqual(
    found.map(({ resourceId, unfinishedOn }) => [resourceId, unfinishedOn]),
    [
      ["files", ["node-03"]],
      ["files", ["node-02"]],
      ["t", []],
    ],
  );
});

test("a secret that an operator has written into a readable input is not reported", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create it ocf:pacemaker:Dummy fake=https://me:canary@example.org/");
  const state = { connection, resourceId: "it", agent: "ocf:pacemaker:Dummy", options: { fake: "one" } };
  const [found] = await detectDrift(sessionFor(connection).deployment, [declared("primitive", state)]);
  assert.deepEqual(found!.inputs, [{ input: "options" }]);
});
