/** The alerts of docs/getting-started/production.md fire for a fault of the guide's cluster, and clear after it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { banner, eventually, onlyOn } from "../../../harness/cluster";
import { recipient } from "../../../harness/delivery/stack";
import { startRelay } from "../../../harness/mail/relay";
import { monitoringHost, nodes, runOn } from "../../../harness/production/guide";
import { awaitAlerts, readAlerts } from "../../../harness/production/observe";
import { activeNode, check, deploy, deployCertificate, deployedSerial, freshGuideMachines } from "./deployedGuide";

const update = "npx pulumi-pacemaker preview; pulumi up --refresh --yes";

for (const suite of onlyOn("bookworm"))
  test(`the alerts of the guide (${suite})`, async (t) => {
    const { lab, bmcs, guide } = await freshGuideMachines(t, suite);
    let relay = await startRelay(lab);
    t.after(() => relay.stop());
    await deploy(guide);
    await deployCertificate(lab, guide);
    guide.take("Renewal");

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
  });
