/** Mail that does not leave is reported, and a hung part is restarted. tests/mail/postfix/stalls has the variants of the rules. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import { blockRelay, unblockRelay } from "../../../harness/delivery/events";
import { deliveryInputs, recipient } from "../../../harness/delivery/stack";
import { idleAfterRcpt, installOneWorker, removeOneWorker, scanFlag } from "../../../harness/intake/oneWorker";
import { awaitIdle, makeSticky, restore } from "../../../harness/intake/stack";
import { missingAfter, startRelay } from "../../../harness/mail/relay";
import { eventually, failedWith, makeProject, oneSuite, onEveryNode, succeeded } from "../../../harness/cluster";
import { installPackage } from "../../../harness/cluster/packages";
import { Operations } from "../../../harness/life/operations";
import { checkLine, ours } from "../../../harness/commands/command";
import {
  addressLeaves,
  addressNode,
  freshLabForChecks,
  handIn,
  otherNodes,
  program,
  sh,
} from "../../../harness/postfix/stack";

const suite = oneSuite("bookworm");

/** The time within which a stall must be reported. */
const reportSeconds = 300;

async function remarks(lab: Lab): Promise<string> {
  const { stdout } = await ours(lab, ["explain", "--json"]);
  return (JSON.parse(stdout) as { remarks: { why: string; commands: string[] }[] }).remarks
    .map(({ why, commands }) => `${why} [${commands.join()}]`)
    .join("\n");
}

function awaitRemarks(lab: Lab, ...patterns: RegExp[]): Promise<true> {
  const look = async (): Promise<true> => {
    const text = await remarks(lab);
    for (const pattern of patterns) assert.match(text, pattern);
    return true;
  };
  return eventually("the remarks", look, reportSeconds);
}

const lmtpListener = `protocols = lmtp
service lmtp {
  unix_listener /var/spool/postfix/private/dovecot-lmtp {
    user = postfix
    mode = 0600
  }
}`;

test(`mail that does not leave (${suite})`, async (t) => {
  const lab = await freshLabForChecks(t, suite);
  await makeSticky(lab);
  const relay = await startRelay(lab);
  t.after(() => relay.stop());
  const configure = `echo '${lmtpListener}' >/etc/dovecot/conf.d/99-lmtp.conf; systemctl disable --now dovecot`;
  await Promise.all(lab.nodes.map(({ name }) => installPackage(lab, name, "dovecot-lmtpd", configure)));
  t.after(() => onEveryNode(lab, "rm /etc/dovecot/conf.d/99-lmtp.conf"));
  const mailboxes = { virtual_mailbox_domains: "box.test", virtual_transport: "lmtp:unix:private/dovecot-lmtp" };
  const stack = (standby: "cold" | "hot", inputs: object = {}, main: object = {}) =>
    program({
      ...deliveryInputs(standby, { ...mailboxes, ...main }),
      requires: ["dovecot"],
      strandedMail: "leave",
      ...inputs,
    });
  const project = await makeProject(t, lab, { program: stack("hot", { healthCheck: {} }) });
  const up = async (text: string) => {
    project.writeProgram(text);
    return succeeded(await project.up());
  };
  succeeded(await project.up());
  await restore(lab, "hot");

  await t.test("a transport that master.cf lacks is refused", async () => {
    project.writeProgram(stack("hot", { healthCheck: {} }, { virtual_transport: "lmpt:unix:private/dovecot-lmtp" }));
    failedWith(
      await project.preview(),
      "virtual_transport names a transport that does not exist",
      "lmpt",
      "No service of master.cf has that name",
    );
    project.writeProgram(stack("hot", { healthCheck: {} }));
  });

  await t.test("a certificate that expires on a passive node is a warning, also in the preview", async (t) => {
    const [node] = otherNodes(lab, await addressNode(lab));
    await sh(
      lab,
      node!,
      `cp -p /etc/postfix/main.cf /run; openssl req -x509 -days 3 -subj /CN=mail -newkey rsa:2048 -nodes -keyout /run/mail.pem -out /run/mail.pem
      postconf -e smtpd_tls_chain_files=/run/mail.pem smtpd_tls_security_level=may`,
    );
    t.after(() => sh(lab, node!, "cp -p /run/main.cf /etc/postfix; postfix reload"));
    const text = `the certificate /run/mail.pem on ${node} expires on `;
    assert.match(await checkLine(lab), new RegExp(`^1 PACEMAKER WARNING - ${text}`));
    assert.match(succeeded(await project.preview()).output, new RegExp(text));
  });

  await t.test("a hung qmgr, a hung LMTP server and a relay out of reach are reported", async () => {
    await sh(lab, "node-01", "pkill -STOP -x qmgr");
    await sh(lab, "node-02", "systemctl kill --signal=STOP dovecot");
    await sh(lab, "node-03", blockRelay);
    const waiting = [await handIn(lab, "node-01", recipient), await handIn(lab, "node-03", recipient)];
    await handIn(lab, "node-02", "someone@box.test");
    await awaitRemarks(
      lab,
      /mail does not leave node-01: qmgr has not taken up 1 message/,
      /mail does not leave node-02: 1 message .*lmtp is still waiting for private\/dovecot-lmtp/,
      /mail does not leave node-03: 1 message .*connect to 192\.0\.2\.1\[192\.0\.2\.1\]:2525: Connection refused.*\[postqueue -f\]/,
    );
    assert.match(await checkLine(lab), /^1 PACEMAKER WARNING - mail does not leave node-01/);
    assert.match((await ours(lab, ["status"])).stdout, /mail does not leave node-03/);

    // With acceptsMail, the cluster restarts the two that hang.
    const operations = await Operations.watch(lab);
    await sh(lab, "node-03", unblockRelay);
    await up(stack("hot"));
    assert.deepEqual(await missingAfter(relay, waiting, 120_000), []);
    await eventually(
      "a restart of Dovecot",
      async () => (await operations.words()).includes("stop smtp_dovecot node-02") || undefined,
      180,
    );
    assert.ok(!(await operations.words()).includes("stop smtp_service node-01"), "Postfix was restarted for its qmgr");
    await restore(lab, "hot");
    await onEveryNode(lab, "postsuper -d ALL");
  });

  await t.test("filters whose only worker is taken are busy, and are neither restarted nor left", async (t) => {
    await onEveryNode(
      lab,
      `${installOneWorker("scanner", "filter", 10024)}; ${installOneWorker("proxy", "filter", 10026)}`,
    );
    const filters = { content_filter: "smtp:[127.0.0.1]:10024", smtpd_proxy_filter: "127.0.0.1:10026" };
    await up(stack("hot", { requires: ["dovecot", "scanner", "proxy"] }, filters));
    t.after(async () => {
      await onEveryNode(lab, "systemctl stop 'idle-clien[t].service'");
      await up(stack("hot", {}, { content_filter: null, smtpd_proxy_filter: null }));
      await onEveryNode(lab, removeOneWorker("scanner", "proxy"));
    });
    await restore(lab, "hot");
    const node = await addressNode(lab);
    const operations = await Operations.watch(lab);
    const stops = async () => (await operations.words()).filter((words) => words.startsWith("stop "));

    await sh(lab, node, `touch ${scanFlag}; ${idleAfterRcpt(lab.floatingAddress, recipient)}`);
    await handIn(lab, node, "slow@dest.test");
    // The scan is reported only after the check has asked whether the scanner hangs.
    await awaitRemarks(
      lab,
      /the proxy filter proxy\.service \(127\.0\.0\.1:10026\) is busy/,
      new RegExp(`mail does not leave ${node}: a busy filter .* 1 message .*127\\.0\\.0\\.1 port 10024`),
    );
    assert.match(await checkLine(lab), /^1 PACEMAKER WARNING - .*busy/);
    await sh(lab, node, `rm ${scanFlag}`);
    await eventually("the end of the scan", () => sh(lab, node, "journalctl -qb | grep 'slow@.*sent (250 scanned'"));
    assert.deepEqual([await stops(), await addressNode(lab)], [[], node]);

    // The idle client still has its session.
    await sh(lab, node, "systemctl kill --signal=STOP proxy");
    await eventually("a restart", async () => (await stops()).includes(`stop smtp_proxy ${node}`) || undefined, 180);
    await restore(lab, "hot");
  });

  await t.test("mail on a node in standby is left alone and reported, and mail on hold is not", async () => {
    await up(stack("cold"));
    await restore(lab, "cold");
    const node = await addressNode(lab);
    await sh(lab, node, blockRelay);
    const held = await handIn(lab, node, recipient);
    await eventually("a deferred message", () =>
      sh(lab, node, "postqueue -j | grep '\"deferred\"' && postsuper -h ALL deferred"),
    );
    const deferred = await handIn(lab, node, recipient);
    await sh(lab, node, `pcs node standby ${node}`);
    await addressLeaves(lab, node);
    await sh(lab, node, unblockRelay);
    await awaitRemarks(
      lab,
      new RegExp(
        `mail waits on ${node}, where smtp_service does not run: 1 message .*Connection refused.*queues --drain ${node}`,
      ),
    );
    assert.match(
      await checkLine(lab),
      /^1 PACEMAKER WARNING - mail waits on .*"npx pulumi-pacemaker queues --drain node-0\d"/,
    );

    // The drain runs a copy of Dovecot.
    await sh(lab, node, `pcs node unstandby ${node}`);
    assert.deepEqual(await missingAfter(relay, [deferred], 120_000), []);
    assert.ok(!relay.arrived().includes(held));
    assert.match(await sh(lab, node, "journalctl -qb -u 'pulumi-pacemaker-drain:dovecot.service'"), /Started/);
    await awaitIdle(lab);
    assert.match(await checkLine(lab), /^0 /);
  });

  await t.test("an automatic drain listens on no public port, and gives way to a failover", async (t) => {
    const [node] = otherNodes(lab, await addressNode(lab));
    relay.freeze(true);
    t.after(() => relay.freeze(false));
    const messageId = await handIn(lab, node!, recipient);
    await eventually("the drain", () => sh(lab, node!, "ss -Htn 'dport = :2525' | grep ESTAB"), 120);
    assert.equal(await sh(lab, node!, "ss -Hltn 'sport = :25'"), "");
    await sh(lab, node!, `crm_resource --move --resource smtp_ip --node ${node}`);
    await awaitIdle(lab);
    assert.equal(await addressNode(lab), node);
    relay.freeze(false);
    assert.deepEqual(await missingAfter(relay, [messageId], 120_000), []);
    const units = await sh(lab, node!, "systemctl list-units --plain --no-legend 'pulumi-pacemaker-*'");
    assert.deepEqual(units.match(/^\S+/gm), ["pulumi-pacemaker-smtp_agents.service"]);
    assert.match(await checkLine(lab), /^0 /);
  });

  await t.test("destroy", async () => void succeeded(await project.destroy()));
});
