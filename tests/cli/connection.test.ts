/** Tests how a command finds the connection of a stack. A fake Pulumi CLI replays the real one's output. */
import assert from "node:assert/strict";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { test, type TestContext } from "node:test";
import { identityField } from "../../provider/src/pacemaker/nodes/identity";
import { findConnection, formatConnectionOptions } from "../../provider/src/cli/connection";
import { run } from "../../provider/src/cli/run";
import { createStatusReader } from "../../provider/src/cli/status/command";
import { StackQueries } from "../../provider/src/cli/stackQueries";
import { parseClusterResources } from "../../provider/src/cli/stackState";
import type { Connection } from "../../provider/src/common/connection";
import { FakeCluster } from "../pacemaker/transaction/fakeCluster";
import { unreachableSession, sessionFor } from "../support/deployment";
import { createCli } from "../support/cli";
import { shiftClock } from "../support/clock";

const connection = { hosts: ["192.0.2.11"], user: "pulumi" };

/** @param answers by the words that a call begins with; any other call fails */
function stubPulumi(t: TestContext, answers: Record<string, unknown>): void {
  const dir = mkdtempSync(join(tmpdir(), "pacemaker-cli-"));
  const cases = Object.entries(answers).map(
    ([words, answer]) => `"${words}"*) cat <<'END'\n${JSON.stringify(answer)}\nEND\n;;`,
  );
  const file = join(dir, "pulumi");
  writeFileSync(file, ["#!/bin/sh", 'case "$*" in', ...cases, "*) exit 1;;", "esac"].join("\n"));
  chmodSync(file, 0o755);
  const { PATH } = process.env;
  process.env.PATH = [dir, PATH].join(delimiter);
  t.after(() => {
    process.env.PATH = PATH;
    rmSync(dir, { recursive: true });
  });
}

test("reads a connection that is configured as a single string, such as a secret", async (t) => {
  stubPulumi(t, { "config get pacemaker:connection": { value: JSON.stringify(connection), secret: true } });
  assert.deepEqual(await findConnection(createCli(), {}), connection);
});

test("reads pacemaker:ignore when it is configured as a single string", async (t) => {
  stubPulumi(t, { "config get pacemaker:ignore": { value: `["sticky"]`, secret: false } });
  let errorOutput = "";
  const output = { out: () => undefined, err: (text: string) => (errorOutput += text) };
  assert.equal(await run(["lint"], output), 2);
  assert.match(errorOutput, /^pulumi-pacemaker: pacemaker:ignore sticky: there is no /);
});

test("reads and validates pacemaker:longestOutage", async (t) => {
  stubPulumi(t, { "config get pacemaker:longestOutage": { value: "soon", secret: false } });
  let errorOutput = "";
  const output = { out: () => undefined, err: (text: string) => (errorOutput += text) };
  assert.equal(await run(["lint"], output), 2);
  assert.match(errorOutput, /^pulumi-pacemaker: pacemaker:longestOutage soon: must /);
});

test("options take precedence over the connection from a stack or a file", async (t) => {
  const whole = {
    ...connection,
    port: 2222,
    privateKey: "the stack's",
    privateKeyPassword: "its passphrase",
    hostKeys: { "192.0.2.11": `SHA256:${"A".repeat(43)}` },
    sudo: true,
  };
  stubPulumi(t, { "config get pacemaker:connection": { value: JSON.stringify(whole) } });
  const dir = mkdtempSync(join(tmpdir(), "pacemaker-cli-"));
  t.after(() => rmSync(dir, { recursive: true }));
  const file = (name: string, text: string) => {
    writeFileSync(join(dir, name), text);
    return join(dir, name);
  };
  const identity = file("key", "mine");
  const knownHosts = file("known_hosts", "# mine");
  const saved = file("connection.json", JSON.stringify(whole));
  for (const from of [{}, { connection: saved }]) {
    assert.deepEqual(await findConnection(createCli(), { ...from, user: "me" }), { ...whole, user: "me" });
    // The passphrase is the other key's, and pinned keys would count before known_hosts.
    assert.deepEqual(await findConnection(createCli(), { ...from, port: "22", identity, "known-hosts": knownHosts }), {
      ...connection,
      port: 22,
      privateKey: "mine",
      knownHosts: "# mine",
      sudo: true,
    });
  }
  await assert.rejects(
    findConnection(createCli(), { host: ["a"], connection: saved }),
    /^Error: --host and --connection are two ways to name the nodes: give one of them$/,
  );
  await assert.rejects(
    findConnection(createCli(), { port: "ssh" }),
    /^Error: connection port: must be a whole number from 1 to 65535$/,
  );
});

const resource = (type: string, inputs: object) => ({ urn: `urn:pulumi:test::project::${type}::a`, type, inputs });

for (const type of ["pulumi-nodejs:dynamic/pacemaker:Tag", "pacemaker:index:Tag"])
  test(`finds the connection in the state of a ${type}, among other resources`, async (t) => {
    const deployment = {
      resources: [
        resource("pulumi:providers:pacemaker", { connection: "{}" }),
        resource("command:remote:Command", { connection: { host: "a" } }),
        resource("pacemaker:index:SmtpStack", {}),
        resource(type, { connection, resourceId: "a" }),
      ],
    };
    stubPulumi(t, { "stack export": { deployment } });
    assert.deepEqual(await findConnection(createCli(), {}), connection);
    assert.deepEqual(
      (await parseClusterResources(JSON.stringify({ deployment }), unreachableSession(connection))).map(
        ({ kind, name }) => [kind, name],
      ),
      [["tag", "a"]],
    );
  });

test("reports an invalid connection with this package's messages instead of zod's", async (t) => {
  stubPulumi(t, { "config get": { value: JSON.stringify({ host: ["a"] }) } });
  await assert.rejects(findConnection(createCli(), {}), ({ message }) => {
    assert.match(message, /connection hosts: is missing: it must be a list/);
    assert.doesNotMatch(message, /Invalid input|Unrecognized/);
    return true;
  });
});

test("takes the hosts from the state if the configuration has only a login", async (t) => {
  const login = { user: "deploy", hostKeys: { "192.0.2.21": `SHA256:${"A".repeat(43)}` } };
  const resources = [resource("pacemaker:index:Tag", { connection: { hosts: ["192.0.2.21"], user: "former" } })];
  stubPulumi(t, { "config get": { value: JSON.stringify(login) }, "stack export": { deployment: { resources } } });
  const { hosts, user } = await findConnection(createCli(), {});
  assert.deepEqual([hosts, user], [["192.0.2.21"], "deploy"]);
});

test("reports a missing folder once, and not as a missing program", async (t) => {
  stubPulumi(t, {});
  await assert.rejects(findConnection(createCli(), { cwd: "/no/such" }), ({ message }) => {
    assert.equal(message.split("there is no folder /no/such").length, 2);
    assert.doesNotMatch(message, /ENOENT/);
    return true;
  });
});

test("refuses to choose a connection if the stack has resources in two clusters", async (t) => {
  const other = { hosts: ["192.0.2.21", "192.0.2.22"] };
  const stack = (...connections: object[]) => ({
    deployment: { resources: connections.map((one) => resource("pacemaker:index:Tag", { connection: one })) },
  });
  const further = { hosts: ["192.0.2.12", ...connection.hosts] };
  stubPulumi(t, { "stack export": stack(connection, other, further) });
  await assert.rejects(findConnection(createCli(), {}), {
    message:
      "the stack has resources in 2 clusters: one with the hosts 192.0.2.11, and one with the hosts 192.0.2.21, 192.0.2.22. " +
      "Choose one: give its nodes with --host",
  });
  // A resource that was made before a node was added leads to the same one.
  stubPulumi(t, { "stack export": stack(connection, further) });
  assert.deepEqual(await findConnection(createCli(), {}), connection);
});

test("does not choose between a cluster and a copy of its disks, but knows one cluster at two addresses", async (t) => {
  const deployedAt = async (host: string, boot: string) => {
    const session = unreachableSession({ hosts: [host] });
    session.nodes.identity = Promise.resolve({ nodes: ["a"], machines: { a: "1" }, boots: { a: boot } });
    const outputs = await identityField(session);
    return { ...resource("pacemaker:index:Tag", { connection: session.connection }), outputs };
  };
  const find = async (boot: string) => {
    const resources = [await deployedAt("192.0.2.11", "x"), await deployedAt("192.0.2.21", boot)];
    stubPulumi(t, { "stack export": { deployment: { resources } } });
    return findConnection(createCli(), {});
  };
  await assert.rejects(find("y"), /resources in 2 clusters/);
  assert.deepEqual(await find("x"), { hosts: ["192.0.2.11"] });
});

test("treats the same private addresses behind another jump host as another cluster", async () => {
  const behind = (...hosts: string[]) => ({ ...connection, proxy: { hosts } });
  const state = (found: object) =>
    JSON.stringify({ deployment: { resources: [resource("pacemaker:index:Tag", { connection: found })] } });
  const count = async (found: object, asked: Connection) =>
    (await parseClusterResources(state(found), unreachableSession(asked))).length;
  assert.equal(await count(behind("a", "b"), behind("b")), 1);
  assert.equal(await count(behind("a"), behind("b")), 0);
  assert.equal(await count(connection, behind("b")), 1);
  const key = (one: Connection) => sessionFor(one).nodes.key;
  assert.notEqual(key(behind("a")), key(behind("b")));
  assert.equal(key(behind("a", "b")), key(behind("b", "a")));
});

test("reaches a node that has left the hosts of a Cluster, with its recorded key, until it is removed", async (t) => {
  const hosts = ["192.0.2.11", "192.0.2.12"];
  const key = `SHA256:${"A".repeat(43)}`;
  const outputs = {
    nodes: hosts.map((host) => ({ host })),
    trustedKeys: Object.fromEntries([...hosts, "192.0.2.99"].map((host) => [host, { key }])),
  };
  const state = { deployment: { resources: [{ ...resource("pacemaker:index:Cluster", { connection }), outputs }] } };
  for (const configured of [{}, { "config get pacemaker:connection": { value: JSON.stringify(connection) } }]) {
    stubPulumi(t, { ...configured, "stack export": state });
    assert.deepEqual(await findConnection(createCli(), {}, { withLeavingNodes: true }), {
      ...connection,
      hosts,
      hostKeys: { "192.0.2.11": key, "192.0.2.12": key },
    });
  }
  // The other commands keep the configured hosts, and use the recorded keys too.
  assert.deepEqual(await findConnection(createCli(), {}), { ...connection, hostKeys: { "192.0.2.11": key } });
});

test("a recommended command repeats the connection options", () => {
  assert.equal(formatConnectionOptions({}), "");
  assert.equal(
    formatConnectionOptions({ host: ["a", "b"], identity: "my key" }),
    " --host a --host b --identity 'my key'",
  );
});

test("status --watch compares with the current state of the stack", async (t) => {
  const fake = new FakeCluster();
  const stack = (...resources: object[]) => ({ "stack export": { deployment: { resources } } });
  const gone = { connection: fake.connection, resourceId: "gone" };
  stubPulumi(t, stack(resource("pacemaker:index:Tag", gone)));
  const look = createStatusReader(sessionFor(fake.connection, fake.open), new StackQueries({}));
  assert.equal((await look()).drift?.length, 1);
  stubPulumi(t, stack());
  shiftClock(11_000);
  assert.equal((await look()).drift, undefined);
});

test("a failed preview reports its error in the requested format", async (t) => {
  stubPulumi(t, {});
  const printed = async (...words: string[]) => {
    let text = "";
    const out = (more: string) => void (text += more);
    assert.equal(await run(["preview", ...words], { out, err() {} }), 2);
    return text;
  };
  assert.equal(await printed(), "");
  assert.match(await printed("--markdown"), /^### The preview failed\n\n {4}\S/);
  assert.match(await printed("--json"), /^\{\n {2}"errors": \[\n {4}"\w/);
});

test("timeoutFactor comes from the stack's connection, or from --timeout-factor", async (t) => {
  const slow = { ...connection, timeoutFactor: 30 };
  stubPulumi(t, { "config get pacemaker:connection": { value: JSON.stringify(slow), secret: true } });
  assert.deepEqual(await findConnection(createCli(), {}), slow);
  assert.deepEqual(await findConnection(createCli(), { "timeout-factor": "2.5" }), { ...slow, timeoutFactor: 2.5 });
  const host = connection.hosts;
  assert.deepEqual(await findConnection(createCli(), { host, "timeout-factor": "4" }), {
    hosts: host,
    timeoutFactor: 4,
  });
  await assert.rejects(
    findConnection(createCli(), { host, "timeout-factor": "slow" }),
    /must be a number from 1 to 100/,
  );
});
