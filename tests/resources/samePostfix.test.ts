/** When the nodes' Postfix is compared, and what follows. tests/cluster/postfix/installations.test.ts has real ones. */
import { newCluster } from "./fakeSsh";
import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { isSetupProgram, postfixSetup } from "../../harness/generated/postfixSetup";
import { unknownValue } from "../../provider/src/engine/lifecycle/schema";
import { assertSamePostfix } from "../../provider/src/mail/service/setup";
import { sessionFor, startRun } from "../support/deployment";
import { postfixConfiguration, systemdResource } from "../support/provider";
import { failed } from "../pacemaker/transaction/fakeCluster";
import { captureStderr } from "./captureStderr";
import { declareResource } from "./declare";

const stderr = captureStderr();

/** A cluster in which only node-02 has a relayhost. Each node applies the parameters that it is sent. */
function withRelay(unreadable?: string, omissions: Record<string, string> = {}) {
  const { cluster, connection: login } = newCluster();
  const connection = { ...login, sudo: false };
  const reads: string[] = [];
  for (const node of cluster.nodes) {
    node.units.set("postfix", {}).set("demo", {});
    node.answer = (argv, { stdin = "" }) => {
      if (argv.includes("the folder of Postfix")) return { code: 0, stdout: "/etc/postfix\n", stderr: "" };
      if (!isSetupProgram(stdin))
        return argv[1] === "-c" && argv[3] === "python3" ? failed(1, "no Postfix") : undefined;
      reads.push(node.name);
      if (node.name === unreadable) return failed(1, "postconf: fatal: bad main.cf");
      const [request] = JSON.parse(/^sys\.argv\[1:\] = (.*)$/m.exec(stdin)![1]!) as [string];
      const main = {
        ...(node.name === "node-02" && { relayhost: "[relay.example.org]" }),
        ...JSON.parse(request).main,
      };
      return { code: 0, stdout: JSON.stringify({ ...postfixSetup({ main }), omissions }), stderr: "" };
    };
  }
  const service = { connection, resourceId: "mail", unit: "postfix" };
  const compare = (inputs: object = {}, serving = "node-02") =>
    assertSamePostfix(sessionFor(connection), { ...service, ...inputs }, serving);
  const declare = (inputs: object) =>
    declareResource(connection, "postfixConfiguration", { resourceId: "conf", ...inputs });
  return { cluster, connection, service, reads, compare, declare };
}

const differs = /mail: the Postfix configuration differs between the nodes, .*\n +main\.cf, relayhost: /;

describe("the takeover of a Postfix that serves", () => {
  test("is refused with the differences and both ways out", async () => {
    await assert.rejects(withRelay().compare(), {
      kind: "conflict",
      message: new RegExp(
        `mail: node-01, node-03 would treat mail differently from node-02, .*\n` +
          ` +main.cf, relayhost: "\\[relay.example.org\\]" on node-02; nothing on node-01, node-03\n` +
          `.*"postfix" input.*adopt --postfix .*"verifySync: false". Nothing was changed.`,
      ),
    });
  });

  test("is not refused for a file that was left out, and names it without control characters", async () => {
    const { compare, declare } = withRelay(undefined, { "/srv/a\x1b[2J\nb": "the user list controls it" });
    declare({ main: { relayhost: "[other]" } });
    await compare();
    assert.match(stderr.text, /not compared in full:\n +node-01: \/srv\/a\\x1b\[2J\\x0ab: the user list controls it\n/);
  });

  test("masks a value that is a secret of the program", async () => {
    const { connection, compare } = withRelay();
    sessionFor(connection).secrets.add(() => ["relay.example.org"]);
    await assert.rejects(compare(), /relayhost: "\[\[secret\]\]" on node-02/);
  });

  for (const [what, relayhost] of [
    ["for all nodes", "[other]"],
    ["for each node", { perNode: { "node-01": "[a]", "node-02": "[b]", "node-03": "[c]" } }],
  ] as const)
    test(`passes if the parameter is declared ${what}`, async () => {
      const { compare, declare, reads } = withRelay();
      declare({ main: { relayhost } });
      await compare();
      assert.deepEqual([reads.length, stderr.text], [3, ""]);
    });

  test("is not helped by the settings of another instance", async () => {
    const { compare, declare } = withRelay();
    declare({ unit: "postfix@out", main: { relayhost: "[other]" } });
    await assert.rejects(compare(), /relayhost/);
  });

  test("reads no node with verifySync: false, or for another unit", async () => {
    const { compare, reads } = withRelay();
    await compare({ verifySync: false });
    await compare({ unit: "demo" });
    assert.deepEqual(reads, []);
  });

  test("only warns of a node that cannot be read, also if it is the one that serves", async () => {
    await withRelay("node-02").compare({}, "node-01");
    assert.match(stderr.text, /could not be compared on all nodes:\n +node-02: postconf: fatal: bad main.cf/);
    stderr.text = "";
    await withRelay("node-01").compare({}, "node-01");
    assert.match(stderr.text, /could not be compared on all nodes:\n +node-01: postconf: fatal: bad main.cf/);
  });

  test("counts a value that is not known yet as declared, and waits for settings that are unknown as a whole", async () => {
    for (const [main, outcome] of [
      [{ relayhost: unknownValue }, /^$/],
      [unknownValue, /can be compared only in the update/],
    ] as const) {
      const { connection, compare } = withRelay();
      await postfixConfiguration.check({}, { connection, resourceId: "conf", main });
      await compare();
      assert.match(stderr.text, outcome);
    }
    const { connection, compare } = withRelay();
    await postfixConfiguration.check({}, { connection, resourceId: "conf", main: { mail_name: unknownValue } });
    await assert.rejects(compare(), /relayhost/);
  });
});

describe("a preview", () => {
  for (const verifySync of [undefined, true])
    test(`of a create with verifySync: ${verifySync} refuses differences, with both ways out`, async () => {
      const { service, reads } = withRelay();
      const { failures = [] } = await systemdResource.check({}, { ...service, verifySync });
      assert.match(
        failures[0]?.reason ?? "",
        new RegExp(
          `mail: the nodes would treat mail differently, .*\n` +
            ` +main.cf, relayhost: nothing on node-01, node-03; "\\[relay.example.org\\]" on node-02\n` +
            `.*"postfix" input.*adopt --postfix .*"verifySync: false". Nothing was changed.`,
        ),
      );
      assert.equal(reads.length, 3);
    });

  test("of a create passes differences that the declared settings end", async () => {
    const { service, declare } = withRelay();
    declare({ main: { relayhost: "[other]" } });
    assert.deepEqual((await systemdResource.check({}, service)).failures, []);
    assert.doesNotMatch(stderr.text, /differ/);
  });

  test("only warns of differences if the cluster runs that Postfix already", async () => {
    const { cluster, service } = withRelay();
    cluster.edit("resource create mail systemd:postfix op monitor interval=30s");
    assert.deepEqual((await systemdResource.check({}, service)).failures, []);
    assert.match(stderr.text, differs);
  });

  test("of a create with verifySync: false, and of an update without the input, reads no node", async () => {
    const { service, reads } = withRelay();
    const { inputs } = await systemdResource.check({}, { ...service, verifySync: false });
    await systemdResource.check(inputs, { ...service, monitorInterval: "11s" });
    assert.deepEqual(reads, []);
  });

  test("that adds verifySync: true warns, also of a declared parameter", async () => {
    const { cluster, service, declare } = withRelay();
    declare({ main: { relayhost: "[other]" } });
    cluster.edit("resource create mail systemd:postfix");
    const before = { ...service, monitorInterval: "30s" };
    await systemdResource.check(before, { ...before, verifySync: true });
    assert.match(stderr.text, differs);
  });
});

test("verifySync: false is marked in the CIB for as long as it is declared, and an adoption leaves the mark", async () => {
  const { cluster, connection } = withRelay();
  const plain = { connection, resourceId: "mail", unit: "demo", monitorInterval: "30s" };
  const accepting = { ...plain, verifySync: false };
  const isMarked = () => "pulumi-may-differ-mail" in cluster.marks;
  const update = async (olds: object, news: typeof plain) => {
    startRun();
    return (await systemdResource.update("mail", { ...olds }, news)).outs;
  };
  let state = (await systemdResource.create(accepting)).outs;
  assert.equal(isMarked(), true);
  startRun();
  await systemdResource.create(plain);
  assert.equal(isMarked(), true);
  state = await update(state, plain);
  assert.equal(isMarked(), false);
  state = await update(state, accepting);
  assert.equal(isMarked(), true);
  await systemdResource.delete("mail", state);
  assert.equal(isMarked(), false);
});
