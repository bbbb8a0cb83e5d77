/** What a ReplicatedDisk does with each pair of disks. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { renderDrbdConfig, type DiskRecord } from "../../../provider/src/pacemaker/model/drbd/config";
import { diskMark, parseReplicaFacts } from "../../../provider/src/pacemaker/model/drbd/facts";
import { choosePair, planReplicatedDisk } from "../../../provider/src/machines/replicatedDisk/plan/plan";
import { disks, generations, inspected, replicaThatIs, running, spec, superblock } from "./support";

const replica = (node: string) => ({ node, hostName: node, address: `192.0.2.1${node.at(-1)}`, bytes: 268435456 });
const record: DiskRecord = { ...spec, replicas: [replica("n1"), replica("n2")] };
const alone = running("cs:WFConnection ro:Primary/Unknown ds:UpToDate/Outdated");

function plan(
  online: Record<string, string>,
  before?: DiskRecord,
  pair = ["n1", "n2"],
  change = {},
  soleWriter?: string,
) {
  const facts = Object.entries(online).map(
    ([node, lines]) => [node, parseReplicaFacts(inspected(node, lines))] as const,
  );
  const made = planReplicatedDisk({ ...spec, ...change }, pair, new Map(facts), before, "handler", soleWriter);
  const written = made.work.filter(({ needsMetadata }) => needsMetadata).map(({ node }) => node);
  return { ...made, summary: { isNew: made.isNew, written, pending: made.pendingNodes } };
}

test("the marks on the disks are a stored format", () => {
  assert.deepEqual(
    [diskMark("data", "unfinished"), diskMark("data", "replica")],
    ["a0ddec6e300c548a", "2714c48e2a84ca1f"],
  );
});

describe("which disks are written", () => {
  const cases: [string, Record<string, string>, DiskRecord | undefined, boolean, string[], string[]][] = [
    ["two blank disks are formatted", { n1: disks.blank, n2: disks.blank }, undefined, true, ["n1", "n2"], []],
    [
      "an interrupted set-up starts again",
      { n1: disks.unfinished, n2: disks.blank },
      undefined,
      true,
      ["n1", "n2"],
      [],
    ],
    ["replicas that a destroy has left are used", { n1: disks.replica, n2: disks.replica }, undefined, false, [], []],
    [
      "a blank disk beside a current replica gets a copy",
      { n1: disks.blank, n2: replicaThatIs("ahead") },
      undefined,
      false,
      ["n1"],
      [],
    ],
    ["so does one that was not marked yet", { n1: disks.replica, n2: disks.unfinished }, undefined, false, ["n2"], []],
    ["a replaced disk gets a copy", { n1: alone, n2: disks.blank }, record, false, ["n2"], []],
    ["a node that is offline is left for later", { n1: alone }, record, false, [], ["n2"]],
    ["a blank disk waits for the node that has the data", { n1: disks.blank }, record, false, [], ["n2", "n1"]],
  ];
  for (const [title, online, before, isNew, written, pending] of cases)
    test(title, () => assert.deepEqual(plan(online, before).summary, { isNew, written, pending }));

  test("a replica that a crash has left is one", () => {
    const crashed = `superblock ${superblock(diskMark("data", "replica"), "8374026c", generations.ahead)}`;
    assert.deepEqual(plan({ n1: crashed, n2: disks.blank }).summary.written, ["n2"]);
  });

  test("a node that takes the place of another gets a copy, also over an old replica", () => {
    for (const n3 of [disks.blank, disks.replica]) {
      const { summary, work } = plan({ n1: alone, n3 }, record, ["n1", "n3"]);
      assert.deepEqual(summary, { isNew: false, written: ["n3"], pending: [] });
      assert.match(work[0]!.config!, /fence n1 n3";[^]*on "n3" \{ address 192\.0\.2\.13:7788; \}/);
    }
  });

  test("a node that has its configuration and its replica has no work", () => {
    const base64 = (text: string) => Buffer.from(text).toString("base64");
    const config = base64(renderDrbdConfig(spec, replica("n1"), replica("n2")));
    const withHandler = (text: string) => ({ n1: `config ${config}\nhandler ${base64(text)}\n${alone}` });
    assert.deepEqual(plan(withHandler("handler"), record).work, []);
    assert.equal(plan(withHandler("an older one"), record).work.length, 1);
  });
});

describe("only a current replica is copied to a blank disk", () => {
  const waiting = (disk: string) => `cs:WFConnection ro:Secondary/Unknown ds:${disk}/DUnknown`;
  const beside = (n2: string, soleWriter?: string) => plan({ n1: disks.blank, n2 }, record, undefined, {}, soleWriter);
  const refused: [string, string, string | undefined, RegExp][] = [
    [
      "one that was in standby",
      running(waiting("Outdated"), "outdated"),
      undefined,
      /is out of date: everything that n1 has written.*run "drbdadm primary --force data && drbdadm secondary data" on n2/,
    ],
    ["one that is still in standby", replicaThatIs("outdated"), undefined, /is out of date.*set-gi/],
    [
      "one that is banned",
      running(waiting("UpToDate")),
      "n1",
      /is out of date.*run "pcs constraint delete drbd-fence-by-handler-data/,
    ],
    ["one that was off", running(waiting("Consistent")), undefined, /may be out of date/],
    ["an incomplete copy", running(waiting("Inconsistent"), "incomplete"), undefined, /is an incomplete copy/],
  ];
  for (const [title, n2, soleWriter, expected] of refused)
    test(`not ${title}`, () => assert.throws(() => beside(n2, soleWriter), expected));

  test("one that has gone on alone, has banned the other, or was accepted", () => {
    for (const made of [
      beside(running(waiting("Consistent"), "ahead")),
      beside(disks.replica, "n2"),
      beside(replicaThatIs("accepted")),
    ])
      assert.deepEqual(made.summary.written, ["n1"]);
  });

  test("two blank disks are formatted again only after the configuration was removed", () => {
    assert.throws(
      () => beside("config eA=="),
      /blank on both nodes.*"rm \/etc\/drbd.d\/pulumi-pacemaker-data.res" on n2/,
    );
    assert.equal(beside(disks.blank).isNew, true);
  });

  test("no refusal advises wiping what may be the last copy", () => {
    for (const n2 of ["data yes\nsignature ext4", `superblock ${superblock("0123456789abcdef")}`])
      assert.throws(
        () => beside(n2),
        ({ message }: Error) => message.includes("last copy") && !message.includes("wipefs"),
      );
    assert.throws(() => plan({ n1: alone, n2: "signature ext4" }, record), /wipefs/);
  });
});

test("a replica that has given up its connection is connected again, unless there is a split brain", () => {
  const n1 = running("cs:StandAlone ro:Primary/Unknown ds:UpToDate/Outdated", "ahead");
  const other = "cs:WFConnection ro:Secondary/Unknown ds:UpToDate/DUnknown";
  assert.deepEqual(
    plan({ n1, n2: running(other) }, record).work.map(({ isDetached }) => isDetached),
    [true, false],
  );
  assert.throws(() => plan({ n1, n2: running(other, "alsoAhead") }, record), /n1 and n2 have a split brain/);
});

test("a replica on a disk that has grown keeps its data", () => {
  const { work } = plan({ n1: alone, n2: `former-bytes 134217728\n${disks.replica}` }, record);
  assert.deepEqual([work[1]!.hasGrown, work[1]!.needsMetadata], [true, false]);
});

describe("a refusal for one node", () => {
  const cases: [string, string, RegExp][] = [
    [
      "a file system",
      `${disks.blank}\nsignature ext4`,
      /neither blank nor a replica of data: it has the signature ext4/,
    ],
    ["data without a signature", "data yes", /data in its first MiB\..*"wipefs --all \/dev\/vdb && dd if=\/dev\/zero /],
    ["a disk that cannot be read", "unreadable yes", /cannot be read/],
    ["a partition table", `${disks.blank}\nsignature gpt\nsignature PMBR`, /the signature gpt, PMBR/],
    ["somebody else's DRBD", `superblock ${superblock("0123456789abcdef")}`, /the signature drbd/],
    ["the replica of another resource", `superblock ${superblock(diskMark("other", "replica"))}`, /neither blank/],
    ["a former replica that has been reused", `${disks.replica}\nsignature LVM2_member`, /LVM2_member/],
    ["a disk in use", `${disks.blank}\nholder dm-0`, /in use by dm-0/],
    ["DRBD 9", `module 9.2.8\n${disks.blank}`, /the kernel has DRBD 9\.2\.8/],
    ["no module", `module \n${disks.blank}`, /no module drbd/],
    ["another resource with the minor number", `rival r0\n${disks.blank}`, /DRBD resource r0/],
    ["a host name with a quote", `host-name a"b\n${disks.blank}`, /may only have letters/],
    ["DRBD on another disk", alone.replace("\nholder drbd7788", ""), /runs on another disk/],
  ];
  for (const [title, lines, expected] of cases)
    test(title, () => {
      const refused = () => plan({ n1: disks.blank, n2: lines });
      assert.throws(refused, expected);
      assert.throws(refused, /data: on n2, .* Nothing was changed\.$/);
    });

  test("missing tools, and a missing disk", () => {
    for (const [line, expected] of [
      [/^tools .*/m, /Install drbd-utils/],
      [/^bytes .*/m, /\/dev\/vdb is not a block device/],
    ] as const) {
      const facts = new Map([["n1", parseReplicaFacts(inspected("n1", "").replace(line, ""))]]);
      assert.throws(() => planReplicatedDisk(spec, ["n1", "n2"], facts, record, ""), expected);
    }
  });
});

describe("a change that would leave the data behind is refused", () => {
  const behind = running("cs:SyncTarget ro:Secondary/Secondary ds:Inconsistent/UpToDate");
  const cutOff = running("cs:WFConnection ro:Secondary/Unknown ds:UpToDate/DUnknown");
  const passive = running("cs:Connected ro:Secondary/Primary ds:UpToDate/UpToDate");
  const noCopy = /no node would keep a replica that runs and is up to date/;

  test("both nodes change", () =>
    assert.throws(() => plan({ n3: disks.blank, n4: disks.blank }, record, ["n3", "n4"]), noCopy));

  test("the node that stays is behind, or may be", () => {
    for (const n1 of [behind, cutOff, disks.replica])
      assert.throws(
        () => plan({ n1, n3: disks.blank }, record, ["n1", "n3"]),
        n1 === disks.replica ? noCopy : /out of date/,
      );
  });

  test("the node that leaves is the active one", () =>
    assert.throws(
      () => plan({ n1: passive, n2: alone, n3: disks.blank }, record, ["n1", "n3"]),
      /pcs node standby n2/,
    ));

  test("the path names blank disks", () =>
    assert.throws(() => plan({ n1: disks.blank, n2: disks.blank }, record, undefined, { disk: "/dev/vdc" }), noCopy));

  test("the port changes", () =>
    assert.throws(() => plan({ n1: alone }, record, undefined, { port: 7789 }), /cannot change from 7788/));

  test("the new disk is too small", () =>
    assert.throws(
      () => plan({ n1: alone, n2: `bytes 4096\n${disks.blank}` }, record),
      /has 4096 bytes.*needs 268435456/,
    ));

  test("a node is offline at the first set-up, when it may have the only replica", () =>
    assert.throws(() => plan({ n1: disks.blank }), /n2 is offline/));
});

test("the pair is the two nodes of the cluster, or two that are named", () => {
  assert.deepEqual(choosePair(spec, ["n2", "n1"]), ["n1", "n2"]);
  assert.deepEqual(choosePair({ ...spec, nodes: ["n3", "n1"] }, ["n1", "n2", "n3"]), ["n1", "n3"]);
  assert.throws(() => choosePair(spec, ["n1", "n2", "n3"]), /has n1, n2, n3\. Set "nodes"/);
  assert.throws(() => choosePair({ ...spec, nodes: ["n1", "n4"] }, ["n1", "n2"]), /Set "nodes"/);
  assert.throws(() => choosePair(spec, ["n1"]), /Add a node/);
});

test("an IPv6 address has DRBD's syntax", () =>
  assert.match(
    renderDrbdConfig(spec, { ...replica("n1"), address: "2001:db8::1" }, replica("n2")),
    /address ipv6 \[2001:db8::1\]:7788;/,
  ));
