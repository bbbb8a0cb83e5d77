import { newCluster } from "../../resources/fakeSsh";
import assert from "node:assert/strict";
import { suite, test } from "node:test";
import {
  bestScoringNodes,
  findPlacementLeader,
  withPlacementAlternatives,
} from "../../../provider/src/engine/preview/alternatives";
import type { Effect } from "../../../provider/src/engine/preview/effects";
import type { ShadowCluster } from "../../../provider/src/engine/preview/shadow/cluster";
import { parsePlacement } from "../../../provider/src/pacemaker/model/placement";
import { infinityScore } from "../../../provider/src/pacemaker/model/values";
import type { SimulatedStatus } from "../../../provider/src/pacemaker/model/simulation";
import { sessionFor } from "../../support/deployment";

const beside = (id: string, rsc: string, withRsc: string, score = "INFINITY") =>
  `<rsc_colocation id="${id}" rsc="${rsc}" with-rsc="${withRsc}" score="${score}"/>`;

const placement = parsePlacement(`<cib><configuration>
  <resources>
    <group id="web"><primitive id="web_ip"/><primitive id="web_service"/></group>
    <primitive id="theirs"/><primitive id="friend"/><primitive id="one"/><primitive id="other"/>
  </resources>
  <constraints>
    ${beside("a", "theirs", "web")}
    ${beside("b", "friend", "web", "10")}
    ${beside("c", "one", "other")}${beside("d", "other", "one")}
  </constraints>
</configuration><status/></cib>`);

const node = (name: string, more: object = {}) => ({
  name,
  online: true,
  pending: false,
  standby: false,
  maintenance: false,
  unclean: false,
  shutdown: false,
  ...more,
});

const simulated: SimulatedStatus = {
  nodes: [node("n1"), node("n2"), node("n3"), node("n4", { standby: true }), node("n5", { online: false })],
  instances: new Map(),
  scores: new Map([
    ["web_ip", new Map(Object.entries({ n1: 50, n2: 50, n3: 0, n4: 50, n5: 50 })) as ReadonlyMap<string, number>],
    ["one", new Map(["n1", "n2"].map((name) => [name, -infinityScore]))],
  ]),
};

suite("the alternative nodes of a resource", () => {
  test("are decided by the first member of its group and by mandatory colocations", () => {
    for (const [id, wanted] of [
      ["web_ip", "web_ip"],
      ["web_service", "web_ip"],
      ["theirs", "web_ip"],
      ["friend", "friend"],
    ] as const)
      assert.equal(findPlacementLeader(placement, id), wanted, id);
    // A cycle of colocations ends at one of its resources.
    assert.match(findPlacementLeader(placement, "one"), /^(one|other)$/);
  });

  test("are the nodes with the highest score that are online and not in standby", () => {
    assert.deepEqual(bestScoringNodes(placement, simulated, "theirs"), ["n1", "n2"]);
    assert.deepEqual(bestScoringNodes(placement, simulated, "one"), []);
    assert.deepEqual(bestScoringNodes(placement, simulated, "friend"), []);
  });
});

const names = ["node-01", "node-02", "node-03"];
const weights = names.map((node) => `<node_weight id="new" node="${node}" score="${node === "node-03" ? -5 : 0}"/>`);
const simulation =
  `<pacemaker-result><cluster_status><nodes>${names.map((name) => `<node name="${name}" online="true"/>`).join("")}</nodes>` +
  `<resources/></cluster_status><allocations>${weights.join("")}</allocations><actions/></pacemaker-result>`;

const cibWith = (resources: string) => ({
  text: `<cib><configuration><resources>${resources}</resources></configuration><status></status></cib>`,
  status: { resources: new Map() },
});

test("alternative nodes are listed, and crm_simulate runs, only if the order of several changes can affect placement", async () => {
  const { cluster, connection } = newCluster();
  let asked = 0;
  for (const node of cluster.nodes)
    node.answer = ([program]) => {
      if (program !== "/usr/sbin/crm_simulate") return undefined;
      asked += 1;
      return { code: 0, stdout: simulation, stderr: "" };
    };
  const action = { resource: "new", action: "start", blocked: false };
  const shadow = (turns: number) =>
    ({
      session: sessionFor(connection),
      initial: cibWith(""),
      now: () => cibWith(""),
      transitions: Array.from({ length: turns }, () => [action]),
    }) as unknown as ShadowCluster;
  const effect = (resource: string, what: Effect["what"]): Effect => ({
    resource,
    what,
    from: [],
    to: ["node-01"],
  });
  const found = async (turns: number, other: Effect["what"]) => {
    const effects = [effect("new", "starts"), effect("other", other)];
    const [first] = await withPlacementAlternatives(shadow(turns), effects);
    return first?.orTo;
  };
  assert.deepEqual(await found(2, "restarts"), ["node-02"]);
  assert.equal(asked, 1);
  assert.equal(await found(1, "restarts"), undefined);
  assert.equal(await found(2, "reloads"), undefined);
  assert.equal(asked, 1);
});

test("a deleted resource counts as a part of the group that it was in", async () => {
  const { cluster, connection } = newCluster();
  const stdout = simulation.replaceAll('id="new"', 'id="ip"');
  for (const node of cluster.nodes)
    node.answer = ([program]) => (program === "/usr/sbin/crm_simulate" ? { code: 0, stdout, stderr: "" } : undefined);
  const primitive = (id: string) => `<primitive id="${id}"/>`;
  const group = (...ids: string[]) => `<group id="web">${ids.map(primitive).join("")}</group>`;
  const otherNodes = async (before: string) => {
    const shadow = {
      session: sessionFor(connection),
      initial: cibWith(before),
      now: () => cibWith(group("ip", "new")),
      transitions: [[{ resource: "old", action: "stop" }], [{ resource: "new", action: "start" }]],
    } as unknown as ShadowCluster;
    const [start] = await withPlacementAlternatives(shadow, [
      { resource: "new", what: "starts", from: [], to: ["node-01"] },
      { resource: "old", what: "stops", from: ["node-01"], to: [] },
    ]);
    return start?.orTo;
  };
  assert.equal(await otherNodes(group("ip", "old")), undefined);
  assert.deepEqual(await otherNodes(group("ip") + primitive("old")), ["node-02"]);
});
