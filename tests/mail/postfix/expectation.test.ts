import assert from "node:assert/strict";
import test from "node:test";
import type { FilesNode } from "../../../provider/src/engine/files/inspect";
import { KnownProgram } from "../../../provider/src/engine/manifest/knownProgram";
import { packageAgent } from "../../../provider/src/pacemaker/model/healthCheck";
import { expectServers, type TrialSituation } from "../../../provider/src/mail/configuration/model/expectation";
import { findServerProviders } from "../../../provider/src/mail/configuration/servers";

const nodes: Record<string, string[]> = { here: ["node-01"], elsewhere: ["node-02"] };
const usual: TrialSituation = {
  phase: "rollout",
  node: "node-01",
  postfix: "clustered",
  requires: [],
  others: [],
  addresses: [],
  nodesRunning: (id) => nodes[id] ?? [],
};
const strict = { servers: "all", serves: true, seconds: 0 };
const quiet = { servers: "remote", serves: false, seconds: 0 };

const cases: [string, Partial<TrialSituation>, object][] = [
  ["the active node", {}, strict],
  ["a required service that runs", { requires: ["here"] }, { ...strict, seconds: 60 }],
  ["the preview with a required service that runs", { phase: "preview", requires: ["here"] }, strict],
  ["the preview that adds a required service", { phase: "preview", requires: ["here", "stopped"] }, quiet],
  ["the check before a rollout", { phase: "check" }, { ...quiet, servers: "none" }],
  ["a required service that has not started", { requires: ["stopped"] }, strict],
  ["a member that is added to a running stack", { others: ["stopped"] }, strict],
  ["a passive node with a required service", { postfix: "idle", requires: ["elsewhere"] }, quiet],
  ["a passive node with a member", { postfix: "idle", others: ["elsewhere"] }, quiet],
  ["a passive node on which the cluster starts no server", { postfix: "idle" }, { ...quiet, servers: "all" }],
  ["the first preview", { postfix: "idle", phase: "preview" }, quiet],
  ["the first update with a member", { postfix: "idle", others: ["stopped"] }, quiet],
  ["a Postfix that the cluster is about to take over", { postfix: "standalone", others: ["stopped"] }, quiet],
  ["a Postfix that stays outside of the cluster", { postfix: "standalone", others: ["elsewhere"] }, strict],
];

for (const [title, situation, expected] of cases)
  test(`what the trial expects of servers: ${title}`, () =>
    assert.deepEqual(expectServers({ ...usual, ...situation }), { ...expected, addresses: [] }));

test("declared and existing primitives may be servers, unless they are known to be something else", () => {
  const program = new KnownProgram();
  program.merge({ exclusiveValues: { ip: ["192.0.2.25"], service: ["postfix"], dkim: ["opendkim"] } });
  const agents = {
    ip: "ocf:heartbeat:IPaddr2",
    service: "systemd:postfix@-",
    fence: "stonith:fence_ipmilan",
    check: packageAgent("check"),
    database: "ocf:heartbeat:mysql",
  };
  const node: Partial<FilesNode> = { resources: Object.entries(agents).map(([id, agent]) => ({ id, agent })) };
  assert.deepEqual(findServerProviders(program, node as FilesNode), {
    others: ["database", "dkim"],
    addresses: ["192.0.2.25"],
  });
});
