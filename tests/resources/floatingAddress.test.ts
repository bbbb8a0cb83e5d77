import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import dns from "node:dns/promises";
import { describe, test } from "node:test";
import { pendingMembership } from "../../provider/src/common/connection";
import { PacemakerError } from "../../provider/src/common/errors";
import { unknownValue } from "../../provider/src/engine/lifecycle/schema";
import { findNodeWithAddressOf } from "../../provider/src/engine/lifecycle/servingNode";
import { sessionFor } from "../support/deployment";
import { floatingIp, primitive, systemdResource } from "../support/provider";
import { failed, type FakeNode } from "../pacemaker/transaction/fakeCluster";
import { captureStderr } from "./captureStderr";

const stderr = captureStderr();

const corosyncConf = `nodelist {
  node {
    name: node-01
    ring0_addr: 192.0.2.11
    ring1_addr: 2001:db8:1::11
  }
  node {
    name: node-04
    ring0_addr: ring-04
    ring1_addr: 2001:db8:1::14
  }
}
quorum {
  device {
    net {
      host: arbiter
    }
  }
}
`;

const names: Record<string, string> = { "ring-04": "192.0.2.14", arbiter: "192.0.2.40", inner: "192.0.2.51" };

const ok = (stdout: string) => ({ code: 0, stdout, stderr: "" });
const isSurvey = (argv: readonly string[]): boolean => argv[3] === "network";

/** Three nodes with a storage network on eth1 and no address on eth2. Somebody has added four addresses to node-02. */
function networkOf({ name, address }: FakeNode, conf: string): string {
  const last = address.split(".")[3]!;
  const byHand = (...texts: string[]): string[] => (name === "node-02" ? texts : []);
  const link = (ifname: string, texts: string[]) => ({
    ifname,
    addr_info: texts.map((text) => ({ local: text.split("/")[0], prefixlen: Number(text.split("/")[1]) })),
  });
  const links = [
    link("eth0", [
      `${address}/24`,
      `10.1.0.${last}/24`,
      ...byHand("203.0.113.80/32", "192.0.2.80/24", "2001:db8::80/64"),
      `2001:db8::${last}/64`,
    ]),
    link("eth1", [`198.51.100.${last}/24`]),
    link("eth2", byHand("10.2.0.80/24")),
  ];
  const gateways = name === "node-03" ? "gateway 192.0.2.254 eth0\ngateway fe80::1 eth0\n" : "";
  return `interfaces ${JSON.stringify(links)}\n${gateways}ssh ::ffff:192.0.2.1 50000 ${address} 22\n${conf}`;
}

function setUp(conf = `corosync\n${corosyncConf}`) {
  const { cluster, connection } = newCluster();
  for (const node of cluster.nodes)
    node.answer = (argv) => {
      if (isSurvey(argv)) return ok(networkOf(node, conf));
      if (argv.includes("--show-metadata"))
        return ok(`<resource-agent><parameters><parameter name="ip"/></parameters></resource-agent>`);
      if (argv[0] !== "/usr/bin/getent") return undefined;
      const address = names[argv.at(-1)!];
      return address === undefined ? failed(2, "") : ok(`${address} STREAM ${argv.at(-1)}\n${address} DGRAM\n`);
    };
  const inputs = (ip: string, others: object = {}) => ({
    connection,
    resourceId: "web_ip",
    monitorInterval: "30s",
    ip,
    ...others,
  });
  return { cluster, connection, inputs };
}

const reasons = ({ failures }: { failures: { reason: string }[] }): string[] => failures.map(({ reason }) => reason);

const refusal = (ip: string, role: string): string =>
  `[conflict] web_ip: ${ip} cannot be a floating address, because it is ${role}. The cluster would take it away from ` +
  `the machine that needs it. Choose an address that no machine uses. Nothing was changed.`;

describe("a floating address is refused as a create and as a change", () => {
  const cases: [ip: string, role: string, others?: object][] = [
    ["192.0.2.11", "a corosync address of node-01"],
    ["192.0.2.11", "a corosync address of node-01", { nic: "lo" }],
    ["::ffff:c000:20b", "a corosync address of node-01"],
    ["2001:DB8:1:0::0014", "a corosync address of node-04"],
    ["192.0.2.14", "a corosync address of node-04 (ring-04)"],
    ["192.0.2.40", "the quorum device (arbiter)"],
    ["192.0.2.12", "a host in connection.hosts"],
    ["198.51.100.12", "the primary address of node-02 on eth1"],
    ["10.1.0.13", "the primary address of node-03 on eth0"],
    ["2001:db8::12", "the primary address of node-02 on eth0"],
    ["192.0.2.254", "a gateway of node-03"],
    ["fe80::1", "a gateway of node-03", { nic: "eth0" }],
    ["192.0.2.1", "the address from which Pulumi connects to node-01"],
  ];
  for (const [ip, role, others] of cases)
    test(`${ip} ${JSON.stringify(others ?? {})}, which is ${role}`, async () => {
      const { cluster, inputs } = setUp();
      const [before, after] = [inputs("192.0.2.25"), inputs(ip, others)];
      const message = refusal(ip, role);
      assert.deepEqual(reasons(await floatingIp.check({}, after)), [message]);
      await assert.rejects(floatingIp.create(after), { message });
      cluster.edit("resource create web_ip ocf:heartbeat:IPaddr2 ip=192.0.2.25");
      assert.deepEqual(reasons(await floatingIp.check(before, after)), [message]);
      await assert.rejects(floatingIp.update("web_ip", before, after), { message });
      assert.deepEqual(cluster.commits, []);
    });
});

test("refuses a jump host, whose name this machine resolves only for the first hop", async (t) => {
  const lookup = t.mock.method(dns, "lookup", () => Promise.resolve([{ address: "192.0.2.50", family: 4 }]));
  const { connection, inputs } = setUp();
  const proxy = { hosts: ["inner"], proxy: { hosts: ["outer"] } };
  for (const [ip, name] of Object.entries({ "192.0.2.50": "outer", "192.0.2.51": "inner" }))
    assert.deepEqual(reasons(await floatingIp.check({}, inputs(ip, { connection: { ...connection, proxy } }))), [
      refusal(ip, `a jump host (${name})`),
    ]);
  assert.deepEqual(
    lookup.mock.calls.map((call) => call.arguments[0]),
    ["outer"],
  );
});

test("refuses the address of a Primitive whose agent adds one", async () => {
  const { connection } = setUp();
  const check = async (agent: string, ip: string) =>
    reasons(await primitive.check({}, { connection, resourceId: "web_ip", agent, options: { ip } }));
  const role = "a gateway of node-03";
  assert.deepEqual(await check("ocf:heartbeat:IPaddr2", "192.0.2.254"), [refusal("192.0.2.254", role)]);
  assert.deepEqual(await check("ocf:heartbeat:IPaddr", "192.0.2.0376/24"), [refusal("192.0.2.0376", role)]);
  assert.deepEqual(await check("ocf:heartbeat:SendArp", "192.0.2.254"), []);
});

test("refuses a known address while other inputs are unknown, or the Cluster is not ready", async () => {
  const { connection, inputs } = setUp();
  const check = async (ip: string, others: object) => reasons(await floatingIp.check({}, inputs(ip, others)));
  assert.deepEqual(await check("192.0.2.254", { cidrNetmask: unknownValue }), [
    refusal("192.0.2.254", "a gateway of node-03"),
  ]);
  const pending = { connection: { ...connection, membershipId: pendingMembership } };
  assert.deepEqual(await check("192.0.2.12", pending), [refusal("192.0.2.12", "a host in connection.hosts")]);
  assert.deepEqual(await check("192.0.2.25", pending), []);
  assert.deepEqual(await check(unknownValue, {}), []);
});

test("an address that another machine has is refused, unless an operator has disabled the resource", async () => {
  const outcome = async (prepare: string[], manifest = {}) => {
    const { cluster, inputs } = setUp();
    cluster.claimants["192.0.2.25"] = ["02:00:00:00:00:99"];
    cluster.edit(...prepare);
    const olds = prepare.length > 0 ? inputs("192.0.2.26") : {};
    return reasons(await floatingIp.check(olds, inputs("192.0.2.25", { __manifest: manifest }))).join();
  };
  const existing = "resource create web_ip ocf:heartbeat:IPaddr2 ip=192.0.2.26";
  const refused = /a machine outside the cluster has 192\.0\.2\.25: 02:00:00:00:00:99 answers.*Nothing was changed/;
  assert.match(await outcome([]), refused);
  assert.match(await outcome([existing]), refused);
  assert.equal(await outcome([existing, "resource meta web_ip target-role=Stopped"]), "");
  assert.equal(await outcome([], { ignoredFindings: '["address-elsewhere"]' }), "");
});

describe("a floating address is accepted", () => {
  test("if somebody has added it by hand, or if it is on another link or in another namespace", async () => {
    const { inputs } = setUp();
    for (const given of [
      ...["192.0.2.80", "203.0.113.80", "2001:db8::80", "10.2.0.80"].map((ip) => inputs(ip)),
      inputs("fe80::1", { nic: "eth1" }),
      inputs("192.0.2.254", { options: { network_namespace: "tenant" } }),
    ])
      assert.deepEqual(reasons(await floatingIp.check({}, given)), [], given.ip);
    assert.match(
      stderr.text,
      /^(expected: web_ip: node-02 has \S+80 already\. The cluster takes it over there.*\n){4}$/,
    );
  });

  test("and its node is known to a part of its component that Pulumi checks first", async () => {
    const { cluster, connection, inputs } = setUp();
    for (const node of cluster.nodes) node.units.set("web", {});
    const parts = [{ urn: "address", type: "floatingIp", inputs: inputs("192.0.2.80"), secretPaths: [] }];
    const __component = { urn: "component", parts: JSON.stringify(parts), isComplete: true, hasFailed: false };
    const first = { connection, resourceId: "web", monitorInterval: "30s", unit: "web", __component };
    assert.deepEqual(reasons(await systemdResource.check({}, first)), []);
    assert.equal(await findNodeWithAddressOf(sessionFor(connection), ["web_ip"]), "node-02");
  });

  test("without a query if the cluster has it already, also while its resource is replaced", async () => {
    const { cluster, inputs } = setUp();
    // The connection lists this address.
    const held = inputs("192.0.2.13");
    cluster.edit("resource create web_ip ocf:heartbeat:IPaddr2 ip=192.0.2.13");
    assert.deepEqual(reasons(await floatingIp.check(held, { ...held, cidrNetmask: 24 })), []);
    const renamed = { ...held, resourceId: "new_ip" };
    assert.deepEqual(reasons(await floatingIp.check(held, renamed)), []);
    await floatingIp.delete("web_ip", held);
    await floatingIp.create(renamed);
    assert.equal(cluster.primitive("new_ip")?.options.ip, "192.0.2.13");
    assert.deepEqual(
      cluster.log.filter((line) => line.includes("SSH_CONNECTION")),
      [],
    );
  });
});

describe("a failed query does not count as a free address", () => {
  test("a command that fails is an error", async () => {
    const { cluster, inputs } = setUp();
    cluster.node("node-02").answer = (argv) => (isSurvey(argv) ? failed(1, "Dump terminated") : undefined);
    await assert.rejects(floatingIp.create(inputs("192.0.2.25")), /routes of node-02 cannot be read .*\n.*Dump term/);
    assert.deepEqual(cluster.commits, []);
  });

  test("a lost node, an unreadable corosync.conf and an unresolved name are reported", async (t) => {
    t.mock.method(dns, "lookup", () => Promise.reject(new Error("EAI_AGAIN")));
    const { cluster, connection, inputs } = setUp("");
    cluster.node("node-03").openFails = new PacemakerError("connect", "no route");
    const proxied = { connection: { ...connection, proxy: { hosts: ["outer"] } } };
    assert.deepEqual(reasons(await floatingIp.check({}, inputs("192.0.2.25", proxied))), []);
    assert.equal(
      stderr.text.split("\n")[0],
      "warning: web_ip: could not compare 192.0.2.25 with the addresses and gateways of node-03, which is not reached " +
        "through connection.hosts; the addresses of corosync, because the login user cannot read " +
        "/etc/corosync/corosync.conf; outer, which does not resolve. Make sure that no machine has this address.",
    );
  });

  test("a corosync.conf that only root may read is read as root", async () => {
    const { cluster, inputs } = setUp("");
    const node = cluster.node("node-01");
    const { answer } = node;
    node.answer = (argv, options) =>
      argv[0] === "/bin/cat" && options.rights === "root" ? ok(corosyncConf) : answer?.(argv, options);
    assert.deepEqual(reasons(await floatingIp.check({}, inputs("192.0.2.40"))), [
      refusal("192.0.2.40", "the quorum device (arbiter)"),
    ]);
  });
});

describe("a change gets the checks of a create", () => {
  test("an address that answers causes a warning", async () => {
    const { cluster, inputs } = setUp();
    cluster.edit("resource create web_ip ocf:heartbeat:IPaddr2 ip=192.0.2.25");
    for (const node of cluster.nodes) {
      const { answer } = node;
      node.answer = (argv, options) => {
        if (argv[3] === "ping") return ok("192.0.2.99\n");
        return argv[0] === "/usr/bin/env" ? ok("[]") : answer?.(argv, options);
      };
    }
    const before = inputs("192.0.2.25");
    const checked = await floatingIp.check(before, inputs("192.0.2.99", { __resource: { resourceCount: 1 } }));
    assert.deepEqual(reasons(checked), []);
    await floatingIp.diff("web_ip", before, checked.inputs);
    assert.match(stderr.text, /^lint: web_ip: 192\.0\.2\.99 responds, .* \(address-elsewhere\)$/m);
  });

  const alreadyManaged = /^\[conflict\] web_ip: the cluster's resource other already manages the address 192\.0\.2\.26/;

  test("a Primitive cannot take the address of another resource, unless that gets a new one", async () => {
    const { cluster, connection } = setUp();
    const agent = "ocf:heartbeat:IPaddr2";
    cluster.edit(`resource create web_ip ${agent} ip=192.0.2.25`, `resource create other ${agent} ip=192.0.2.26`);
    const change = async (resourceId: string, ...ips: string[]) => {
      const [before, after] = ips.map((ip) => ({ connection, resourceId, agent, options: { ip } }));
      return reasons(await primitive.check(before!, after!));
    };
    assert.match((await change("web_ip", "192.0.2.25", "192.0.2.26")).join(), alreadyManaged);
    assert.deepEqual(await change("other", "192.0.2.26", "192.0.2.27"), []);
    assert.deepEqual(await change("web_ip", "192.0.2.25", "192.0.2.26"), []);
  });

  test("an address cannot move from the loopback interface to a network that has it", async () => {
    const { cluster, inputs } = setUp();
    const address = "ocf:heartbeat:IPaddr2 ip=192.0.2.26";
    cluster.edit(`resource create web_ip ${address} nic=lo`, `resource create other ${address}`);
    const checked = await floatingIp.check(inputs("192.0.2.26", { nic: "lo" }), inputs("192.0.2.26", { nic: "eth0" }));
    assert.match(reasons(checked).join(), alreadyManaged);
  });
});
