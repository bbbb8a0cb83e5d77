/** What the commands say when the hosts do not agree. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { ip, runOn, type Belief, type FakeHost } from "./fakeHosts";

const before: Belief = { members: ["n1", "n2", "n3"], isQuorate: true, active: "n1" };
const after: Belief = { members: ["n2", "n3"], isQuorate: true, active: "n2" };
const survivors: FakeHost[] = [
  { node: "n2", belief: after, hasAddress: true },
  { node: "n3", belief: after },
];
const frozen: FakeHost = { node: "n1", belief: before, corosync: "hangs", hasAddress: true };
const healthy = before.members.map((node): FakeHost => ({ node, belief: before, hasAddress: node === "n1" }));
const removal = `Remove it on n1: "ip address flush to ${ip}"`;

const check = (...hosts: FakeHost[]) => runOn(hosts, "explain", "--check");

async function lintFindings(hosts: FakeHost[], ...names: string[]) {
  const { findings } = JSON.parse((await runOn(hosts, "lint", "--json")).slice(2)) as {
    findings: { name: string; object: string; command?: string; on?: string[] }[];
  };
  return findings.filter(({ name }) => names.includes(name)).map(({ object, command, on }) => [object, command, on]);
}

test("hosts that agree are OK, also if one is not reached or corosync may not be asked", async () => {
  const ok = "0 PACEMAKER OK - ip runs on n1, with a standby";
  assert.equal(await check(...healthy), ok);
  assert.equal(await check(...healthy.slice(0, 2), { node: "n3", isSilent: true }), ok);
  assert.equal(await check(...healthy.map((host) => ({ ...host, corosync: "is forbidden" as const }))), ok);
});

test("a node whose corosync hangs is not believed, although it is the first host", async () => {
  assert.equal(
    await check(frozen, ...survivors),
    `2 PACEMAKER CRITICAL - ${ip} is on n1 and n2 at once. ${removal}; corosync hangs on n1, so what Pacemaker says ` +
      `there is out of date: run "journalctl -u corosync" on n1`,
  );
  assert.match(await runOn([frozen, ...survivors], "status", "--json"), /"from": "n2"[^]*corosync hangs on n1/);
});

test("without corosync's word, a node is not believed if its members count it as offline", async () => {
  const hosts = [frozen, ...survivors].map((host) => ({ ...host, corosync: "is forbidden" as const }));
  assert.match(
    await check(...hosts),
    /^2 .* Remove it on n1: .*; n1 takes itself for a member, but n2 counts it as offline/,
  );
});

test("an address that stays on a node without Pacemaker is critical", async () => {
  const stopped = { node: "n1", hasAddress: true };
  const expected = `2 PACEMAKER CRITICAL - ${ip} is on n2 and n1 at once. ${removal}`;
  assert.equal(await check(stopped, ...survivors), expected);
  assert.match(await check({ ...stopped, hasAddress: false }, ...survivors), /^1 .* if n2 fails, n3 would lose quorum/);
  assert.match(await check(stopped, { node: "n2", isSilent: true }, survivors[1]!), /^2 .* at once\. Remove it on n1/);
});

test("a Pacemaker that does not answer on an online node is a warning", async () =>
  assert.match(
    await check(...healthy.slice(0, 2), { node: "n3" }),
    /^1 PACEMAKER WARNING - Pacemaker does not answer on n3, although n1 counts it as online/,
  ));

test("in a split, the side with quorum counts, and the other side is not told to drop the address", async () => {
  const alone: FakeHost = { node: "n1", belief: { members: ["n1"], isQuorate: false } };
  assert.match(await check(alone, ...survivors), /^1 .* - the cluster is split: Pacemaker also runs on n1, which n2 /);
  assert.match(
    await check({ ...alone, hasAddress: true }, ...survivors),
    /^2 .* at once, because the cluster is split;/,
  );
});

test("if two sides have quorum, nothing is to be restarted or removed", async () => {
  const sideOf = (node: string, hasAddress: boolean): FakeHost => ({
    node,
    belief: { members: [node], isQuorate: true, active: node },
    hasAddress,
  });
  for (const hasAddress of [true, false]) {
    const hosts = [sideOf("n1", hasAddress), sideOf("n2", true)];
    assert.match(
      await check(...hosts),
      /^2 PACEMAKER CRITICAL - no side of the cluster is known to have the only quorum/,
    );
    assert.doesNotMatch(await runOn(hosts, "explain"), /flush|restart/);
    assert.deepEqual(await lintFindings(hosts, "address-elsewhere"), [["ip", undefined, undefined]]);
  }
});

test("a cluster of which only a frozen node answers is not OK", async () =>
  assert.match(
    await check(frozen, { node: "n2", isSilent: true }, { node: "n3", isSilent: true }),
    /^1 PACEMAKER WARNING - no side .*; corosync hangs on n1/,
  ));

test("lint reports the frozen node, and the address on it", async () =>
  assert.deepEqual(await lintFindings([frozen, ...survivors], "nodes-disagree", "address-elsewhere"), [
    ["n1", undefined, undefined],
    ["ip", `ip address delete ${ip}/24 dev eth0`, ["n1"]],
  ]));

test("the vote of the quorum device is judged on each node", async () => {
  const belief: Belief = { members: ["n1", "n2"], isQuorate: true, active: "n2" };
  const output = (total: number, flags: string, rows: string) =>
    `Quorate: Yes\nExpected votes: 3\nTotal votes: ${total}\nQuorum: 2\nFlags: ${flags}\n${rows}`;
  const first = output(3, "Quorate Qdevice", "  1  1  A,V,NMW n1 (local)\n  2  1  A,V,NMW n2\n  0  1  Qdevice\n");
  const second = output(2, "Quorate", "  1  1  A,V,NMW n1\n  2  1  NR n2 (local)\n  0  0  Qdevice (votes 1)\n");
  const hosts: FakeHost[] = [
    { node: "n1", belief, corosync: { output: first } },
    { node: "n2", belief, corosync: { output: second }, hasAddress: true },
  ];
  assert.match(
    await check(...hosts),
    /^1 .* - the quorum device gives no vote to n2\..*; if n1 fails, n2 would lose quorum/,
  );
  assert.deepEqual(await lintFindings(hosts, "no-device-vote"), [["cluster", undefined, undefined]]);
});
