/** What `explain` says about the corosync addresses that a machine lacks, or that the program no longer names. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { findAddressFault } from "../../../provider/src/pacemaker/model/corosync/addressFaults";
import { runOn, type FakeHost } from "./fakeHosts";

const nodes = ["n1", "n2", "n3"];
const whole = { members: nodes, isQuorate: true, active: "n1" };

const hostsWith = (change: (node: string, number: number) => Partial<FakeHost>): FakeHost[] =>
  nodes.map((node, index) => ({
    node,
    belief: whole,
    hasAddress: index === 0,
    corosyncAddress: `192.0.2.1${index + 1}`,
    ownAddress: `192.0.2.1${index + 1}`,
    ...change(node, index + 1),
  }));

test("the check is OK if ssh uses names, and corosync uses names or the machines' addresses", async () => {
  assert.match(
    await runOn(
      hostsWith(() => ({})),
      "explain",
      "--check",
    ),
    /^0 PACEMAKER OK/,
  );
  assert.match(
    await runOn(
      hostsWith((node) => ({ corosyncAddress: `${node}-ring` })),
      "explain",
      "--check",
    ),
    /^0 /,
  );
});

test("the address that one node lacks comes before the split, and no advice starts that node", async () => {
  for (const belief of [{ members: ["n3"], isQuorate: false }, undefined]) {
    const hosts = hostsWith((node) =>
      node === "n3" ? { ownAddress: "192.0.2.33", belief } : { belief: { ...whole, members: ["n1", "n2"] } },
    );
    assert.match(
      await runOn(hosts, "explain", "--check"),
      /^1 PACEMAKER WARNING - corosync uses an address that its machine lacks: 192\.0\.2\.13 on n3\. .*"pulumi up"/,
    );
    const text = await runOn(hosts, "explain");
    assert.match(text, /machine\s+lacks/);
    assert.doesNotMatch(text, /pcs cluster start/);
  }
});

test("the addresses that all nodes lack are the first cause of the outage", async () => {
  const hosts = hostsWith((node, number) => ({
    ownAddress: `198.51.100.1${number}`,
    hasAddress: false,
    belief: { members: [node], isQuorate: false },
  }));
  assert.match(
    await runOn(hosts, "explain", "--check"),
    /^2 PACEMAKER CRITICAL - corosync uses .* lacks: 192\.0\.2\.11 on n1, 192\.0\.2\.12 on n2, 192\.0\.2\.13 on n3/,
  );
  assert.match(await runOn(hosts, "explain"), /^1 [^]*machine\s+lacks[^]*no\s+quorum/);
});

test("they are named if Pacemaker runs nowhere", async () => {
  const hosts = hostsWith((node, number) => ({ ownAddress: `198.51.100.1${number}` })).map(
    ({ node, ownAddress, corosyncAddress }) => ({ node, ownAddress, corosyncAddress }),
  );
  assert.match(
    await runOn(hosts, "explain", "--check"),
    /^3 .*no host, and corosync uses .* lacks: 192\.0\.2\.11 on n1/,
  );
});

test("an address that the program no longer names is a warning for as long as corosync has it", async () => {
  const marked = (unnamed: string) =>
    runOn(
      hostsWith((node) => (node === "n2" ? { unnamed } : {})),
      "explain",
      "--check",
    );
  assert.match(await marked("192.0.2.12"), /^1 PACEMAKER WARNING - .*no longer names: 192\.0\.2\.12 on n2/);
  assert.match(await marked("192.0.2.99"), /^0 /);
});

test("the advice keeps the other links, and proposes the ssh address only where corosync follows ssh", () => {
  const moved = {
    node: "a",
    host: "10.1.0.1",
    listed: ["10.0.0.1", "2001:DB8:0::1"],
    present: ["10.1.0.1", "2001:db8::1"],
    unnamed: [],
  };
  const other = { node: "b", host: "10.0.0.2", listed: ["10.0.0.2"], present: ["10.0.0.2"], unnamed: [] };
  assert.match(findAddressFault([moved, other])!.text, /addresses: \["10\.1\.0\.1", "2001:DB8:0::1"\]/);
  assert.match(findAddressFault([moved, { ...other, host: "10.1.0.2" }])!.text, /addresses: \["NEW_ADDRESS", /);
});
