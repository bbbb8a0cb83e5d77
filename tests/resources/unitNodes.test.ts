/** The nodes on which a systemd unit is stopped and disabled, and the warnings about the other nodes. */
import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import { failed, type FakeNode } from "../pacemaker/transaction/fakeCluster";
import test from "node:test";
import assert from "node:assert/strict";
import { PacemakerError } from "../../provider/src/common/errors";
import { systemdResource } from "../support/provider";

const stderr = captureStderr();

function setting(names?: readonly string[]) {
  const { cluster, connection } = newCluster(names);
  for (const node of cluster.nodes)
    node.units.set("postfix", { UnitFileState: "enabled", ActiveState: "active", WantedBy: "multi-user.target" });
  const inputs = { connection, resourceId: "mail", unit: "postfix", monitorInterval: "30s", group: "mail-stack" };
  return { cluster, inputs };
}

const isOff = (node: FakeNode | undefined): boolean => {
  const unit = node?.units.get("postfix");
  return unit?.UnitFileState !== "enabled" && unit?.ActiveState === "inactive";
};

/** Its answers are its own, whatever the cluster's status says of it. */
function answersOf(node: FakeNode, tool: string, answer: () => ReturnType<typeof failed>): void {
  const before = node.answer;
  node.answer = (argv, options) => (argv[0] === tool ? answer() : before?.(argv, options));
}

test("a partitioned node is not changed, and is processed later", async () => {
  const { cluster, inputs } = setting();
  cluster.nodes[2]!.online = false;
  const { outs } = await systemdResource.create(inputs);
  assert.deepEqual(cluster.nodes.map(isOff), [true, true, false]);
  assert.deepEqual(outs.pendingNodes, ["node-03"]);
  assert.match(stderr.text, /could not be stopped and disabled on node-03/);
});

test("a node whose Pacemaker is down is processed immediately if SSH works", async () => {
  const { cluster, inputs } = setting();
  const third = cluster.nodes[2]!;
  third.online = false;
  answersOf(third, "/usr/sbin/crm_node", () => failed(102, "Could not connect to controller\n"));
  answersOf(third, "/bin/uname", () => ({ code: 0, stdout: "node-03.example.org\n", stderr: "" }));
  const { outs } = await systemdResource.create(inputs);
  assert.deepEqual(cluster.nodes.map(isOff), [true, true, true]);
  assert.equal(outs.pendingNodes, undefined);
});

test("a host without Pacemaker is not touched unless it is one of the offline nodes", async () => {
  const { cluster, inputs } = setting();
  const third = cluster.nodes[2]!;
  third.online = false;
  answersOf(third, "/usr/sbin/crm_node", () => failed(102, "no controller\n"));
  answersOf(third, "/bin/uname", () => ({ code: 0, stdout: "somebody-else\n", stderr: "" }));
  const { outs } = await systemdResource.create(inputs);
  assert.deepEqual(cluster.nodes.map(isOff), [true, true, false]);
  assert.deepEqual(outs.pendingNodes, ["node-03"]);
});

test("a host that is a node of another cluster is refused before anything is touched", async () => {
  const { cluster, inputs } = setting();
  answersOf(cluster.nodes[2]!, "/usr/sbin/crm_node", () => ({ code: 0, stdout: "db-1\n", stderr: "" }));
  await assert.rejects(systemdResource.create(inputs), {
    message:
      "[configuration] mail: 192.0.2.13:22 is the node db-1, but the cluster's only nodes are node-01, node-02, node-03. " +
      "Correct connection.hosts. Nothing was changed.",
  });
  assert.deepEqual(cluster.nodes.map(isOff), [false, false, false]);
  assert.deepEqual(cluster.commits, []);
});

test("a host that is down does not delay the other hosts", async () => {
  const { cluster, inputs } = setting();
  const third = cluster.nodes[2]!;
  third.online = false;
  third.openTakes = 6000;
  third.openFails = new PacemakerError("connect", "down", third.address);
  const { outs } = await systemdResource.create(inputs);
  assert.deepEqual([...cluster.connecting], ["node-03"]);
  assert.deepEqual(outs.pendingNodes, ["node-03"]);
});

test("checks the unit again if the connection is lost during systemctl", async () => {
  const { cluster, inputs } = setting();
  const first = cluster.nodes[0]!;
  first.answer = async (argv, options) => {
    if (!argv.includes("disable")) return undefined;
    await cluster.run(first, argv, options);
    throw new PacemakerError("unknown-outcome", "lost", first.address);
  };
  await systemdResource.create(inputs);
  assert.deepEqual(cluster.nodes.map(isOff), [true, true, true]);
});

test("a SysV init script is disabled together with its links", async () => {
  const { cluster, inputs } = setting();
  for (const node of cluster.nodes) {
    node.units.set("postfix", { UnitFileState: "generated", ActiveState: "active", WantedBy: "multi-user.target" });
    let links = true;
    node.answer = (argv, options) => {
      if (argv.includes("is-enabled")) return links ? { code: 0, stdout: "", stderr: "" } : failed(1, "");
      if (argv.includes("disable")) {
        assert.equal(options.environment, undefined);
        links = false;
        node.units.get("postfix")!.ActiveState = "inactive";
        return { code: 0, stdout: "", stderr: "" };
      }
      return undefined;
    };
  }
  await systemdResource.create(inputs);
  for (const { name } of cluster.nodes)
    assert.ok(cluster.log.includes(`${name}: /usr/bin/systemctl disable --now postfix.service`));
});

test("a unit that Podman generated is stopped but not disabled", async () => {
  const { cluster, inputs } = setting();
  for (const node of cluster.nodes) {
    node.units.set("postfix", { UnitFileState: "generated", ActiveState: "active", WantedBy: "multi-user.target" });
    node.answer = (argv) => (argv.includes("is-enabled") ? { code: 0, stdout: "generated\n", stderr: "" } : undefined);
  }
  await systemdResource.create(inputs);
  const log = cluster.log.join("\n");
  assert.match(log, /systemctl stop postfix\.service/);
  assert.doesNotMatch(log, /systemctl disable/);
  assert.match(stderr.text, /starts on node-01 at every boot/);
});

test("does not advise stopping a socket that the service requires", async () => {
  for (const UnitFileState of ["enabled", "disabled"]) {
    const { cluster, inputs } = setting();
    for (const node of cluster.nodes) {
      node.units.set("postfix", {
        ...node.units.get("postfix"),
        ActiveState: "active",
        TriggeredBy: "postfix.socket",
      });
      node.units.set("postfix.socket", { ActiveState: "active", UnitFileState, RequiredBy: "postfix.service" });
    }
    const before = stderr.text.length;
    await systemdResource.create(inputs);
    const printed = stderr.text.slice(before);
    if (UnitFileState === "enabled") assert.match(printed, /"systemctl disable postfix\.socket" there to prevent this/);
    else assert.doesNotMatch(printed, /postfix\.socket/);
  }
});

test("warns of a socket that would start the service outside the cluster's control", async () => {
  const { cluster, inputs } = setting();
  for (const node of cluster.nodes.slice(0, 2)) {
    node.units.set("postfix", { ...node.units.get("postfix"), TriggeredBy: "postfix.socket other.timer" });
    node.units.set("postfix.socket", { ActiveState: "active" });
  }
  await systemdResource.create(inputs);
  assert.match(
    stderr.text,
    /^warning: mail: its unit can still be started by postfix\.socket on node-01, node-02, outside the cluster's control\. Run "systemctl disable --now postfix\.socket" there to prevent this\.$/m,
  );
  assert.doesNotMatch(stderr.text, /other\.timer/);
});

test("warns of a service whose stop also stops this one, if that service is in use", async () => {
  const { cluster, inputs } = setting();
  for (const node of cluster.nodes) {
    node.units.set("web@mx", { PartOf: "web.service idle.service some.slice" });
    node.units.set("idle", { ActiveState: "inactive" });
    const ActiveState = node.name === "node-03" ? "inactive" : "active";
    node.units.set("web", { ActiveState });
  }
  await systemdResource.create({ ...inputs, unit: "web@mx" });
  assert.match(
    stderr.text,
    /^warning: mail: systemd stops web@mx\.service whenever web\.service stops \(PartOf= in its \[Unit\] section, on node-01, node-02\), even if Pacemaker or an upgrade stops web\.service\. /m,
  );
  assert.doesNotMatch(stderr.text, /idle\.service/);
});

test("refuses a wrapper of several instances", async () => {
  const { cluster, inputs } = setting();
  for (const node of cluster.nodes)
    node.units.set("postfix", {
      Type: "oneshot",
      RemainAfterExit: "yes",
      Wants: "postfix@-.service postfix@out.service",
      ActiveState: "active",
    });
  await assert.rejects(systemdResource.create({ ...inputs, followWrapper: true }), {
    message:
      '[cluster] mail: "postfix" on node-01 is an empty wrapper for several units: postfix@-, postfix@out. It would count as ' +
      'running even if they failed, so set "unit" to the one that Pacemaker should run. Nothing was changed.',
  });
  assert.deepEqual(cluster.commits, []);
});

test("leaves a unit running on another node while an operator has made the resource unmanaged", async () => {
  const { cluster, inputs } = setting();
  const { outs } = await systemdResource.create({ ...inputs, group: undefined });
  const [first, second] = cluster.nodes;
  first!.answer = async (argv, options) => {
    if (argv[0] !== "/usr/sbin/crm_mon") return undefined;
    const real = await cluster.run(first!, argv, options);
    return { ...real, stdout: real.stdout.replaceAll('managed="true"', 'managed="false"') };
  };
  second!.units.get("postfix")!.ActiveState = "active";
  await systemdResource.update("mail", outs, { ...inputs, group: undefined, monitorInterval: "20s" });
  assert.equal(second!.units.get("postfix")!.ActiveState, "active");
  assert.match(
    stderr.text,
    /mail: postfix runs on node-02 outside the cluster's control\. It was left running, because Pacemaker would not start it now \(mail is unmanaged\)\./,
  );
});

test("does not stop a service that the cluster moved while the nodes were inspected", async () => {
  const { cluster, inputs } = setting();
  const alone = { ...inputs, group: undefined };
  const { outs } = await systemdResource.create(alone);
  const from = cluster.nodes.find(({ name }) => name === cluster.runsOn("mail"))!;
  const others = cluster.nodes.filter((node) => node !== from);
  for (const node of cluster.nodes)
    node.answer = (argv) => {
      if (argv[0] !== "/usr/bin/systemctl" || cluster.standby.size > 0) return undefined;
      cluster.standby.add(from.name);
      cluster.settle();
      const now = others.find(({ name }) => name === cluster.runsOn("mail"))!;
      now.units.get("postfix")!.ActiveState = "active";
      return undefined;
    };
  await systemdResource.update("mail", outs, { ...alone, monitorInterval: "20s" });
  const now = cluster.node(cluster.runsOn("mail")!);
  assert.notEqual(now, from);
  assert.equal(now.units.get("postfix")!.ActiveState, "active");
});

test("setting followWrapper runs the instance instead of the wrapper", async () => {
  const { cluster, inputs } = setting();
  for (const node of cluster.nodes) {
    node.units.set("postfix", {
      Type: "oneshot",
      RemainAfterExit: "yes",
      Wants: "postfix@-.service",
      ActiveState: "active",
    });
    node.units.set("postfix@-", { ActiveState: "active" });
  }
  const alone = { ...inputs, group: undefined };
  const { outs } = await systemdResource.create(alone);
  assert.equal(cluster.primitive("mail")?.agent, "systemd:postfix");
  const updated = await systemdResource.update("mail", outs, { ...alone, followWrapper: true });
  assert.equal(cluster.primitive("mail")?.agent, "systemd:postfix@-");
  assert.equal(updated.outs.registeredUnit, "postfix@-");
});

test("stores the wrapper's instance in the state even if it does not start", async () => {
  const { cluster, inputs } = setting();
  for (const node of cluster.nodes) {
    node.units.set("postfix", { Type: "oneshot", RemainAfterExit: "yes", Wants: "postfix@-.service" });
    node.units.set("postfix@-", {});
  }
  cluster.startFails.add("mail");
  const wanted = { ...inputs, group: undefined, followWrapper: true };
  await assert.rejects(
    systemdResource.create(wanted),
    (error: { properties?: Record<string, unknown> }) => error.properties?.registeredUnit === "postfix@-",
  );
});

test("an adopted wrapper is left unchanged, with a warning", async () => {
  const { cluster, inputs } = setting();
  for (const node of cluster.nodes) {
    node.units.set("postfix", { Type: "oneshot", RemainAfterExit: "yes", Wants: "postfix@-.service" });
    node.units.set("postfix@-", {});
  }
  cluster.edit("resource create mail systemd:postfix op monitor interval=30s");
  await systemdResource.create({ ...inputs, group: undefined, followWrapper: true });
  assert.equal(cluster.primitive("mail")?.agent, "systemd:postfix");
  assert.match(
    stderr.text,
    /mail: runs systemd:postfix, which is an empty wrapper: it is reported as running regardless of the state of postfix@-\. It is left unchanged\. Set unit to "postfix@-" to run that unit instead\./,
  );
});

test("reports a new unit's effects on other units, and skips those queries once Pacemaker runs it", async () => {
  const { cluster, inputs } = setting();
  for (const { units } of cluster.nodes) {
    Object.assign(units.get("postfix")!, {
      Conflicts: "shutdown.target rival.service",
      Install: "Also=helper.service",
    });
    units.set("rival", { ActiveState: "active" });
    units.set("helper", { UnitFileState: "enabled" });
  }
  const alone = { ...inputs, group: undefined };
  const queryCount = (): number =>
    cluster.log.filter((line) => /systemctl (cat|show --property=Id,ActiveState) /.test(line)).length;
  const warningCount = (): number =>
    stderr.text.split(/systemd stops rival\.service|disables helper\.service/).length - 1;

  const { failures } = await systemdResource.check({}, alone);
  assert.deepEqual(failures, []);
  const { outs } = await systemdResource.create(alone);
  assert.equal(warningCount(), 2, stderr.text);
  const before = queryCount();
  assert.ok(before >= 6, `${before} questions`);

  const changed = { ...alone, monitorInterval: "20s" };
  await systemdResource.check(alone, changed);
  await systemdResource.update("mail", outs, changed);
  assert.equal(warningCount(), 2, stderr.text);
  assert.equal(queryCount(), before);
});

test("restores the link of a linked unit, which the cluster needs to start it", async () => {
  const { cluster, inputs } = setting();
  const first = cluster.nodes[0]!;
  const links: string[] = [];
  first.answer = (argv) => {
    if (argv[0] === "/bin/readlink") {
      const at = argv.includes("-f") ? "v12" : "current";
      const stdout = `/opt/mail/${at}/postfix.service\n`;
      return { code: 0, stdout, stderr: "" };
    }
    if (!argv.includes("link")) return undefined;
    links.push(argv.join(" "));
    return links.length === 1 ? undefined : failed(1, "");
  };
  await systemdResource.create(inputs);
  const command = "/usr/bin/systemctl link /opt/mail/current/postfix.service";
  assert.deepEqual(links, [command, command]);
  assert.match(stderr.text, /postfix is no longer linked .* on node-01, and/);
});

test("does not disable a unit whose link cannot be restored", async () => {
  const { cluster, inputs } = setting();
  const first = cluster.nodes[0]!;
  first.answer = (argv) =>
    argv[0] === "/bin/readlink"
      ? { code: 0, stdout: "/opt/mail/postfix.service\n", stderr: "" }
      : argv.includes("link")
        ? failed(1, "Read-only file system\n")
        : undefined;
  await assert.rejects(
    systemdResource.create(inputs),
    /postfix on node-01 is linked from \/opt\/mail\/postfix\.service.*\n.*Read-only/,
  );
  assert.equal(first.units.get("postfix")?.UnitFileState, "enabled");
});

test("restarts a previously running unit when the creation is rolled back", async () => {
  const { cluster, inputs } = setting();
  const [first] = cluster.nodes;
  for (const node of cluster.nodes.slice(1)) node.units.set("postfix", { UnitFileState: "disabled" });
  cluster.startFails.add("mail");
  await assert.rejects(
    systemdResource.create({ ...inputs, group: undefined, rollback: true }),
    /mail is no longer in the cluster/,
  );
  const { UnitFileState, ActiveState } = first!.units.get("postfix")!;
  assert.deepEqual([UnitFileState, ActiveState], ["enabled", "active"]);
});

test("warns of a static unit that starts at every boot", async () => {
  const { cluster, inputs } = setting();
  for (const node of cluster.nodes)
    node.units.set("postfix", { UnitFileState: "static", ActiveState: "active", WantedBy: "multi-user.target" });
  await systemdResource.check({}, inputs);
  assert.match(stderr.text, /postfix starts on node-01 at every boot, outside/);
});

test("with one node down, a guest node need not be reached", async () => {
  const { cluster, inputs } = setting();
  const third = cluster.nodes[2]!;
  third.online = false;
  third.openFails = new PacemakerError("connect", "down", third.address);
  cluster.remotes.push("guest");
  const { outs } = await systemdResource.create(inputs);
  assert.deepEqual(outs.pendingNodes, ["node-03"]);
  assert.match(stderr.text, /was not stopped and disabled on guest/);
});

test("a remote node without crm_node is identified by its host name", async () => {
  const { cluster, inputs } = setting();
  const third = cluster.nodes[2]!;
  const status = (await cluster.run(third, ["/usr/sbin/crm_mon"])).stdout;
  const asRemote = status.replace(
    /<node name="node-03"([^>]*?)( type="member")?\/>/,
    `<node name="node-03"$1 type="remote"/>`,
  );
  answersOf(third, "/usr/sbin/crm_node", () => failed(127, "sh: 1: /usr/sbin/crm_node: not found\n"));
  answersOf(third, "/usr/sbin/crm_mon", () => ({ code: 0, stdout: asRemote, stderr: "" }));
  answersOf(third, "/bin/uname", () => ({ code: 0, stdout: "node-03.example.org\n", stderr: "" }));
  await systemdResource.create(inputs);
  assert.deepEqual(cluster.nodes.map(isOff), [true, true, true]);
});

test("a host that is added to the connection has its unit disabled by that update", async () => {
  const { cluster, inputs } = setting();
  const { hosts } = inputs.connection;
  const { id, outs } = await systemdResource.create({
    ...inputs,
    connection: { ...inputs.connection, hosts: hosts.slice(0, 2) },
  });
  assert.deepEqual(cluster.nodes.map(isOff), [true, true, false]);
  await systemdResource.update(id, outs, inputs);
  assert.deepEqual(cluster.nodes.map(isOff), [true, true, true]);
});

test("advises pcs instead of systemctl to stop a dependent unit that the cluster manages", async () => {
  const { cluster, inputs } = setting();
  for (const { units } of cluster.nodes) {
    Object.assign(units.get("postfix")!, { ConsistsOf: "postfix@mx.service" });
    units.set("postfix@mx", { ActiveState: "active" });
  }
  cluster.edit("resource create mx systemd:postfix@mx op monitor interval=30s");
  const { failures } = await systemdResource.check({}, inputs);
  const printed = failures.map(({ reason }) => reason).join("\n");
  assert.match(printed, /"pcs resource disable mx" until this is done/);
  assert.doesNotMatch(printed, /systemctl stop/);
});
