/** Mail in the queue of a node where Postfix is stopped: it is reported, it blocks a destroy, and a drain delivers it. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { test } from "node:test";
import type { Answers } from "../../../provider/src/cli/explain/answer";
import {
  epoch,
  eventually,
  failedWith,
  freshLab,
  labConnection,
  makeProject,
  nothingChanged,
  oneSuite,
  smtpStack,
  succeeded,
  withOnly,
} from "../../../harness/cluster";
import { ours, oursIn } from "../../../harness/commands/command";
import { removeFilters, setUpFilters, submitMessage } from "./filters";
import { everywhere, otherNodes, sh } from "../../../harness/postfix/stack";

const suite = oneSuite("trixie");

const program = (more = "") => `
const smtp = new pacemaker.SmtpStack("smtp", { ...${JSON.stringify(withOnly())}, connection, ip, cidrNetmask${more} });
exports.queues = smtp.queues;
`;

const requires = ', requires: ["opendkim", "amavis"]';

test(`mail queues (${suite})`, async (t) => {
  const lab = await freshLab(t, suite);
  const project = await makeProject(t, lab, { program: program(), env: { PACEMAKER_DEBUG: "1" } });
  succeeded(await project.up());
  const empty = { active: 0, deferred: 0, hold: 0, incoming: 0, oldestSeconds: 0 };
  assert.deepEqual((await project.outputs()).queues, everywhere(lab, empty));

  // The first node defers five messages, one of which is then put on hold, and loses the stack.
  const passive = await smtpStack.serves(lab);
  const onPassive = (script: string) => sh(lab, passive, script);
  const beforeMail = Date.now();
  await onPassive(`postconf -e local_transport=retry:later; postfix reload
    for one in 1 2 3 4 5; do printf 'Subject: queued\\n\\nhello\\n' | sendmail root@localhost; done`);
  const ids = await eventually("five deferred messages", async () => {
    const found = (await onPassive("find /var/spool/postfix/deferred -type f -printf '%f\\n'")).trim().split("\n");
    return found.length === 5 ? found : undefined;
  });
  await onPassive(`postsuper -h ${ids[0]}; crm_resource --ban --resource smtp-stack --node ${passive}`);
  const active = await eventually("the stack on another node", async () => {
    const node = await smtpStack.serves(lab);
    return node === passive ? undefined : node;
  });

  /** The state of the drain's unit, its folder, and the number of masters. */
  const drainState = () =>
    onPassive(`systemctl is-active pulumi-pacemaker-drain || :
      ls -d /run/pulumi-pacemaker-drain* 2>/dev/null || :
      pgrep -cx master || :`);
  const noDrain = "inactive\n0\n";
  const drainUntil = (during: (child: ChildProcess) => Promise<void>) =>
    ours(lab, ["queues", "--drain", passive], during);
  const drainStarts = () =>
    eventually("the drain to run", async () => /^active\n.*\n1\n/.test(await drainState()) || undefined);

  /** The queue id of each logged delivery of these messages. */
  const deliveries = async () => {
    const log = await onPassive("journalctl -b -o cat | grep 'status=sent' || :");
    return [...log.matchAll(/(\w+): to=/g)].map(([, id]) => id!).filter((id) => ids.includes(id));
  };
  const deliveriesExceed = (count: number) =>
    eventually(`more than ${count} deliveries`, async () => (await deliveries()).length > count || undefined, 60);

  await t.test("a preview and a refresh report the mail, and a refresh stores its counts", async () => {
    const warning = new RegExp(
      `mail is queued on ${passive}, where Postfix is not running: 5 messages \\(4 deferred, 1 on hold\\), the oldest \\d+ s old.*--drain ${passive}`,
    );
    assert.match(succeeded(await project.preview()).output, warning);
    assert.match(succeeded(await project.refresh()).output, warning);
    // The program's own output follows with the next up.
    const { output } = nothingChanged(await project.up());
    assert.doesNotMatch(output, /queue_directory/, "an up with nothing to change asks no node");
    const { stdout } = succeeded(await project.pulumi(["stack", "output", "queues", "--json"]));
    const { oldestSeconds, ...counts } = JSON.parse(stdout)[passive];
    assert.deepEqual(counts, { active: 0, deferred: 4, hold: 1, incoming: 0 });
    // No message is older than the test. Its time of arrival has whole seconds.
    assert.ok(oldestSeconds > 0 && oldestSeconds <= (Date.now() - beforeMail) / 1000 + 1, `${oldestSeconds} s`);
  });

  await t.test("changes that would strand the mail are refused", async () => {
    const version = await epoch(lab);
    failedWith(
      await project.destroy(),
      "smtp-stack: queued mail would be left with no Postfix to deliver it",
      `${passive} has 5 messages (4 deferred, 1 on hold)`,
      `queues --drain ${passive}`,
      'set strandedMail to "leave"',
      "Nothing was changed",
    );
    project.writeProgram(program(', unit: "nginx"'));
    failedWith(await project.preview(), "smtp_service: queued mail would be left with no Postfix to deliver it");
    assert.equal(await epoch(lab), version);
    assert.equal(await smtpStack.serves(lab), active);
  });

  await t.test(
    "the command takes the connection from the state, unless the stack's configuration has one",
    async () => {
      const names = (text: string) => text.match(/^node-0\d/gm);
      assert.match(await project.exportText(), /"connection": \{/);
      const { stdout } = await oursIn(project, ["queues"]);
      assert.match(stdout, new RegExp(`^${passive} +stopped +0 +4 +1 +0 +\\d`, "m"));
      assert.match(stdout, new RegExp(`^${active} +runs +0 +0 +0 +0 +-$`, "m"));
      assert.deepEqual(names(stdout), ["node-01", "node-02", "node-03"]);

      const { hosts, hostKeys, privateKey } = labConnection(lab);
      const settings = hosts.slice(0, 2).flatMap((host, index) => [
        [`pacemaker:connection.hosts[${index}]`, host],
        [`pacemaker:connection.hostKeys["${host}"]`, hostKeys[host]!],
      ]);
      await project.configure(Object.fromEntries(settings), { "pacemaker:connection.privateKey": privateKey });
      succeeded(await project.pulumi(["config", "get", "pacemaker:connection"]));
      assert.deepEqual(names((await oursIn(project, ["queues"])).stdout), ["node-01", "node-02"]);
      succeeded(await project.pulumi(["config", "rm", "pacemaker:connection"]));
    },
  );

  await t.test("a node where Postfix runs is not drained", async () => {
    const { code, stderr } = await ours(lab, ["queues", "--drain", active]);
    assert.equal(code, 1);
    assert.match(stderr, /Postfix is running on this node and delivers its own queue/);
    assert.ok(stderr.includes("postqueue -f"), stderr);
  });

  await t.test("status and explain report a Postfix that was started by hand", async () => {
    await onPassive("systemctl start postfix");
    const remark = new RegExp(`Postfix runs on ${passive}, but Pacemaker has not started it there`);
    assert.match((await ours(lab, ["status"])).stdout, remark);
    const { remarks } = JSON.parse((await ours(lab, ["explain", "--json"])).stdout) as Answers;
    await onPassive(remarks.find(({ why }) => remark.test(why))!.commands[0]!);
    assert.equal(await drainState(), noDrain);
  });

  await t.test("a killed drain blocks the next one while it runs, and is cleaned up after", async () => {
    await drainUntil(async (child) => {
      await drainStarts();
      child.kill("SIGKILL");
    });
    assert.match(
      (await ours(lab, ["queues", "--drain", passive])).stderr,
      /another drain is already running on this node|Postfix is running on this node/,
    );
    await onPassive("systemctl kill --signal=KILL pulumi-pacemaker-drain");
    // systemd goes on to clean up for a moment after the master has ended.
    await eventually("the unit to fail", async () => /^failed\n(.*\n)?0\n$/.test(await drainState()) || undefined);

    const { code, stdout, stderr } = await ours(lab, ["queues", "--drain", passive, "--json"]);
    assert.equal(code, 1, stderr);
    const { delivered, bounced, remaining } = JSON.parse(stdout);
    assert.deepEqual({ delivered, bounced, remaining }, { delivered: 0, bounced: 0, remaining: 5 });
    assert.equal(await drainState(), noDrain);
  });

  await t.test("a drain delivers although Postfix is bound to the floating address, and ends on Ctrl-C", async () => {
    // After its first delivery, Postfix pauses for longer than this test takes.
    await onPassive(`postconf -X local_transport
      postconf -e local_destination_rate_delay=1h inet_interfaces=127.0.0.1,${lab.floatingAddress}`);
    const { code, stdout } = await drainUntil(async (child) => {
      await deliveriesExceed(0);
      child.kill("SIGINT");
    });
    assert.match(stdout, new RegExp(`^${passive}: 1 delivered, still queued: .* Ended early: it was interrupted\\. `));
    assert.equal(code, 1);
    assert.equal(await drainState(), noDrain);
  });

  await t.test("an operator can stop a drain on the node", async () => {
    await drainUntil(async () => {
      await deliveriesExceed(1);
      await onPassive("systemctl stop pulumi-pacemaker-drain");
    });
    assert.equal(await drainState(), noDrain);
  });

  await t.test("a drain makes room for a failover to its node, and each message is delivered once", async () => {
    const { stdout } = await drainUntil(async () => {
      await deliveriesExceed(2);
      await onPassive("postconf -X local_destination_rate_delay; crm_resource --clear --resource smtp-stack");
      for (const node of otherNodes(lab, passive))
        await onPassive(`crm_attribute --node ${node} --name standby --update on`);
      await eventually("Postfix there", async () => (await smtpStack.serves(lab)) === passive || undefined);
    });
    assert.match(stdout, /Ended early: Postfix was started on the node and continues the delivery\./);
    assert.match(await drainState(), /^(inactive|failed)\n1\n$/, "the only master is the stack's");
    await onPassive("postqueue -f");
    await deliveriesExceed(3);
    assert.deepEqual((await deliveries()).sort(), ids.slice(1).sort());
  });

  await t.test(
    "a drain signs and filters mail with services that a probe does not see, or keeps the mail",
    async (t) => {
      // The node that was active is now in standby.
      const onStandby = (script: string) => sh(lab, active, script);
      const drain = ["queues", "--drain", active];
      t.after(() => onStandby(removeFilters));
      await onStandby(`${setUpFilters}\n${submitMessage}`);
      const kept = await ours(lab, drain);
      assert.match(
        kept.stdout,
        /: 0 delivered, still queued: 1 message .* old\.\n.*\n.*Milter service inet:127.0.0.1:8891/,
      );

      project.writeProgram(program(requires));
      succeeded(await project.up());
      const master = await onPassive("pgrep -x master");
      // The delivery, and so the drain, lasts until the probe is done.
      await onStandby(`postconf -e 'mailbox_command=until [ -e /run/probed ]; do sleep 0.1; done; cat >>/var/mail/nobody'
      rm -f /run/probed; install -o nobody /dev/null /var/mail/nobody`);
      const { stdout } = await ours(lab, drain, async () => {
        await eventually("the delivery", async () => (await onStandby("pgrep -x local || :")) || undefined, 180);
        await onStandby(`crm_resource --refresh --node ${active}; crm_resource --wait; touch /run/probed`);
      });
      assert.equal(stdout, `${active}: 1 delivered, 0 left.\n`);
      assert.match(await onStandby("cat /var/mail/nobody"), /\(amavis, port 10024\)[^]*^DKIM-Signature:/m);
      assert.equal(await onPassive("pgrep -x master"), master);
      assert.equal(await onStandby("find /run/systemd/system -name '*-drain*'; pgrep -u amavis,opendkim || :"), "");
    },
  );

  await t.test('with strandedMail "leave", a destroy warns of the mail, which a drain can still deliver', async () => {
    project.writeProgram(program(`${requires}, strandedMail: "leave"`));
    const version = await epoch(lab);
    succeeded(await project.up());
    assert.equal(await epoch(lab), version);
    const { output } = succeeded(await project.destroy());
    assert.match(output, new RegExp(`leaves mail queued on ${passive}, where Postfix is not running: 1 message`));
    assert.ok(output.includes(`--drain ${passive} --host ${lab.hosts.join(" --host ")}"`), output);

    // Postfix is still bound to the floating address, so "postsuper -H ALL" would fail.
    const { code, stdout } = await ours(lab, ["queues", "--drain", passive, "--release-hold"]);
    assert.deepEqual([code, stdout], [0, `${passive}: 1 delivered, 0 left.\n`]);
    assert.equal(await drainState(), noDrain);
  });
});
