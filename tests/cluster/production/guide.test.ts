/** Each command of docs/getting-started/production.md in its order, with the packed package, certbot, pebble, Prometheus and BMCs. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { banner, eventually, freshMachines, onlyOn } from "../../../harness/cluster";
import { underLoad } from "../../../harness/delivery/load";
import { recipient } from "../../../harness/delivery/stack";
import { missingAfter, startRelay } from "../../../harness/mail/relay";
import { prepareLabs, type Lab } from "../../../lab";
import { Bmcs } from "../../../harness/fencing/bmcs";
import {
  awaitAlerts,
  issuedSerial,
  readAlerts,
  serialCommand,
  servedSerial,
} from "../../../harness/production/observe";
import { adminHost, Guide, monitoringHost, nodes, prepareMachines, runOn } from "../../../harness/production/guide";
import { startPebble } from "../../../harness/production/pebble";
import { assertPreviews, changesNodes, commonChanges, host, set, type Change } from "./previews";
import { quoteArgv } from "../../../provider/src/common/quote";

async function activeNode(lab: Lab, asked = "node-01"): Promise<string> {
  return (await runOn(lab, asked, "crm_resource --quiet --locate --resource smtp_ip")).trim();
}

/** Asserts that each node has certbot's certificate, and that clients get it. Returns its serial number. */
async function deployedSerial(lab: Lab): Promise<string> {
  const issued = await issuedSerial(lab);
  for (const node of nodes)
    assert.equal(await runOn(lab, node, `${serialCommand} </etc/postfix/smtpd-cert.pem`), issued);
  assert.equal(await servedSerial(lab), issued);
  return issued;
}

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

const check = "npx pulumi-pacemaker explain --check --connect";
const update = "npx pulumi-pacemaker preview; pulumi up --refresh --yes";

for (const suite of onlyOn("bookworm"))
  test(`the guide into production (${suite})`, async (t) => {
    // The relay runs in the base of a cluster node.
    await prepareLabs([suite], console.log);
    const lab = await freshMachines(t, suite, "bare", 5);
    await prepareMachines(lab);
    const guide = new Guide(lab);
    const bmcs = await Bmcs.start(lab, nodes);
    t.after(() => bmcs.stop());
    let relay = await startRelay(lab);
    t.after(() => relay.stop());

    async function withoutErrors(work: () => Promise<unknown>): Promise<void> {
      const { errors, accepted } = await underLoad(lab, { recipient }, work);
      assert.deepEqual(errors, []);
      assert.deepEqual(await missingAfter(relay, accepted, 180_000), []);
    }

    await guide.makeProject();
    const configure = guide.configuration();
    guide.section("Configure the stack").forEach(() => guide.take("Configure the stack"));
    await guide.run(configure);
    const deployed = await guide.follow("Deploy");
    assert.match(deployed, /^PACEMAKER OK - /m);
    assert.doesNotMatch(deployed, /no fencing device|could not fence|was not tried/);
    guide.take("Add BMCs");
    assert.match(await guide.follow("Add BMCs"), /^PACEMAKER OK - /m);

    await assertPreviews(t, changes, (change) =>
      guide.run(`cp Pulumi.prod.yaml ~/saved.yaml; ${quoteArgv(["pulumi", "config", ...change])}
        npx pulumi-pacemaker preview || :; mv ~/saved.yaml Pulumi.prod.yaml`),
    );

    await t.test("a new and a renewed certificate reach every node, and no client sees an error", async () => {
      await guide.follow("Certificates");
      await startPebble(lab);
      assert.match(await guide.follow("Certificates"), /~ 1 updated/);
      const first = await deployedSerial(lab);
      // certbot's timer has none of the shell's variables.
      const renew = `systemd-run --wait --pipe ${guide.take("Renewal")}`;
      await withoutErrors(async () => assert.match(await runOn(lab, adminHost, renew), /~ 1 updated/));
      assert.notEqual(await deployedSerial(lab), first);
    });

    await t.test("a healthy cluster has no alert, and an expiring certificate has one", async () => {
      await guide.follow("Alerts", monitoringHost);
      await guide.follow("Alerts", monitoringHost);
      await awaitAlerts(lab);
      const edit = (expression: string) =>
        runOn(lab, monitoringHost, `sed -i '${expression}' /etc/prometheus/*.yml; systemctl reload prometheus`);
      // From here on, alerts fire without their delay. The shifted clock makes the certificate 85 days old.
      await edit("/^ *for: /d; s/evaluation_interval: 15s/evaluation_interval: 2s/; s/time()/(time() + 85 * 86400)/");
      await awaitAlerts(lab, "MailCertificateExpires");
      await edit("s/85 \\* 86400/0/");
      await awaitAlerts(lab);
    });

    await t.test("stuck mail and a missing standby fire and clear", async () => {
      const active = await activeNode(lab);
      const bans = nodes.filter((node) => node !== active).map((node) => `pcs resource ban smtp_ip ${node}`);
      const passive = nodes.find((node) => node !== active)!;
      await relay.stop();
      await runOn(lab, passive, `echo test | sendmail ${recipient}`);
      await runOn(lab, active, `echo test | sendmail ${recipient}; ${bans.join("; ")}`);
      try {
        await awaitAlerts(lab, "MailNoStandby");
        await runOn(lab, active, "pcs resource clear smtp_ip");
        await awaitAlerts(lab, `MailStuck on ${active}`, `MailStuck on ${passive}`);
      } finally {
        relay = await startRelay(lab);
      }
      await runOn(lab, active, "postqueue -f");
      await runOn(lab, passive, "postsuper -d ALL");
      await awaitAlerts(lab);
    });

    await t.test("a Postfix that greets but refuses mail, and maintenance, fire and clear", async () => {
      const active = await activeNode(lab);
      const maintenance = "crm_attribute --name maintenance-mode";
      await runOn(
        lab,
        active,
        `${maintenance} --update true; postconf smtpd_sender_restrictions=defer; postfix reload`,
      );
      await awaitAlerts(lab, "MailNotTaken", "MailNoStandby");
      await runOn(lab, active, `postconf -X smtpd_sender_restrictions; postfix reload; ${maintenance} --delete`);
      await awaitAlerts(lab);
    });

    await t.test("a node that the check doubts is reported", async () => {
      const active = await activeNode(lab);
      await runOn(lab, active, "echo '2525 inet n - y - - smtpd' >>/etc/postfix/master.cf");
      await awaitAlerts(lab, `MailNodeUnsound on ${active}`);
      assert.match(await guide.run(`${check} || :`), /WARNING - .*doubted: master\.cf has changed/);
      await runOn(lab, active, "sed -i '$d' /etc/postfix/master.cf");
      await awaitAlerts(lab);
    });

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

        const renewal = await guide.run("certbot renew --force-renewal --no-random-sleep-on-renew");
        assert.match(renewal, new RegExp(`error code 1.*The new certificate has not reached ${dead}`, "s"));
        await bmcs.repair(dead);
        await bmcs.power.on(dead);
        await runOn(lab, other, `pcs stonith cleanup bmc-${dead}`);
        await awaitAlerts(lab, `MailNodeOutdated on ${dead}`);
        // An attempt that was in progress may have failed after the confirmation.
        await runOn(lab, other, `pcs stonith history cleanup ${dead}`);
        assert.match(await guide.run(`${check} || :`), new RegExp(`WARNING - ${dead} lacks the current files`));
        await guide.run(update);
        await deployedSerial(lab);
        await awaitAlerts(lab);
      },
    );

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
