import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { PacemakerError } from "../../provider/src/common/errors";
import { alert, floatingIp, primitive, stonithDevice, systemdResource, tag } from "../support/provider";
import { sessionFor } from "../support/deployment";
import { failed } from "../pacemaker/transaction/fakeCluster";
import { declareResource } from "./declare";

const stderr = captureStderr();

const address = { resourceId: "web_ip", ip: "192.0.2.80" };

describe("check inspects the cluster", () => {
  test("and refuses a conflict before anything is changed", async () => {
    const { cluster, connection } = newCluster();
    cluster.edit("resource create web_ip systemd:demo");
    const { failures } = await floatingIp.check({}, { connection, ...address });
    assert.equal(failures.length, 1);
    assert.match(
      failures[0]!.reason,
      /^\[conflict\] web_ip exists in the cluster and differs .*\n- its agent is systemd:demo/,
    );
    assert.deepEqual(cluster.commits, []);
  });

  // A busy node: it lets us in at once, and takes its time to answer.
  test("and waits longer for connected nodes than for a cluster that it has not reached", async () => {
    const { cluster, connection } = newCluster();
    cluster.edit("resource create web_ip systemd:demo");
    for (const node of cluster.nodes)
      node.answer = async (argv) => {
        if (argv[0] === "/usr/sbin/crm_mon") await sleep(6000);
        return undefined;
      };
    const { failures } = await floatingIp.check({}, { connection, ...address });
    assert.match(failures[0]?.reason ?? stderr.text, /^\[conflict\] web_ip exists in the cluster/);
  });

  test("a change to another Postfix instance looks at that instance, as a create does", async () => {
    const { cluster, connection } = newCluster();
    cluster.edit("resource create mail systemd:demo");
    for (const node of cluster.nodes) {
      node.units.set("demo", {}).set("postfix@out", {});
      node.answer = (argv) => {
        if (argv.includes("the folder of Postfix")) return { code: 0, stdout: "/etc/postfix-out\n", stderr: "" };
        return argv[0] === "/bin/sh" && argv[1] === "-c" ? failed(1, "Permission denied") : undefined;
      };
    }
    const before = { connection, resourceId: "mail", unit: "demo", verifySync: true, monitorInterval: "30s" };
    const { failures } = await systemdResource.check(before, { ...before, unit: "postfix@out" });
    assert.deepEqual(failures, []);
    assert.match(stderr.text, /mail: the Postfix configuration could not be compared on all nodes/);
  });

  test("a unit that is missing on one node is refused", async () => {
    const { cluster, connection } = newCluster();
    for (const node of cluster.nodes.slice(1)) node.units.set("demo", {});
    const { failures } = await systemdResource.check({}, { connection, resourceId: "demo", unit: "demo" });
    assert.match(
      failures[0]!.reason,
      /^\[cluster\] demo: there is no usable unit "demo" on node-01 \(LoadState=not-found\)/,
    );
  });

  test("and does not treat the resource being replaced as a conflict", async () => {
    const { cluster, connection } = newCluster();
    cluster.edit("resource create old systemd:demo");
    for (const node of cluster.nodes) node.units.set("demo", {});
    const inputs = { connection, unit: "demo", monitorInterval: "30s" };
    const { failures } = await systemdResource.check(
      { ...inputs, resourceId: "old" },
      { ...inputs, resourceId: "new" },
    );
    assert.deepEqual(failures, []);
  });

  test("and finds no conflict when Pulumi checks the replacement again as a new resource", async () => {
    const { cluster, connection } = newCluster();
    cluster.edit("resource create old systemd:demo");
    for (const node of cluster.nodes) node.units.set("demo", {});
    const inputs = { connection, unit: "demo", monitorInterval: "30s" };
    const old = { ...inputs, resourceId: "old" };
    const newInputs = { ...inputs, resourceId: "new" };
    const before = await systemdResource.check({}, newInputs);
    assert.match(before.failures[0]!.reason, /already manages systemd:demo/);
    await systemdResource.check(old, newInputs);
    const { replaces } = await systemdResource.diff("old", old, newInputs);
    assert.deepEqual(replaces, ["resourceId"]);
    const { failures } = await systemdResource.check({}, newInputs);
    assert.deepEqual(failures, []);
  });

  test("unless only the connection changes", async () => {
    const { cluster, connection } = newCluster();
    const old = { ...address, monitorInterval: "30s" };
    await floatingIp.check({ ...old, connection: { ...connection, user: "other" } }, { ...old, connection });
    assert.deepEqual(cluster.log, []);
  });

  test("and warns once, without refusing anything, if the cluster is unreachable", async () => {
    const { cluster, connection } = newCluster();
    for (const node of cluster.nodes) node.openFails = new PacemakerError("connect", "nobody is there");
    for (const ip of ["192.0.2.80", "192.0.2.81"]) {
      const inputs = { connection, ...address, ip };
      assert.deepEqual((await floatingIp.check({}, inputs)).failures, []);
    }
    assert.match(stderr.text, /^warning: cluster: could not check the declared resources against the cluster: /);
    assert.equal(stderr.text.split("warning:").length, 2, stderr.text);
  });
});

/** What crm_resource prints where the agent refuses. */
const refusal = (reason: string): string =>
  `<pacemaker-result><resource-agent-action><agent-status code="6" reason="[findif] failed"/><command code="6">` +
  `<output source="stderr">Nov 26 16:13:01 ERROR: ${reason}\nocf-exit-reason:[findif] failed\n</output></command>` +
  `</resource-agent-action><status code="6"/></pacemaker-result>`;

describe("the agent validates the options on every node", () => {
  /** A cluster where the interface is missing on some nodes. */
  function without(nic: string, on: readonly string[]) {
    const made = newCluster();
    for (const node of made.cluster.nodes)
      node.answer = (argv) =>
        argv.includes("--validate") && argv.includes(`nic=${nic}`) && on.includes(node.name)
          ? {
              code: 6,
              stderr: "",
              stdout: refusal(`Invalid interface name [${nic}]: Device "${nic}" does not exist.`),
            }
          : undefined;
    const validations = () => made.cluster.log.filter((line) => line.includes("--validate"));
    return { ...made, validations };
  }

  test("and an address that cannot start on a node is refused with the agent's error for each node", async () => {
    const { cluster, connection } = without("eth9", ["node-02", "node-03"]);
    const inputs = { connection, ...address, nic: "eth9" };
    const { failures } = await floatingIp.check({}, inputs);
    assert.match(
      failures[0]!.reason,
      new RegExp(
        "^\\[conflict\\] web_ip: the agent ocf:heartbeat:IPaddr2 would not be able to start it on node-02, node-03:\n" +
          '    node-02: Invalid interface name \\[eth9\\]: Device "eth9" does not exist\\.\n' +
          '    node-03: Invalid .*\nCorrect "ip", "nic",',
      ),
    );
    assert.deepEqual(cluster.commits, []);
  });

  test("also when an existing resource changes", async () => {
    const { cluster, connection, validations } = without("eth9", ["node-03"]);
    cluster.edit("resource create web_ip ocf:heartbeat:IPaddr2 ip=192.0.2.80 nic=eth0 op monitor interval=30s");
    const old = { connection, ...address, nic: "eth0", monitorInterval: "30s" };
    const { failures } = await floatingIp.check(old, { ...old, nic: "eth9" });
    assert.match(failures[0]!.reason, /would not be able to start it on node-03:/);
    assert.ok(validations().length > 0);
  });

  test("but not for an unchanged resource whose interface has since broken", async () => {
    const { cluster, connection, validations } = without("eth9", ["node-03"]);
    cluster.edit("resource create web_ip ocf:heartbeat:IPaddr2 ip=192.0.2.80 nic=eth9 op monitor interval=30s");
    const old = { connection, ...address, nic: "eth9", monitorInterval: "30s" };
    const { failures } = await floatingIp.check(old, { ...old, monitorInterval: "10s" });
    assert.deepEqual(failures, []);
    assert.deepEqual(validations(), []);
  });

  test("but not for an interface that the program creates", async () => {
    const { connection } = without("eth0.10", ["node-01", "node-02"]);
    const inputs = { connection, ...address, nic: "eth0.10" };
    const refusals = async () => (await floatingIp.check({}, inputs)).failures.length;
    assert.equal(await refusals(), 1);
    declareResource(connection, "primitive", {
      resourceId: "vlan",
      agent: "ocf:heartbeat:iface-vlan",
      options: { vlan_interface: "eth0", vlan_id: 10 },
    });
    assert.equal(await refusals(), 0);
  });

  test("except on nodes from which a constraint bans the resource or its group", async () => {
    const { cluster, connection } = without("eth9", ["node-03"]);
    const inputs = { connection, ...address, nic: "eth9", group: "web" };
    const { failures } = await floatingIp.check({}, inputs);
    assert.match(failures[0]!.reason, /\("pcs constraint location 'regexp%\^web\$' avoids NODE"\)/);
    // Of what will be, a pattern may speak already.
    const looks = [
      { named: 'rsc-pattern="^w.b$"', score: "-INFINITY", refused: 0 },
      { named: 'rsc-pattern="^w.b$"', score: "-100", refused: 1 },
      { named: 'rsc="web"', score: "-INFINITY", refused: 0 },
      { named: 'rsc="web"', score: "-100", refused: 1 },
    ];
    for (const [index, { named, score, refused }] of looks.entries()) {
      if (index === 2) cluster.edit("resource create other ocf:heartbeat:Dummy", "resource group add web other");
      cluster.constraints = `<rsc_location id="ban" ${named} node="node-03" score="${score}"/>`;
      const user = `again-${index}`;
      const again = { ...inputs, connection: { ...connection, user } };
      const { failures } = await floatingIp.check({}, again);
      assert.equal(failures.length, refused, `${named} ${score}`);
    }
  });

  test("once for many addresses with the same relevant options", async () => {
    const { connection, validations } = without("eth9", []);
    for (const [index, ip] of ["192.0.2.81", "198.51.100.1"].entries())
      await floatingIp.check({}, { connection, resourceId: `ip-${index}`, ip, nic: "eth0", cidrNetmask: 24 });
    assert.equal(validations().length, 3);
    await floatingIp.check({}, { connection, resourceId: "ip-3", ip: "192.0.2.90", cidrNetmask: 24 });
    await floatingIp.check({}, { connection, resourceId: "ip-4", ip: "192.0.2.91", cidrNetmask: 24 });
    assert.equal(validations().length, 6);
  });

  test("and an unreachable node causes a warning, not a refusal", async () => {
    const { cluster, connection } = without("eth9", ["node-03"]);
    cluster.node("node-03").openFails = new PacemakerError("connect", "nobody is there");
    const inputs = { connection, ...address, nic: "eth9" };
    assert.deepEqual((await floatingIp.check({}, inputs)).failures, []);
    assert.match(stderr.text, /web_ip: could not check whether it can start on node-03: no response over SSH/);
  });
});

test("accepts a missing file that the program installs on the nodes", async () => {
  const { cluster, connection } = newCluster();
  let isThere = false;
  for (const node of cluster.nodes)
    node.answer = ([program, flag]) =>
      program === "/usr/bin/test" ? { code: isThere && flag === "-e" ? 0 : 1, stdout: "", stderr: "" } : undefined;
  const path = "/usr/local/bin/told";
  const reasons = async () => {
    const alertInputs = { connection, resourceId: "told", path };
    const app = { connection, resourceId: "app", unit: "app@one" };
    const looked = [
      await alert.check({}, alertInputs),
      await systemdResource.check({}, { ...app, monitorInterval: "30s" }),
    ];
    return looked.map(({ failures }) => failures[0]?.reason ?? "");
  };
  const refused = [/is missing or not executable on/, /there is no usable unit "app@one"/];
  const matches = (given: string[]) => given.forEach((reason, at) => assert.match(reason, refused[at]!));
  matches(await reasons());
  const own = { resourceId: "own", files: { [path]: {}, "/etc/systemd/system/app@.service": {} } };
  declareResource(connection, "synchronizedFiles", own);
  assert.deepEqual(await reasons(), ["", ""]);
  assert.match(stderr.text, /told: needs \S+told, which own must first copy to the nodes/);
  // One node was offline when the others got it.
  isThere = true;
  const [, , late] = cluster.nodes;
  const { answer } = late!;
  late!.answer = ([program]) => (program === "/usr/bin/test" ? { code: 1, stdout: "", stderr: "" } : undefined);
  assert.deepEqual(await reasons(), ["", ""]);
  late!.answer = answer!;
  // Once it is there, it has to do.
  matches(await reasons());
});

test("adopts a deprecated option that the cluster has, and refuses a new one", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create power stonith:fence_some ipaddr=192.0.2.9");
  describeAgents(
    cluster,
    `<parameter name="ip" required="1" obsoletes="ipaddr"/><parameter name="ipaddr" required="1" deprecated="1"/>`,
  );
  const given = { agent: "fence_some", options: { ipaddr: "192.0.2.9" } };
  const refused = async (resourceId: string) =>
    (await stonithDevice.check({}, { connection, resourceId, ...given })).failures;
  assert.deepEqual(await refused("power"), []);
  assert.match((await refused("other"))[0]!.reason, /node-01: ipaddr is deprecated: use ip\n/);
});

test("validates all options of a recreated resource, regardless of the cluster's values", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create old ocf:heartbeat:Some gone=1");
  describeAgents(cluster, `<parameter name="other"/>`);
  const inputs = { connection, resourceId: "old", agent: "ocf:heartbeat:Some", options: { gone: "1" } };
  const refused = async () => (await primitive.check({}, inputs)).failures.map(({ reason }) => reason);
  assert.deepEqual(await refused(), []);
  sessionFor(connection).journal.replacements.record(inputs, inputs);
  assert.match((await refused())[0] ?? "", /gone is not a parameter/);
});

test("a fencing device with several plugs for a node is accepted and adopted", async () => {
  const { cluster, connection } = newCluster();
  describeAgents(cluster, "");
  const map = "node-01:1,2;node-02:3,4";
  cluster.edit(`resource create power stonith:fence_some pcmk_host_map=${map}`);
  const inputs = {
    connection,
    resourceId: "power",
    agent: "fence_some",
    hosts: { "node-01": "1,2", "node-02": "3,4" },
  };
  assert.deepEqual((await stonithDevice.check({}, inputs)).failures, []);
  const { outs } = await stonithDevice.create(inputs);
  const { props } = await stonithDevice.read!("power", outs!);
  assert.deepEqual((props as typeof inputs).hosts, inputs.hosts);
  const wrong = { ...inputs, hosts: { "node-01": "1, 2" } };
  const [failure] = (await stonithDevice.check({}, wrong)).failures;
  assert.match(failure!.reason, /one or more plug names, such as "1,2"/);
});

test("a fencing device must be started if it waits for a constraint that is no longer declared", async () => {
  const { cluster, connection } = newCluster();
  const state = { connection, resourceId: "power", agent: "fence_some" };
  cluster.edit("resource create power stonith:fence_some");
  const isIncomplete = async () => {
    sessionFor(connection).cibCache.invalidate();
    const { props } = await stonithDevice.read("power", state);
    return (props as { incomplete?: true }).incomplete;
  };
  assert.equal(await isIncomplete(), undefined);
  cluster.edit("resource meta power target-role=Stopped pulumi-staged=away");
  assert.equal(await isIncomplete(), true);
});

test("the order of a fencing device's nodes does not matter", async () => {
  const { cluster, connection } = newCluster();
  describeAgents(cluster, "");
  cluster.edit(
    "resource create power stonith:fence_some pcmk_host_map=node-9:1;node-10:2 pcmk_host_list=node-9,node-10",
  );
  const inputs = { connection, resourceId: "power", agent: "fence_some", hosts: { "node-10": 2, "node-9": 1 } };
  assert.deepEqual((await stonithDevice.check({}, inputs)).failures, []);
  const { outs } = await stonithDevice.create(inputs);
  const { props } = await stonithDevice.read!("power", outs!);
  assert.deepEqual((props as typeof inputs).hosts, inputs.hosts);
});

test("a tag whose new id is in use is refused before the old tag is deleted", async () => {
  const { cluster, connection } = newCluster();
  cluster.edit("resource create a ocf:heartbeat:Dummy", "resource create b ocf:heartbeat:Dummy");
  cluster.tags.set("old", ["a"]);
  cluster.tags.set("night", ["b"]);
  const given = (resourceId: string) => ({ connection, resourceId, resources: ["a"] });
  const { failures } = await tag.check(given("old"), given("night"));
  assert.match(failures[0]?.reason ?? "", /night exists in the cluster and differs/);
});

/** Each agent is installed on every node, and has these parameters. */
function describeAgents({ nodes }: ReturnType<typeof newCluster>["cluster"], parameters: string): void {
  const stdout = `<resource-agent><parameters>${parameters}</parameters></resource-agent>`;
  for (const node of nodes)
    node.answer = (argv) => (argv.includes("--show-metadata") ? { code: 0, stdout, stderr: "" } : undefined);
}
