/** Checks when hot standby is refused, and how it handles drift, replacement and adoption. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  configuration,
  epoch,
  eventually,
  failedWith,
  makeProject,
  nothingChanged,
  onLab,
  onNode,
  servesHot,
  succeeded,
  type Project,
} from "../harness";
import { takenOverWhole } from "../commands/adoptedProject";
import { inAnyOrder, sampled, stackOf } from "./hotStack";

// Nothing in it depends on Pacemaker's version.
onLab("bookworm", "an SmtpStack with hot standby and manual changes", (lab) => {
  test("is refused if Postfix binds to the address, and is restored after drift and replacement", async (t) => {
    const before = await configuration(lab());
    const project: Project = await makeProject(t, lab(), { program: "" });
    const second = `, members: [{ id: second.resourceId, place: "before" }]`;
    project.writeProgram(`
const second = new pacemaker.FloatingIp("smtp_ip2", { connection, ip: "192.0.2.26", cidrNetmask: 24, group: "smtp-stack" });
${stackOf("hot", second)}`);
    const sh = (node: string, script: string) => onNode(lab(), node, "/bin/sh", "-ec", script);

    await sh("node-02", `postconf -e inet_interfaces=127.0.0.1,${lab().floatingAddress}`);
    failedWith(
      await project.preview(),
      `on node-02: inet_interfaces contains ${lab().floatingAddress}, so on a node without that address Postfix cannot bind to it`,
    );
    await sh("node-02", "postconf -X inet_interfaces");
    assert.equal((await configuration(lab())).includes("smtp_service"), false);

    // A node in standby has none; it gets one when it is back.
    await sh("node-01", "pcs node standby node-03");
    succeeded(await project.up());
    await servesHot(lab(), ["node-01", "node-02"]);
    await sh("node-01", "pcs node unstandby node-03");
    await eventually("Postfix on all nodes", () => servesHot(lab()));
    const made = inAnyOrder(await configuration(lab()));
    assert.match(made, /colocation-smtp_ip2-smtp_ip-INFINITY/);
    nothingChanged(await project.up(["--refresh", "--expect-no-changes"]));
    await takenOverWhole(t, lab());

    // An update with a refresh repairs manual changes.
    for (const script of [
      `pcs resource meta smtp_service-clone interleave=false
        pcs constraint delete order-smtp_service-clone-smtp_ip-mandatory
        pcs constraint delete colocation-smtp_ip-smtp_service-clone-INFINITY`,
      `pcs resource unclone smtp_service`,
    ]) {
      await sh("node-01", script);
      const mended = succeeded(await project.up(["--refresh"]));
      t.diagnostic(`${script}: ${mended.steps.join(", ")}`);
      assert.equal(inAnyOrder(await configuration(lab())), made, script);
      await servesHot(lab());
    }

    // A forced replacement restores the same configuration.
    await sampled(t, lab(), "replaced", async () => {
      for (const [flag, name] of [
        ["--target-replace", "smtp_service"],
        ["--target-replace", "smtp_ip"],
        ["--replace", "smtp-stack"],
      ] as const) {
        const { urn } = (await project.resources()).find((one) => one.urn.endsWith(`::${name}`))!;
        const outcome = succeeded(await project.up([flag, urn]));
        t.diagnostic(`${flag} ${name}: ${outcome.steps.join(", ")}`);
        assert.equal(inAnyOrder(await configuration(lab())), made, name);
        await servesHot(lab());
      }
    });

    // An identical existing configuration is adopted unchanged.
    const others = (await project.resources()).filter(({ type }) => !/Stack$|providers/.test(type));
    for (const { urn } of others.reverse())
      succeeded(await project.pulumi(["state", "delete", urn, "--yes", "--force", "--stack", "test"]));
    const kept = await epoch(lab());
    succeeded(await project.up());
    assert.equal(await epoch(lab()), kept);
    succeeded(await project.destroy());
    assert.equal(await configuration(lab()), before);
  });
});
