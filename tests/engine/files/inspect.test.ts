/** Tests what an inspection of files sends to each node. */
import assert from "node:assert/strict";
import test from "node:test";
import { connectToHost } from "../../../provider/src/pacemaker/nodes/nodeSet";
import { inspectFilesOnAllNodes } from "../../../provider/src/engine/files/inspect";
import { newCluster } from "../../resources/fakeSsh";
import { sessionFor } from "../../support/deployment";

test("an inspection tells a node its name only if the run has already read that name", async () => {
  const { cluster, connection } = newCluster(["node-01", "node-02"]);
  const environments: Record<string, unknown> = {};
  for (const node of cluster.nodes)
    node.answer = (_, { stdin } = {}) => {
      const [, request] = /b64decode\("([^"]+)"\)/.exec(stdin ?? "") ?? [];
      if (request === undefined) return undefined;
      environments[node.name] = JSON.parse(Buffer.from(request, "base64").toString()).environment;
      const inspection = { node: node.name, hostName: node.name, status: "", files: {}, problems: [], reports: [] };
      return { code: 0, stdout: JSON.stringify(inspection), stderr: "" };
    };
  const session = sessionFor(connection);
  await connectToHost(session, connection.hosts[1]!);
  await inspectFilesOnAllNodes(session, "mail", undefined, { paths: [], texts: [], owners: [], reports: [] });
  assert.deepEqual(environments, { "node-01": {}, "node-02": { OCF_RESKEY_CRM_meta_on_node: "node-02" } });
});
