import { newCluster } from "../../resources/fakeSsh";
import { captureStderr } from "../../resources/captureStderr";
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test, { before } from "node:test";
import { unwrapDeep, wrapSecret } from "../../../provider/src/cli/plugin/secrets";
import { patchProviderService } from "../../../provider/src/cli/plugin/service";
import { configure } from "./configure";
import { config, provider } from "./provider";

type Properties = Record<string, unknown>;

const urnOf = (type: string, id: string): string => `urn:pulumi:test::infra::pacemaker:index:${type}::${id}`;

/** What a program declares, in the order in which Pulumi makes it. */
const declared: readonly (readonly [string, string, Properties])[] = [
  ["FloatingIp", "web_ip", { ip: "192.0.2.31", cidrNetmask: 24, group: "web" }],
  ["SystemdResource", "web_service", { unit: "nginx", group: "web" }],
  ["ResourceGroup", "web", { members: ["web_ip", "web_service"] }],
  ["FloatingIp", "alone", { ip: "192.0.2.41", nic: "eth0" }],
];

captureStderr();
before(() => patchProviderService(config));

test("imported inputs match the program", async () => {
  const { cluster, connection } = newCluster();
  for (const node of cluster.nodes) node.units.set("nginx", { UnitFileState: "enabled", ActiveState: "active" });
  configure(connection);
  const checked = new Map<string, Properties>();
  for (const [type, id, given] of declared) {
    const urn = urnOf(type, id);
    const { inputs, failures } = await provider.check!(urn, {}, given);
    assert.deepEqual(failures, []);
    checked.set(id, inputs as Properties);
  }
  await Promise.all(declared.map(([type, id]) => provider.create!(urnOf(type, id), checked.get(id))));
  for (const [type, id] of declared) {
    const found = await provider.read!(id, urnOf(type, id), {});
    assert.equal(found.id, id);
    // Pulumi writes a program of the inputs: the configured connection, with its keys, does not belong there.
    const { connection, ...inputs } = checked.get(id)!;
    assert.ok(connection);
    assert.deepEqual(found.inputs, inputs);
    const again = await provider.check!(urnOf(type, id), found.inputs, inputs);
    assert.deepEqual(again, { inputs: checked.get(id), failures: [] });
    const { changes } = await provider.diff!(id, urnOf(type, id), found.props, checked.get(id));
    assert.equal(changes, false, id);
  }
});

test("an imported primitive keeps the operations from pcs if its program declares none", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create spool ocf:heartbeat:Filesystem device=/dev/sda op stop interval=0s timeout=60s");
  configure(connection);
  const urn = urnOf("Primitive", "spool");
  const { inputs, props } = await provider.read!("spool", urn, {});
  const program = { resourceId: "spool", agent: "ocf:heartbeat:Filesystem", options: { device: "/dev/sda" } };
  assert.deepEqual(unwrapDeep(inputs), program);
  const { changes } = await provider.diff!("spool", urn, props, { ...program, connection });
  assert.equal(changes, false);
});

/** The cluster of tests/cli/adopt/fixtures/whole, with more constraints. */
function wholeCluster(constraints = "") {
  const { cluster, connection } = newCluster();
  const file = join(__dirname, "../adopt/fixtures/whole/cib.xml");
  const cib = readFileSync(file, "utf8").replace("</constraints>", () => `${constraints}</constraints>`);
  for (const node of cluster.nodes)
    node.answer = ([path]) => (path === "/usr/sbin/cibadmin" ? { code: 0, stdout: cib, stderr: "" } : undefined);
  configure(connection);
}

/** By type: what is imported by which id, and what a program says of it. */
const objects: Readonly<Record<string, readonly [string, Properties]>> = {
  StonithDevice: [
    "power",
    {
      agent: "fence_lab",
      options: { password: "canary-of-a-device", switch: "one" },
      hosts: ["node-01", "node-02", "node-03"],
    },
  ],
  StonithLevel: ["node-02-1", { node: "node-02", level: 1, devices: ["power"] }],
  ClusterProperties: [
    "properties",
    {
      properties: {
        "stonith-enabled": false,
        "no-quorum-policy": "freeze",
        "cluster-recheck-interval": "5min",
        "enable-acl": true,
      },
    },
  ],
  ResourceDefaults: ["office", { values: { "migration-threshold": 3 }, rule: "date-spec hours=8-17 weekdays=1-5" }],
  OperationDefaults: ["patience", { values: { timeout: "45s" } }],
  NodeAttributes: ["node-02", { node: "node-02", attributes: { rack: "b" }, utilization: { memory: 4096 } }],
  ResourceGroup: ["mail", { members: ["mail_ip", "mail_a", "mail_b", "mail_c"] }],
  Clone: ["stateful-clone", { resource: "stateful", promotable: true, meta: { "promoted-max": 1 } }],
  Tag: ["night", { resources: ["mail", "web", "everywhere-clone", "slow"] }],
  LocationConstraint: ["location-web-node-03--20", { resource: "web", node: "node-03", score: "-20" }],
  ColocationConstraint: ["apart", { resource: "web", withResource: "mail", score: "-100" }],
  OrderConstraint: [
    "sets",
    { kind: "Optional", sets: [{ resources: ["free", "heavy"], sequential: false }, { resources: ["slow"] }] },
  ],
  TicketConstraint: ["ticket", { ticket: "berlin", resource: "free", lossPolicy: "freeze" }],
  Alert: [
    "pager",
    { path: "/bin/true", options: { level: 2 }, meta: { timeout: "20s" }, recipients: [{ value: "on-call" }] },
  ],
  AclRole: [
    "readers",
    {
      permissions: [
        { access: "read", xpath: "/cib" },
        { access: "write", reference: "mail" },
      ],
      users: ["reader"],
    },
  ],
};

for (const [type, [id, program]] of Object.entries(objects))
  test(`imports a ${type} by its id, and its program shows no diff`, async () => {
    wholeCluster();
    const urn = urnOf(type, id);
    const { inputs, props } = await provider.read!(id, urn, {});
    assert.deepEqual(unwrapDeep(inputs), { resourceId: id, ...program });
    const again = await provider.check!(urn, inputs, inputs);
    assert.deepEqual(again.failures, []);
    const { changes } = await provider.diff!(id, urn, props, again.inputs);
    assert.equal(changes, false);
  });

test("imported settings stay in the cluster when they are no longer declared", async () => {
  wholeCluster();
  const beforeOf = async (type: string, id: string) =>
    (await provider.read!(id, urnOf(type, id), {})).props.before as unknown;
  const properties = await beforeOf("ClusterProperties", "properties");
  assert.equal((properties as Properties)["stonith-enabled"], "false");
  assert.deepEqual(await beforeOf("OperationDefaults", "patience"), { timeout: "45s" });
  assert.deepEqual(await beforeOf("NodeAttributes", "node-02"), {
    attributes: { rack: "b" },
    utilization: { memory: "4096" },
  });
});

test("imports values that may be secrets as secrets", async () => {
  wholeCluster();
  const found = await provider.read!("power", urnOf("StonithDevice", "x"), {});
  for (const { options } of [found.inputs, found.props] as Properties[])
    assert.deepEqual(options, { password: wrapSecret("canary-of-a-device"), switch: "one" });

  const { cluster, connection } = newCluster();
  cluster.edit("resource create db ocf:heartbeat:mysql test_passwd=canary");
  configure(connection);
  const { inputs } = await provider.read!("db", urnOf("Primitive", "db"), {});
  assert.deepEqual((inputs as Properties).options, { test_passwd: wrapSecret("canary") });
});

test("treats the previous value of a secret as a secret", async () => {
  wholeCluster();
  const urn = urnOf("NodeAttributes", "node-02");
  const { inputs, failures } = await provider.check!(
    urn,
    {},
    {
      node: "node-02",
      adopt: "update",
      attributes: { rack: wrapSecret("canary") },
    },
  );
  assert.deepEqual(failures, []);
  const { outs } = await provider.create!(urn, inputs);
  const { before } = outs as Properties;
  assert.deepEqual((before as Properties).attributes, { rack: wrapSecret("b") });
});

test("explains why an id cannot be imported, and lists the alternatives", async () => {
  wholeCluster(`<rsc_location id="cli-ban-web-on-node-01" rsc="web" node="node-01" score="-INFINITY"/>`);
  const expectedMessages = {
    "Tag none": "the cluster's configuration has no Tag none. Existing ids of that type: night.",
    "StonithLevel fl-node-01-1":
      "the cluster's configuration has no StonithLevel fl-node-01-1. Existing ids of that type: node-01-1, node-02-1.",
    "FloatingIp web":
      "web is a resource of the type ResourceGroup, not FloatingIp. To import it, run: pulumi import pacemaker:index:ResourceGroup NAME web",
    "Primitive power":
      "power is a resource of the type StonithDevice, not Primitive. To import it, run: pulumi import pacemaker:index:StonithDevice NAME power",
    "LocationConstraint cli-ban-web-on-node-01":
      `LocationConstraint cli-ban-web-on-node-01 cannot be declared by a program. cli-ban-web-on-node-01 is an ` +
      `operator's move or ban (run "pcs resource clear web" to remove it).`,
    "SynchronizedFiles proxy":
      "proxy: resources of the type SynchronizedFiles cannot be imported. Their files are on the nodes, and the cluster's configuration " +
      `does not list them. Declare the files in the program with the content that they have on the nodes, and "pulumi up" adopts them.`,
  };
  for (const [what, message] of Object.entries(expectedMessages)) {
    const [type = "", id = ""] = what.split(" ");
    await assert.rejects(provider.read!(id, urnOf(type, id), {}), { message: `[validation] ${message}` });
  }
  configure(newCluster().connection);
  await assert.rejects(provider.read!("none", urnOf("Clone", "none"), {}), {
    message: "[validation] the cluster's configuration has no Clone none. Existing ids of that type: none.",
  });
});

test("a lookup uses the connection that the program passes", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create there ocf:heartbeat:IPaddr2 ip=192.0.2.51");
  configure({ ...connection, user: "configured" });
  const urn = urnOf("FloatingIp", "there");
  const { props } = await provider.read!("there", urn, { connection });
  assert.deepEqual((unwrapDeep(props) as Properties).connection, connection);
});

test("imports a clone with valid inputs only", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create db ocf:pacemaker:Stateful");
  cluster.edit("resource clone db db-clone");
  cluster.edit("resource meta db-clone promotable=true interleave=true");
  configure(connection);
  const urn = urnOf("Clone", "db-clone");
  const { inputs, props } = await provider.read!("db-clone", urn, {});
  assert.equal((unwrapDeep(inputs) as Properties).promotable, true);
  const again = await provider.check!(urn, inputs, inputs);
  assert.deepEqual(again.failures, []);
  const next = await provider.diff!("db-clone", urn, props, again.inputs);
  assert.equal(next.changes, false);
});

test("imports a unit under the name that a program would use", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create web systemd:nginx.service");
  configure(connection);
  const urn = urnOf("Primitive", "web");
  const { inputs, props } = await provider.read!("web", urn, {});
  const found = unwrapDeep(inputs) as Properties;
  assert.equal(found.agent, "systemd:nginx");
  const next = { ...found, connection };
  const { changes } = await provider.diff!("web", urn, props, next);
  assert.equal(changes, false);
});
