/** Each remote command fails once with the CIB as its output. No message, error or JSON may then have a password. */
import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { run } from "../../provider/src/cli/run";
import { resourceTypes } from "../../provider/src/registry";
import { handlersOf, pool, startRun } from "../support/deployment";
import { FakeCluster } from "../pacemaker/transaction/fakeCluster";
import { StubShell } from "../pacemaker/transaction/stubShell";
import { observe } from "../../provider/src/pacemaker/cib/cibReader";
import { inspectCluster } from "../../provider/src/inspect/diagnosis/inspectCluster";

const diagnosis = "the tool has given up";
const dummy = "ocf:pacemaker:Dummy";

/** The forms in which tools print a CIB. */
const dumps: ((cib: string) => string)[] = [
  (cib) => cib,
  (cib) => cib.replaceAll("><", ">\n  <"),
  (cib) => cib.replaceAll("><", ">\n(log_xml) error: 12 <"),
  (cib) => JSON.stringify(cib),
  (cib) => cib.slice(cib.indexOf("PLANTED")),
  (cib) => cib.replaceAll("<", "&lt;").replaceAll('"', "&quot;"),
];

const failures = fc.record({
  dump: fc.constantFrom(...dumps),
  code: fc.constantFrom(1, 2, 64, 78),
});

type Scenario = (cluster: FakeCluster, print: (text: string) => void) => Promise<unknown>;

/** A staging script exits with 0, and reports the failure of each tool in a section. */
function stagingFailures(script: string, text: string): string[] {
  const [boundary] = /stage-[0-9a-f]{24}/.exec(script) ?? [];
  const sections = [
    ["command-0 1"],
    ["verify 1", "verify-old 0", "verify-reference 78", "diff 0"],
    ["verify 0", "diff 2"],
  ];
  return boundary ? sections.map((names) => names.map((name) => `${boundary} ${name}\n${text}\n`).join("")) : [];
}

/** Runs the scenario until each of its distinct commands has failed in each way, and returns all that was printed. */
async function failEachCommand(scenario: Scenario, plainSecret: string): Promise<string> {
  const done = new Set<string>();
  const shell = new StubShell();
  let printed = "";
  for (const { dump, code } of fc.sample(failures, { seed: 1, numRuns: 200 })) {
    const cluster = new FakeCluster(["node-01"], shell);
    cluster.edit(
      `resource create other ${dummy} fake=PLANTED-in-the-cib password=PLANTED-by-its-name`,
      `resource create second ${dummy}`,
      "resource create ip ocf:heartbeat:IPaddr2 ip=192.0.2.25",
      "resource create mail systemd:postfix",
      "resource group add stack ip mail",
    );
    const node = cluster.node("node-01");
    node.units.set("postfix", {}).set("nginx", { UnitFileState: "enabled" });
    let failed: string | undefined;
    node.answer = (argv, { stdin = "" }) => {
      if (failed !== undefined) return undefined;
      const text = `${diagnosis}\n${dump(cluster.cib())}\n${plainSecret}`;
      const results = [
        ...[text, ""].map((stderr) => ({ code, stdout: text, stderr })),
        ...stagingFailures(stdin, text).map((stdout) => ({ code: 0, stdout, stderr: "" })),
      ];
      const keys = results.map((_, index) => `${argv.join(" ")} ${stdin.slice(0, 40)} ${index}`);
      failed = keys.find((key) => !done.has(key));
      return failed === undefined ? undefined : results[keys.indexOf(failed)];
    };
    await scenario(cluster, (text) => (printed += `${text}\n`));
    assert.doesNotMatch(printed, /PLANTED|nvpair/, `${failed}: ${/.*\n.*(PLANTED|nvpair).*/.exec(printed)?.[0]}`);
    if (failed === undefined) return printed;
    done.add(failed);
  }
  return assert.fail("The commands do not come to an end.");
}

const inputsByType: Record<string, object> = {
  aclRole: { permissions: [{ access: "read", xpath: "/cib" }] },
  alert: { path: "/bin/true" },
  clone: { resource: "other", resourceId: "other-clone" },
  cluster: {},
  clusterProperties: { properties: { "migration-limit": 3 } },
  colocationConstraint: { resource: "other", withResource: "second", score: 1 },
  floatingIp: { ip: "192.0.2.26", group: "later" },
  locationConstraint: { resource: "other", node: "node-01", score: 1 },
  nodeAttributes: { node: "node-01", attributes: { rack: "a" } },
  operationDefaults: { values: { timeout: "60s" } },
  orderConstraint: { first: "other", then: "second" },
  postfixConfiguration: { main: { biff: false } },
  primitive: { agent: dummy },
  replicatedDisk: { disk: "/dev/vdb" },
  resourceDefaults: { values: { priority: 1 } },
  resourceGroup: { members: ["other"] },
  stonithDevice: { agent: "fence_lab" },
  stonithLevel: { node: "node-01", level: 1, devices: ["other"] },
  synchronizedFiles: { files: { "/etc/a": { content: "a" } } },
  systemdResource: { unit: "nginx" },
  tag: { resources: ["other"] },
  ticketConstraint: { resource: "other", ticket: "berlin" },
};

for (const name of resourceTypes.keys())
  test(`the handlers of ${name} print no secret`, async () => {
    const password = "PLANTED-in-the-program";
    const printed = await failEachCommand(async (cluster, print) => {
      startRun(cluster.open, async ({ text }) => print(text));
      const handlers = handlersOf(name);
      const connection = { ...cluster.connection, password, knownHosts: "" };
      try {
        const { inputs, failures } = await handlers.check({}, { connection, resourceId: "it", ...inputsByType[name] });
        print(JSON.stringify(failures));
        const { outs } = await handlers.create(inputs);
        await handlers.read("it", outs);
        await handlers.delete("it", outs);
      } catch (error) {
        print((error as Error).message);
      }
    }, password);
    assert.match(printed, new RegExp(`${diagnosis}|\\[secret\\]`));
  });

for (const command of ["status --json", "explain --json", "explain --check", "lint --json", "queues --json", "graph"])
  test(`${command} prints no secret`, async () => {
    const printed = await failEachCommand(
      (cluster, print) =>
        run(
          [...command.split(" "), "--host", "192.0.2.11"],
          { out: print, err: print },
          { ...pool, openHost: cluster.open },
        ),
      "",
    );
    assert.ok(printed.includes(diagnosis), printed);
  });

test("a password of the CIB is masked in the reason that an agent gives for a failure", async () => {
  const cluster = new FakeCluster(["node-01"]);
  cluster.startFails.add("db");
  cluster.edit(`resource create db ${dummy} password=PLANTED-by-its-name`);
  const node = cluster.node("node-01");
  node.answer = async (argv, options) => {
    const result = await cluster.run(node, argv, options);
    return { ...result, stdout: result.stdout.replace('exitreason=""', 'exitreason="PLANTED-by-its-name is wrong"') };
  };
  for (const read of [observe, inspectCluster]) {
    const { status } = await read(startRun(cluster.open).session(cluster.connection));
    assert.equal(status.failures[0]!.exitReason, "[secret] is wrong");
  }
});

test("an input that the program has marked is masked in a later run without the program", async () => {
  const cluster = new FakeCluster(["node-01"]);
  startRun(cluster.open, async () => undefined);
  const handlers = handlersOf("floatingIp");
  const declared = { connection: cluster.connection, resourceId: "ip", ip: "192.0.2.26", meta: { note: "PLANTED" } };
  const { inputs } = await handlers.check({}, { ...declared, __resource: { secretPaths: [["meta", "note"]] } });
  const { outs } = await handlers.create(inputs);
  startRun();
  cluster.node("node-01").answer = () => ({ code: 1, stdout: "", stderr: "PLANTED is wrong" });
  await assert.rejects(handlers.read("ip", outs), /\[secret\] is wrong/);
});
