/** What needs running agents: first starts, promotion, reloads, alerts, ACLs, and the preview compared with reality. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { execOnNode } from "../../../lab";
import { constraint, declare, deploy, dummy, groupOf, previewOf, shell } from "../config/helpers";
import { database, monitors } from "../config/promotableHelpers";
import {
  configuration,
  eventually,
  freshLab,
  makeProject,
  oneSuite,
  onEveryNode,
  statuses,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import { byId, values } from "../../../harness/life/observe";
import { Operations } from "../../../harness/life/operations";
import { oursIn } from "../../../harness/commands/command";

const events = "/run/alert-events";

/** A unit, a resource agent and an alert agent. The program installs them itself. */
const files = {
  "/etc/systemd/system/installed.service": { content: "[Service]\nExecStart=/bin/sleep infinity\n" },
  "/usr/lib/ocf/resource.d/pacemaker/Installed": {
    content: `#!/bin/sh\nexec /usr/lib/ocf/resource.d/pacemaker/Dummy "$@"\n`,
    mode: "0755",
  },
  "/usr/local/bin/notify": {
    content: `#!/bin/sh\necho "$word $CRM_alert_kind $CRM_alert_rsc" >>"$CRM_alert_recipient"\n`,
    mode: "0755",
  },
};

const afterFiles = "{ dependsOn: files }";

const installed = [
  declare("SynchronizedFiles", "files", { files }),
  declare("SystemdResource", "app", { unit: "installed" }, afterFiles),
  declare("Primitive", "own", { agent: "ocf:pacemaker:Installed" }, afterFiles),
  declare(
    "Alert",
    "notify",
    { path: "/usr/local/bin/notify", options: { word: "one" }, recipients: [{ value: events }] },
    afterFiles,
  ),
  declare("ClusterProperties", "acls", { properties: { "enable-acl": true } }),
  declare("AclRole", "watch", {
    permissions: [
      { access: "read", xpath: "/cib" },
      { access: "write", xpath: "//node" },
    ],
    users: ["alice"],
  }),
].join("");

const onlyOnLastNode = (id: string, resource: string) =>
  constraint("Location", id, `resource: ${resource}, rule: "#uname ne node-03", score: "-INFINITY"`);

/** Resources that may run only on node-03, which Pacemaker would choose last: directly, by a group, or by a tag. */
const restricted = [
  dummy("direct"),
  onlyOnLastNode("direct-home", "direct.resourceId"),
  dummy("follower"),
  constraint("Colocation", "follows", "resource: follower, withResource: direct"),
  dummy("member", `group: "pair"`),
  groupOf("pair", ["member"]),
  onlyOnLastNode("pair-home", "pair"),
  dummy("tagged"),
  dummy("tagged_member", `group: "tagged_group"`),
  groupOf("tagged_group", ["tagged_member"]),
  declare("Tag", "night", "resources: [tagged, tagged_group]"),
  onlyOnLastNode("night-home", "night"),
].join("");

const promotable = (promotedMax: number) =>
  database(`[{ role: "Promoted", timeout: "30s" }, { role: "Unpromoted", timeout: "30s" }]`, promotedMax) +
  declare(
    "FloatingIp",
    "vip",
    `ip, cidrNetmask, with: { resource: clone, role: "Promoted" }, after: { resource: clone, action: "promote" }`,
  ) +
  "exports.promoted = clone.promotedNodes;\n";

const ordered = ({ score = "1000", kind = "Optional", fake = "one", interval = "20s" }) =>
  dummy("a", `options: { fake: "${fake}" }, operations: { monitor: { interval: "${interval}" } }`) +
  dummy("b") +
  constraint("Location", "near", `resource: a, node: "node-01", score: "${score}"`) +
  constraint("Location", "not-last", `resource: a, node: "node-03", score: "-INFINITY"`) +
  constraint("Colocation", "beside", "resource: b, withResource: a") +
  constraint("Order", "then", `first: a, then: b, kind: "${kind}"`);

const suite = oneSuite("trixie");

test(`changes on a live cluster (${suite})`, async (t) => {
  const lab = await freshLab(t, suite);
  t.after(() => onEveryNode(lab, `userdel alice; rm -f ${events} ${Object.keys(files).join(" ")}`));
  // Pacemaker runs an alert agent as hacluster.
  await onEveryNode(lab, `useradd --groups haclient --shell /bin/sh alice; install -o hacluster /dev/null ${events}`);
  // With stickiness, only a change moves a resource.
  await shell(lab, "crm_attribute --type rsc_defaults --name resource-stickiness --update 10");
  const project = await makeProject(t, lab, { program: "" });
  const parts = { installed, restricted, promotable: promotable(1), ordered: ordered({}), settings: "" };
  /** Returns the program with other parts, which stay for the following steps. */
  const change = (changes: Partial<typeof parts> = {}) => Object.values(Object.assign(parts, changes)).join("");
  const watch = () => Operations.watch(lab, ["start", "stop", "promote"]);

  await t.test(
    "the preview accepts files that the program installs, and predicts a start after a promotion",
    async () => {
      const preview = await previewOf(project, change());
      for (const name of ["app", "own", "notify"])
        assert.match(preview, new RegExp(`${name}: needs /\\S+, which files must first copy to the nodes`));
      assert.match(preview, /vip: is new, and starts after the promotion of db-clone\./);
      assert.doesNotMatch(preview, /refused|would not run|pcs constraint delete/);

      const never = `resource: clone, role: "Promoted", rule: "defined #uname", score: "-INFINITY"`;
      const banned = await previewOf(project, promotable(1) + constraint("Location", "never", never));
      assert.match(banned, /vip: would not run after it is created[^]*constraint never/);

      project.writeProgram(promotable(1));
      const access = ["--host", lab.hosts[0]!, "--identity", lab.privateKeyPath, "--known-hosts", lab.knownHostsPath];
      const { code, stdout, stderr } = await oursIn(project, ["preview", ...access]);
      assert.equal(code, 0, stdout + stderr);
      assert.match(stdout, /starts after the promotion of db-clone/);
    },
  );

  await t.test("new resources start only where and when their constraints allow", async () => {
    const operations = await watch();
    await deploy(project, change());
    await shell(lab, "crm_resource --wait");
    const done = await operations.words();
    const of = (id: string) => done.filter((line) => line.split(" ")[1] === id);
    for (const id of ["direct", "follower", "member", "tagged", "tagged_member"])
      assert.deepEqual(of(id), [`start ${id} node-03`]);
    const promoted = await whereAre(lab, ["vip"]);
    assert.deepEqual(
      done.filter((line) => /^promote| vip /.test(line)),
      [`promote db ${promoted}`, `start vip ${promoted}`],
    );
    assert.deepEqual(await monitors(lab), ["Promoted 60s 30s", "Unpromoted 61s 30s"]);
    for (const id of ["app", "own"]) await whereAre(lab, [id]);
    assert.equal(await whereAre(lab, ["a", "b"]), "node-01");
    assert.doesNotMatch(await configuration(lab), /pulumi-/);
  });

  await t.test("a user can write only what the role permits", async () => {
    const setAsAlice = (...words: string[]) =>
      execOnNode(lab, "node-01", ["runuser", "-u", "alice", "--", "crm_attribute", ...words, "--update", "1"]);
    const allowed = await setAsAlice("--node", "node-02", "--name", "rack");
    assert.equal(allowed.code, 0, allowed.stderr);
    assert.notEqual((await setAsAlice("--name", "batch-limit")).code, 0);
  });

  await t.test("new scores, operations and reloadable options restart nothing, and promoted-max applies", async () => {
    const harmless = ordered({ score: "2000", kind: "Serialize" });
    assert.match(await previewOf(project, change({ ordered: harmless })), /will not stop, restart or move anything/);
    const operations = await watch();
    const reloaded = ordered({ score: "2000", kind: "Serialize", fake: "two", interval: "10s" });
    await deploy(project, change({ ordered: reloaded, promotable: promotable(2) }));
    assert.equal(values(await byId(lab, "a")).fake, "two");
    assert.deepEqual(await operations.tasks(), ["promote db"]);
    assert.equal(((await project.outputs()).promoted as string[]).length, 2);
  });

  await t.test("a ban moves resources as predicted, and the alert agent gets the event", async () => {
    const banned = ordered({ score: "-INFINITY", kind: "Serialize", fake: "two", interval: "10s" });
    assert.match(
      await previewOf(project, change({ ordered: banned })),
      /expected: near: this change will .*move (a and b|b and a) from node-01 to node-02/,
    );
    succeeded(await project.up());
    assert.equal(await whereAre(lab, ["a", "b"]), "node-02");
    await eventually("the alert", async () => {
      const { "node-02": logged = "" } = await onEveryNode(lab, `cat ${events}`);
      return /^one resource b$/m.test(logged) || undefined;
    });
  });

  await t.test("standby moves a resource as predicted, and maintenance gets a warning", async () => {
    await deploy(project, change({ installed: "", restricted: "", promotable: "", ordered: dummy("a") }));
    const home = await whereAre(lab, ["a"]);
    const node = (inputs: object) => change({ settings: declare("NodeAttributes", "home", { node: home, ...inputs }) });
    assert.match(
      await previewOf(project, node({ maintenance: true })),
      /with maintenance, Pacemaker stops managing the resources on /,
    );
    const preview = await previewOf(project, node({ standby: true }));
    succeeded(await project.up());
    const moved = `expected: home: this change will move a from ${home} to ${await whereAre(lab, ["a"])}`;
    assert.ok(preview.includes(moved), preview);
  });

  await t.test("stop-all-resources stops resources as predicted, until it is deleted", async () => {
    const set = (properties: object) => change({ settings: declare("ClusterProperties", "ours", { properties }) });
    assert.match(
      await previewOf(project, set({ "maintenance-mode": true })),
      /with maintenance-mode=true, Pacemaker stops managing all resources/,
    );
    const preview = await previewOf(project, set({ "stop-all-resources": true }));
    assert.match(preview, /ours: with stop-all-resources=true, all resources in the cluster stop, including those/);
    assert.match(preview, /expected: .*stop a on /);
    succeeded(await project.up());
    assert.equal((await statuses(lab)).get("a")?.role, "Stopped");
    await deploy(project, change({ settings: "" }));
    await whereAre(lab, ["a"]);
  });
});
