/**
 * The commands on random clusters whose hosts are frozen, split, stopped or silent. PACEMAKER_TEST_SEED chooses other
 * clusters, and PACEMAKER_TEST_STORIES their number.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { runOn, votesNeeded, type Belief, type FakeHost } from "./fakeHosts";

const seed = Number(process.env.PACEMAKER_TEST_SEED ?? 1);
const numRuns = Number(process.env.PACEMAKER_TEST_STORIES ?? 150);

const drawnHost = fc.record({
  // A host that runs is on the left or on the right side of a split.
  state: fc.constantFrom("left", "left", "left", "right", "frozen", "stopped", "silent"),
  keepsAddress: fc.boolean(),
  /** Its place in the second order. */
  rank: fc.nat(),
});
const drawnCluster = fc.record({
  drawn: fc.array(drawnHost, { minLength: 2, maxLength: 5 }),
  mayAskCorosync: fc.boolean(),
});

type Drawn = typeof drawnCluster extends fc.Arbitrary<infer Value> ? Value : never;

/** Returns the hosts, and the active node of each side that really has quorum. */
function build({ drawn, mayAskCorosync }: Drawn): { hosts: FakeHost[]; rightful: string[] } {
  const nodes = drawn.map((_, index) => `n${index + 1}`);
  const beliefOf = (side: string): Belief => {
    const members = nodes.filter((_, index) => drawn[index]!.state === side);
    const isQuorate = members.length >= votesNeeded(nodes.length);
    return { members, isQuorate, active: isQuorate ? members.at(-1) : undefined };
  };
  const hosts = drawn.map(({ state, keepsAddress }, index): FakeHost => {
    const node = nodes[index]!;
    if (state === "silent") return { node, isSilent: true };
    if (state === "stopped") return { node, hasAddress: keepsAddress };
    const rights = mayAskCorosync ? {} : ({ corosync: "is forbidden" } as const);
    const old = { members: nodes, isQuorate: true, active: node };
    if (state === "frozen") return { node, belief: old, corosync: "hangs", hasAddress: keepsAddress, ...rights };
    const belief = beliefOf(state);
    return { node, belief, hasAddress: belief.active === node, ...rights };
  });
  return { hosts, rightful: ["left", "right"].flatMap((side) => beliefOf(side).active ?? []) };
}

/** The errors of a cluster that does not answer at all are listed in the order of its hosts. */
const answers = ({ drawn }: Drawn): boolean => drawn.some(({ state }) => state !== "silent" && state !== "stopped");

test("the verdict and the advice do not depend on the order of the hosts", () =>
  fc.assert(
    fc.asyncProperty(drawnCluster.filter(answers), async (cluster) => {
      const { hosts } = build(cluster);
      const rankOf = (host: FakeHost): number => cluster.drawn[hosts.indexOf(host)]!.rank;
      for (const argv of [["explain", "--check", "--json"], ["lint"]]) {
        const expected = await runOn(hosts, ...argv);
        for (const order of [hosts.toReversed(), hosts.toSorted((a, b) => rankOf(a) - rankOf(b))])
          assert.equal(await runOn(order, ...argv), expected);
      }
    }),
    { seed, numRuns },
  ));

test("an address is to be removed only if one side has quorum, and never from that side", async (context) => {
  const seen = { "one side and a stray address": 0, "two sides": 0, "no side": 0 };
  // Without corosync's word or a running node, nothing shows that a frozen node is wrong.
  const isKnowable = ({ drawn, mayAskCorosync }: Drawn): boolean =>
    mayAskCorosync || drawn.some(({ state }) => state === "left" || state === "right");
  await fc.assert(
    fc.asyncProperty(drawnCluster.filter(answers).filter(isKnowable), async (cluster) => {
      const { hosts, rightful } = build(cluster);
      const output = await runOn(hosts, "explain", "--check", "--json");
      const strays = hosts.filter(({ node, hasAddress }) => hasAddress && !rightful.includes(node));
      if (rightful.length !== 1) {
        seen[rightful.length > 1 ? "two sides" : "no side"]++;
        assert.doesNotMatch(output, /^0|flush|restart|Remove it/);
        return;
      }
      const advised = /Remove it on ([^:"]+)/.exec(output)?.[1]!.match(/n\d/g) ?? [];
      assert.deepEqual(
        advised.sort(),
        strays.map(({ node }) => node),
      );
      assert.equal(output.startsWith("2"), strays.length > 0, output);
      if (strays.length > 0) seen["one side and a stray address"]++;
    }),
    { seed, numRuns: 2 * numRuns },
  );
  context.diagnostic(JSON.stringify(seen));
  assert.ok(!Object.values(seen).includes(0), "The clusters have to reach every case.");
});
