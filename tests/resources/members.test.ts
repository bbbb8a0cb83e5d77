import { newCluster } from "./fakeSsh";
import { captureStderr } from "./captureStderr";
import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { floatingIp, locationConstraint, resourceGroup, systemdResource } from "../support/provider";
import { sessionFor } from "../support/deployment";
import { encodeManifest } from "../../provider/src/engine/manifest/codec";

type Properties = Record<string, unknown>;
type State = { id: string; outs: Properties };

const stderr = captureStderr();

async function messageOf(work: Promise<unknown>): Promise<string> {
  const error = await work.then(
    () => assert.fail("it succeeded"),
    (thrown: Error) => thrown,
  );
  return error.message;
}

/** A cluster with units, and what a program declares on it. */
function setting() {
  const { cluster, connection } = newCluster();
  for (const { units } of cluster.nodes) for (const unit of ["nginx", "caddy"]) units.set(unit, {});
  let last = 30;
  const address = (id: string, more: Properties = {}) => ({
    connection,
    resourceId: id,
    ip: `192.0.2.${(last += 1)}`,
    monitorInterval: "30s",
    group: "web",
    ...more,
  });
  const service = (id: string, more: Properties = {}) => ({
    connection,
    resourceId: id,
    unit: "nginx",
    monitorInterval: "30s",
    group: "web",
    ...more,
  });
  const group = (id: string, members: string[], more: Properties = {}) => ({
    connection,
    resourceId: id,
    members,
    ...more,
  });
  return { cluster, address, service, group };
}

type Setting = ReturnType<typeof setting>;

/** Makes addresses, and the group of them. */
async function made({ address, group }: Setting, ...ids: string[]) {
  const members: Record<string, State> = {};
  for (const id of ids) members[id] = await floatingIp.create(address(id));
  return { members, web: await resourceGroup.create(group("web", ids)) };
}

const membersOf = ({ cluster }: Setting, id = "web") => cluster.group(id)?.members.map((member) => member.id);

const marksOf = ({ cluster }: Setting, id: string) => cluster.primitive(id)?.meta;

/** Somebody else's address. */
const makeVip = ({ cluster }: Setting): void => cluster.edit("resource create vip ocf:heartbeat:IPaddr2 ip=192.0.2.77");

describe("deleting a group", () => {
  test("leaves undeclared members running", async () => {
    const here = setting();
    makeVip(here);
    const own = await floatingIp.create(here.address("own"));
    const web = await resourceGroup.create(here.group("web", ["vip", "own"]));
    await resourceGroup.delete("web", web.outs as Properties);
    assert.ok(here.cluster.runsOn("vip"));
    assert.equal(here.cluster.runsOn("own"), undefined);
    await floatingIp.delete("own", own.outs as Properties);
  });

  test("leaves undeclared members running when its creation is rolled back", async () => {
    const here = setting();
    makeVip(here);
    await floatingIp.create(here.address("own"));
    here.cluster.startFails.add("own");
    await assert.rejects(resourceGroup.create(here.group("web", ["vip", "own"], { rollback: true })));
    assert.ok(here.cluster.runsOn("vip"));
  });

  test("leaves undeclared members running if a declared member does not start", async () => {
    const here = setting();
    makeVip(here);
    const own = await floatingIp.create(here.address("own"));
    const web = await resourceGroup.create(here.group("web", ["vip", "own"]));
    await floatingIp.update("own", own.outs as Properties, { ...(own.outs as Properties), group: undefined });
    here.cluster.startFails.add("own");
    await assert.rejects(resourceGroup.delete("web", web.outs as Properties));
    assert.ok(here.cluster.runsOn("vip"));
  });

  test("leaves an undeclared member running, as does an update that removes it from the group", async () => {
    const here = setting();
    makeVip(here);
    await floatingIp.create(here.address("own"));
    const web = await resourceGroup.create(here.group("web", ["own", "vip"]));
    await resourceGroup.update("web", web.outs as Properties, here.group("web", ["own"]));
    assert.ok(here.cluster.runsOn("vip"));
  });

  test("leaves members running that are now declared without a group", async () => {
    const here = setting();
    const alone = here.address("alone", { group: undefined });
    await floatingIp.check({}, alone);
    await floatingIp.create(alone);
    await floatingIp.create(here.address("own"));
    const both = here.group("web", ["own", "alone"]);
    const { outs } = await resourceGroup.create(both);
    await resourceGroup.update("web", outs, here.group("web", ["own"]));
    assert.ok(here.cluster.runsOn("alone"));
    const again = await resourceGroup.update("web", { ...outs, members: ["own"] }, both);
    await resourceGroup.delete("web", again.outs as Properties);
    assert.ok(here.cluster.runsOn("alone"));
    assert.equal(here.cluster.runsOn("own"), undefined);
    here.cluster.startFails.add("own");
    await assert.rejects(resourceGroup.create({ ...both, rollback: true }));
    assert.ok(here.cluster.runsOn("alone"));
  });

  test("starts members that an interrupted update removed from it, also after a refresh", async () => {
    for (const isDeleted of [false, true]) {
      const here = setting();
      makeVip(here);
      const own = here.address("own");
      await floatingIp.create(own);
      const { outs } = await resourceGroup.create(here.group("web", ["own", "vip"]));
      here.cluster.edit("resource group remove web vip", "resource meta vip target-role=Stopped pulumi-staged=web");
      sessionFor(own.connection).cibCache.invalidate();
      const { props } = await resourceGroup.read("web", outs);
      if (isDeleted) await resourceGroup.delete("web", props!);
      else await resourceGroup.update("web", props!, here.group("web", ["own"]));
      assert.ok(here.cluster.runsOn("vip"), `deleted: ${isDeleted}`);
    }
  });

  test("starts a member that waits for a constraint that someone deleted", async () => {
    const here = setting();
    const inputs = here.address("alone", { group: undefined });
    const { connection } = inputs;
    await floatingIp.check({}, inputs);
    await floatingIp.create(inputs);
    await floatingIp.create(here.address("own"));
    const { outs } = await resourceGroup.create(here.group("web", ["own", "alone"]));
    const apart = {
      connection,
      resourceId: "apart",
      resource: "alone",
      node: "node-03",
      score: "-INFINITY",
      __provider: "text",
    };
    const { outs: made } = await locationConstraint.create(apart);
    here.cluster.constraints = "";
    sessionFor(connection).cibCache.invalidate();
    sessionFor(connection).program.merge({ constraints: { alone: ["apart"] } });
    await locationConstraint.check(made!, apart);
    await locationConstraint.diff("apart", { ...made, __provider: "text" }, apart);
    await resourceGroup.update("web", outs, here.group("web", ["own"]));
    assert.ok(here.cluster.runsOn("alone"));
  });

  test("lets members that Pulumi checks later start themselves", async () => {
    const here = setting();
    const alone = here.address("alone", { group: undefined });
    const { outs: was } = await floatingIp.create(alone);
    await floatingIp.create(here.address("own"));
    const { outs } = await resourceGroup.create(here.group("web", ["own", "alone"]));
    // As in a later run, which has asked about the group alone.
    const connection = { ...alone.connection, user: `${alone.connection.user}-later` };
    await resourceGroup.update(
      "web",
      { ...outs, connection, foreign: undefined },
      { ...here.group("web", ["own"]), connection },
    );
    const same = { ...alone, connection };
    await floatingIp.check({ ...was, connection }, same);
    const { changes } = await floatingIp.diff("alone", { ...was, connection }, same);
    assert.equal(changes, true);
    await floatingIp.update("alone", { ...was, connection }, same);
    assert.ok(here.cluster.runsOn("alone"));
  });

  test("keeps members stopped that are getting their own constraints", async () => {
    const here = setting();
    const inputs = here.address("alone", { group: undefined });
    await floatingIp.check({}, inputs);
    await floatingIp.create(inputs);
    await floatingIp.create(here.address("own"));
    const { outs } = await resourceGroup.create(here.group("web", ["own", "alone"]));
    sessionFor(inputs.connection).program.merge({ constraints: { alone: ["apart"] } });
    await resourceGroup.update("web", outs, here.group("web", ["own"]));
    assert.equal(here.cluster.runsOn("alone"), undefined);
    await locationConstraint.create({
      connection: inputs.connection,
      resourceId: "apart",
      resource: "alone",
      node: "node-03",
      score: "-INFINITY",
    });
    assert.ok(here.cluster.runsOn("alone"));
  });

  test("keeps the members disabled if an operator disabled the group", async () => {
    const here = setting();
    makeVip(here);
    const web = await resourceGroup.create(here.group("web", ["vip"]));
    here.cluster.edit("resource meta web target-role=Stopped");
    await resourceGroup.delete("web", web.outs as Properties);
    assert.deepEqual(marksOf(here, "vip"), { "target-role": "Stopped" });
  });
});

describe("a member that is Postfix, with mail in its queue", () => {
  async function withMail() {
    const here = setting();
    for (const node of here.cluster.nodes) {
      node.units.set("postfix", {});
      node.answer = ([program, , script]) =>
        program === "/bin/sh" && script?.includes("queue_directory")
          ? { code: 0, stdout: "folder /etc/postfix\nnow 1000\ndeferred 2\nend\n", stderr: "" }
          : undefined;
    }
    await floatingIp.create(here.address("a"));
    const s = await systemdResource.create(here.service("s", { unit: "postfix" }));
    const web = await resourceGroup.create(here.group("web", ["a", "s"]));
    return { here, s, web };
  }

  test("is not deleted after it is removed from a group that remains", async () => {
    const { here, s, web } = await withMail();
    await resourceGroup.update("web", web.outs, here.group("web", ["a"]));
    assert.equal(marksOf(here, "s")?.["pulumi-staged"], "web");
    assert.match(
      await messageOf(systemdResource.delete("s", s.outs)),
      /^\[conflict\] s: queued mail would be left with no Postfix to deliver it: .*node-01 has 2 messages/,
    );
    assert.ok(here.cluster.primitive("s"));
  });

  test("is not deleted if its group is replaced by one without it", async () => {
    const { here, s, web } = await withMail();
    const next = here.group("web2", ["a"]);
    await resourceGroup.diff("web", web.outs, next);
    await resourceGroup.delete("web", web.outs);
    await resourceGroup.create(next);
    assert.match(
      await messageOf(systemdResource.delete("s", s.outs)),
      /queued mail would be left with no Postfix to deliver it/,
    );
  });

  test("is not deleted by the run after that replacement either", async () => {
    const { here, s, web } = await withMail();
    const next = here.group("web2", ["a"]);
    await resourceGroup.diff("web", web.outs, next);
    await resourceGroup.delete("web", web.outs);
    await resourceGroup.create(next);
    const { connection } = s.outs as { connection: { user?: string } };
    const later = { ...connection, user: `${connection.user}-later` };
    assert.match(
      await messageOf(systemdResource.delete("s", { ...s.outs, connection: later })),
      /queued mail would be left with no Postfix to deliver it/,
    );
    assert.ok(here.cluster.primitive("s"));
  });

  test("is not checked again after its group was deleted with permission to leave the mail", async () => {
    const { here, s, web } = await withMail();
    await resourceGroup.delete("web", { ...web.outs, strandedMail: "leave" });
    await systemdResource.delete("s", s.outs);
    assert.equal(here.cluster.primitive("s"), undefined);
    assert.match(stderr.text, /s: leaves mail queued on node-01/);
  });
});

describe("a resource that was not running before", () => {
  const given = { monitorInterval: "30s" };

  test("is adopted with a warning", async () => {
    const here = setting();
    here.cluster.startFails.add("a");
    here.cluster.edit("resource create a systemd:nginx op monitor interval=30s");
    const inputs = here.service("a", { ...given, group: undefined });
    const { outs } = await systemdResource.create(inputs);
    assert.equal((outs as Properties).incomplete, undefined);
    assert.match(
      stderr.text,
      /a: is adopted although it is not fully started: a did not run before the adoption either\.\n/,
    );
  });

  test("is not deleted by a rollback if it was adopted", async () => {
    const here = setting();
    here.cluster.startFails.add("a");
    here.cluster.edit("resource create a ocf:heartbeat:IPaddr2 ip=192.0.2.77 op monitor interval=30s");
    const inputs = here.address("a", { group: undefined, adopt: "update", rollback: true });
    const message = await messageOf(floatingIp.create(inputs));
    assert.match(message, /a failed to start/);
    assert.ok(here.cluster.primitive("a"));
  });

  test("must start if it is new or changed", async () => {
    for (const more of [{}, { adopt: "update" }]) {
      const here = setting();
      here.cluster.startFails.add("a");
      if ("adopt" in more) here.cluster.edit("resource create a systemd:caddy op monitor interval=30s");
      const inputs = here.service("a", { ...more, group: undefined });
      await assert.rejects(systemdResource.create(inputs));
    }
  });
});

describe("deleting a member", () => {
  test("together with another one restarts the member between them", async () => {
    const here = setting();
    const { members } = await made(here, "a", "b", "theirs", "x");
    let late: Promise<void> | undefined;
    for (const node of here.cluster.nodes)
      node.answer = () => {
        if (!late && !here.cluster.primitive("b")) late = floatingIp.delete("x", members.x!.outs);
        return undefined;
      };
    await floatingIp.delete("b", members.b!.outs);
    await late;
    assert.ok(here.cluster.runsOn("theirs"));
  });
});

describe("a change of a member", () => {
  test("that reverts an interrupted move to another group lets the old group start it", async () => {
    const here = setting();
    const { members, web } = await made(here, "a", "b");
    const moved = { ...members.b!.outs, group: "other" };
    here.cluster.edit("resource group remove web b", "resource meta b target-role=Stopped pulumi-staged=other");
    await floatingIp.update("b", moved, { ...moved, group: "web" });
    const same = here.group("web", ["a", "b"]);
    assert.equal((await resourceGroup.diff("web", web.outs, same)).changes, true);
    await resourceGroup.update("web", web.outs, same);
    assert.ok(here.cluster.runsOn("b"));
  });

  test("clears the failures of that member only", async () => {
    const here = setting();
    here.cluster.startFails.add("b");
    const { members } = await made(here, "a").then(async () => ({
      members: { b: await floatingIp.create(here.address("b")) },
    }));
    const grown = here.group("web", ["a", "b"]);
    await assert.rejects(resourceGroup.update("web", here.group("web", ["a"]), grown));
    here.cluster.startFails.clear();
    here.cluster.log.length = 0;
    await floatingIp.update("b", members.b.outs as Properties, {
      ...(members.b.outs as Properties),
      timeouts: { start: "40s" },
    });
    assert.ok(
      here.cluster.log.some((line) => line.endsWith("--cleanup --resource b --force")),
      here.cluster.log.join("\n"),
    );
  });

  test("does not wait for members that stop because another member is replaced", async () => {
    const here = setting();
    const { members, web } = await made(here, "a", "c", "b");
    const [, changed] = await Promise.all([
      floatingIp.delete("c", members.c!.outs),
      floatingIp.update("a", members.a!.outs, { ...members.a!.outs, monitorInterval: "10s" }),
    ]);
    assert.equal(changed.outs.monitorInterval, "10s");
    await floatingIp.create(here.address("c2"));
    await resourceGroup.update("web", web.outs, here.group("web", ["a", "c2", "b"]));
    for (const id of ["a", "c2", "b"]) assert.equal(here.cluster.runsOn(id), here.cluster.runsOn("a"), id);
    assert.match(stderr.text, /c: removing it stops the members that follow it in the group web: b\./);
  });

  test("that is permanently deleted restarts the members that had to stop", async () => {
    const here = setting();
    const { cluster, address } = here;
    // The group, and what stands last in it, are an operator's.
    await made(here, "a", "b", "theirs");
    const b = address("b");
    await floatingIp.delete("b", b);
    assert.deepEqual(membersOf(here), ["a", "theirs"]);
    assert.notEqual(cluster.runsOn("theirs"), undefined);
  });

  test("does not wait for members that leave the group during the wait", async () => {
    const here = setting();
    const { members } = await made(here, "a", "b");
    const { cluster } = here;
    let looks = 0;
    cluster.startFails.add("b");
    cluster.edit("resource meta b target-role=Stopped", "resource meta b target-role=");
    for (const node of cluster.nodes)
      node.answer = (argv) => {
        if (argv[0]?.endsWith("crm_mon") && (looks += 1) === 8) cluster.edit("resource delete b");
        return undefined;
      };
    const { outs } = await floatingIp.update("a", members.a!.outs, { ...members.a!.outs, monitorInterval: "10s" });
    assert.equal(outs.monitorInterval, "10s");
  });

  test("does not fail because a later undeclared member is broken", async () => {
    const here = setting();
    const { members } = await made(here, "a", "b");
    here.cluster.startFails.add("theirs");
    here.cluster.edit("resource create theirs systemd:chrony", "resource group add web theirs");
    const faster = { ...members.a!.outs, monitorInterval: "10s" };
    await floatingIp.update("a", members.a!.outs, faster);
    assert.match(
      stderr.text,
      /a: theirs, a later member of the group web, was not running before the change either, so it is not waited for:\s+- theirs is Stopped/,
    );
    // A failure that the program's own change caused stays an error until it is fixed.
    await messageOf(floatingIp.update("a", { ...members.a!.outs, incomplete: true }, faster));
  });

  test("is refused if someone deleted the member, and so is a change of its group", async () => {
    const here = setting();
    const { members, web } = await made(here, "a", "b");
    here.cluster.edit("resource delete b");
    assert.equal(
      await messageOf(floatingIp.update("b", members.b!.outs, { ...members.b!.outs, monitorInterval: "10s" })),
      `[conflict] b was deleted by someone else. Run "pulumi up --refresh" to recreate it; its group then starts it in the ` +
        `correct order. Nothing was changed.`,
    );
    const commits = here.cluster.commits.length;
    assert.equal(
      await messageOf(resourceGroup.update("web", web.outs, { ...web.outs, meta: { priority: "1" } })),
      `[conflict] web: b was deleted by someone else. Run "pulumi up --refresh" to recreate it and start it at its position in ` +
        `the group. Nothing was changed.`,
    );
    assert.equal(here.cluster.commits.length, commits);
  });
});

// Without a preview, the group is not checked until its members exist.
describe("a group that is refused", () => {
  test("lists the members that stay stopped", async () => {
    const here = setting();
    const { cluster, address, service, group } = here;
    await made(here, "x");
    await floatingIp.create(address("a"));
    await systemdResource.create(service("b"));
    const declared = group("web", ["a", "b"]);
    const waits =
      /^\[conflict\] web: the members that were already created \(a, b\) stay stopped until you fix this error and run "pulumi up" again\. web cannot be configured as declared:\n- its members are x, but the program declares a, b/;
    assert.match(await messageOf(resourceGroup.create(declared)), waits);
    const { failures } = await resourceGroup.check({}, declared);
    assert.match(failures[0]?.reason ?? "", waits);
    assert.equal(cluster.runsOn("b"), undefined);
  });

  test("stops nothing if another object has its id", async () => {
    const { cluster, service, address } = setting();
    await floatingIp.create(address("web", { group: undefined }));
    cluster.nodes[1]!.units.set("nginx", { ActiveState: "active", UnitFileState: "enabled" });
    assert.match(
      await messageOf(systemdResource.create(service("b"))),
      /^\[conflict\] b: the cluster's configuration already uses the id of its group, web, for a <primitive>/,
    );
    assert.deepEqual(cluster.nodes[1]!.units.get("nginx"), { ActiveState: "active", UnitFileState: "enabled" });
  });
});

describe("a member that moves", () => {
  async function moving() {
    const here = setting();
    const { members, web } = await made(here, "a", "b");
    await floatingIp.create(here.address("x", { group: "other" }));
    const other = await resourceGroup.create(here.group("other", ["x"]));
    const move = () => floatingIp.update("b", members.b!.outs, { ...members.b!.outs, group: "other" });
    return { here, members, web, other, move };
  }

  test("keeps running until its new group takes it", async () => {
    const { here, web, other, move } = await moving();
    await move();
    assert.equal(here.cluster.runsOn("b"), here.cluster.runsOn("a"));
    assert.deepEqual(marksOf(here, "b"), { "pulumi-moves-to": "other" });
    await resourceGroup.update("web", web.outs, here.group("web", ["a"]));
    await resourceGroup.update("other", other.outs, here.group("other", ["x", "b"]));
    assert.deepEqual(membersOf(here, "other"), ["x", "b"]);
    assert.deepEqual(marksOf(here, "b"), {});
    assert.equal(here.cluster.runsOn("b"), here.cluster.runsOn("x"));
  });

  test("stays stopped if an operator disabled it", async () => {
    const { here, web, other, move } = await moving();
    here.cluster.edit("resource meta b target-role=Stopped");
    await move();
    await resourceGroup.update("other", other.outs, here.group("other", ["x", "b"]));
    await resourceGroup.update("web", web.outs, here.group("web", ["a"]));
    assert.deepEqual(membersOf(here, "other"), ["x", "b"]);
    assert.deepEqual(marksOf(here, "b"), { "target-role": "Stopped" });
    assert.equal(here.cluster.runsOn("b"), undefined);
  });

  test("leaves no mark if the move is reverted before it happens", async () => {
    const { here, members, move } = await moving();
    const { outs } = await move();
    await floatingIp.update("b", outs, members.b!.outs);
    assert.deepEqual(marksOf(here, "b"), {});
    assert.equal(here.cluster.runsOn("b"), here.cluster.runsOn("a"));
  });

  test("can be started by its new group before the old group sees it stop", async () => {
    const { here, web, move } = await moving();
    await move();
    let taken = false;
    here.cluster.node("node-01").answer = (argv) => {
      const left = here.cluster.groupOf("b") === undefined;
      if (argv[0]?.endsWith("crm_mon") && left && !taken) {
        taken = true;
        here.cluster.edit("resource group add other b", "resource meta b target-role= pulumi-staged=");
      }
      return undefined;
    };
    await resourceGroup.update("web", web.outs, here.group("web", ["a"]));
    assert.ok(taken);
    assert.deepEqual(membersOf(here), ["a"]);
  });
});

test("a disabled group stays disabled when it is replaced", async () => {
  const here = setting();
  const { web } = await made(here, "a", "b");
  here.cluster.edit("resource meta web target-role=Stopped");
  await resourceGroup.delete("web", web.outs);
  await resourceGroup.create(here.group("web", ["a", "b"]));
  assert.deepEqual(here.cluster.group("web")?.meta, { "target-role": "Stopped" });
  for (const id of ["a", "b"]) assert.equal(here.cluster.runsOn(id), undefined);
});

test("a recreated resource starts although its constraint was diffed earlier", async () => {
  const here = setting();
  const a = here.address("a", { group: undefined });
  const { outs } = await floatingIp.create(a);
  const away = {
    connection: a.connection,
    resourceId: "away",
    resource: "a",
    node: "node-03",
    score: "-INFINITY",
  };
  here.cluster.constraints = `<rsc_location id="away" rsc="a" node="node-03" score="-INFINITY"/>`;
  here.cluster.edit("resource meta a priority=1");
  await floatingIp.check(outs, { ...a, __manifest: encodeManifest({ constraints: { a: ["away"] } }) });
  const { changes } = await locationConstraint.diff("away", away, away);
  assert.equal(changes, false);
  await floatingIp.delete("a", outs);
  // pcs takes it away with the resource.
  here.cluster.constraints = "";
  sessionFor(a.connection).cibCache.invalidate();
  await floatingIp.create(a);
  assert.ok(here.cluster.runsOn("a"));
  assert.match(here.cluster.constraints, /away/);
});

test("a replaced resource starts although its constraint is never diffed", async () => {
  const here = setting();
  const a = here.address("a", { group: undefined });
  const { outs } = await floatingIp.create(a);
  here.cluster.constraints = `<rsc_location id="away" rsc="a" node="node-03" score="-INFINITY"/>`;
  await floatingIp.check({}, { ...a, __manifest: encodeManifest({ constraints: { a: ["away"] } }) });
  sessionFor(a.connection).cibCache.invalidate();
  await floatingIp.delete("a", outs);
  assert.equal(here.cluster.constraints, "");
  await floatingIp.create(a);
  assert.ok(here.cluster.runsOn("a"));
  assert.match(here.cluster.constraints, /away/);
});

test("a resource starts if the constraint that it waits for is removed from the program", async () => {
  const here = setting();
  const a = here.address("a", { group: undefined });
  const declare = (olds: object, more: object = {}) => floatingIp.check(olds as typeof a, { ...a, ...more });
  await declare({}, { __manifest: encodeManifest({ constraints: { a: ["wrong"] } }) });
  const { outs } = await floatingIp.create(a);
  assert.equal(here.cluster.runsOn("a"), undefined);
  const compare = () => floatingIp.diff("a", outs!, a);
  // The program still has it, and mends it: that starts what waits.
  assert.equal((await compare()).changes, false);
  await declare(a, { __manifest: encodeManifest({ constraints: {} }) });
  assert.equal((await compare()).changes, true);
  const { outs: next } = await floatingIp.update("a", outs!, a);
  assert.ok(here.cluster.runsOn("a"));
  assert.equal((await floatingIp.diff("a", next!, a)).changes, false);
});

test("a missing constraint is checked only once", async () => {
  const here = setting();
  const a = here.address("a", { group: undefined });
  await floatingIp.check({}, { ...a, __manifest: encodeManifest({ constraints: { a: ["c1"] } }) });
  let state = (await floatingIp.create(a)).outs!;
  await locationConstraint.create({
    connection: a.connection,
    resourceId: "c1",
    resource: "a",
    node: "node-01",
    score: "100",
  });
  for (const run of [1, 2]) {
    const connection = { ...a.connection, user: `${a.connection.user}-${run}` };
    const [olds, news] = [
      { ...state, connection },
      { ...a, connection },
    ];
    here.cluster.log.length = 0;
    await floatingIp.check(news, news);
    if ((await floatingIp.diff("a", olds, news)).changes) state = (await floatingIp.update("a", olds, news)).outs!;
  }
  assert.deepEqual(here.cluster.log, []);
});

test("a refresh without a program finds no change in a resource that has a constraint", async () => {
  const here = setting();
  const a = here.address("a", { group: undefined });
  await floatingIp.check({}, { ...a, __manifest: encodeManifest({ constraints: { a: ["c1"] } }) });
  const { outs } = await floatingIp.create(a);
  assert.deepEqual(outs!.waits, ["c1"]);
  // In a process of its own, which has the cluster in a handle of its own.
  const connection = { ...a.connection, user: "refresh" };
  const [olds, news] = [
    { ...outs, connection },
    { ...a, connection },
  ];
  assert.equal((await floatingIp.diff("a", olds, news)).changes, false);
});

test("repeating the delete of a member starts the members that were waiting for it", async () => {
  const here = setting();
  const { members } = await made(here, "a", "b", "c");
  here.cluster.edit("resource delete b", "resource meta c target-role=Stopped pulumi-staged=web");
  await floatingIp.delete("b", members.b!.outs);
  assert.ok(here.cluster.runsOn("c"));
});

test("a moving member joins its new group even if its mark was lost", async () => {
  const here = setting();
  const { members, web } = await made(here, "a", "b");
  const b = { ...members.b!.outs, group: "other" };
  await floatingIp.check(members.b!.outs, b);
  await floatingIp.update("b", members.b!.outs, b);
  here.cluster.edit("resource meta b pulumi-moves-to=");
  const other = here.group("other", ["b"]);
  await resourceGroup.check(web.outs, here.group("web", ["a"]));
  await resourceGroup.check({}, other);
  await resourceGroup.create(other);
  assert.deepEqual(membersOf(here, "other"), ["b"]);
  assert.deepEqual(membersOf(here), ["a"]);
  assert.ok(here.cluster.runsOn("b"));
});

describe("a member that becomes a standalone resource", () => {
  test("leaves the group first, and starts with its new constraint", async () => {
    const here = setting();
    const { members, web } = await made(here, "a", "b");
    await resourceGroup.update("web", web.outs, here.group("web", ["a"]));
    const b = { ...members.b!.outs, group: undefined };
    const __manifest = encodeManifest({ constraints: { b: ["c1"] } });
    await floatingIp.check(members.b!.outs, { ...b, __manifest });
    await floatingIp.update("b", members.b!.outs, b);
    await locationConstraint.create({
      connection: members.b!.outs.connection,
      resourceId: "c1",
      resource: "b",
      node: "node-01",
      score: "100",
    });
    assert.ok(here.cluster.runsOn("b"));
  });

  const alone = (state: State) => ({ ...state.outs, group: undefined });

  test("is stopped and removed by the group's update, and starts again", async () => {
    const here = setting();
    const { members, web } = await made(here, "a", "b");
    await floatingIp.update("b", members.b!.outs, alone(members.b!));
    assert.deepEqual(membersOf(here), ["a", "b"]);
    await resourceGroup.update("web", web.outs, here.group("web", ["a"]));
    assert.deepEqual(membersOf(here), ["a"]);
    assert.deepEqual(marksOf(here, "b"), {});
    assert.ok(here.cluster.runsOn("b"));
    assert.deepEqual(here.cluster.commits.slice(-2, -1), [
      ["resource group remove web b", "resource meta b target-role=Stopped pulumi-staged=b"],
    ]);
  });

  test("ends in the same state if the group is updated before the member", async () => {
    const here = setting();
    const { members, web } = await made(here, "a", "b");
    await resourceGroup.update("web", web.outs, here.group("web", ["a"]));
    await floatingIp.update("b", members.b!.outs, alone(members.b!));
    assert.deepEqual(marksOf(here, "b"), {});
    assert.ok(here.cluster.runsOn("b"));
  });

  test("is stopped in order and restarted if all members leave and the group is deleted", async () => {
    const here = setting();
    const { members, web } = await made(here, "a", "b");
    for (const id of ["a", "b"]) await floatingIp.update(id, members[id]!.outs, alone(members[id]!));
    await resourceGroup.delete("web", web.outs);
    assert.equal(here.cluster.group("web"), undefined);
    for (const id of ["a", "b"]) {
      assert.deepEqual(marksOf(here, id), {});
      assert.ok(here.cluster.runsOn(id));
    }
  });

  test("stays stopped if an operator disabled the group", async () => {
    const here = setting();
    const { members, web } = await made(here, "a", "b");
    here.cluster.edit("resource meta web target-role=Stopped");
    for (const id of ["a", "b"]) await floatingIp.update(id, members[id]!.outs, alone(members[id]!));
    await resourceGroup.delete("web", web.outs);
    for (const id of ["a", "b"]) assert.deepEqual(marksOf(here, id), { "target-role": "Stopped" });
  });

  test("stays stopped if it leaves a disabled group that keeps other members", async () => {
    const here = setting();
    const { members, web } = await made(here, "a", "b");
    here.cluster.edit("resource meta web target-role=Stopped");
    await floatingIp.update("b", members.b!.outs, alone(members.b!));
    await resourceGroup.update("web", web.outs, here.group("web", ["a"]));
    assert.deepEqual(membersOf(here), ["a"]);
    assert.deepEqual(marksOf(here, "b"), { "target-role": "Stopped" });
  });

  test("stays stopped if the disabled group removes it before it is checked", async () => {
    const here = setting();
    const { members, web } = await made(here, "a", "b");
    here.cluster.edit("resource meta web target-role=Stopped");
    await resourceGroup.update("web", web.outs, here.group("web", ["a"]));
    await floatingIp.update("b", members.b!.outs, alone(members.b!));
    assert.deepEqual(marksOf(here, "b"), { "target-role": "Stopped" });
  });

  test("keeps running if it has its own target-role in the disabled group", async () => {
    const here = setting();
    const { members, web } = await made(here, "a", "b");
    here.cluster.edit("resource meta web target-role=Stopped", "resource meta b target-role=Started");
    await floatingIp.update("b", members.b!.outs, alone(members.b!));
    await resourceGroup.update("web", web.outs, here.group("web", ["a"]));
    assert.ok(here.cluster.runsOn("b"));
    assert.notEqual(marksOf(here, "b")?.["target-role"], "Stopped");
  });

  test("leaves the group itself if the group is not updated", async () => {
    const here = setting();
    const { members } = await made(here, "a", "b");
    const { outs } = await floatingIp.update("b", members.b!.outs, alone(members.b!));
    const found = await floatingIp.read("b", outs);
    assert.equal(found.props!.incomplete, true);
    const after = await floatingIp.update("b", found.props!, outs);
    assert.ok(!("incomplete" in after.outs));
    assert.deepEqual(membersOf(here), ["a"]);
    assert.deepEqual(marksOf(here, "b"), {});
    assert.ok(here.cluster.runsOn("b"));
  });
});

describe("a member that is recreated in an unchanged group", () => {
  async function gone(...ids: string[]) {
    const here = setting();
    const { web } = await made(here, "a", "b", "c");
    here.cluster.edit(...ids.map((id) => `resource delete ${id}`));
    const unchanged = async () => {
      const news = here.group("web", ["a", "b", "c"]);
      const { changes } = await resourceGroup.diff("web", web.outs, news);
      assert.equal(changes, false);
    };
    return { here, unchanged };
  }

  test("starts at its position although the group was diffed earlier", async () => {
    const { here, unchanged } = await gone("b");
    await unchanged();
    await floatingIp.create(here.address("b"));
    assert.deepEqual(membersOf(here), ["a", "b", "c"]);
    assert.deepEqual(marksOf(here, "b"), {});
    assert.equal(here.cluster.runsOn("b"), here.cluster.runsOn("a"));
    await unchanged();
  });

  test("starts if an earlier run created it and was killed before it joined the group", async () => {
    const { here, unchanged } = await gone("b");
    const b = here.address("b");
    here.cluster.edit(
      `resource create b ocf:heartbeat:IPaddr2 ip=${b.ip} op monitor interval=30s meta target-role=Stopped pulumi-staged=web`,
    );
    await unchanged();
    await floatingIp.create(b);
    assert.deepEqual(membersOf(here), ["a", "b", "c"]);
    assert.equal(here.cluster.runsOn("b"), here.cluster.runsOn("a"));
  });

  test("is rolled back if it does not start, and later members keep running", async () => {
    const { here, unchanged } = await gone("b");
    await unchanged();
    here.cluster.startFails.add("b");
    await assert.rejects(floatingIp.create(here.address("b", { rollback: true })), /b is no longer in the cluster/);
    assert.deepEqual(membersOf(here), ["a", "c"]);
    assert.ok(here.cluster.runsOn("c"));
  });

  test("waits for other members that are also recreated", async () => {
    const { here, unchanged } = await gone("a", "b");
    await unchanged();
    await floatingIp.create(here.address("b"));
    assert.equal(here.cluster.runsOn("b"), undefined);
    await floatingIp.create(here.address("a"));
    assert.deepEqual(membersOf(here), ["a", "b", "c"]);
    for (const id of ["a", "b", "c"]) assert.ok(here.cluster.runsOn(id), `${id} runs nowhere`);
  });
});

describe("a resource that was left stopped", () => {
  test("by an interrupted delete is found by a refresh and started by its group", async () => {
    const here = setting();
    const { web } = await made(here, "a", "b");
    here.cluster.edit(
      "resource meta b target-role=Stopped pulumi-staged=web",
      "resource meta a target-role=Stopped pulumi-staged=web",
    );
    const found = await resourceGroup.read("web", web.outs);
    assert.deepEqual(found.inputs?.members, []);
    await resourceGroup.update("web", found.props!, web.outs);
    for (const id of ["a", "b"]) assert.ok(here.cluster.runsOn(id));
  });

  test("outside a group is found by a refresh and started by its update", async () => {
    const here = setting();
    const { outs } = await floatingIp.create(here.address("a", { group: undefined }));
    here.cluster.edit("resource meta a target-role=Stopped pulumi-staged=a");
    const found = await floatingIp.read("a", outs);
    assert.equal(found.props!.incomplete, true);
    const after = await floatingIp.update("a", found.props!, outs);
    assert.ok(!("incomplete" in after.outs));
    assert.ok(here.cluster.runsOn("a"));
  });

  test("for a group constraint that is no longer declared is found by a refresh", async () => {
    const here = setting();
    const { web } = await made(here, "a", "b");
    for (const id of ["a", "b"]) here.cluster.edit(`resource meta ${id} target-role=Stopped pulumi-staged=away`);
    const found = await resourceGroup.read("web", web.outs);
    assert.equal(found.props!.incomplete, true);
    await resourceGroup.update("web", found.props!, here.group("web", ["a", "b"]));
    for (const id of ["a", "b"]) assert.ok(here.cluster.runsOn(id), id);
  });

  test("by the replacement of an earlier member is started, even if the group removes that member meanwhile", async () => {
    const here = setting();
    const { cluster, address } = here;
    const { members } = await made(here, "a", "b", "c");
    await floatingIp.diff("a", members.a!.outs, address("a2", { group: "other" }));
    // The group's update removes the member while it is stopping.
    let isLet = false;
    for (const node of cluster.nodes)
      node.answer = () => {
        if (!isLet && marksOf(here, "b")?.["pulumi-staged"] === "web") {
          isLet = true;
          cluster.edit("resource group remove web a");
        }
        return undefined;
      };
    await floatingIp.delete("a", members.a!.outs);
    assert.ok(isLet);
    for (const id of ["b", "c"]) assert.ok(cluster.runsOn(id), id);
  });

  test("is started with the declared members even if it is undeclared", async () => {
    const here = setting();
    const { members, web } = await made(here, "a", "b");
    here.cluster.edit("resource create theirs systemd:chrony", "resource group add web theirs");
    const next = here.address("b2");
    await floatingIp.diff("b", members.b!.outs, next);
    await floatingIp.delete("b", members.b!.outs);
    assert.equal(here.cluster.runsOn("theirs"), undefined);
    await floatingIp.create(next);
    await resourceGroup.update("web", web.outs, here.group("web", ["a", "b2"]));
    assert.ok(here.cluster.runsOn("theirs"));
  });
});

describe("a change of unit", () => {
  async function nginx(group?: string) {
    const here = setting();
    const { cluster } = here;
    const ip = await floatingIp.create(here.address("a"));
    const service = await systemdResource.create(here.service("s", { group }));
    const other = () => systemdResource.update("s", service.outs, { ...service.outs, unit: "caddy" });
    return { here, cluster, ip, service, other };
  }

  test("does not start a member that waits for its group", async () => {
    const { cluster, other } = await nginx("web");
    await other();
    assert.equal(cluster.primitive("s")?.agent, "systemd:caddy");
    assert.equal(cluster.runsOn("s"), undefined);
  });

  test("restarts a standalone resource", async () => {
    const { here, cluster, other } = await nginx();
    await other();
    assert.ok(cluster.runsOn("s"));
    assert.deepEqual(marksOf(here, "s"), {});
  });

  test("does not start other members that wait for the group", async () => {
    const { here, cluster, ip, other } = await nginx("web");
    await floatingIp.create(here.address("z"));
    await resourceGroup.create(here.group("web", ["s", "a", "z"]));
    // It has to be recreated.
    await floatingIp.check({}, here.address("a"));
    await floatingIp.delete("a", ip.outs);
    await other();
    assert.ok(cluster.runsOn("s"));
    assert.deepEqual(marksOf(here, "z"), { "target-role": "Stopped", "pulumi-staged": "web" });
  });

  test("is completed after an interruption: the next update starts the stopped resources", async () => {
    const { here, cluster, service } = await nginx("web");
    await resourceGroup.create(here.group("web", ["s", "a"]));
    for (const id of ["s", "a"]) cluster.edit(`resource meta ${id} target-role=Stopped pulumi-staged=s`);
    const found = await systemdResource.read("s", service.outs);
    assert.equal(found.props!.incomplete, true);
    await systemdResource.update("s", found.props!, service.outs);
    for (const id of ["s", "a"]) assert.ok(cluster.runsOn(id), id);
  });
});

describe("a resource that an operator prevents from stopping", () => {
  for (const [name, hold, words] of [
    [
      "maintenance mode",
      ({ cluster }: Setting) => (cluster.maintenance = true),
      `because the cluster is in maintenance mode. Nothing was changed. Run "pcs property set maintenance-mode=false" to let Pacemaker manage it, then run this again.`,
    ],
    [
      "a node in maintenance",
      ({ cluster }: Setting) => cluster.maintained.add(cluster.runsOn("a")!),
      `because node-01 is in maintenance. Nothing was changed. Run "pcs node unmaintenance node-01" to let Pacemaker manage it, then run this again.`,
    ],
    [
      "an unmanaged member",
      ({ cluster }: Setting) => cluster.unmanaged.add("b"),
      `because b is unmanaged. Nothing was changed. Run "pcs resource manage b" to let Pacemaker manage it, then run this again.`,
    ],
  ] as const)
    test(`${name}: nothing is changed`, async () => {
      const here = setting();
      const { members, web } = await made(here, "a", "b");
      hold(here);
      const commits = here.cluster.commits.length;
      assert.equal(
        await messageOf(resourceGroup.delete("web", web.outs)),
        `[conflict] web: a, b cannot be stopped, ${words}`,
      );
      assert.equal(
        await messageOf(floatingIp.delete("b", members.b!.outs)),
        `[conflict] b: b cannot be stopped, ${words}`,
      );
      assert.equal(
        await messageOf(resourceGroup.update("web", web.outs, here.group("web", ["a"]))),
        `[conflict] web: b cannot be stopped, ${words}`,
      );
      assert.equal(here.cluster.commits.length, commits);
    });

  test("keeps no mark if it becomes unmanaged while it is being stopped", async () => {
    const here = setting();
    const { web } = await made(here, "a", "b");
    here.cluster.beforePatch = () => here.cluster.unmanaged.add("a");
    await messageOf(resourceGroup.delete("web", web.outs));
    assert.deepEqual(marksOf(here, "a"), {});
    assert.deepEqual(marksOf(here, "b"), {});
    assert.ok(here.cluster.group("web"));
  });
});

describe("a group's last member", () => {
  test("is removed together with a group that tags and constraints refer to", async () => {
    const here = setting();
    const { members } = await made(here, "a");
    here.cluster.tags.set("theirs", ["web", "x"]);
    here.cluster.edit("resource meta web priority=1");
    await floatingIp.delete("a", members.a!.outs);
    assert.deepEqual(here.cluster.tags.get("theirs"), ["x"]);
    assert.equal(here.cluster.group("web"), undefined);
    assert.match(stderr.text, /web: is referenced by the tag theirs: /);
    assert.match(
      stderr.text,
      /web: is removed together with its last member a\. Its meta attributes \(priority=1\) are lost/,
    );
  });

  test("is not removed from a disabled group, because its replacement would start", async () => {
    const here = setting();
    const { members } = await made(here, "a");
    here.cluster.edit("resource meta web target-role=Stopped");
    const commits = here.cluster.commits.length;
    assert.equal(
      await messageOf(floatingIp.delete("a", members.a!.outs)),
      `[conflict] web is disabled by an operator (target-role=Stopped), and that setting would be lost when the group is removed with its last member a. ` +
        `Nothing was changed. Run "pcs resource enable web" to enable the group, or disable the member that replaces it.`,
    );
    assert.equal(here.cluster.commits.length, commits);
  });

  test("leaves no tag reference to a deleted group", async () => {
    const here = setting();
    const { web } = await made(here, "a", "b");
    here.cluster.tags.set("theirs", ["web"]);
    await resourceGroup.delete("web", web.outs);
    assert.equal(here.cluster.tags.size, 0);
  });
});

test('adopt: "update" adopts a stack whose group has a different id', async () => {
  const here = setting();
  const { cluster, address, group } = here;
  const adopt = { adopt: "update" };
  cluster.edit(
    "resource create a ocf:heartbeat:IPaddr2 ip=192.0.2.31 op monitor interval=30s",
    "resource create b ocf:heartbeat:IPaddr2 ip=192.0.2.32 op monitor interval=30s",
    "resource group add byhand a b",
  );
  for (const id of ["a", "b"]) await floatingIp.create(address(id, { group: "site", ...adopt }));
  assert.ok(cluster.runsOn("a"));
  await resourceGroup.create(group("site", ["a", "b"], adopt));
  assert.deepEqual(membersOf(here, "site"), ["a", "b"]);
  assert.equal(cluster.group("byhand"), undefined);
  for (const id of ["a", "b"]) {
    assert.deepEqual(marksOf(here, id), {});
    assert.ok(cluster.runsOn(id));
  }
});
