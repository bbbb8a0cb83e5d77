/** The guide with the steps of examples/from-scratch/README.md. Containers have BMCs, but no watchdog. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { banner, eventually, onlyOn } from "../../../harness/cluster";
import { Bmcs } from "../../../harness/fencing/bmcs";
import { startRelay } from "../../../harness/mail/relay";
import { nodes, runOn } from "../../../harness/production/guide";
import { awaitAlerts, readAlerts } from "../../../harness/production/observe";
import {
  activeNode,
  check,
  deploy,
  deployCertificate,
  freshGuideMachines,
  installAlerts,
  previewChange,
} from "./deployedGuide";
import { assertPreviews, changesNodes, host, set, type Change } from "./previews";

const changes: Record<string, Change> = {
  "fencing.package": [set("fencing.package", "sudo"), changesNodes],
  "fencing.agent": [set("fencing.agent", "fence_missing"), /fence_missing/],
  "fencing.options": [set("fencing.options.power_wait", "3"), /bmc-node-01 .*its options is a secret/s],
  "fencing.bmcs": [set('fencing.bmcs["node-01"].password', "mistyped"), /The present device bmc-node-01 works/],
  "fencing.plugs": [set('fencing.plugs["node-01"]', "4"), /either fencing.bmcs or fencing.plugs/],
  watchdog: [set("watchdog", "true"), /no usable watchdog/],
  withoutFencing: [set("withoutFencing", "true"), /bmc-node-01 +deleted/],
  waitForFencing: [set("waitForFencing", "true"), /smtp_ip +changed/],
  fastTakeover: [set("fastTakeover", "true"), /fast-takeover/],
  "a removed host": [["rm", "--path", host(2)], changesNodes],
};

for (const suite of onlyOn("bookworm"))
  test(`the guide with fencing (${suite})`, async (t) => {
    const { lab, guide } = await freshGuideMachines(t, suite, "fencing");
    const [bmcs, relay] = [await Bmcs.start(lab, nodes), await startRelay(lab)];
    t.after(() => Promise.all([bmcs.stop(), relay.stop()]));
    await deploy(t, guide);
    assert.match(await guide.run(guide.section("Add BMCs")[1]!), /^PACEMAKER OK - /m);
    await assertPreviews(t, changes, (change) => previewChange(guide, change));

    await t.test("each fence drill restarts its node", async () => {
      const reports = await guide.run(guide.section("Prove the fencing").join(""));
      assert.deepEqual(reports.match(/(?<=^restarted \(new boot id\) +)\S.*/gm), nodes);
      assert.deepEqual(bmcs.power.switchedOff, nodes);
    });

    // The probe of the alerts needs STARTTLS.
    await deployCertificate(lab, guide);
    guide.take("Renewal");
    await t.test("a healthy cluster has no alert", () => installAlerts(lab, guide));

    await t.test("a BMC that is away is reported, until its device is cleaned up", async () => {
      await bmcs.fail("node-02");
      await awaitAlerts(lab, "MailFencingFails on bmc-node-02");
      await runOn(lab, "node-01", "crm_resource --wait");
      assert.match(await guide.run(`${check} || :`), /WARNING - node-02 could not be fenced now/);
      await bmcs.repair("node-02");
      await runOn(lab, "node-01", "pcs stonith cleanup bmc-node-02");
      await awaitAlerts(lab);
      assert.match(await guide.run(check), /^PACEMAKER OK/m);
    });

    await t.test(
      "a node that dies with its BMC is reported, and another one takes mail before that is confirmed",
      async () => {
        const dead = await activeNode(lab);
        const other = nodes.find((node) => node !== dead)!;
        await Promise.all([bmcs.fail(dead), bmcs.power.off(dead)]);
        await eventually(
          "the alert",
          async () => (await readAlerts(lab)).includes(`MailNodeUnclean on ${dead}`) || undefined,
          120,
        );
        assert.match(await banner(lab), /^220 mail\.example\.org/);
        assert.match(await guide.run(`${check} || :`), new RegExp(`WARNING - .*${dead}`));
        await runOn(lab, other, `stonith_admin --confirm ${dead}`);
        await awaitAlerts(lab, "MailNoStandby", "MailNotWatched", `MailFencingFails on bmc-${dead}`);

        await bmcs.repair(dead);
        await bmcs.power.on(dead);
        await runOn(lab, other, `pcs stonith cleanup bmc-${dead}`);
        await awaitAlerts(lab);
        // An attempt that was in progress may have failed after the confirmation.
        await runOn(lab, other, `pcs stonith history cleanup ${dead}`);
        assert.match(await guide.run(check), /^PACEMAKER OK/m);
      },
    );

    await guide.run(guide.section("Remove the relay").join(""));
    for (const node of nodes) await runOn(lab, node, 'test -z "$(pidof corosync master)"');
  });
