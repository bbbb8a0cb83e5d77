/** Previews whose result does not depend on running agents. predictions.test.ts compares previews with a live cluster. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  failedWith,
  makeProject,
  nameOf,
  oneSuite,
  onFileCluster,
  onNode,
  statuses,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import { remoteCommands } from "../../../harness/life/commands";
import { predictionsIn, runPreviewCommand } from "./previewCommand";
import { address, dummy, group, makeUnit, programOf } from "../../../harness/life/programs";

/** Every input is an output of a resource that does not exist in the first preview. */
const unknownInputs = (version: number) => `
class Source extends pulumi.dynamic.Resource {
  constructor(name, text) {
    super({
      create: async (inputs) => ({ id: "source", outs: { ...inputs, made: JSON.parse(inputs.text) } }),
      update: async (id, olds, news) => ({ outs: { ...news, made: JSON.parse(news.text) } }),
      diff: async (id, olds, news) => ({ changes: olds.text !== news.text }),
    }, name, { text, made: undefined });
  }
}
const plain = {
  version: ${version}, port: 22, password: "none", connection,
  ids: ["web_ip", "web_service", "web", "alone"],
  ips: ["192.0.2.31", "192.0.2.32"], cidrNetmask: 24, nic: "eth0",
  interval: "20s", count: "3", threshold: 5, timeout: "70s", unit: "life-one",
  adopt: "update", no: false, timeouts: { start: "70s", stop: "80s", monitor: "25s" },
};
const { made } = new Source("source", JSON.stringify(plain));
const hosts = connection.hosts.map((_, index) => made.connection.hosts[index]);
const login = {
  port: made.port, user: made.connection.user,
  privateKey: made.connection.privateKey, password: made.password,
};
// Whole fields, the values inside of them, and all of it.
const deep = {
  ...login, hosts: made.connection.hosts.apply((all) => all.slice(0, 2)).apply((some) => [...some, connection.hosts[2]]),
  hostKeys: made.connection.hostKeys,
};
const deeper = {
  ...login, hosts,
  hostKeys: Object.fromEntries(connection.hosts.map((host) => [host, made.connection.hostKeys[host]])),
};
const jumping = {
  ...deeper, proxy: {
    ...login, hosts: [hosts[0]],
    hostKeys: { [connection.hosts[0]]: made.connection.hostKeys[connection.hosts[0]] },
  },
};
const manners = { adopt: made.adopt, rollback: made.no };
const common = { ...manners, group: made.ids[2], monitorInterval: made.interval };
const address = new pacemaker.FloatingIp("address", {
  ...common, connection: deep, resourceId: made.ids[0], ip: made.ips[0], cidrNetmask: made.cidrNetmask, nic: made.nic,
  options: { arp_count: made.count }, meta: { "migration-threshold": made.threshold },
  timeouts: { start: made.timeouts.start, stop: made.timeouts.stop, monitor: made.timeouts.monitor },
});
const service = new pacemaker.SystemdResource("service", {
  ...common, connection: deeper, resourceId: made.ids[1], unit: made.unit, followWrapper: made.no,
  timeouts: made.timeouts, meta: made.apply(({ threshold }) => ({ "migration-threshold": threshold })),
});
new pacemaker.ResourceGroup("group", {
  ...manners, connection: made.connection, resourceId: made.ids[2], members: [made.ids[0], service.resourceId],
  meta: made.apply(({ threshold }) => ({ "migration-threshold": threshold })), listeningPorts: made.apply(() => []),
}, { dependsOn: [address] });
new pacemaker.FloatingIp("alone", {
  connection: jumping, resourceId: made.ids[3], ip: made.ips[1],
  options: made.apply(({ count }) => ({ arp_count: count })),
});
`;

onFileCluster(oneSuite("bookworm"), "a preview", (lab) => {
  test("neither fails nor replaces anything if inputs are unknown, at any depth", async (t) => {
    await makeUnit(t, lab(), "life-one");
    const project = await makeProject(t, lab(), { program: unknownInputs(1), ownProcesses: true });
    const first = succeeded(await project.preview());
    assert.deepEqual(first.changes, { create: 6 });
    succeeded(await project.up());
    await whereAre(lab(), ["web_ip", "web_service"]);

    // The source's outputs are unknown until it is updated, so each resource may change, but none is replaced.
    project.writeProgram(unknownInputs(2));
    const later = succeeded(await project.preview());
    assert.deepEqual(later.changes, { same: 1, update: 5 }, later.output);
    const up = succeeded(await project.up());
    assert.deepEqual(up.changes, { same: 5, update: 1 });
  });

  test("reports each of 12 changes once under its resource, without separate remote commands", async (t) => {
    const ids = Array.from({ length: 12 }, (_, at) => `one${at + 10}`);
    const program = (version: string) =>
      programOf(
        ...ids.map((id) =>
          dummy(id, {
            agent: "ocf:pacemaker:Dummy",
            options: { state: `/run/${id}-${version}` },
            meta: { "resource-stickiness": 1 },
          }),
        ),
      );
    const project = await makeProject(t, lab(), { program: program("a") });
    succeeded(await project.up());
    const found = await statuses(lab());
    project.writeProgram(program("b"));
    project.env.PACEMAKER_DEBUG = "1";
    const preview = succeeded(await project.preview());
    assert.deepEqual(
      predictionsIn(preview).map((line) => line.replace(/( \(its last .*)?\.$/, "")),
      [
        "in total, not counting deletions: 12 restarts",
        ...ids.map((id) => `${id}: is changed, and restarts on ${found.get(id)!.nodes[0]}`),
      ],
    );
    for (const { urn = "", message } of preview.diagnostics)
      if (message.startsWith("expected: one")) assert.ok(message.startsWith(`expected: ${nameOf(urn)}: `), urn);
    // All queries use the shared session of each node.
    assert.deepEqual(remoteCommands(preview), []);
  });

  test("reports adoption, drift and a resource's own limit, and an update repeats no message", async (t) => {
    const web = { group: "web" };
    const members = ["first", "second"];
    const program = (last: number, first = {}, second = {}) =>
      programOf(
        address("first", last, { ...web, ...first }),
        address("second", 40, { ...web, ...second }),
        group("web", members),
      );
    const project = await makeProject(t, lab(), { program: program(31) });
    succeeded(await project.up());
    const node = await whereAre(lab(), members);

    const other = await makeProject(t, lab(), { program: program(31) });
    assert.deepEqual(predictionsIn(succeeded(await other.preview())), [
      "first: already exists as declared, and is adopted unchanged.",
      "in total, not counting deletions: nothing starts, stops or moves.",
      ...["second", "web"].map((id) => `${id}: already exists as declared, and is adopted unchanged.`),
    ]);

    // Drift that a refresh finds is reported once, together with the other changes.
    await onNode(lab(), node, "pcs", "resource", "update", "second", "op", "monitor", "interval=25s");
    project.writeProgram(program(32));
    const withDrift = predictionsIn(succeeded(await project.preview(["--refresh"])));
    assert.deepEqual(
      withDrift.filter((line) => !line.startsWith("in total")).map((line) => line.replace(/( \(its last .*)?\.$/, "")),
      members.map((id) => `${id}: is changed, and restarts on ${node}`),
    );

    project.writeProgram(program(32, { maxDisruption: "reload" }));
    failedWith(
      await project.up(),
      'this change would exceed the disruption limit of first (maxDisruption "reload"): first restarts on',
    );

    project.env.PACEMAKER_MAX_DISRUPTION = "restart";
    assert.ok(succeeded(await project.up()).steps.includes("update first"));
    delete project.env.PACEMAKER_MAX_DISRUPTION;

    // All diffs run in parallel, and no preview has run before.
    project.env.PULUMI_PARALLEL_DIFF = "true";
    project.writeProgram(program(34, {}, { monitorInterval: "20s" }));
    const update = succeeded(await project.up());
    const predictions = predictionsIn(update);
    assert.match(predictions.join("\n"), /first/);
    assert.deepEqual([...new Set(predictions)], predictions);
    // Simulations that block each other on the node run into one of these limits.
    assert.doesNotMatch(
      update.output,
      /cannot be predicted|simulating individual changes has taken|could not (be )?check|did not finish within/,
    );

    // A plain "pulumi up" runs a preview and then the update, each with a provider process of its own.
    delete project.env.PULUMI_PARALLEL_DIFF;
    project.writeProgram(program(33, {}, { monitorInterval: "20s" }));
    const { output } = succeeded(await project.pulumi(["up", "--yes", "--stack", "test", "--color=never"]));
    assert.equal(output.match(/^ *expected: first: /gm)?.length, 1, output);
  });

  test("with the preview command detects a changed secret without printing it", async (t) => {
    const text = (secret: string, priority = 1) => `
new pacemaker.Primitive("db", { connection, agent: "ocf:pacemaker:Dummy", meta: { priority: ${priority} },
  options: { state: pulumi.secret("/run/${secret}") } });`;
    const project = await makeProject(t, lab(), { program: text("hush-one") });
    succeeded(await project.up());
    const previewOf = async (program: string) => {
      project.writeProgram(program);
      const { code, stdout, stderr } = await runPreviewCommand(project, ["--max-disruption", "none"]);
      assert.doesNotMatch(stdout + stderr, /hush/);
      return `${code} ${stdout}`;
    };
    assert.match(await previewOf(text("hush-one", 2)), /^0 [^]*~ db +changed\n/);
    assert.match(await previewOf(text("hush-two", 2)), /^3 [^]*~ db +changed; restarts on /);
  });
});
