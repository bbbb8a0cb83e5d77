/** Checks that updates preserve an operator's manual changes, and report those that block them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  eventually,
  failedWith,
  makeProject,
  nothingChanged,
  onFileCluster,
  onNode,
  statuses,
  succeeded,
  whereAre,
} from "../harness";
import { byId, values } from "../life/observe";
import { address, group, makeUnit, programOf, service } from "../life/programs";
import { noWaitTimedOut } from "../life/waits";

const web = { group: "web" };
const members = ["web_ip", "web_service"];

onFileCluster("bookworm", "an operator's manual changes", (lab) => {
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
    const pcs = (script: string) => onNode(lab(), "node-01", "/bin/sh", "-ec", script);
    const before = await configuration(lab());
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
    await pcs(`
      pcs resource create theirs ocf:heartbeat:IPaddr2 ip=192.0.2.61 cidr_netmask=24
      pcs resource create last ocf:heartbeat:IPaddr2 ip=192.0.2.62 cidr_netmask=24
      pcs resource group add theirs-too last
      pcs node standby ${passive}
      pcs resource ban web ${other}
      pcs constraint location web_service prefers ${node}=50
      pcs constraint order web then theirs
      pcs constraint location theirs avoids ${passive}
      pcs tag create mixed web_ip theirs
      pcs tag create ours web_service`);
    const manual = await otherSettings();
    write("20s");
    succeeded(await project.up());
    assert.equal(await otherSettings(), manual);
    nothingChanged(await project.refresh(["--expect-no-changes"]));
    nothingChanged(await project.up(["--expect-no-changes"]));
    assert.equal(await otherSettings(), manual);

    // A disabled member or group is updated, and stays disabled.
    for (const [disabled, stopped, interval] of [
      ["web_service", "web_service", "21s"],
      ["web", "web_ip", "22s"],
    ] as const) {
      await pcs(`pcs resource disable ${disabled}`);
      await eventually(`${stopped} to stop`, async () =>
        (await statuses(lab())).get(stopped)?.role === "Stopped" ? true : undefined,
      );
      write(interval);
      const updated = succeeded(await project.up());
      assert.match(
        updated.output,
        new RegExp(`${disabled} is disabled by an operator \\(target-role=Stopped\\); it was left stopped`),
      );
      noWaitTimedOut(updated);
      assert.equal(values(await byId(lab(), disabled))["target-role"], "Stopped");
      nothingChanged(await project.refresh(["--expect-no-changes"]));
      await pcs(`pcs resource enable ${disabled}`);
      await eventually("the group", () => whereAre(lab(), members));
    }
    assert.equal(await otherSettings(), manual);

    // While resources are unmanaged or in maintenance, a new interval is accepted, but a new address is refused.
    for (const [begin, end, words, last] of [
      ["pcs resource unmanage web_ip web_service", "pcs resource manage web_ip web_service", "unmanaged", 32],
      ["pcs property set maintenance-mode=true", "pcs property set maintenance-mode=false", "maintenance mode", 33],
    ] as const) {
      await pcs(begin);
      const frozen = await otherSettings();
      write("23s", last - 1);
      succeeded(await project.up());
      const written = await configuration(lab());
      write("23s", last);
      const refused = failedWith(await project.up(), words);
      assert.equal(await configuration(lab()), written);
      noWaitTimedOut(refused);
      assert.equal(await otherSettings(), frozen);
      await pcs(end);
      succeeded(await project.up());
      assert.equal(await whereAre(lab(), members), node);
    }

    // If no node can run the group, the update fails without waiting.
    await pcs(`pcs node standby ${node}`);
    await eventually("the group to stop", async () =>
      (await statuses(lab())).get("web_ip")?.role === "Stopped" ? true : undefined,
    );
    write("24s", 33);
    const nowhere = failedWith(
      await project.up(),
      "in standby: ",
      `web is banned from ${other} by the constraint cli-ban-web-on-${other}`,
    );
    noWaitTimedOut(nowhere);
    await pcs(`pcs node unstandby ${node}`);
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
    assert.notEqual(left, before);
  });
});
