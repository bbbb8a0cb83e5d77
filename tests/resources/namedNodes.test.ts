import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import assert from "node:assert/strict";
import test, { describe } from "node:test";
import * as provider from "../support/provider";
import { unknownValue } from "../../provider/src/engine/lifecycle/schema";
import { declareResource } from "./declare";

const stderr = captureStderr();

const nodes = ["node-01.example.net", "node-02.example.net"];

function setUp() {
  const { cluster, connection } = newCluster(nodes);
  cluster.edit("resource create web ocf:pacemaker:Dummy", "resource create power stonith:fence_lab");
  const reasons = async (kind: Kind, news: object, olds?: object) => {
    const common = { connection, resourceId: "ours" };
    const { failures } = await provider[kind].check(olds ? { ...common, ...olds } : {}, { ...common, ...news });
    return failures.map(({ reason }) => reason);
  };
  return { cluster, connection, reasons };
}

type Kind = "locationConstraint" | "nodeAttributes" | "stonithLevel" | "stonithDevice" | "operationDefaults";

const location = `the name in "node", "prefers" or "avoids"`;
const agent = "fence_lab";

const places: [Kind, advice: string, inputs: (node: string) => object][] = [
  ["locationConstraint", location, (node) => ({ resource: "web", node })],
  ["locationConstraint", `"rule"`, (node) => ({ resource: "web", rule: `#uname eq ${node}` })],
  [
    "locationConstraint",
    `"rule"`,
    (node) => ({ resource: "web", rule: `defined a AND (#uname NE string ${node} or defined b)` }),
  ],
  ["nodeAttributes", `"node"`, (node) => ({ node, attributes: { rack: "a" } })],
  ["stonithLevel", `"node"`, (node) => ({ node, level: 1, devices: ["power"] })],
  ["stonithDevice", `"hosts"`, (node) => ({ agent, hosts: [nodes[1], node] })],
  ["stonithDevice", `"hosts"`, (node) => ({ agent, hosts: { [node]: 1 } })],
  [
    "stonithDevice",
    `"options.pcmk_delay_base"`,
    (node) => ({ agent, options: { pcmk_delay_base: `${nodes[1]}:0s;${node}:5s` } }),
  ],
  ["operationDefaults", `"rule"`, (node) => ({ values: { timeout: "60s" }, rule: `op monitor and #uname eq ${node}` })],
];

const refusal = (advice: string) =>
  `[conflict] ours: the cluster has no node node-01: it has ${nodes.join(", ")}. Correct ${advice}. Nothing was changed.`;

for (const [kind, advice, inputs] of places)
  describe(`${kind} ${JSON.stringify(inputs("NODE"))}`, () => {
    test("refuses an unknown node, and lists the cluster's nodes", async () => {
      assert.deepEqual(await setUp().reasons(kind, inputs("node-01")), [refusal(advice)]);
    });

    test("refuses an unknown node even if the value of another input is not known yet", async () => {
      assert.deepEqual(await setUp().reasons(kind, { ...inputs("node-01"), adopt: unknownValue }), [refusal(advice)]);
    });

    // The fake cluster cannot stage every resource type, so an unknown input ends the check after the node names.
    test("accepts cluster, remote and guest nodes, including those that the program declares", async () => {
      const { cluster, connection, reasons } = setUp();
      cluster.edit(
        "resource create remote-01 ocf:pacemaker:remote",
        "resource create vm ocf:pacemaker:Dummy meta remote-node=guest-01",
      );
      for (const declared of [
        { resourceId: "remote-02", agent: "ocf:pacemaker:remote" },
        { resourceId: "vm2", agent: "ocf:pacemaker:Dummy", meta: { "remote-node": "guest-02" } },
      ])
        declareResource(connection, "primitive", declared);
      for (const node of [nodes[0]!, "remote-01", "guest-01", "remote-02", "guest-02"])
        assert.deepEqual(await reasons(kind, { ...inputs(node), adopt: unknownValue }), [], node);
      assert.equal(stderr.text, "");
    });
  });

test("check accepts a node name in different letter case, an unknown value, and a rule with #uname lt", async () => {
  const { reasons } = setUp();
  for (const where of [{ node: "NODE-01.example.net" }, { node: unknownValue }, { rule: "#uname lt node-02" }])
    assert.deepEqual(await reasons("locationConstraint", { resource: "web", ...where }), []);
});

describe("an unknown node that the CIB or the state already names", () => {
  const ban = { resource: "web", node: "node-01", score: "-INFINITY" };
  const warning =
    `warning: ours: names node-01, but the cluster's nodes are ${nodes.join(", ")}. The setting is left unchanged, but the name ` +
    `does not match any node. Correct the name or remove it.\n`;

  function withBan() {
    const made = setUp();
    made.cluster.constraints = `<rsc_location id="ours" rsc="web" node="node-01" score="-INFINITY"/>`;
    return made;
  }

  test("is adopted with a warning", async () => {
    assert.deepEqual(await withBan().reasons("locationConstraint", ban), []);
    assert.ok(stderr.text.includes(warning), stderr.text);
  });

  test("gets a warning when another input changes", async () => {
    assert.deepEqual(await withBan().reasons("locationConstraint", { ...ban, score: "-5" }, ban), []);
    assert.ok(stderr.text.includes(warning), stderr.text);
  });

  test("does not make check contact the cluster if the inputs are unchanged", async () => {
    const { cluster, reasons } = withBan();
    assert.deepEqual(await reasons("locationConstraint", ban, ban), []);
    assert.deepEqual(cluster.log, []);
  });

  test("does not prevent the refusal of a newly added unknown node", async () => {
    const device = (...hosts: string[]) => ({ agent, hosts });
    assert.deepEqual(await setUp().reasons("stonithDevice", device("gone", "node-01"), device("gone")), [
      refusal(`"hosts"`),
    ]);
  });
});
