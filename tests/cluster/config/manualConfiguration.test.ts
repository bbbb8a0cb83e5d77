/** Drift, and a CIB that has rules, templates, shared attribute sets, ACLs, clones and bundles. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import {
  configuration,
  epoch,
  failedWith,
  makeProject,
  nothingChanged,
  oneSuite,
  onFileCluster,
  statuses,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import { byId, membersOf, operationsOf, values } from "../../../harness/life/observe";
import { address, group, makeUnit, programOf, service } from "../../../harness/life/programs";
import { assertUpToDate, shell } from "./helpers";

const web = { group: "web" };
const members = ["web_ip", "web_service", "web_last"];

/** Returns the sorted lines of the configuration, because a recreated resource has a different position. */
async function sortedConfiguration(lab: Lab): Promise<string[]> {
  return (await configuration(lab)).split("\n").sort();
}

/** Returns the lines of the configuration for the element with the given id. */
const elementText = async (lab: Lab, id: string): Promise<string> => {
  const lines = (await configuration(lab)).split("\n");
  const start = lines.findIndex((line) => line.includes(` id="${id}"`));
  const margin = /^ */.exec(lines[start] ?? "")![0];
  const end = lines.findIndex((line, index) => index > start && !line.startsWith(`${margin} `));
  return lines.slice(start, end).join("\n");
};

const dummy = `class="ocf" provider="pacemaker" type="Dummy"`;

onFileCluster(oneSuite("trixie"), "a manually edited configuration", (lab) => {
  test("a refresh detects drift, and an update reverts it and keeps undeclared settings", async (t) => {
    await makeUnit(t, lab(), "life-one");
    const meta = { "migration-threshold": 5 };
    const project = await makeProject(t, lab(), {
      program: programOf(
        address("web_ip", 31, { ...web, options: { arp_count: 3 }, meta }),
        service("web_service", "life-one", { ...web, timeouts: { start: "60s" } }),
        address("web_last", 32, web),
        group("web", members),
        address("alone", 33),
      ),
    });
    succeeded(await project.up());

    // Equivalent spellings, the defaults of pcs and undeclared settings are not drift.
    await shell(
      lab(),
      `
      pcs resource update web_ip op monitor interval=30
      pcs resource update web_service op start interval=0s timeout=1min op stop interval=0s timeout=77
      pcs resource meta web_ip is-managed=true
      pcs resource update web_ip arp_interval=300`,
    );
    await assertUpToDate(project);

    // Change options, an interval, the member order and a meta attribute, and delete a resource.
    const beforeDrift = await sortedConfiguration(lab());
    await shell(
      lab(),
      `
      pcs resource update web_ip cidr_netmask=25 arp_count=4
      pcs resource meta web_ip migration-threshold=
      pcs resource update web_service op monitor interval=45s
      pcs resource group remove web web_ip
      pcs resource group add web --after web_service web_ip
      pcs resource delete alone`,
    );
    const shown = succeeded(await project.preview(["--refresh", "--diff"]));
    assert.deepEqual(shown.changes, { same: 2, update: 3, create: 1 });
    for (const words of [
      /cidrNetmask *: 25 => 24/,
      /arp_count *: "4" => 3/,
      /monitorInterval: "45s" => "30s"/,
      /\+ migration-threshold: 5/,
    ])
      assert.match(shown.output, words);
    const repaired = succeeded(await project.up(["--refresh"]));
    assert.deepEqual(repaired.changes, { same: 2, update: 3, create: 1 });
    await whereAre(lab(), members);
    assert.deepEqual(await membersOf(lab(), "web"), members);
    assert.deepEqual(await sortedConfiguration(lab()), beforeDrift);
    const timeouts = await operationsOf(lab(), "web_service");
    assert.equal(timeouts["start 0s"], "1min");
    assert.equal(timeouts["stop 0s"], "77");
    const kept = values(await byId(lab(), "web_ip"));
    assert.equal(kept.arp_interval, "300");

    // Delete the group and one of its members.
    await shell(
      lab(),
      `
      pcs resource ungroup web
      pcs resource delete web_last`,
    );
    const lost = succeeded(await project.refresh());
    assert.equal(lost.changes.delete, 2);
    const again = succeeded(await project.up());
    assert.deepEqual(again.changes, { same: 4, create: 2 });
    assert.deepEqual(await membersOf(lab(), "web"), members);
    await whereAre(lab(), members);
  });

  test("preserves manually added rules, templates, shared sets and target roles", async (t) => {
    await makeUnit(t, lab(), "life-one");
    await makeUnit(t, lab(), "life-two");
    await shell(
      lab(),
      `cibadmin --create --scope resources --xml-text '<template id="kind" ${dummy}><meta_attributes id="kind-m"><nvpair id="kind-m-1" name="migration-threshold" value="5"/></meta_attributes></template>'
         cibadmin --create --scope resources --xml-text '<primitive id="templated" template="kind"/>'
         cibadmin --create --scope resources --xml-text '<primitive id="mask_ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="mask-i"><nvpair id="mask-i-1" name="ip" value="192.0.2.73"/><nvpair id="mask-i-2" name="cidr_netmask" value="255.255.255.0"/></instance_attributes><operations><op id="mask-m" name="monitor" interval="PT30S"/></operations></primitive>'`,
    );
    const project = await makeProject(t, lab(), { program: "" });
    const write = (unit: string, threshold = 3) =>
      project.writeProgram(
        programOf(
          address("mask_ip", 73),
          address("web_ip", 72, { ...web, meta: { "migration-threshold": threshold } }),
          service("web_service", unit, web),
          group("web", ["web_ip", "web_service"]),
        ),
      );
    write("life-one");
    succeeded(await project.up());
    assert.equal(values(await byId(lab(), "mask_ip")).cidr_netmask, "255.255.255.0");
    assert.doesNotMatch(await elementText(lab(), "web_service"), /<meta_attributes/, "an empty set stays behind");

    // The operator adds target roles under rules, a member with its own target role, a shared set and an ACL role.
    const rule = (id: string) =>
      `<meta_attributes id="${id}" score="1"><rule id="${id}-r" score="INFINITY"><date_expression id="${id}-e" operation="gt" start="2099-01-01"/></rule><nvpair id="${id}-1" name="target-role" value="Stopped"/></meta_attributes>`;
    await shell(
      lab(),
      `cibadmin --modify --xml-text '<primitive id="web_service">${rule("night")}</primitive>'
         cibadmin --modify --xml-text '<primitive id="web_ip">${rule("late")}</primitive>'
         cibadmin --create --scope resources --xml-text '<primitive id="shares" ${dummy}><meta_attributes id-ref="web_ip-meta_attributes"/></primitive>'
         pcs resource create last ocf:pacemaker:Dummy meta target-role=Started
         pcs resource group add web last
         pcs acl role create watcher read id web_service`,
    );
    await whereAre(lab(), ["web_ip", "web_service", "last"]);
    const manual = await Promise.all(
      ["night", "late", "last", "templated", "kind"].map((id) => elementText(lab(), id)),
    );
    const shares = (await statuses(lab())).get("shares");

    // The new unit restarts the service and the later member. The new threshold must not go into the shared set.
    write("life-two", 4);
    succeeded(await project.up());
    await whereAre(lab(), ["web_ip", "web_service", "last"]);
    assert.deepEqual(
      await Promise.all(["night", "late", "last", "templated", "kind"].map((id) => elementText(lab(), id))),
      manual,
    );
    assert.deepEqual((await statuses(lab())).get("shares"), shares);
    const effective = async (id: string) =>
      (await shell(lab(), `crm_resource --resource ${id} --meta --get-parameter migration-threshold`)).trim();
    assert.equal(await effective("web_ip"), "4");
    assert.equal(await effective("shares"), "3");
    assert.doesNotMatch(await configuration(lab()), /pulumi-/);
    await assertUpToDate(project);

    // A resource whose attribute set is referenced by another resource is not deleted.
    project.writeProgram(
      programOf(address("mask_ip", 73), service("web_service", "life-two", web), group("web", ["web_service"])),
    );
    failedWith(
      await project.up(),
      "[conflict] web_ip contains web_ip-meta_attributes, which is referenced by shares (id-ref)",
    );
    write("life-two", 4);
    succeeded(await project.up());
    await shell(lab(), "cibadmin --delete --xpath '//primitive[@id=\"shares\"]/meta_attributes'");
    const destroyed = succeeded(await project.destroy());
    assert.match(destroyed.output, /web_service: is referenced by the ACL role watcher/);
    const left = await configuration(lab());
    assert.doesNotMatch(left, /web_ip|web_service|mask_ip|"(night|late)|pulumi-/);
    for (const id of ["last", "templated", "kind"])
      assert.equal(
        (await elementText(lab(), id)).trim(),
        manual[["night", "late", "last", "templated", "kind"].indexOf(id)]!.trim(),
      );
    await whereAre(lab(), ["last"]);
    await whereAre(lab(), ["templated"]);
    await whereAre(lab(), ["shares"]);
  });

  test("adopts, updates and destroys a group with a member that uses a template", async (t) => {
    await makeUnit(t, lab(), "life-one");
    await shell(
      lab(),
      `cibadmin --create --scope resources --xml-text '<template id="unit" class="systemd" type="life-one"><operations><op id="unit-m" name="monitor" interval="30s"/></operations></template>'
         cibadmin --create --scope resources --xml-text '<primitive id="t_service" template="unit"/>'
         pcs resource create t_ip ocf:heartbeat:IPaddr2 ip=192.0.2.74 cidr_netmask=24 op monitor interval=30s
         pcs resource group add t t_ip
         pcs resource group add t t_service`,
    );
    const version = await epoch(lab());
    const project = await makeProject(t, lab(), { program: "" });
    const write = (interval: string) =>
      project.writeProgram(
        programOf(
          address("t_ip", 74, { group: "t" }),
          service("t_service", "life-one", {
            group: "t",
            monitorInterval: interval,
            ...(interval === "30s" ? {} : { meta: { "migration-threshold": 2 } }),
          }),
          group("t", ["t_ip", "t_service"]),
        ),
      );
    write("30s");
    succeeded(await project.up());
    assert.equal(await epoch(lab()), version);
    write("20s");
    succeeded(await project.up());
    assert.match(await elementText(lab(), "unit"), /interval="30s"/);
    assert.match(await elementText(lab(), "t_service"), /interval="20s"/);
    nothingChanged(await project.refresh(["--expect-no-changes"]));
    // Constraints refer to every member, so no intermediate CIB may lack one of them.
    await shell(
      lab(),
      `pcs constraint location t_ip prefers node-01=5
         pcs constraint location t_service prefers node-02=5`,
    );
    succeeded(await project.destroy());
    assert.doesNotMatch(await configuration(lab()), /t_service|t_ip|<group/);
  });

  test("refuses resources that are part of a clone or bundle, and changes nothing", async (t) => {
    for (const unit of ["demo-one", "demo-two"]) await makeUnit(t, lab(), unit);
    await shell(
      lab(),
      `pcs resource create in_ip ocf:heartbeat:IPaddr2 ip=192.0.2.71 cidr_netmask=24
       pcs resource create in_service systemd:demo-one
       pcs resource group add inner in_ip in_service
       pcs resource clone inner clone-max=1
       cibadmin --create --scope resources --xml-text '<bundle id="box"><meta_attributes id="box-m"><nvpair id="box-m-1" name="target-role" value="Stopped"/></meta_attributes><podman image="any" replicas="1"/><network ip-range-start="192.0.2.90"/><primitive id="boxed" class="systemd" type="demo-two"/></bundle>'`,
    );
    const before = await configuration(lab());
    const version = await epoch(lab());
    const project = await makeProject(t, lab(), { program: "" });
    for (const [declared, words] of [
      [address("in_ip", 71, { group: "inner" }), "in_ip is part of the clone inner-clone"],
      [service("in_service", "demo-one", { adopt: "update" }), "in_service is part of the clone inner-clone"],
      [
        address("other_ip", 71),
        "other_ip: the cluster's resource in_ip already manages the address 192.0.2.71. It is in the clone inner-clone",
      ],
      [group("inner", ["in_ip", "in_service"]), "inner is part of the clone inner-clone"],
      [service("boxed", "demo-two"), "boxed is part of the bundle box, which runs it in containers"],
      [
        address("free_ip", 77, { group: "box" }),
        "free_ip: the cluster's configuration already uses the id of its group, box, for a <bundle>",
      ],
    ] as const) {
      project.writeProgram(programOf(declared));
      failedWith(await project.preview(), "[conflict] ", words);
    }
    // The bundle's container has its own systemd, and is not a node that the provider should query.
    project.writeProgram(programOf(service("other", "demo-two")));
    assert.deepEqual(
      succeeded(await project.preview()).diagnostics.filter(({ severity }) => severity === "warning"),
      [],
    );
    assert.equal(await configuration(lab()), before);
    assert.equal(await epoch(lab()), version);
  });
});
