import assert from "node:assert/strict";
import { suite, test } from "node:test";
import { markNodesLost } from "../../../provider/src/engine/preview/shadow/scheduler";
import { combinations, simulateNodeLosses } from "../../../provider/src/engine/preview/stoppedResources";
import type { ShadowCluster } from "../../../provider/src/engine/preview/shadow/cluster";
import { FakeCluster } from "../../pacemaker/transaction/fakeCluster";
import { sessionFor } from "../../support/deployment";
import { quorumtoolOn } from "../../support/quorumtool";
import { gatedStack } from "../../inspect/lint/gateCases";
import { cibText, type Given } from "../../inspect/lint/given";

/** The losses that are tried where corosync says this on each host: which nodes, and whether the others have a quorum. */
async function tried(
  outputOn: (node: string) => string,
  hosts = ["one", "two"],
  text?: string,
): Promise<[string, boolean][]> {
  const fake = new FakeCluster(hosts);
  for (const node of fake.nodes)
    node.answer = (argv) =>
      argv[0]?.endsWith("corosync-quorumtool") ? { code: 0, stdout: outputOn(node.name), stderr: "" } : undefined;
  const lost: [string, boolean][] = [];
  const shadow = {
    session: sessionFor(fake.connection, fake.open),
    now: () => ({
      text,
      status: {
        ...(text && { quorumPolicy: "ignore" }),
        nodes: [
          { name: "one", online: true },
          { name: "away", online: false },
          { name: "two", online: true },
          { name: "far", online: true, isRemote: true },
        ],
      },
    }),
    withLostNodes: (nodes: string[], isQuorate: boolean) => {
      lost.push([nodes.join(), isQuorate]);
      return Promise.resolve(shadow);
    },
  } as unknown as ShadowCluster;
  for await (const loss of simulateNodeLosses(shadow, 2)) assert.equal(loss.noQuorum === undefined, lost.at(-1)![1]);
  return lost;
}

suite("simulated node losses", () => {
  test("cover each node, then each pair, and never more nodes than exist", () => {
    assert.deepEqual(combinations(["a", "b", "c"], 1), [["a"], ["b"], ["c"]]);
    assert.deepEqual(combinations(["a", "b", "c"], 2), [["a"], ["b"], ["c"], ["a", "b"], ["a", "c"], ["b", "c"]]);
    assert.deepEqual(combinations(["a"], 2), [["a"]]);
    assert.deepEqual(combinations(["a"], 0), []);
  });

  test("cost no quorum in a cluster with a gate, unlike in one that merely ignores quorum", async () => {
    const keepsQuorum = async (given: Given) =>
      (await tried(() => "Total votes: 2\nQuorum: 2\n", undefined, cibText(given))).map(([, isQuorate]) => isQuorate);
    assert.deepEqual(await keepsQuorum(gatedStack()), [true, true, true]);
    assert.deepEqual(await keepsQuorum({}), [false, false, false]);
  });

  test("cover only online nodes, and use corosync's vote counts", async () => {
    assert.deepEqual(await tried(() => "Total votes: 2\nQuorum: 1\n"), [
      ["one", true],
      ["two", true],
      ["one,two", false],
    ]);
    await assert.rejects(
      tried(() => "Cannot initialize the service\n"),
      {
        kind: "cluster",
        message: /votes could not be read from .* on \S+, so .*grant that user any missing permissions/,
      },
    );
  });

  test("use the votes that the survivor counts", async () => {
    const outputOn = (node: string) => quorumtoolOn(node, { members: ["one", "two"], deviceVoters: ["one"] });
    assert.deepEqual((await tried(outputOn)).slice(0, 2), [
      ["one", false],
      ["two", true],
    ]);
  });

  test("need every node among the hosts only if there is a quorum device", async () => {
    const members = ["one", "two"];
    const withoutDevice = await tried((node) => quorumtoolOn(node, { members, isTwoNode: true }), ["one"]);
    assert.deepEqual(withoutDevice[0], ["one", true]);
    await assert.rejects(
      tried((node) => quorumtoolOn(node, { members, deviceVoters: members }), ["one"]),
      /votes could not be read from .* on two, /,
    );
  });

  test("mark only the lost nodes as down in the CIB", () => {
    const cib = `<cib epoch="5" have-quorum="1"><configuration><nodes><node id="1" uname="one"/></nodes></configuration><status>
<node_state id="1" uname="one" in_ccm="1700000000" crmd="1700000001" join="member" expected="member"><lrm id="1"/></node_state>
<node_state uname="two" crmd="online" in_ccm="true"/>
<node_state uname="three" crmd="online" in_ccm="true"/></status></cib>`;
    assert.equal(
      markNodesLost(cib, ["one", "two"], false),
      `<cib epoch="5" have-quorum="0"><configuration><nodes><node id="1" uname="one"/></nodes></configuration><status>
<node_state id="1" uname="one" in_ccm="false" crmd="offline" join="down" expected="member"><lrm id="1"/></node_state>
<node_state uname="two" crmd="offline" in_ccm="false" join="down" expected="member"/>
<node_state uname="three" crmd="online" in_ccm="true"/></status></cib>`,
    );
    assert.equal(markNodesLost(cib, [], true), cib);
    assert.match(markNodesLost(`<cib epoch="5"><status/></cib>`, [], false), /^<cib epoch="5" have-quorum="0">/);
  });
});
