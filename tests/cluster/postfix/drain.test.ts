/** A drain keeps what a passive node cannot deliver, that mail is reported, and the advice delivers it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually, makeProject, oneSuite, onEveryNode, succeeded, hotUnits } from "../../../harness/cluster";
import { checkLine, ours } from "../../../harness/commands/command";
import { recipient, relayingParameters } from "../../../harness/delivery/stack";
import { makeSticky } from "../../../harness/intake/stack";
import { missingAfter, startRelay } from "../../../harness/mail/relay";
import { addressNode, freshLabForChecks, handIn, otherNodes, program, sh } from "../../../harness/postfix/stack";

const suite = oneSuite("bookworm");

test(`a drain gives no message up (${suite})`, async (t) => {
  const lab = await freshLabForChecks(t, suite);
  await makeSticky(lab);
  const relay = await startRelay(lab);
  t.after(() => relay.stop());
  const lifetimes = { maximal_queue_lifetime: "1s", bounce_queue_lifetime: "1s" };
  const main = { ...relayingParameters, ...lifetimes, smtp_bind_address: lab.floatingAddress };
  const project = await makeProject(t, lab, { program: program({ autoDrain: true, postfix: { main } }) });
  const preview = succeeded(await project.preview()).output;
  succeeded(await project.up());

  /** Returns a passive node, whose next drain does not wait for the pause after its last one. */
  async function passiveNode(): Promise<string> {
    const node = otherNodes(lab, await addressNode(lab))[0]!;
    await sh(lab, node, "rm -f /run/resource-agents/smtp_drain.ended");
    return node;
  }
  const warning = (pattern: RegExp) =>
    eventually(
      "the warning",
      async () => {
        const line = await checkLine(lab);
        assert.match(line, /^1 PACEMAKER WARNING/);
        assert.match(line, pattern);
        return line;
      },
      120,
    );
  const deferredOn = (node: string) =>
    eventually("a deferred message", () => sh(lab, node, "find /var/spool/postfix/deferred -type f | grep ."), 120);
  const manageDrain = (node: string, role: string) =>
    sh(lab, node, `crm_resource -r smtp_drain-clone --meta -p target-role -v ${role}; crm_resource --wait`);
  async function drainByHand(node: string): Promise<string> {
    await manageDrain(node, "Stopped");
    const { stdout, stderr } = await ours(lab, ["queues", "--drain", node]);
    await manageDrain(node, "Started");
    return stdout || stderr;
  }
  async function followAdvice(node: string, advice: string): Promise<void> {
    const [move, clear] = advice.match(/crm_resource [^"]+/g)!;
    await sh(lab, node, `${move}; crm_resource --wait`);
    await eventually("an empty queue", () => sh(lab, node, "postqueue -p | grep 'is empty'"), 120);
    await sh(lab, node, clear!);
  }

  await t.test("mail that must be sent from the floating address outlasts its lifetime", async () => {
    const node = await passiveNode();
    await sh(lab, node, "postconf -P qmgr/unix/bounce_queue_lifetime=0");
    const messageId = await handIn(lab, node, recipient);
    await deferredOn(node);
    const advice = await warning(/1 message .*lacks the address from which Postfix sends/);
    const output = await drainByHand(node);
    assert.match(output, /0 delivered, still queued: 1 message[^]*refused to return any mail: Postfix sends from/);
    assert.doesNotMatch(output, /milter/);
    await followAdvice(node, advice);
    assert.deepEqual(await missingAfter(relay, [messageId], 60_000), []);
  });

  await t.test("a refusal keeps mail queued whatever master.cf says, unless it concerns the recipient", async (t) => {
    const node = await passiveNode();
    const sink = (reply: string) =>
      sh(
        lab,
        node,
        `systemctl stop sink || :; systemd-run --collect -u sink smtp-sink -u nobody -f RCPT -B '${reply}' 127.0.0.1:2526 9`,
      );
    t.after(() => sh(lab, node, "systemctl stop sink"));
    await sink("554 5.7.1 Not from there");
    await sh(
      lab,
      node,
      `postconf -e smtp_bind_address= 'relayhost=[127.0.0.1]:2526'
      sed -i -E 's/^relay +unix.*/& -osoft_bounce=no -o { soft_bounce = no }/' /etc/postfix/master.cf`,
    );
    await handIn(lab, node, recipient);
    await deferredOn(node);
    await warning(/1 message .*said: 554 5.7.1 Not from there.*queues --drain/);
    assert.match(await drainByHand(node), /still queued: 1 message[^]*refused to return any mail: the relay/);
    await sink("550 5.1.1 No such user");
    await warning(/No such user/);
    assert.equal(await drainByHand(node), `${node}: 0 delivered, 1 returned to the sender, 0 left.\n`);

    await sh(
      lab,
      node,
      "sed -i 's/ -osoft_bounce=no .*//' /etc/postfix/master.cf; rm -f /run/resource-agents/smtp_drain.ended",
    );
    await handIn(lab, node, "unknown@dest.test");
    const log = await eventually(
      "the attempt",
      () => sh(lab, node, "journalctl -o cat | grep 'unknown@.* status='"),
      120,
    );
    assert.match(log, /status=bounced .*550 5\.1\.1/);
    // This drain would deliver the next test's message with the present configuration.
    await eventually("the drain to end", () => sh(lab, node, "! systemctl is-active pulumi-pacemaker-drain"));
  });

  await t.test("the drain has the sandbox of Postfix's unit", async () => {
    const node = await passiveNode();
    const folder = `/etc/systemd/system/${hotUnits[suite].replace(/\.service$/, "")}.service.d`;
    await sh(
      lab,
      node,
      `mkdir -p ${folder}; printf '[Service]\\nInaccessiblePaths=/srv\\n' >${folder}/sandbox.conf
      systemctl daemon-reload; postconf -e 'mailbox_command=ls /srv'`,
    );
    await handIn(lab, node, "nobody@localhost");
    await deferredOn(node);
    await warning(/srv.*Permission denied/);
    await sh(lab, node, "postconf -X mailbox_command");
    await eventually("the delivery", () => sh(lab, node, "grep 'A test message' /var/mail/nobody"), 120);
  });

  await t.test("nothing is delivered beneath a mount that constraints tie to the stack", async (t) => {
    await onEveryNode(lab, "rm -f /var/mail/nobody");
    await sh(
      lab,
      "node-01",
      `pcs resource create boxes ocf:heartbeat:Filesystem device=tmpfs directory=/var/mail fstype=tmpfs force_unmount=false --disabled
      pcs constraint colocation add boxes with smtp-stack; pcs resource enable boxes; crm_resource --wait
      pcs constraint order boxes then smtp-stack; crm_resource --wait`,
    );
    t.after(() => sh(lab, "node-01", "pcs resource delete boxes --force; crm_resource --wait"));
    const node = await passiveNode();
    const messageId = await handIn(lab, node, "nobody@localhost");
    await deferredOn(node);
    const advice = await warning(/1 message .*boxes may hold the mailboxes/);
    assert.match(await drainByHand(node), /0 delivered, still queued: 1 message[^]*boxes may hold the mailboxes/);
    await sh(lab, node, "test ! -e /var/mail/nobody");
    await followAdvice(node, advice);
    await sh(lab, node, `mountpoint /var/mail; grep -F '${messageId}' /var/mail/nobody`);
    assert.match(succeeded(await project.preview()).output, /autoDrain .*boxes may hold the mailboxes/);
  });

  await t.test("the first preview has warned of the source address", () => {
    assert.match(preview, /autoDrain .*Postfix sends from 192\.0\.2\.25/);
  });

  await t.test("what a broken session has left does not refuse a destroy", async () => {
    await sh(lab, await passiveNode(), "install -o postfix -m 600 /dev/null /var/spool/postfix/incoming/ABCDEF1234");
    succeeded(await project.destroy());
  });
});
