import { newCluster } from "./fakeSsh";
import { failed } from "../pacemaker/transaction/fakeCluster";
import test, { afterEach, beforeEach, describe, mock } from "node:test";
import assert from "node:assert/strict";
import { floatingIp, locationConstraint, resourceGroup, systemdResource } from "../support/provider";
import { PacemakerError } from "../../provider/src/common/errors";
import { encodeManifest } from "../../provider/src/engine/manifest/codec";

/** What was written to the person during the test. */
let messages: string[];
beforeEach(() => {
  messages = [];
  mock.method(process.stderr, "write", (text: string) => {
    messages.push(...text.split("\n").filter(Boolean));
    return true;
  });
});
afterEach(() => mock.restoreAll());

const action = (word: string, resource: string, node = "node-01"): string =>
  `<rsc_action action="${word}" resource="${resource}" node="${node}"/>`;

const unknown = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

type Made = Awaited<ReturnType<typeof floatingIp.create>>;

/** A stack that runs, as Pulumi knows it. */
async function stack() {
  const { cluster, connection } = newCluster();
  for (const node of cluster.nodes) for (const unit of ["nginx", "apache2"]) node.units.set(unit, {});
  const common = { connection, monitorInterval: "30s", group: "web" };
  const inputs = {
    ip: { ...common, resourceId: "web_ip", ip: "192.0.2.31" },
    service: { ...common, resourceId: "web_service", unit: "nginx" },
    group: {
      connection,
      resourceId: "web",
      members: ["web_ip", "web_service"],
      // Nothing for lint to remark.
      meta: { "resource-stickiness": 1 },
    },
  };
  const made = [
    await floatingIp.create(inputs.ip),
    await systemdResource.create(inputs.service),
    await resourceGroup.create(inputs.group),
  ];
  // The next preview is another process, which has changed nothing: its handle on the cluster is another one.
  const later = { ...connection, user: `${connection.user}-later` };
  for (const one of [...Object.values(inputs), ...made.map(({ outs }) => outs)]) one.connection = later;
  const [ip, service, group] = made as [Made, Made, Made];
  cluster.lookedAt.length = 0;
  messages = [];
  const { epoch } = cluster.version;
  return {
    cluster,
    inputs,
    ip: (more: object) => floatingIp.diff("web_ip", ip.outs, { ...inputs.ip, ...more }),
    service: (more: object) => systemdResource.diff("web_service", service.outs, { ...inputs.service, ...more }),
    group: (more: object) => resourceGroup.diff("web", group.outs, { ...inputs.group, ...more }),
    untouched: () => assert.equal(cluster.version.epoch, epoch),
  };
}

describe("the preview of a change", () => {
  test("reports all effects on the cluster, and changes nothing", async () => {
    const { cluster, ip, untouched } = await stack();
    const alreadyPending = action("Start", "theirs");
    cluster.simulatedActions = {
      before: alreadyPending,
      after: alreadyPending + action("Restart", "web_ip") + action("Restart", "web_service"),
    };
    await ip({ ip: "192.0.2.32" });
    assert.deepEqual(messages, ["expected: web_ip: this change will restart web_ip and web_service on node-01."]);
    assert.deepEqual(cluster.lookedAt, [["resource update web_ip ip=192.0.2.32"]]);
    untouched();
  });

  test("reports that a change has no effects", async () => {
    const { ip } = await stack();
    await ip({ monitorInterval: "20s" });
    assert.deepEqual(messages, ["expected: web_ip: this change will not stop, restart or move anything."]);
  });

  test("simulates concurrent changes together", async () => {
    const { cluster, ip, service } = await stack();
    cluster.simulatedActions.after = action("Restart", "web_ip");
    await Promise.all([ip({ ip: "192.0.2.32" }), service({ monitorInterval: "20s" })]);
    assert.deepEqual(messages, ["expected: web_ip, web_service: these changes will restart web_ip on node-01."]);
    assert.equal(cluster.lookedAt.length, 1);
    assert.equal(cluster.lookedAt[0]?.length, 2);
  });

  test("queues changes that arrive during a simulation, and simulates them together", async () => {
    const { cluster, ip, service, group } = await stack();
    const started: Promise<unknown>[] = [];
    for (const node of cluster.nodes)
      node.answer = ([program]) => {
        if (program === "/bin/sh" && started.length === 0)
          started.push(service({ monitorInterval: "20s" }), group({ meta: { "failure-timeout": "60s" } }));
        return undefined;
      };
    await ip({ ip: "192.0.2.32" });
    assert.equal(cluster.lookedAt.length, 1);
    await Promise.all(started);
    assert.deepEqual(messages, [
      "expected: web_ip: this change will not stop, restart or move anything.",
      "expected: web_service, web: these changes will not stop, restart or move anything.",
    ]);
    assert.equal(cluster.lookedAt.length, 2);
  });

  test("reports a change once if it is diffed twice", async () => {
    const { ip } = await stack();
    await ip({ ip: "192.0.2.32" });
    await ip({ ip: "192.0.2.32" });
    assert.equal(messages.length, 1, messages.join("\n"));
  });

  test("includes the later group members in a change of unit", async () => {
    const { cluster, service } = await stack();
    cluster.simulatedActions.after = action("Stop", "web_service") + action("Stop", "theirs", "node-02");
    await service({ unit: "apache2" });
    assert.deepEqual(messages, [
      "expected: web_service: this change will restart web_service on node-01 and restart theirs on node-02.",
    ]);
    assert.match(cluster.lookedAt.flat().join(), /^resource meta web_service target-role=Stopped/);
  });

  test("reports that a replacement stops the old resource", async () => {
    const { cluster, ip, group } = await stack();
    cluster.simulatedActions.after = action("Stop", "web_ip");
    const { replaces } = await ip({ resourceId: "web_address" });
    assert.deepEqual(replaces, ["resourceId"]);
    await group({ resourceId: "web_two" });
    const words =
      "this change will stop web_ip on node-01; the replacement then starts, along with any resources that had to stop.";
    assert.deepEqual(messages, [`expected: web_ip: ${words}`, `expected: web: ${words}`]);
  });

  test("simulates new and removed group members in their final state", async () => {
    const { cluster, group } = await stack();
    await group({ members: ["web_ip", "web_more"] });
    const [commands = []] = cluster.lookedAt;
    assert.deepEqual(
      commands.map((words) => words.replace(/ --xml-text .*/, "")),
      [
        "cibadmin --create --scope resources",
        "resource group add web --after web_ip web_more",
        "resource group remove web web_service",
        "resource meta web_service target-role=Stopped pulumi-staged=web",
      ],
    );
    assert.match(commands[0] ?? "", /<primitive id="web_more" class="ocf"/);
  });

  test("simulates moving a member from another group", async () => {
    const { cluster, group } = await stack();
    cluster.edit(
      "resource create other ocf:heartbeat:IPaddr2 ip=192.0.2.40 op monitor interval=30s",
      "resource group add theirs other",
    );
    await group({ members: ["web_ip", "web_service", "other"] });
    assert.deepEqual(cluster.lookedAt, [
      ["resource group remove theirs other", "resource group add web --after web_service other"],
    ]);
  });
});

test("keeps the program's constraints and an operator's on a service that leaves hot standby", async () => {
  const { cluster, connection } = newCluster();
  for (const { units } of cluster.nodes) units.set("nginx", {});
  const common = { connection, monitorInterval: "30s", group: "web" };
  const hot = { connection, resourceId: "web", members: ["ip", "s"], standby: "hot" };
  await floatingIp.create({ ...common, resourceId: "ip", ip: "192.0.2.31" });
  await systemdResource.create({ ...common, resourceId: "s", unit: "nginx", standby: "hot" });
  const { outs } = await resourceGroup.create(hot);
  const ban = (id: string, on: string) => `<rsc_location id="${id}" rsc="${on}" node="node-03" score="-INFINITY"/>`;
  cluster.constraints += ban("own", "s-clone") + ban("theirs", "s-clone");
  cluster.lookedAt.length = 0;
  // The next preview is another process.
  const later = { ...connection, user: `${connection.user}-later` };
  const olds = { ...hot, connection: later };
  await resourceGroup.check(olds, { ...olds, __manifest: encodeManifest({ constraints: { s: ["own"] } }) });
  await resourceGroup.diff("web", { ...outs, connection: later }, { ...olds, standby: undefined });
  const commands = cluster.lookedAt.flat();
  const at = (words: string) => commands.findIndex((one) => one.endsWith(words));
  for (const id of ["own", "theirs"]) {
    assert.ok(at(ban(id, "s")) >= 0, commands.join("\n"));
    assert.ok(at(ban(id, "s")) < at("resource unclone s"));
  }
});

describe("the preview of a change that will be refused", () => {
  test("reports the error of the tool that will refuse it", async () => {
    const { cluster, ip, service } = await stack();
    cluster.refuses = { words: "web_ip", code: 1, text: "Error: no such thing" };
    await Promise.all([ip({ options: { no_such: 1 } }), service({ monitorInterval: "20s" })]);
    assert.match(
      messages[0] ?? "",
      /^expected: web_ip: in the cluster's current state, this change will be refused: node-01 refused "pcs resource update web_ip no_such=1"/,
    );
    assert.match(messages.at(-1) ?? "", /^expected: web_service: this change will not/);
  });

  test("reports a unit that is missing on a node", async () => {
    const { cluster, service } = await stack();
    cluster.node("node-02").units.delete("apache2");
    await service({ unit: "apache2" });
    assert.match(
      messages.join(" "),
      /this change will be refused: web_service: there is no usable unit "apache2" on node-02/,
    );
  });
});

describe("a preview without predicted effects", () => {
  test("reports that the cluster is in maintenance mode", async () => {
    const { cluster, ip } = await stack();
    cluster.maintenance = true;
    await ip({ options: { arp_count: 3 } });
    await ip({ ip: "192.0.2.32" });
    assert.deepEqual(messages, [
      "expected: web_ip: this change will not stop, restart or move anything as long as the cluster is in maintenance mode.",
      "expected: web_ip: in the cluster's current state, this change will be refused: web_ip: its address cannot be changed, because the cluster is " +
        `in maintenance mode: the old address would stay on node-01. Nothing was changed. Run "pcs property set maintenance-mode=false" ` +
        "to let Pacemaker manage it, then run this again.",
    ]);
  });

  test("warns once and continues if no node responds", async () => {
    const { cluster, ip, service } = await stack();
    for (const node of cluster.nodes) {
      node.openFails = new PacemakerError("connect", `${node.name} is down`);
      node.answer = () => Promise.resolve(failed(255, "gone"));
    }
    const { changes } = await ip({ ip: "192.0.2.32" });
    await service({ monitorInterval: "20s" });
    assert.equal(changes, true);
    assert.equal(messages.filter((line) => line.startsWith("warning")).length, 1);
    assert.match(messages[0] ?? "", /^warning: web_ip: the effects of the change on the cluster cannot be predicted: /);
  });

  test("skips a change with an unknown value", async () => {
    const { cluster, ip } = await stack();
    await ip({ ip: unknown });
    assert.deepEqual(messages, []);
    assert.deepEqual(cluster.lookedAt, []);
  });

  test("skips the simulation while another resource is being changed", async () => {
    const { cluster, ip, inputs } = await stack();
    const other = { resourceId: "other", group: "o", ip: "192.0.2.77" };
    await floatingIp.create({ ...inputs.ip, ...other });
    messages = [];
    const { changes } = await ip({ ip: "192.0.2.32" });
    assert.equal(changes, true);
    assert.deepEqual(messages, []);
    assert.deepEqual(cluster.lookedAt, []);
  });

  test("reports once that the simulations have used up their time", async () => {
    const { cluster, ip, service } = await stack();
    let late = 0;
    const now = Date.now();
    mock.method(Date, "now", () => now + late);
    for (const node of cluster.nodes)
      node.answer = ([program]) => {
        if (program === "/bin/sh") late = 25_000;
        return undefined;
      };
    await ip({ ip: "192.0.2.32" });
    await service({ monitorInterval: "20s" });
    await Promise.all([ip({ ip: "192.0.2.33" }), service({ monitorInterval: "20s" })]);
    assert.deepEqual(messages, [
      "expected: web_ip: this change will not stop, restart or move anything.",
      "expected: web_ip: simulating individual changes has taken 25 s. " +
        `Run "npx pulumi-pacemaker preview" to see the effects of the remaining changes.`,
    ]);
    assert.equal(cluster.lookedAt.length, 1);
  });

  test("skips a change that does not affect the cluster", async () => {
    const { cluster, ip } = await stack();
    await ip({});
    await ip({ rollback: true });
    assert.deepEqual(messages, []);
    assert.deepEqual(cluster.lookedAt, []);
  });
});

test("clears recorded failures in the simulation, as the update will", async () => {
  const { cluster, connection } = newCluster();
  cluster.startFails.add("ip");
  const inputs = { connection, monitorInterval: "30s", resourceId: "ip", ip: "192.0.2.31" };
  const error: unknown = await floatingIp.create(inputs).catch((one) => one);
  assert.ok(error instanceof Error && "properties" in error);
  inputs.connection = { ...connection, user: `${connection.user}-later` };
  const olds = { ...(error.properties as object), ...inputs, incomplete: true };
  await floatingIp.diff("ip", olds, inputs);
  const commands = cluster.lookedAt.flat();
  assert.equal(commands.length, 2, commands.join("\n"));
  assert.match(commands[0] ?? "", /lrm_resource\[@id="ip"\]/);
  assert.match(commands[1] ?? "", /"fail-count-ip#"/);
});

test("does not predict a refusal for a constraint that is replaced under the same id", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create a ocf:heartbeat:Dummy");
  cluster.constraints = `<rsc_location id="ban" rsc="a" node="node-01" score="-500"/>`;
  const olds = { connection, resourceId: "ban", resource: "a", node: "node-01", score: "-500" };
  const news = { ...olds, score: "-INFINITY" };
  await locationConstraint.check(olds, { ...news, __resource: { replaceOnChanges: ["score"] } });
  const { replaces } = await locationConstraint.diff("ban", olds, news);
  assert.deepEqual(replaces, ["score"]);
  assert.doesNotMatch(messages.join("\n"), /will be refused/);
});
