/** The alerts of docs/relay/setup.md fire for a fault of its two nodes, and clear after it. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { banner } from "../../../harness/cluster";
import { recipient } from "../../../harness/delivery/stack";
import { startRelay, type Relay } from "../../../harness/mail/relay";
import { monitoringHost, runOn, type Guide } from "../../../harness/production/guide";
import { awaitAlerts } from "../../../harness/production/observe";
import { startNode, stopNode, type Lab } from "../../../lab";
import { quoteArgv } from "../../../provider/src/common/quote";
import { activeNode, check, deployedSerial, editRules } from "./deployedGuide";
import { ruleTestFile } from "./ruleCases";

/** @param nextHop its relay is replaced by a new one */
export async function assertAlerts(t: TestContext, lab: Lab, guide: Guide, nextHop: { relay: Relay }): Promise<void> {
  const otherThan = (one: string): string => guide.nodes.find((node) => node !== one)!;

  await t.test("the rules fit a cluster with a gate, and one without", async () => {
    const print = quoteArgv(["printf", "%s", ruleTestFile("/etc/prometheus/mail.rules.yml")]);
    assert.match(await runOn(lab, monitoringHost, `${print} >cases.yml; promtool test rules cases.yml`), /SUCCESS/);
  });

  await t.test("an expiring certificate is reported", async () => {
    // The shifted clock makes the certificate 85 days old.
    await editRules(lab, "s/time()/(time() + 85 * 86400)/");
    await awaitAlerts(lab, "MailCertificateExpires");
    await editRules(lab, "s/85 \\* 86400/0/");
    await awaitAlerts(lab);
  });

  await t.test("stuck mail and a missing standby fire and clear", async () => {
    const active = await activeNode(lab);
    const passive = otherThan(active);
    await nextHop.relay.stop();
    await runOn(lab, passive, `echo test | sendmail ${recipient}`);
    await runOn(lab, active, `echo test | sendmail ${recipient}; pcs resource ban smtp_ip ${passive}`);
    try {
      await awaitAlerts(lab, "MailNoStandby");
      await runOn(lab, active, "pcs resource clear smtp_ip");
      await awaitAlerts(lab, `MailStuck on ${active}`, `MailStuck on ${passive}`);
    } finally {
      nextHop.relay = await startRelay(lab);
    }
    await runOn(lab, active, "postqueue -f");
    await runOn(lab, passive, "postsuper -d ALL");
    await awaitAlerts(lab);
  });

  await t.test("a Postfix that greets but refuses mail, and maintenance, fire and clear", async () => {
    const active = await activeNode(lab);
    const maintenance = "crm_attribute --name maintenance-mode";
    await runOn(lab, active, `${maintenance} --update true; postconf smtpd_sender_restrictions=defer; postfix reload`);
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

  await t.test(
    "a dead node is reported while the other one takes mail, and so is the renewal that it misses",
    async () => {
      const dead = await activeNode(lab);
      await stopNode(lab, dead);
      assert.match(await banner(lab, 60), /^220 mail\.example\.org/);
      await awaitAlerts(lab, "MailNoStandby", "MailNotWatched");
      assert.match(await guide.run(`${check} || :`), new RegExp(`WARNING - .*${dead}`));

      const renewal = await guide.run("certbot renew --force-renewal --no-random-sleep-on-renew");
      assert.match(renewal, new RegExp(`error code 1.*The new certificate has not reached ${dead}`, "s"));
      await startNode(lab, dead);
      await awaitAlerts(lab, `MailNodeOutdated on ${dead}`);
      assert.equal(await activeNode(lab), otherThan(dead));
      assert.match(await guide.run(`${check} || :`), new RegExp(`WARNING - ${dead} lacks the current files`));
      await guide.run("npx pulumi-pacemaker preview; pulumi up --refresh --yes");
      await deployedSerial(lab, guide);
      await awaitAlerts(lab);
    },
  );
}
