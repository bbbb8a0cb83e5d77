/**
 * Roles, alerts, tags, defaults, properties, node attributes and fencing, beside values that an operator has set. One
 * program declares all of them, so that each Pulumi command checks every type.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import { installFenceAgentFor } from "../everyType/program";
import { cib, fenceAgent, makeProject, oneSuite, onFileCluster, statuses, succeeded } from "../../../harness/cluster";
import { all, one } from "../../../harness/cluster/xml";
import { byId, operationsOf, values } from "../../../harness/life/observe";
import { assertRefused, assertUpToDate, createDummies, createXml, declare, deploy, previewOf, shell } from "./helpers";

const { password } = fenceAgent;

/** Reads the objects of these types from the CIB. Lists are sorted, because objects are created concurrently. */
async function readSettings(lab: Lab) {
  const document = one(await cib(lab), "configuration");
  const find = (name: string, id: string) => all(document, name).find(({ attributes }) => attributes.id === id);
  const children = (name: string, id: string, child: string) => {
    const parent = find(name, id);
    return parent && all(parent, child).map(({ attributes }) => attributes);
  };
  const list = (name: string, id: string, child: string, attribute: string) =>
    children(name, id, child)
      ?.map((attributes) => attributes[attribute])
      .sort();
  return {
    find,
    valuesOf: (name: string, id: string) => values(find(name, id)),
    properties: Object.fromEntries(
      Object.entries(values(one(document, "crm_config"))).filter(([name]) => !name.startsWith("pulumi-owner")),
    ),
    node: (name: string) => values(all(document, "node").find(({ attributes }) => attributes.uname === name)),
    permissions: (id: string) =>
      children("acl_role", id, "acl_permission")
        ?.map(({ kind, xpath }) => `${kind} ${xpath}`)
        .sort(),
    userRoles: (id: string) => list("acl_target", id, "role", "id"),
    groupRoles: (id: string) => list("acl_group", id, "role", "id"),
    recipients: (id: string) => list("alert", id, "recipient", "value"),
    tagged: (id: string) => list("tag", id, "obj_ref", "id"),
    levels: all(document, "fencing-level")
      .map(({ attributes: level }) => {
        const target =
          level.target ?? level["target-pattern"] ?? `${level["target-attribute"]}=${level["target-value"]}`;
        return `${target} ${level.index} ${level.devices}`;
      })
      .sort(),
  };
}

const readAll = { access: "read", xpath: "/cib" };

const created = {
  watch: {
    description: "on call",
    permissions: [readAll, { access: "write", xpath: "//node" }],
    users: ["alice"],
  },
  notify: {
    path: "/bin/true",
    options: { word: "one" },
    meta: { timeout: "15s" },
    recipients: [{ value: "/run/notify" }],
  },
  night: { resources: ["a", "b"] },
  stay: { values: { "resource-stickiness": 100 } },
  day: {
    values: { "migration-threshold": 3 },
    rule: "resource ocf:pacemaker:Dummy and date-spec hours=8-17 weekdays=1-5",
    score: 5,
  },
  patience: { values: { timeout: "45s" }, rule: "op monitor" },
  ours: {
    properties: {
      "no-quorum-policy": "freeze",
      "cluster-recheck-interval": "5min",
      "migration-limit": 7,
      "node-action-limit": 5,
    },
  },
  two: { node: "node-02", attributes: { rack: "b", ssd: true }, utilization: { memory: 4096 }, standby: false },
  power: {
    agent: fenceAgent.name,
    options: { switch: "one", password, pcmk_delay_base: "0s" },
    hosts: ["node-01", "node-02", "node-03"],
    operations: { monitor: { interval: "60s", timeout: "20s" } },
  },
};

const updated = {
  watch: { permissions: [readAll], groups: ["haclient"] },
  notify: { path: "/bin/true", options: { other: "1" }, description: "by day" },
  night: { resources: ["b", "c"] },
  stay: { values: { "migration-threshold": 4 }, score: 7 },
  day: { ...created.day, rule: "resource ::Dummy" },
  patience: { ...created.patience, values: { timeout: "50s", "on-fail": "block" } },
  ours: { properties: { "cluster-recheck-interval": "300s", "migration-limit": 7, "batch-limit": 9 }, adopt: "update" },
  two: { ...created.two, attributes: { ssd: false, theirs: 2 }, adopt: "update" },
  power: {
    ...created.power,
    options: { switch: "three", password },
    hosts: { "node-01": 1, "node-02": "node-02", "node-03": 3 },
    meta: { priority: 2 },
  },
};

function program(inputs: Record<keyof typeof created, object>, hasSpareDevice = false): string {
  const devices = hasSpareDevice ? "power.resourceId, spare.resourceId" : "power.resourceId";
  return [
    declare("AclRole", "watch", inputs.watch),
    declare("Alert", "notify", inputs.notify),
    declare("Tag", "night", inputs.night),
    declare("ResourceDefaults", "stay", inputs.stay),
    declare("ResourceDefaults", "day", inputs.day),
    declare("OperationDefaults", "patience", inputs.patience),
    declare("ClusterProperties", "ours", inputs.ours),
    declare("NodeAttributes", "two", inputs.two),
    declare("StonithDevice", "power", inputs.power),
    hasSpareDevice ? declare("StonithDevice", "spare", { ...created.power, hosts: ["node-02"] }) : "",
    declare("StonithLevel", "by-node", `node: "node-02", level: 1, devices: [${devices}]`),
    declare("StonithLevel", "by-pattern", `pattern: "node-.*", level: 2, devices: [power.resourceId]`),
    declare(
      "StonithLevel",
      "by-rack",
      `attribute: { name: "rack", value: "a" }, level: 1, devices: [power.resourceId]`,
    ),
  ].join("");
}

const levels = ["node-.* 2 power", "node-02 1 power", "rack=a 1 power"];

onFileCluster(oneSuite("bookworm"), "settings", (lab) => {
  test("are created, repaired, updated, replaced and deleted, and an operator's values are kept", async (t) => {
    await installFenceAgentFor(t, lab());
    const secondSet = `<cluster_property_set id="second" score="10"><nvpair id="second-1" name="node-action-limit" value="5"/></cluster_property_set>`;
    await shell(
      lab(),
      `${createDummies("a", "b", "c", "theirs")}
       crm_attribute --type crm_config --name migration-limit --update 7
       crm_attribute --type crm_config --name batch-limit --update 3
       ${createXml("crm_config", secondSet)}
       crm_attribute --type nodes --node node-02 --name rack --update b
       crm_attribute --type nodes --node node-02 --name theirs --update 1`,
    );
    const original = await readSettings(lab());
    const project = await makeProject(t, lab(), { program: "" });
    const outputs: string[] = [];
    const run = async (text: string, args?: string[]) => {
      outputs.push((await deploy(project, text, args)).output);
      return readSettings(lab());
    };

    outputs.push(await previewOf(project, program(created)));
    assert.match(outputs[0]!, /watch: has no effect until the cluster property enable-acl is true/);
    let found = await run(program(created));
    assert.deepEqual(found.userRoles("alice"), ["watch"]);
    assert.deepEqual(found.permissions("watch"), ["read /cib", "write //node"]);
    assert.deepEqual(found.tagged("night"), ["a", "b"]);
    assert.equal(found.valuesOf("cluster_property_set", "cib-bootstrap-options")["no-quorum-policy"], "freeze");
    assert.deepEqual(found.node("node-02"), { rack: "b", theirs: "1", ssd: "true", memory: "4096" });
    const deviceValues = { ...created.power.options, pcmk_host_list: "node-01 node-02 node-03" };
    assert.deepEqual(found.valuesOf("primitive", "power"), deviceValues);
    assert.equal((await operationsOf(lab(), "power"))["monitor 60s"], "20s");
    assert.deepEqual(found.levels, levels);
    await assertUpToDate(project);

    // Drift in declared values is shown and repaired. Values that an operator added are kept.
    await shell(
      lab(),
      `${createXml("constraints", `<rsc_location id="home" rsc="power" node="node-01" score="INFINITY"/>`)}
       pcs acl role create other read xpath /cib
       pcs acl role assign other to user alice
       cibadmin --delete --xpath '//acl_target/role[@id="watch"]'
       pcs acl permission add watch deny xpath //acls
       pcs alert update notify options word=two theirs=1
       pcs alert recipient add notify value=/run/theirs
       cibadmin --delete --xpath '//recipient[@id="notify-recipient"]'
       pcs tag update night add theirs remove a
       pcs resource defaults set update stay meta resource-stickiness=1 priority=2
       pcs resource defaults set update day meta priority=3
       cibadmin --delete --xpath '//meta_attributes[@id="patience"]'
       pcs property set no-quorum-policy=stop batch-limit=4
       pcs stonith update power switch=two tries=3 pcmk_host_list=node-01
       cibadmin --delete --xpath '//fencing-level[@target="node-02"]'
       crm_attribute --type nodes --node node-02 --name rack --update c
       crm_attribute --type nodes --node node-02 --name standby --update on
       crm_attribute --type nodes --node node-02 --name maintenance --update on`,
    );
    const drift = await previewOf(project, program(created), ["--refresh", "--diff"]);
    outputs.push(drift);
    for (const difference of [
      /alice/,
      /word *: "two" => "one"/,
      /resource-stickiness: "1" => 100/,
      /no-quorum-policy *: "stop" => "freeze"/,
      /rack: "c" => "b"/,
      /standby +: true => false/,
      /switch +: "two" => "one"/,
    ])
      assert.match(drift, difference);
    found = await run(program(created), ["--refresh"]);
    assert.deepEqual(found.userRoles("alice"), ["other", "watch"]);
    assert.deepEqual(found.valuesOf("alert", "notify"), { word: "one", theirs: "1", timeout: "15s" });
    assert.deepEqual(found.recipients("notify"), ["/run/notify", "/run/theirs"]);
    assert.deepEqual(found.tagged("night"), ["a", "b", "theirs"]);
    assert.deepEqual(found.valuesOf("meta_attributes", "stay"), { "resource-stickiness": "100", priority: "2" });
    assert.deepEqual(found.valuesOf("meta_attributes", "patience"), { timeout: "45s" });
    assert.equal(found.properties["no-quorum-policy"], "freeze");
    assert.equal(found.properties["batch-limit"], "4");
    assert.deepEqual(found.node("node-02"), { rack: "b", theirs: "1", ssd: "true", memory: "4096", maintenance: "on" });
    assert.deepEqual(found.valuesOf("primitive", "power"), { ...deviceValues, tries: "3" });
    assert.deepEqual(found.levels, levels);
    await shell(lab(), "crm_attribute --type nodes --node node-02 --name maintenance --delete");

    // A newly declared value that an operator has set differently is refused, unless adopt is "update".
    await assertRefused(project, [
      [
        program({ ...created, ours: { properties: updated.ours.properties } }),
        "ours: the cluster's values differ from what is declared: - batch-limit is 4, but the program declares 9",
        'set adopt to "update"',
      ],
      [
        program({ ...created, two: { ...created.two, attributes: updated.two.attributes } }),
        "two (node-02): the cluster's values differ from what is declared: - theirs is 1, but the program declares 2",
      ],
    ]);

    found = await run(program(updated, true));
    assert.deepEqual(found.permissions("watch"), ["deny //acls", "read /cib"]);
    assert.deepEqual(found.userRoles("alice"), ["other"]);
    assert.deepEqual(found.groupRoles("haclient"), ["watch"]);
    assert.deepEqual(found.valuesOf("alert", "notify"), { other: "1", theirs: "1" });
    assert.equal(found.find("alert", "notify")?.attributes.description, "by day");
    assert.deepEqual(found.recipients("notify"), ["/run/theirs"]);
    assert.deepEqual(found.tagged("night"), ["b", "c", "theirs"]);
    assert.deepEqual(found.valuesOf("meta_attributes", "stay"), { "migration-threshold": "4", priority: "2" });
    assert.equal(found.find("meta_attributes", "stay")?.attributes.score, "7");
    const day = found.find("meta_attributes", "day");
    assert.deepEqual(values(day), { "migration-threshold": "3", priority: "3" });
    assert.equal(day?.attributes.score, "5");
    assert.match(JSON.stringify(day), /"type":"Dummy"/);
    assert.doesNotMatch(JSON.stringify(day), /weekdays/);
    assert.deepEqual(found.valuesOf("meta_attributes", "patience"), updated.patience.values);
    // An equivalent value is not written. A value that is no longer declared is restored.
    assert.deepEqual(found.properties, {
      ...original.properties,
      "cluster-recheck-interval": "5min",
      "batch-limit": "9",
    });
    assert.deepEqual(found.node("node-02"), { rack: "b", ssd: "false", theirs: "2", memory: "4096" });
    assert.deepEqual(found.valuesOf("primitive", "power"), {
      switch: "three",
      password,
      tries: "3",
      priority: "2",
      pcmk_host_map: "node-01:1;node-02:node-02;node-03:3",
    });
    assert.ok(found.levels.includes("node-02 1 power,spare"), found.levels.join("; "));
    await assertUpToDate(project);

    // A new id replaces an object, and an operator's values stay in the old one. A new node restores the previous one.
    const replaced = {
      ...updated,
      night: { resources: ["b"], resourceId: "late" },
      stay: { values: { priority: 1 }, resourceId: "stays" },
      two: { ...updated.two, node: "node-03", utilization: {} },
    };
    found = await run(program(replaced, true));
    assert.match(outputs.at(-1)!, /night: is left in the cluster, because it still contains their/);
    assert.match(outputs.at(-1)!, /stay: is left in the cluster, because it still contains priority, which someone/);
    assert.deepEqual([found.tagged("night"), found.tagged("late")], [["theirs"], ["b"]]);
    assert.deepEqual(found.valuesOf("meta_attributes", "stay"), { priority: "2" });
    assert.deepEqual(found.valuesOf("meta_attributes", "stays"), { priority: "1" });
    assert.deepEqual(found.node("node-02"), original.node("node-02"));
    assert.deepEqual(found.node("node-03"), { ssd: "false", theirs: "2" });
    outputs.push(await project.exportText());

    const { output } = succeeded(await project.destroy());
    assert.match(output, /watch: is left in the cluster, because it still contains the permission watch-deny, which/);
    assert.match(output, /notify: is left .* the recipient \/run\/theirs, the option theirs, which someone else added/);
    found = await readSettings(lab());
    assert.deepEqual(found.permissions("watch"), ["deny //acls"]);
    assert.deepEqual([found.userRoles("alice"), found.groupRoles("haclient")], [["other"], undefined]);
    assert.deepEqual(found.valuesOf("alert", "notify"), { theirs: "1" });
    assert.deepEqual(found.recipients("notify"), ["/run/theirs"]);
    assert.deepEqual(found.valuesOf("meta_attributes", "day"), { priority: "3" });
    assert.deepEqual(found.properties, { ...original.properties, "batch-limit": "4" });
    assert.deepEqual([found.node("node-02"), found.node("node-03")], [original.node("node-02"), {}]);
    assert.deepEqual(found.levels, []);
    for (const id of ["late", "stays", "patience", "power", "spare"]) assert.equal(await byId(lab(), id), undefined);
    for (const text of [...outputs, output]) assert.ok(!text.includes(password), "the password was shown");
  });

  test("may have a duration in milliseconds, which is restored too", async (t) => {
    await shell(lab(), "crm_attribute --type crm_config --name dc-deadtime --update 20500ms");
    const original = (await readSettings(lab())).properties;
    const properties = { "transition-delay": "50ms", "dc-deadtime": "PT30S", "batch-limit": "9" };
    const project = await makeProject(t, lab(), { program: "" });
    await deploy(project, declare("ClusterProperties", "ours", { properties, adopt: "update" }));
    assert.deepEqual((await readSettings(lab())).properties, { ...original, ...properties });
    await deploy(project, "");
    assert.deepEqual((await readSettings(lab())).properties, original);
  });

  test('that exist and differ are refused, and are adopted with adopt: "update"', async (t) => {
    await installFenceAgentFor(t, lab());
    await shell(
      lab(),
      `${createDummies("a", "b", "c")}
       pcs acl role create mine read xpath /cib
       pcs alert create id=pager path=/bin/true options word=a meta timeout=9s
       pcs alert recipient add pager value=someone
       pcs tag create night a c
       pcs resource defaults set create id=stay meta priority=1
       pcs stonith create power ${fenceAgent.name} switch=one password=${password} pcmk_host_list="node-01 node-02"
       pcs stonith level add 1 node-01 power`,
    );
    const levelId = one(await cib(lab()), "fencing-level").attributes.id!;
    const role = (more = {}) =>
      declare("AclRole", "mine", { permissions: [{ access: "write", xpath: "//tags" }], users: ["alice"], ...more });
    const alert = (more = {}) =>
      declare("Alert", "pager", {
        path: "/bin/true",
        options: { word: "c" },
        meta: { timeout: "9s" },
        recipients: [{ value: "someone" }],
        ...more,
      });
    const tag = (more = {}) => declare("Tag", "night", { resources: ["a", "b"], ...more });
    const defaults = (more = {}) => declare("ResourceDefaults", "stay", { ...created.stay, ...more });
    const device = (more = {}) =>
      declare("StonithDevice", "power", {
        agent: fenceAgent.name,
        options: { switch: "two", password },
        hosts: ["node-01", "node-02"],
        ...more,
      });
    const level = (id: string) =>
      declare("StonithLevel", "first", `node: "node-01", level: 1, devices: [power.resourceId], resourceId: "${id}"`);

    const project = await makeProject(t, lab(), { program: "" });
    const outputs = await assertRefused(project, [
      [role(), "- the user alice does not have this role"],
      [alert(), "its option word differs from the declared value"],
      [tag(), "night exists in the cluster and differs", "it contains a, c, but the program declares a, b"],
      [defaults(), "its resource-stickiness is not set, but the program declares 100"],
      [device(), "its switch differs", 'adopt to "update"'],
      [
        device({ resourceId: "fresh", options: { password, swich: "one", tries: "many" } }),
        "node-02: switch is missing: the agent requires it",
        "node-02: swich is not a parameter of the agent",
        "node-02: tries must be a whole number",
      ],
      [
        device({ resourceId: "fresh", agent: "fence_nobody" }),
        "the agent stonith:fence_nobody cannot be used as declared",
      ],
    ]);
    for (const text of outputs) assert.ok(!text.includes(password), "the password was shown");

    const adopt = { adopt: "update" };
    await deploy(project, role(adopt) + alert(adopt) + tag(adopt) + defaults(adopt) + device(adopt) + level(levelId));
    let found = await readSettings(lab());
    assert.deepEqual(found.permissions("mine"), ["read /cib", "write //tags"]);
    assert.deepEqual(found.userRoles("alice"), ["mine"]);
    assert.deepEqual(found.valuesOf("alert", "pager"), { word: "c", timeout: "9s" });
    assert.deepEqual(found.tagged("night"), ["a", "b", "c"]);
    assert.deepEqual(found.valuesOf("meta_attributes", "stay"), { priority: "1", "resource-stickiness": "100" });
    assert.equal(found.valuesOf("primitive", "power").switch, "two");

    // New ids replace four objects, and the other two are deleted. What was there before the adoption stays.
    const { changes } = await deploy(
      project,
      role({ resourceId: "later" }) + alert({ resourceId: "siren" }) + device({ resourceId: "newer" }) + level("level"),
    );
    assert.deepEqual([changes.replace, changes.delete], [4, 2], JSON.stringify(changes));
    found = await readSettings(lab());
    assert.deepEqual([found.permissions("mine"), found.permissions("later")], [["read /cib"], ["write //tags"]]);
    assert.deepEqual(found.userRoles("alice"), ["later"]);
    assert.deepEqual([found.recipients("pager"), found.recipients("siren")], [undefined, ["someone"]]);
    assert.deepEqual(found.tagged("night"), ["c"]);
    assert.deepEqual(found.valuesOf("meta_attributes", "stay"), { priority: "1" });
    assert.equal(found.find("primitive", "power"), undefined);
    assert.deepEqual(found.levels, ["node-01 1 newer"]);
    assert.equal((await statuses(lab())).get("newer")?.role, "Started");
  });
});
