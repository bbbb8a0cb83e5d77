import { endProgram, isSecret, startProgram, valueOf } from "./mocks";
import test, { afterEach, describe } from "node:test";
import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { FloatingIp, SmtpStack, type SmtpStackArgs } from "../../../provider/src";
import { resourceInfoOf } from "../../../provider/src/engine/manifest/codec";

// The cluster in memory has no files, and so no agents. defaults.test.ts tests the stack with them.
const address = { ip: "192.0.2.25", cidrNetmask: 24, healthCheck: false, autoDrain: false };
const secrets = ["privateKey", "privateKeyPassword", "password"] as const;

afterEach(endProgram);

/** The stack, when all of it is registered and made. */
async function make(args: Partial<SmtpStackArgs>, options?: pulumi.ComponentResourceOptions): Promise<SmtpStack> {
  const stack = new SmtpStack("smtp", { ...address, ...args }, options);
  await Promise.all([stack.floatingIp, stack.service, stack.group].map((one) => valueOf(one.resourceId)));
  return stack;
}

test("a stack from a program in another language has the same resources", async () => {
  const { connection } = startProgram();
  const aliases = new Map<string, unknown>();
  await make(
    { connection },
    {
      transformations: [
        ({ name, opts }) => {
          aliases.set(name, opts.aliases);
          return undefined;
        },
      ],
    },
  );
  for (const [name, type] of [
    ["smtp_ip", "FloatingIp"],
    ["smtp_service", "SystemdResource"],
    ["smtp-stack", "ResourceGroup"],
  ] as const)
    assert.deepEqual(aliases.get(name), [{ type: `pacemaker:index:${type}` }]);
});

test("declares an address, a service and their group", async () => {
  const { connection, registered, named, cluster } = startProgram();
  const stack = await make({ connection });
  assert.deepEqual(registered.map(({ type, name }) => [type, name]).sort(), [
    ["pacemaker:index:SmtpStack", "smtp"],
    ["pulumi-nodejs:dynamic/pacemaker:FloatingIp", "smtp_ip"],
    ["pulumi-nodejs:dynamic/pacemaker:ResourceGroup", "smtp-stack"],
    ["pulumi-nodejs:dynamic/pacemaker:SystemdResource", "smtp_service"],
  ]);
  const [ip, service, group] = ["smtp_ip", "smtp_service", "smtp-stack"].map((name) => {
    const { __provider: text, ...inputs } = named(name).inputs;
    // What check takes away.
    delete inputs.__manifest;
    delete inputs.__resource;
    delete inputs.__kept;
    delete inputs.__component;
    assert.equal(typeof text, "string");
    return inputs;
  });
  assert.deepEqual(ip, {
    connection,
    resourceId: "smtp_ip",
    ip: "192.0.2.25",
    cidrNetmask: 24,
    group: "smtp-stack",
    sticky: true,
  });
  assert.deepEqual(service, {
    connection,
    resourceId: "smtp_service",
    unit: "postfix",
    followWrapper: true,
    group: "smtp-stack",
  });
  assert.deepEqual(group, {
    connection,
    resourceId: "smtp-stack",
    members: ["smtp_ip", "smtp_service"],
    listeningPorts: [25],
  });
  assert.deepEqual(
    cluster.group("smtp-stack")?.members.map((member) => member.id),
    ["smtp_ip", "smtp_service"],
  );
  assert.equal(await valueOf(stack.activeNode), "node-01");
});

test("the three resources are children of the stack", async () => {
  const { connection } = startProgram();
  const stack = await make({ connection });
  const parent = "urn:pulumi:stack::project::pacemaker:index:SmtpStack";
  assert.equal(await valueOf(stack.urn), `${parent}::smtp`);
  for (const child of [stack.floatingIp, stack.service, stack.group])
    assert.ok((await valueOf(child.urn)).startsWith(`${parent}$pulumi-nodejs:dynamic/`), await valueOf(child.urn));
});

test("passes each argument to the right resource", async () => {
  const { connection, named } = startProgram({ preview: true });
  new SmtpStack("mail", {
    ...address,
    connection,
    ip: pulumi.output("2001:db8::25"),
    cidrNetmask: Promise.resolve(64),
    nic: "eth1",
    unit: "exim4",
    monitorInterval: "10s",
    survives: 1,
  });
  await endProgram();
  assert.equal(named("mail-stack").inputs.survives, 1);
  // In preview each is told how many there are.
  assert.match(String(resourceInfoOf(named("mail_ip").inputs).resourceCount), /^\d+$/);
  assert.equal(named("mail_ip").inputs.nic, "eth1");
  assert.equal(named("mail_ip").inputs.ip, "2001:db8::25");
  assert.equal(named("mail_ip").inputs.cidrNetmask, 64);
  assert.equal(named("mail_ip").inputs.monitorInterval, "10s");
  assert.equal(named("mail_service").inputs.monitorInterval, "10s");
  assert.equal(named("mail_service").inputs.unit, "exim4");
  assert.equal(named("mail_service").inputs.followWrapper, false);
  assert.equal("monitorInterval" in named("mail-stack").inputs, false);
});

for (const [ip, cidrNetmask, whole, endpoint] of [
  ["192.0.2.25", 24, "192.0.2.25/24", "192.0.2.25:25"],
  ["2001:db8::25", 64, "2001:db8::25/64", "[2001:db8::25]:25"],
] as const)
  test(`address and endpoint of ${ip}`, async () => {
    const { connection } = startProgram({ preview: true });
    const stack = new SmtpStack("smtp", { ...address, connection, ip, cidrNetmask });
    assert.equal(await valueOf(stack.address), whole);
    assert.equal(await valueOf(stack.endpoint), endpoint);
  });

test("the component's own arguments are not in the state", async () => {
  const { connection, named } = startProgram({ preview: true });
  await make({ connection: { ...connection, password: "SECRET" } });
  assert.deepEqual(named("smtp").inputs, {});
});

const children = ["smtp_ip", "smtp_service", "smtp-stack"];

describe("the connection is secret in each of the three", () => {
  for (const field of secrets)
    test(`with ${field}`, async () => {
      const { connection, named } = startProgram({ preview: true });
      await make({ connection: { ...connection, [field]: "SECRET" } });
      for (const name of children) {
        assert.ok(named(name).secret.includes("connection"), name);
        assert.deepEqual(named(name).inputs.connection, { ...connection, [field]: "SECRET" });
      }
    });

  for (const field of secrets)
    test(`with the proxy's ${field}`, async () => {
      const { connection, named } = startProgram({ preview: true });
      const proxy = { hosts: ["jump"], [field]: "SECRET" };
      await make({ connection: { ...connection, proxy } });
      for (const name of children) assert.ok(named(name).secret.includes("connection"), name);
    });

  test("given as an Output, or as a Promise", async () => {
    for (const wrap of [
      <Value>(value: Value) => pulumi.output(value),
      <Value>(value: Value) => Promise.resolve(value),
    ]) {
      await endProgram();
      const { connection, named } = startProgram({ preview: true });
      await make({ connection: wrap({ ...connection, password: "SECRET" }) as never });
      for (const name of children) {
        assert.ok(named(name).secret.includes("connection"), name);
        assert.deepEqual(named(name).inputs.connection, { ...connection, password: "SECRET" });
      }
    }
  });

  test("from the stack's configuration", async () => {
    const { cluster } = startProgram({ preview: true });
    const connection = { ...cluster.connection, user: "from-config", password: "SECRET" };
    const { named } = startProgram({ preview: true, config: { "pacemaker:connection": connection } });
    await make({});
    for (const name of children) {
      assert.ok(named(name).secret.includes("connection"), name);
      assert.deepEqual(named(name).inputs.connection, connection);
    }
  });
});

test("a connection without secrets is not hidden", async () => {
  const { connection, named } = startProgram({ preview: true });
  const stack = await make({ connection });
  for (const name of children) assert.deepEqual(named(name).secret, []);
  assert.equal(await isSecret(stack.address), false);
});

test("a given connection wins over the configuration's", async () => {
  const { connection, named } = startProgram({
    preview: true,
    config: { "pacemaker:connection": { hosts: ["elsewhere"] } },
  });
  await make({ connection });
  assert.deepEqual(named("smtp_ip").inputs.connection, connection);
});

test("refuses a stack without a connection", () => {
  startProgram();
  const text = (name: string) => ({
    message:
      `${name}: no connection is configured. Set the input "connection", or configure it for the whole stack: ` +
      `pulumi config set --path 'pacemaker:connection.hosts[0]' ADDRESS, and so on for each node.`,
  });
  assert.throws(() => new SmtpStack("smtp", address), text("smtp"));
  assert.throws(() => new FloatingIp("web", { ip: "192.0.2.80" }), text("web"));
});

test("accepts a custom id", async () => {
  const { connection, named } = startProgram();
  const ip = new FloatingIp("web", { connection, ip: "192.0.2.80", resourceId: "vip" });
  assert.equal(await valueOf(ip.resourceId), "vip");
  assert.equal(await valueOf(ip.activeNode), "node-01");
  assert.equal(named("web").inputs.resourceId, "vip");
});

test("in preview nothing is changed in the cluster, and activeNode is not known yet", async () => {
  const { connection, cluster, registered } = startProgram({ preview: true });
  const stack = new SmtpStack("smtp", { ...address, connection });
  assert.equal(await valueOf(stack.floatingIp.ip), "192.0.2.25");
  await endProgram();
  assert.equal(registered.length, 4);
  assert.deepEqual(cluster.commits, []);
  assert.deepEqual(
    cluster.log.filter((line) => /patch|systemctl (stop|disable)/.test(line)),
    [],
  );
});

test("additional members start before or after Postfix", async () => {
  const { connection, named, cluster } = startProgram();
  const further = (name: string, last: number) =>
    new FloatingIp(name, { connection, ip: `192.0.2.${last}`, group: "smtp-stack" });
  const [a, b, c] = [further("a", 31), further("b", 32), further("c", 33)];
  await make({ connection, members: [a!.resourceId, { id: b!.resourceId, place: "before" }, { id: c!.resourceId }] });
  const order = ["smtp_ip", "b", "smtp_service", "a", "c"];
  assert.deepEqual(named("smtp-stack").inputs.members, order);
  assert.deepEqual(
    cluster.group("smtp-stack")?.members.map((member) => member.id),
    order,
  );
});

test("idPrefix keeps the ids of a renamed stack", async () => {
  const { connection, registered, cluster } = startProgram();
  const stack = new SmtpStack("mail", { ...address, connection, idPrefix: "smtp" });
  await valueOf(stack.group.resourceId);
  assert.deepEqual(registered.map(({ name, inputs }) => [name, inputs.resourceId]).sort(), [
    ["mail", undefined],
    ["mail-stack", "smtp-stack"],
    ["mail_ip", "smtp_ip"],
    ["mail_service", "smtp_service"],
  ]);
  assert.deepEqual(
    cluster.group("smtp-stack")?.members.map((member) => member.id),
    ["smtp_ip", "smtp_service"],
  );
});

test("individual ids can be overridden, and the address can have its own monitor interval", async () => {
  const { connection, named } = startProgram({ preview: true });
  await make({
    connection,
    ids: { ip: "vip", group: pulumi.output("mail") },
    monitorInterval: "60s",
    ipMonitorInterval: "10s",
    postfix: {},
  });
  const inputsOf = (name: string, ...inputs: string[]) => inputs.map((input) => named(name).inputs[input]);
  const ofMember = ["resourceId", "group", "monitorInterval"];
  assert.deepEqual(inputsOf("smtp_ip", ...ofMember), ["vip", "mail", "10s"]);
  assert.deepEqual(inputsOf("smtp_service", ...ofMember), ["smtp_service", "mail", "60s"]);
  assert.deepEqual(inputsOf("smtp-stack", "resourceId", "members"), ["mail", ["vip", "smtp_service"]]);
  assert.deepEqual(inputsOf("smtp_postfix", "service", "address"), ["smtp_service", "vip"]);
});

test("hot standby puts Postfix in a clone and configures the members for it", async () => {
  const { connection, named, cluster } = startProgram();
  await make({ connection, standby: "hot", timeouts: { stop: "20s" } });
  const { standby, meta, addresses, timeouts } = named("smtp_service").inputs;
  assert.equal(standby, "hot");
  assert.deepEqual(meta, { "migration-threshold": 1, "failure-timeout": "60s" });
  assert.deepEqual(addresses, ["192.0.2.25"]);
  assert.deepEqual(timeouts, { stop: "20s" });
  assert.equal(named("smtp-stack").inputs.standby, "hot");
  assert.deepEqual(cluster.primitive("smtp_service")?.clone, { interleave: "true" });
  assert.equal(cluster.group("smtp-stack"), undefined);
});

test("checks the stack's own ports, and passes verify to all its parts", async () => {
  const { connection, named } = startProgram({ preview: true });
  const verify = { banner: "mail.example.org", from: ["passive" as const] };
  const ports = { listeningPorts: [25, 587] };
  new SmtpStack("smtp", { ...address, connection, verify, ...ports });
  await endProgram();
  for (const part of ["smtp_ip", "smtp_service", "smtp-stack"])
    assert.deepEqual(named(part).inputs.verify, verify, part);
  assert.deepEqual(named("smtp-stack").inputs.listeningPorts, [25, 587]);
});
