import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { unknownValue } from "../../../provider/src/engine/lifecycle/schema";
import type { MachineFacts } from "../../../provider/src/pacemaker/model/machine";
import {
  checkClocks,
  checkNodes,
  checkVersions,
  chooseLocalAddress,
} from "../../../provider/src/machines/formation/plan/checks";
import { identifyCluster } from "../../../provider/src/machines/formation/plan/identify";
import { handlersOf, startRun } from "../../support/deployment";
import { PacemakerError } from "../../../provider/src/common/errors";
import { confOf, factsOf, nodeOf } from "./support";

describe("the checks of the machines", () => {
  test("names, addresses and links must fit together", () => {
    const second = (changes: object) => () => checkNodes([nodeOf(1), { ...nodeOf(2), ...changes }]);
    assert.doesNotThrow(second({}));
    assert.throws(second({ name: "N1" }), /would both be the node N1/);
    assert.throws(second({ name: "localhost.localdomain" }), /cannot be the name of a node/);
    assert.throws(second({ name: "a\n}" }), /cannot be the name of a node/);
    assert.throws(second({ addresses: ["10.0.0.1"] }), /the same corosync address/);
    assert.throws(second({ addresses: ["10.0.0.2", "10.0.1.2"] }), /one for each link/);
    assert.throws(second({ addresses: ["fd00::2"] }), /both IPv4 and IPv6/);
  });

  test("an address is taken as the machine spells it, and loopback addresses are skipped", () => {
    const facts = factsOf(1, { addresses: ["127.0.1.1", "10.0.0.1", "fd00::1"] });
    assert.equal(chooseLocalAddress("h", "x", ["FD00:0::1"], facts), "fd00::1");
    assert.equal(chooseLocalAddress("h", "x", ["127.0.1.1", "10.0.0.1"], facts), "10.0.0.1");
    assert.throws(() => chooseLocalAddress("h", "x", ["127.0.1.1"], facts), /is the loopback address 127.0.1.1/);
    assert.throws(() => chooseLocalAddress("h", "x", [], facts), /on none of its interfaces/);
  });

  test("a slow answer is not taken for a wrong clock", () => {
    const clocks = (clockOffset: [number, number]) => () =>
      checkClocks(
        new Map([
          ["a", factsOf(1)],
          ["b", factsOf(2, { clockOffset })],
        ]),
      );
    assert.doesNotThrow(clocks([-1, 40]));
    assert.throws(clocks([-31, -30]), /the clock of a is at least 30 s ahead of the clock of b/);
  });

  test("a new cluster has one major version, and a later node must not be older", () => {
    const of = (...versions: string[]) => new Map(versions.map((pacemaker) => [`on-${pacemaker}`, { pacemaker }]));
    assert.doesNotThrow(() => checkVersions(of("2.1.5", "2.1.10"), of()));
    assert.doesNotThrow(() => checkVersions(of("3.0.0"), of("2.1.5")));
    assert.throws(() => checkVersions(of("3.0.0", "2.1.5"), of()), /2.1.5, which cannot join Pacemaker 3.0.0/);
    assert.throws(() => checkVersions(of("2.1.5"), of("2.1.10")), /cannot join/);
    assert.throws(() => checkVersions(of("2.0.5"), of()), /needs 2.1 or later/);
  });
});

describe("which cluster the machines belong to", () => {
  const member = { conf: confOf(1, 2).text, keyDigest: "key" };
  const identify = (...machines: Partial<MachineFacts>[]) =>
    identifyCluster(
      "mail",
      new Map(machines.map((facts, index) => [`h${index + 1}`, factsOf(index + 1, facts)])),
      undefined,
      "urn",
    );

  test("a cluster of the same name with another key is another cluster", () => {
    const { members, foreign } = identify(member, member, { conf: confOf(3).text, keyDigest: "other" });
    assert.deepEqual([...members.values()], ["n1", "n2"]);
    assert.deepEqual([...foreign.keys()], ["h3"]);
  });

  test("a cluster with the same name and key, but no node in common, is another cluster", () => {
    const { foreign } = identify(member, member, { ...member, conf: confOf(3, 4).text });
    assert.deepEqual([...foreign.keys()], ["h3"]);
  });

  test("a node that runs Pacemaker Remote belongs to another cluster", () => {
    assert.equal(identify({ activeUnits: new Set(["pacemaker_remote"]) }).foreign.size, 1);
  });

  test("a state does not make every cluster of that name its own", () => {
    const found = (host: string, more: object) =>
      identifyCluster(
        "mail",
        new Map([[host, factsOf(1, member)]]),
        { nodes: [{ ...nodeOf(1), versions: {} }], trustedKeys: {}, isCreated: true, ...more },
        "urn",
      );
    assert.equal(found("10.0.0.1", { membershipId: "1" }).members.size, 1);
    assert.equal(found("10.0.0.1", { membershipId: "1" }).isOwned, false);
    assert.equal(found("elsewhere", { membershipId: "1" }).foreign.size, 1);
    // The create had failed before someone formed this cluster by hand.
    assert.equal(found("10.0.0.1", {}).foreign.size, 1);
  });

  test("a machine that was removed while it was down is a leftover", () => {
    const { leftovers, foreign } = identify(member, member, { ...member, conf: confOf(1, 2, 3).text });
    assert.deepEqual([[...leftovers], foreign.size], [["h3"], 0]);
  });

  test("only our own interrupted formation starts again, and only while it has no resources", () => {
    const half = { ...member, owner: "urn", pending: "form" } as const;
    assert.equal(identify(half, {}).conf, undefined);
    assert.ok(identify({ ...half, owner: "another stack" }, {}).conf);
    assert.ok(identify(half, { ...member, owner: "urn", resources: ["db"] }).conf);
  });
});

describe("the inputs of a Cluster", () => {
  const connection = { hosts: ["10.0.0.1", "10.0.0.2"], insecureIgnoreHostKey: true };
  const check = async (inputs: object) => {
    startRun(
      () => Promise.reject(new PacemakerError("connect", "no machine in this test")),
      () => Promise.resolve(),
    );
    const result = await handlersOf("cluster").check({}, { connection, resourceId: "mail", ...inputs });
    return { ...result, reasons: result.failures.map(({ reason }) => reason).join("\n") };
  };

  test("the defaults are filled in, and the id follows the name of the cluster", async () => {
    const { inputs, reasons } = await check({ clusterName: "mx" });
    assert.equal(reasons, "");
    assert.deepEqual(inputs, {
      connection: { ...connection, membershipId: "pending" },
      resourceId: "mx",
      clusterName: "mx",
      startOnBoot: true,
      trustOnFirstUse: false,
    });
  });

  test("unknown values pass in a preview", async () => {
    for (const inputs of [
      { connection: unknownValue, nodes: [{ host: "10.0.0.1" }] },
      { connection: { hosts: [unknownValue] }, nodes: [{ host: unknownValue, machineId: unknownValue }] },
      { totem: { token: unknownValue }, quorumDevice: { connection: unknownValue }, packages: unknownValue },
    ])
      assert.equal((await check(inputs)).reasons, "");
  });

  for (const [inputs, reason] of [
    [{ clusterName: "a\n}" }, /clusterName is .* must be a name/],
    [{ totem: { tokn: 1 } }, /totem.tokn is not an option/],
    [{ totem: { constructor: 1 } }, /totem.constructor is not an option/],
    [{ totem: { token: "1\nkey: x" } }, /must be a whole number/],
    [{ transport: { crypto: { cipher: "rot13" } } }, /must be one of none, aes256/],
    [{ packages: ["--purge"] }, /must be the name of a package/],
    [{ packages: ["openssh-server-"] }, /must be the name of a package/],
    [{ nodes: [{ host: "10.0.0.3" }] }, /not in connection.hosts/],
    [{ nodes: [{ host: "10.0.0.1", addresses: ["127.0.1.1"] }] }, /is a loopback address/],
    [{ quorumDevice: { connection } }, /exactly one host, which is not a node/],
    [{ quorumDevice: {} }, /quorumDevice.connection/],
    [
      { quorumDevice: { connection: { hosts: ["10.0.0.9"] }, algorithm: "lms", preferActiveReplica: true } },
      /preferActiveReplica cannot be combined/,
    ],
    [{ quorumDevice: { connection: { hosts: ["10.0.0.9"] } }, quorum: { auto_tie_breaker: 1 } }, /cannot be combined/],
  ] as const)
    test(`${JSON.stringify(inputs)} is refused`, async () => {
      assert.match((await check(inputs)).reasons, reason);
    });
});
