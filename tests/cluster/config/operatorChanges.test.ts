/** Updates preserve an operator's manual changes, and report those that block them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  failedWith,
  makeProject,
  nothingChanged,
  oneSuite,
  onFileCluster,
  statuses,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import { byId, membersOf, values } from "../../../harness/life/observe";
import { address, group, makeUnit, programOf, service } from "../../../harness/life/programs";
import { noWaitTimedOut } from "../life/waits";
import { assertUpToDate, declare, dummy, shell } from "./helpers";

const web = { group: "web" };
const members = ["web_ip", "web_service"];

onFileCluster(oneSuite("bookworm"), "an operator's manual changes", (lab) => {
  test("are preserved, and are reported when they block an update", async (t) => {
    await makeUnit(t, lab(), "life-one");
    const project = await makeProject(t, lab(), { program: "" });
    const write = (interval: string, last = 31) =>
      project.writeProgram(
        programOf(
          address("web_ip", last, { ...web, monitorInterval: interval }),
          service("web_service", "life-one", web),
          group("web", members),
        ),
      );
    /** Returns the configuration without the values that the program changes in this test. */
    const otherSettings = async () =>
      (await configuration(lab()))
        .replace(/(<op id="web_ip-monitor)[^>]*/, "$1")
        .replace(/(<nvpair id="web_ip-instance_attributes-ip")[^>]*/, "$1")
        // "pcs resource enable" leaves an empty attribute set behind.
        .replace(/\n( *)<meta_attributes [^>]*>(?!\n\1 )/g, "");
    write("30s");
    succeeded(await project.up());
    const node = await whereAre(lab(), members);
    const [passive, other] = lab()
      .nodes.map(({ name }) => name)
      .filter((name) => name !== node) as [string, string];

    // The operator adds resources, constraints and tags, and puts a node in standby.
    await shell(
      lab(),
      `
      pcs resource create theirs ocf:heartbeat:IPaddr2 ip=192.0.2.61 cidr_netmask=24
      pcs resource create last ocf:heartbeat:IPaddr2 ip=192.0.2.62 cidr_netmask=24
      pcs resource group add theirs-too last
      pcs node standby ${passive}
      pcs resource ban web ${other}
      pcs constraint location web_service prefers ${node}=50
      pcs constraint order web then theirs
      pcs constraint location theirs avoids ${passive}
      pcs tag create mixed web_ip theirs
      pcs tag create ours web_service`,
    );
    const manual = await otherSettings();
    write("20s");
    succeeded(await project.up());
    assert.equal(await otherSettings(), manual);
    await assertUpToDate(project);

    // A disabled member or group is updated, and stays disabled.
    for (const [disabled, interval] of [
      ["web_service", "21s"],
      ["web", "22s"],
    ] as const) {
      await shell(lab(), `pcs resource disable ${disabled}`);
      write(interval);
      const updated = succeeded(await project.up());
      assert.match(
        updated.output,
        new RegExp(`${disabled} is disabled by an operator \\(target-role=Stopped\\); it was left stopped`),
      );
      noWaitTimedOut(updated);
      assert.equal(values(await byId(lab(), disabled))["target-role"], "Stopped");
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      await shell(lab(), `pcs resource enable ${disabled}`);
      await whereAre(lab(), members);
    }
    assert.equal(await otherSettings(), manual);

    // While resources are unmanaged, a new interval is accepted, but a new address is refused.
    await shell(lab(), "pcs resource unmanage web_ip web_service");
    const frozen = await otherSettings();
    write("23s");
    succeeded(await project.up());
    assert.equal(await otherSettings(), frozen);
    const written = await configuration(lab());
    write("23s", 32);
    noWaitTimedOut(failedWith(await project.up(), "unmanaged"));
    assert.equal(await configuration(lab()), written);
    await shell(lab(), "pcs resource manage web_ip web_service");
    succeeded(await project.up());
    assert.equal(await whereAre(lab(), members), node);

    // If no node can run the group, the update fails without waiting.
    await shell(lab(), `pcs node standby ${node}`);
    write("24s", 32);
    const nowhere = failedWith(
      await project.up(),
      "in standby: ",
      `web is banned from ${other} by the constraint cli-ban-web-on-${other}`,
    );
    noWaitTimedOut(nowhere);
    await shell(lab(), `pcs node unstandby ${node}`);
    succeeded(await project.up());

    // The destroy removes the references to the resources, and nothing else.
    const destroyed = succeeded(await project.destroy());
    for (const words of [
      /web_service: is referenced by .*location-web_service-\S+/,
      /web_ip: is referenced by the tag mixed/,
      /web: is referenced by .*cli-ban-web-on-/,
    ])
      assert.match(destroyed.output, words);
    const left = await configuration(lab());
    assert.doesNotMatch(left, /"web|web_/);
    assert.match(left, /<obj_ref id="theirs"/);
    assert.match(left, /<rsc_location [^>]*rsc="theirs"/);
    assert.match(left, /<primitive [^>]*id="theirs"/);
    assert.match(left, /name="standby" value="on"/);
  });

  test("prevent the stop of an unmanaged resource, and keep a disabled resource disabled", async (t) => {
    await makeUnit(t, lab(), "life-one");
    await makeUnit(t, lab(), "life-two");
    const project = await makeProject(t, lab(), { program: "" });
    const write = (unit: string, ip: string, solo: string) =>
      project.writeProgram(
        programOf(
          address("web_ip", 31, { ...web, resourceId: ip }),
          service("web_service", unit, web),
          group("web", ["web_ip", "web_service"]),
          address("solo_ip", 41, { group: "solo", resourceId: solo }),
          group("solo", ["solo_ip"]),
        ),
      );
    write("life-one", "web_ip", "solo_ip");
    succeeded(await project.up());
    const node = await whereAre(lab(), members);

    for (const [begin, end, reason, attempt] of [
      [
        "pcs property set maintenance-mode=true",
        "pcs property set maintenance-mode=false",
        "because the cluster is in maintenance mode",
        "unit",
      ],
      [
        `pcs node maintenance ${node}`,
        `pcs node unmaintenance ${node}`,
        `because ${node} is in maintenance`,
        "replace",
      ],
      [
        "pcs resource unmanage web_service",
        "pcs resource manage web_service",
        "because web_service is unmanaged",
        "destroy",
      ],
    ] as const) {
      await shell(lab(), begin);
      write(attempt === "unit" ? "life-two" : "life-one", attempt === "replace" ? "other_ip" : "web_ip", "solo_ip");
      const refused = failedWith(
        await (attempt === "destroy" ? project.destroy() : project.up()),
        `cannot be stopped, ${reason}`,
        "Nothing was changed.",
      );
      // It is refused before the stop, not reported after a wait for it.
      assert.doesNotMatch(refused.output, /waited for .* to stop, but/);
      write("life-one", "web_ip", "solo_ip");
      for (const id of members) assert.ok(!("target-role" in values(await byId(lab(), id))), id);
      await shell(lab(), end);
    }
    // Recreate the resources that the failed destroy has deleted.
    succeeded(await project.up(["--refresh"]));
    assert.equal(await whereAre(lab(), members), node);

    // A disabled member does not prevent an update or a replacement, and stays disabled.
    await shell(lab(), "pcs resource disable web_service");
    write("life-two", "other_ip", "solo_ip");
    succeeded(await project.up());
    assert.equal((await statuses(lab())).get("web_service")?.role, "Stopped");
    assert.deepEqual(values(await byId(lab(), "web_service")), { "target-role": "Stopped" });
    await shell(lab(), "pcs resource enable web_service");

    // Replacing the only member removes the group. The operator's settings on it cause an error or a warning.
    await shell(
      lab(),
      `
        pcs resource disable solo
        pcs tag create theirs solo
        pcs resource ban solo ${node}`,
    );
    write("life-two", "other_ip", "solo2_ip");
    failedWith(await project.up(), "[conflict] ", "last member solo_ip", "pcs resource enable solo");
    await shell(lab(), "pcs resource enable solo");
    const replaced = succeeded(await project.up());
    assert.match(replaced.output, /solo: is referenced by .*cli-ban-solo-on-\S+, the tag theirs/);
    assert.equal(await byId(lab(), "theirs"), undefined);
    assert.ok(await byId(lab(), "solo2_ip"));
  });

  test("let a destroy skip a deleted resource, and stop it at a member of an undeclared group", async (t) => {
    const before = await configuration(lab());
    const project = await makeProject(t, lab(), {
      program: programOf(
        address("web_ip", 31, web),
        address("web_last", 32, web),
        group("web", ["web_ip", "web_last"]),
        address("alone", 33),
      ),
    });
    succeeded(await project.up());
    await shell(
      lab(),
      `
        pcs resource delete alone
        pcs resource group remove web web_last
        pcs resource group add theirs web_last`,
    );
    failedWith(await project.destroy(), "[conflict] ", '"pcs resource group remove theirs web_last"');
    assert.deepEqual(await membersOf(lab(), "theirs"), ["web_last"]);
    await shell(lab(), "pcs resource group remove theirs web_last");
    succeeded(await project.destroy());
    assert.equal(await configuration(lab()), before);
    assert.deepEqual(await project.resources(), []);
  });

  test("to maintenance mode prevent a new address, and delay the start of new resources", async (t) => {
    const vip = (last: number) => declare("FloatingIp", "vip", { ip: `192.0.2.${last}`, cidrNetmask: 24 });
    const assertStarted = async (...ids: string[]) => {
      const found = await statuses(lab());
      for (const id of ids) assert.equal(found.get(id)?.role, "Started", id);
    };
    const project = await makeProject(t, lab(), { program: vip(31) });
    succeeded(await project.up());

    await shell(lab(), "pcs property set maintenance-mode=true");
    const before = await configuration(lab());
    project.writeProgram(vip(32));
    const refusal = "its address cannot be changed, because the cluster is in maintenance mode";
    const preview = await project.preview();
    assert.ok(preview.output.includes(`will be refused: vip: ${refusal}`), preview.output);
    failedWith(await project.up(), refusal);
    assert.equal(await configuration(lab()), before);

    const more =
      vip(31) +
      dummy("follower", `with: ["vip"], after: ["vip"]`) +
      dummy("everywhere") +
      declare("Clone", "everywhere-clone", "resource: everywhere");
    project.writeProgram(more);
    assert.doesNotMatch(succeeded(await project.preview()).output, /refused/);
    assert.match(
      succeeded(await project.up()).output,
      /The change is in the CIB, and takes effect after you run "pcs property set maintenance-mode=false"/,
    );
    nothingChanged(await project.up());
    await shell(lab(), "pcs property set maintenance-mode=false");
    await assertStarted("follower", "everywhere");

    // The new resource is managed itself, but can run only on the node that is in maintenance.
    const node = (await statuses(lab())).get("vip")!.nodes[0]!;
    await shell(lab(), `pcs node maintenance ${node}`);
    project.writeProgram(more + dummy("late", `with: ["vip"]`));
    const { output } = succeeded(await project.up());
    assert.ok(output.includes(`takes effect after you run "pcs node unmaintenance ${node}"`), output);
    await shell(lab(), `pcs node unmaintenance ${node}`);
    await assertStarted("late");
  });
});
