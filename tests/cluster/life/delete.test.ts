/** Destroys that fail, that delete constraints, and that keep some resources. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  configuration,
  eventually,
  failedWith,
  makeProject,
  oneSuite,
  onEveryNode,
  onLab,
  onNode,
  statuses,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import { constraint, constraintIds, dummy } from "./constraintPrograms";
import { choices, happenedSince, momentOf } from "../../../harness/life/happened";
import { byId, membersOf } from "../../../harness/life/observe";
import { Operations } from "../../../harness/life/operations";
import { previewReport, savedPlan } from "./previewCommand";
import { address, group, makeUnit, programOf, service } from "../../../harness/life/programs";

const web = { group: "web" };
const members = ["web_ip", "web_service"];

/** Each of these resources would start, move or be promoted as soon as its constraint is gone. */
const restricted =
  dummy("db") +
  constraint("Ticket", "needs-ticket", `ticket: "siteA", resource: db`) +
  dummy("batch") +
  constraint("Location", "not-yet", `resource: batch, rule: "date lt 2100-01-01", score: "-INFINITY"`) +
  dummy("report", `after: batch`) +
  `const data = new pacemaker.Primitive("data", { connection, agent: "ocf:pacemaker:Stateful" });
  const replicas = new pacemaker.Clone("replicas", { connection, resource: data, promotable: true, avoids: "node-03" });\n` +
  constraint("Ticket", "primary-site", `ticket: "siteA", resource: replicas, role: "Promoted"`) +
  dummy("mount") +
  constraint("Colocation", "on-primary", `resource: mount, withResource: replicas, withResourceRole: "Promoted"`) +
  dummy("fs", `prefers: { node: "node-01", score: 50 }`) +
  dummy("site", `with: fs, after: fs, prefers: { node: "node-02", score: 200 }`) +
  `const other = new pacemaker.Primitive("other", { connection, agent: "ocf:pacemaker:Stateful" });
  const remote = new pacemaker.Clone("remote", { connection, resource: other, promotable: true });\n` +
  constraint("Ticket", "remote-site", `ticket: "siteA", resource: remote`) +
  dummy("client", `after: { resource: remote, action: "promote" }`) +
  dummy("tagged") +
  `const tag = new pacemaker.Tag("tag", { connection, resources: [tagged] });\n` +
  constraint("Ticket", "tag-ticket", `ticket: "siteA", resource: tag`);

/** A group, a hot standby and a clone whose resources can be protected, the same without protection, and a retained member. */
const partlyProtected = (name: string, protect: boolean) => `
const kept = { protect: ${protect} };
const dummy = (id, more, options) =>
  new pacemaker.Primitive(id, { connection, agent: "ocf:pacemaker:Dummy", ...more }, options);
const address = (name, last, more, options) =>
  new pacemaker.FloatingIp(name, { connection, ip: "192.0.2." + last, cidrNetmask: 24, ...more }, options);
const group = (id, members, more) =>
  new pacemaker.ResourceGroup(id, { connection, members: members.map((one) => one.resourceId), ...more });
const clone = (id, resource) => new pacemaker.Clone(id, { connection, resource });

group("web", [address("${name}", 60, { resourceId: "vip", group: "web" }, kept), dummy("app", { group: "web" })]);
group("hot", [
  address("hot_ip", 61, { group: "hot" }, kept),
  new pacemaker.SystemdResource("hot_service", { connection, unit: "life-one", group: "hot", standby: "hot" }, kept),
], { standby: "hot" });
clone("db-clone", dummy("db", {}, kept));

group("plain", ["p1", "p2"].map((id) => dummy(id, { group: "plain" })));
clone("cache-clone", dummy("cache"));
clone("pair-clone", group("pair", ["c1", "c2"].map((id) => dummy(id, { group: "pair" }))));
if (!kept.protect) group("old", [dummy("retained", { group: "old" }, { retainOnDelete: true })]);
`;

/** Gives a command processes of its own. The provider then has to find the CLI's flags in /proc. */
const inOwnProcesses = { onStart: () => undefined };

onLab(oneSuite("trixie"), "a destroy", (lab) => {
  test("keeps resources in the state while the hosts are unreachable or a stop fails", async (t) => {
    const before = await configuration(lab());
    await makeUnit(t, lab(), "life-stuck", ["[Unit]", "RefuseManualStop=yes"]);
    const project = await makeProject(t, lab(), {
      program: programOf(address("web_ip", 31, web), service("web_service", "life-stuck", web), group("web", members)),
    });
    const pcs = (script: string) => onNode(lab(), "node-01", "/bin/sh", "-ec", script);
    succeeded(await project.up());
    const node = await whereAre(lab(), members);
    const kept = async () =>
      (await project.resources())
        .filter(({ type }) => type.startsWith("pulumi-nodejs:"))
        .map(({ id }) => id)
        .toSorted();
    const all = ["web", ...members];

    // No host is reachable.
    await onEveryNode(lab(), "systemctl stop ssh.socket ssh 2>/dev/null || true");
    const unreachable = await project.destroy();
    await onEveryNode(lab(), "systemctl start ssh");
    failedWith(unreachable, ...lab().hosts.map((host) => `${host}:22: connection refused`));
    assert.deepEqual(await kept(), all);

    // A stop that fails.
    failedWith(
      await project.destroy(),
      `web_service could not be stopped and is blocked on ${node}`,
      /web_service failed to stop on/,
      `pcs resource cleanup web_service node=${node}" on ${node}, and run this again`,
    );
    assert.deepEqual(await kept(), all);
    assert.deepEqual(await membersOf(lab(), "web"), members);
    const status = (await statuses(lab())).get("web_service");
    assert.deepEqual(status?.nodes, [node]);

    // The command from the message restarts the stopped resources and unblocks the service.
    succeeded(await project.up(["--refresh"]));
    assert.equal(await whereAre(lab(), members), node);
    const back = (await statuses(lab())).get("web_service");
    assert.deepEqual([back?.failed, back?.blocked], [false, false]);
    failedWith(
      await project.destroy(),
      "These resources were stopped for this change and left stopped: web_ip, web_service.",
      `"pulumi up --refresh" to start the resources that are still declared`,
    );

    // The service is removed from the CIB manually but still runs. The provider adds it again to stop it, which fails.
    await pcs("pcs resource ungroup web; cibadmin --delete --xml-text '<primitive id=\"web_service\"/>'");
    await eventually("it to be an orphan", async () =>
      (await byId(lab(), "web_service-monitor-interval-30s")) === undefined ? true : undefined,
    );
    failedWith(
      await project.destroy(),
      `web_service: is no longer in the configuration, but still runs on ${node}`,
      `web_service could not be stopped and is blocked on ${node}`,
    );
    assert.ok((await kept()).includes("web_service"));

    // The service is removed again, but now it can be stopped, so the destroy needs no manual step.
    await onEveryNode(
      lab(),
      "sed -i /RefuseManualStop/d /etc/systemd/system/life-stuck.service; systemctl daemon-reload",
    );
    await pcs("cibadmin --delete --xml-text '<primitive id=\"web_service\"/>'; crm_resource --wait");
    await onNode(lab(), node, "systemctl", "is-active", "life-stuck");
    // The delay makes the probe after the cleanup late. Until it ends, the cluster shows the service as stopped.
    await pcs("crm_attribute --name transition-delay --update 2s");
    succeeded(await project.destroy());
    await pcs("crm_attribute --name transition-delay --delete");
    await onNode(lab(), node, "/bin/sh", "-c", "! systemctl is-active life-stuck");
    assert.equal(await configuration(lab()), before);
    assert.deepEqual(await kept(), []);
  });

  test("does not start, move or promote any resource, and stops the resources that its preview predicts", async (t) => {
    const project = await makeProject(t, lab(), { program: restricted });
    const { output } = succeeded(await project.up());
    assert.match(
      output,
      /batch: stays stopped for now\. Pacemaker starts it when its constraints allow that:[^]*date lt 2100-01-01/,
    );
    assert.match(output, /report: stays stopped for now/);
    assert.match(output, /client: stays stopped for now/);

    const plan = await project.pulumi("destroy --preview-only --json --stack test".split(" "));
    writeFileSync(join(project.dir, "plan.json"), succeeded(plan).stdout);
    const report = await previewReport(project, savedPlan);

    const stops = await Operations.watch(lab(), ["stop"]);
    const starts = await Operations.watch(lab(), ["start", "promote"]);
    const destroy = succeeded(await project.destroy());
    assert.deepEqual(await starts.words(), []);
    assert.doesNotMatch(destroy.output, /warning/);
    assert.deepEqual((await stops.words()).sort(), [
      "stop data node-01",
      "stop data node-02",
      "stop fs node-02",
      "stop site node-02",
    ]);
    assert.deepEqual(choices(report).flat(), [
      "data stops on node-01,node-02",
      "fs stops on node-02",
      "site stops on node-02",
    ]);
    assert.deepEqual([...(await statuses(lab())).keys()], []);
    assert.deepEqual(await constraintIds(lab()), []);
  });

  test("does not stop protected or retained resources, and starts nothing that it deletes", async (t) => {
    const before = await configuration(lab());
    await makeUnit(t, lab(), "life-one");
    // Without stickiness, Pacemaker rebalances what is left after each delete.
    await onNode(
      lab(),
      "node-01",
      "crm_attribute",
      "--type=rsc_defaults",
      "--name=resource-stickiness",
      "--update=100",
    );
    const project = await makeProject(t, lab(), { program: partlyProtected("first", true) });
    const ids = async () => [...(await statuses(lab())).keys()].sort();
    /** The resources that stop during a run, in which nothing else may happen. */
    const stoppedBy = async (run: () => Promise<unknown>) => {
      const moment = await momentOf(lab());
      await run();
      const operations = await moment.operations.all();
      assert.deepEqual(
        operations.filter(({ task }) => task === "start"),
        [],
      );
      const lines = await happenedSince(lab(), moment);
      return lines.map((line) => line.replace(/ stops on .*/, ""));
    };
    succeeded(await project.up());

    project.writeProgram(partlyProtected("renamed", true));
    succeeded(await project.pulumi(["state", "unprotect", "--all", "--yes", "--stack", "test"]));
    assert.deepEqual(
      await stoppedBy(async () => succeeded(await project.up(["--logflow", "-v=3"], inOwnProcesses))),
      [],
    );

    const unprotected = ["app", "c1", "c2", "cache", "p1", "p2"];
    const protectedIds = ["db", "hot_ip", "hot_service", "vip"];
    assert.deepEqual(
      await stoppedBy(async () => {
        const { output } = succeeded(await project.destroy(["--exclude-protected", "--parallel=1"], inOwnProcesses));
        assert.match(output, /web: stays in the cluster/);
      }),
      unprotected,
    );
    assert.deepEqual(await ids(), protectedIds);
    assert.doesNotMatch(await configuration(lab()), /"(plain|pair|cache)/);

    project.writeProgram(partlyProtected("renamed", false));
    succeeded(await project.up());
    assert.doesNotMatch(await configuration(lab()), /pulumi-/);

    assert.deepEqual(
      await stoppedBy(async () => succeeded(await project.destroy())),
      [...unprotected, ...protectedIds].sort(),
    );
    assert.deepEqual(await ids(), ["retained"]);
    await onNode(lab(), "node-01", "pcs", "resource", "delete", "retained");
    await onNode(lab(), "node-01", "cibadmin", "--delete", "--xpath", "//rsc_defaults");
    assert.equal(await configuration(lab()), before);
  });
});
