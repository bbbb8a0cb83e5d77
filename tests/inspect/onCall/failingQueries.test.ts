/** The commands go on if a query fails on one node, and another node of the same side can answer it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { runOn, type FakeHost } from "./fakeHosts";

const members = ["node-01", "node-02", "node-03"];
const cluster = (active: string): FakeHost[] =>
  members.map((node) => ({ node, belief: { members, isQuorate: true, active }, hasAddress: node === active }));
const failingOn = (hosts: readonly FakeHost[], failingTool: string, ...nodes: string[]): FakeHost[] =>
  hosts.map((host) => (nodes.includes(host.node) ? { ...host, failingTool } : host));

for (const tool of ["crm_simulate", "cibadmin"])
  for (const command of ["explain", "explain --check", "status --json"])
    test(`${command} prints the same if ${tool} fails on all nodes but one`, async () => {
      for (const active of ["node-01", "node-03"]) {
        const print = async (hosts: FakeHost[]) =>
          (await runOn(hosts, ...command.split(" "))).replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, "TIME");
        const expected = await print(cluster(active));
        assert.match(expected, /^0 /);
        assert.equal(await print(failingOn(cluster(active), tool, "node-01", "node-02")), expected);
      }
    });

test("the error is that of the first node if all fail", async () =>
  assert.match(
    await runOn(failingOn(cluster("node-01"), "crm_simulate", ...members), "explain", "--check"),
    /^3 PACEMAKER UNKNOWN - .*crm_simulate .* failed on node-01/,
  ));

test("the other side of a split is not asked for the CIB", async () => {
  const majority = { members: members.slice(0, 2), isQuorate: true, active: "node-01" };
  const hosts: FakeHost[] = [
    ...majority.members.map((node) => ({ node, belief: majority, failingTool: "cibadmin" })),
    { node: "node-03", belief: { members: ["node-03"], isQuorate: false } },
  ];
  assert.match(await runOn(hosts, "explain", "--check"), /^3 PACEMAKER UNKNOWN - .*cibadmin .* failed on node-01/);
});
