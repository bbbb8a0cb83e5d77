/** Each command of docs/getting-started/production.md in its order, with the packed package, certbot, pebble, Prometheus and BMCs. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually, onlyOn } from "../../../harness/cluster";
import { underLoad } from "../../../harness/delivery/load";
import { recipient } from "../../../harness/delivery/stack";
import { missingAfter, startRelay } from "../../../harness/mail/relay";
import { awaitAlerts } from "../../../harness/production/observe";
import { adminHost, monitoringHost, nodes, runOn } from "../../../harness/production/guide";
import { activeNode, check, deploy, deployCertificate, deployedSerial, freshGuideMachines } from "./deployedGuide";
import { assertPreviews, changesNodes, commonChanges, host, set, type Change } from "./previews";
import { quoteArgv } from "../../../provider/src/common/quote";

const changes: Record<string, Change> = {
  ...commonChanges,
  "fencing.package": [set("fencing.package", "sudo"), changesNodes],
  "fencing.agent": [set("fencing.agent", "fence_missing"), /fence_missing/],
  "fencing.options": [set("fencing.options.power_wait", "3"), /bmc-node-01 .*its options is a secret/s],
  "fencing.bmcs": [set('fencing.bmcs["node-01"].password', "mistyped"), /The present device bmc-node-01 works/],
  "fencing.plugs": [set('fencing.plugs["node-01"]', "4"), /either fencing.bmcs or fencing.plugs/],
  watchdog: [set("watchdog", "true"), /no usable watchdog/],
  withoutFencing: [set("withoutFencing", "true"), /bmc-node-01 +deleted/],
  waitForFencing: [set("waitForFencing", "true"), /smtp_ip +changed/],
  fastTakeover: [set("fastTakeover", "true"), /fast-takeover/],
  "another host": [set(host(3), "192.0.2.15"), changesNodes],
  "a replaced host": [set(host(0), "192.0.2.15"), changesNodes],
  "a removed host": [["rm", "--path", host(2)], changesNodes],
};

for (const suite of onlyOn("bookworm"))
  test(`the guide into production (${suite})`, async (t) => {
    const { lab, bmcs, guide } = await freshGuideMachines(t, suite);
    const relay = await startRelay(lab);
    t.after(() => relay.stop());
    const configure = await deploy(guide);

    async function withoutErrors(work: () => Promise<unknown>): Promise<void> {
      const { errors, accepted } = await underLoad(lab, { recipient }, work);
      assert.deepEqual(errors, []);
      assert.deepEqual(await missingAfter(relay, accepted, 180_000), []);
    }

    await assertPreviews(t, changes, (change) =>
      guide.run(`cp Pulumi.prod.yaml ~/saved.yaml; ${quoteArgv(["pulumi", "config", ...change])}
        npx pulumi-pacemaker preview || :; mv ~/saved.yaml Pulumi.prod.yaml`),
    );

    await t.test("a new and a renewed certificate reach every node, and no client sees an error", async () => {
      const first = await deployCertificate(lab, guide);
      // certbot's timer has none of the shell's variables.
      const renew = `systemd-run --wait --pipe ${guide.take("Renewal")}`;
      await withoutErrors(async () => assert.match(await runOn(lab, adminHost, renew), /~ 1 updated/));
      assert.notEqual(await deployedSerial(lab), first);
    });

    await t.test("a healthy cluster has no alert", async () => {
      await guide.follow("Alerts", monitoringHost);
      await guide.follow("Alerts", monitoringHost);
      await awaitAlerts(lab);
    });

    await t.test("the drill and an update move the stack, and no client sees an error", async () => {
      const before = await activeNode(lab);
      await guide.follow("The first drill");
      assert.notEqual(await activeNode(lab), before);
      const reports = await guide.follow("The first drill");
      assert.deepEqual(reports.match(/(?<=^restarted \(new boot id\) +)\S.*/gm), nodes);
      assert.deepEqual(bmcs.power.switchedOff, nodes);
      const active = await activeNode(lab);
      await withoutErrors(async () => {
        const begin = guide.take("Monthly updates");
        await guide.run(begin, active);
        assert.match(
          await guide.run(
            begin,
            nodes.find((node) => node !== active),
          ),
          new RegExp(`^ *<node name="${active}".*>\n$`),
        );
        await guide.follow("Monthly updates", active);
      });
      const finish = guide.take("Monthly updates");
      await eventually("the check to pass", () => guide.run(finish), 120);
      assert.notEqual(await activeNode(lab), active);
    });

    await t.test("a new state and passphrase take the running relay over", async () => {
      const running = () => Promise.all(nodes.map((node) => runOn(lab, node, "pidof corosync master")));
      const before = await running();
      await guide.run("mkdir ~/lost; mv ~/.pulumi ~/.mail-passphrase ~/lost; cp Pulumi.prod.yaml ~/lost");
      try {
        await guide.follow("If the state is lost");
        await guide.run(configure);
        await guide.follow("If the state is lost");
        assert.match(await guide.run(check), /^PACEMAKER OK/m);
        assert.deepEqual(await running(), before);
      } finally {
        await guide.run("rm -rf ~/.pulumi; mv ~/lost/.pulumi ~/lost/.mail-passphrase ~; mv ~/lost/*.yaml .");
      }
    });

    await guide.follow("Remove the relay");
    await guide.follow("Remove the relay");
    for (const node of nodes) await runOn(lab, node, 'test -z "$(pidof corosync master)"');
    assert.deepEqual(guide.blocks, []);
  });
