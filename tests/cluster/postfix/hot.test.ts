/** A hot standby with a Postfix configuration and a health check: reloads, refusals, and failovers that lose no mail. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { emptyMailboxes, takeCensus } from "../../../harness/mail/census";
import { judge } from "../../../harness/mail/ledger";
import { startSender } from "../../../harness/mail/sender";
import {
  banner,
  configuration,
  eventually,
  failedWith,
  hotUnits,
  makeProject,
  oneSuite,
  onEveryNode,
  Prober,
  servesHot,
  succeeded,
} from "../../../harness/cluster";
import { Operations } from "../../../harness/life/operations";
import {
  addressLeaves,
  addressNode,
  blockCheck,
  checkGivesUp,
  checkLog,
  drill,
  everywhere,
  freshLabForChecks,
  installedFiles,
  masters,
  otherNodes,
  program,
  reloadCounts,
  results,
  sh,
  tls,
  unblockCheck,
  waitForResults,
} from "../../../harness/postfix/stack";
import { inMaintenance } from "../../../harness/intake/stack";
import { checkLine } from "../../../harness/commands/command";
import { testLostDaemons } from "./lostDaemons";
import { testOneConfiguration } from "./oneConfiguration";

const suite = oneSuite("trixie");

// The timeout leaves room for the reloads and the mail of these tests.
const healthCheck = { interval: "2s", timeout: "2s", failures: 2 };

const stack = (main: object, relay = "first.example", maps: object = {}) =>
  program({
    standby: "hot",
    healthCheck,
    strandedMail: "leave",
    listeningPorts: [25, 2525],
    postfix: {
      main: {
        mydestination: "$myhostname, lab.example, localhost",
        // One delivery each second, so that a failover meets mail in the queue.
        local_destination_rate_delay: "1s",
        smtpd_tls_security_level: "may",
        transport_maps: "$default_database_type:/etc/postfix/transport",
        ...main,
      },
      master: { "2525/inet": "n - y - - smtpd" },
      maps: { transport: { content: `one.example smtp:[${relay}]\n` }, ...maps },
      tls,
      trial: false,
    },
  });

test(`a hot standby with a Postfix configuration and a health check (${suite})`, async (t) => {
  const lab = await freshLabForChecks(t, suite);
  const ip = lab.floatingAddress;
  const project = await makeProject(t, lab, { program: "" });
  const isHealthy = () => waitForResults(lab, everywhere(lab, "passed"));

  await t.test("it is refused if a parameter on a node expands to the floating address", async (t) => {
    await onEveryNode(lab, "cp -p /etc/postfix/main.cf /etc/postfix/master.cf /run/");
    t.after(() => onEveryNode(lab, "mv /run/main.cf /run/master.cf /etc/postfix/"));
    await onEveryNode(
      lab,
      `postconf -e source=127.0.0.1
      echo 'out unix - - y - - smtp -o smtp_bind_address=$source' >>/etc/postfix/master.cf`,
    );
    const problem = `the service out in master.cf sends from ${ip} (smtp_bind_address)`;
    project.writeProgram(program({ standby: "hot", postfix: { main: { source: ip }, trial: false } }));
    failedWith(await project.preview(), "smtp_postfix: Postfix cannot run as a hot standby", problem);

    await sh(lab, "node-02", `postconf -e vip=${ip} 'source=\${vip?$vip}'`);
    project.writeProgram(program({ standby: "hot" }));
    failedWith(await project.preview(), "smtp_service: Postfix cannot run as a hot standby", `on node-02: ${problem}`);
  });

  await t.test("it is refused if the stop of a hung Postfix would time out", async (t) => {
    // The program throws in an `apply`, which ends a command only if the program has a process of its own.
    const refused = await makeProject(t, lab, {
      program: program({ standby: "hot", healthCheck, timeouts: { stop: "5s" } }),
      ownProcesses: true,
    });
    failedWith(await refused.preview(), 'must be at least "10s"');
  });

  project.writeProgram(stack({}));
  succeeded(await project.up());
  await isHealthy();
  const first = await servesHot(lab);
  const firstMasters = await masters(lab);

  await t.test("a change reloads Postfix on every node, without a failover or a refused client", async (t) => {
    const reloadsBefore = await reloadCounts(lab);
    const configured = await configuration(lab);
    const prober = Prober.every(lab, 50, 10_000);
    t.after(() => prober.stop());
    await prober.answered();
    project.writeProgram(stack({ message_size_limit: 2048000 }, "second.example"));
    assert.equal(succeeded(await project.up()).changes.update, 1);
    await prober.answered();
    await prober.stop();
    assert.deepEqual(
      prober.answers.filter(({ ok }) => !ok),
      [],
    );
    assert.equal(await configuration(lab), configured);
    assert.equal(await servesHot(lab), first);
    assert.deepEqual(await masters(lab), firstMasters);
    assert.deepEqual(
      await onEveryNode(
        lab,
        `postconf -h message_size_limit
        postmap -q one.example "$(postconf -h default_database_type):/etc/postfix/transport"`,
      ),
      everywhere(lab, "2048000\nsmtp:[second.example]\n"),
    );
    const reloads = await reloadCounts(lab);
    // The first reload belongs to the hold.
    for (const { name } of lab.nodes) assert.ok(reloads[name]! >= reloadsBefore[name]! + 2, name);
  });

  await testOneConfiguration(t, lab, project, (main, maps) => stack(main, "second.example", maps));

  await t.test("a change that needs a restart is refused, and nothing is changed", async () => {
    const files = await onEveryNode(lab, "cat /etc/postfix/main.cf");
    project.writeProgram(stack({ inet_protocols: "ipv4" }));
    failedWith(
      await project.up(),
      "smtp_postfix: a change of inet_interfaces or inet_protocols requires a full stop and start of Postfix, which runs on node-01, node-02, node-03 at once.",
    );
    assert.deepEqual(await onEveryNode(lab, "cat /etc/postfix/main.cf"), files);
    assert.deepEqual(await masters(lab), firstMasters);
  });

  await t.test("the address stays if the check fails everywhere", async () => {
    const operations = await Operations.watch(lab);
    await onEveryNode(lab, blockCheck);
    await waitForResults(lab, everywhere(lab, "failed"));
    await checkGivesUp(lab, first);
    assert.deepEqual(await operations.words(), []);
    assert.deepEqual(await masters(lab), firstMasters);
    await banner(lab);
    // Maintenance mode keeps the first node that recovers from taking the address.
    await sh(lab, first, "crm_attribute --name maintenance-mode --update true");
    await onEveryNode(lab, unblockCheck);
    await sh(lab, first, "crm_attribute --name maintenance-mode --delete");
    await isHealthy();
  });

  await t.test("in the drill of a hang, the address leaves the hung Postfix before that has stopped", async () => {
    const operations = await Operations.watch(lab);
    const { from, to } = await drill(lab, "--kind", "hang");
    assert.notEqual(to, from);
    await eventually("Postfix on every node", () => servesHot(lab), 60);
    const done = await operations.words();
    assert.deepEqual(done.slice(0, 3), [`stop smtp_ip ${from}`, `start smtp_ip ${to}`, `stop smtp_service ${from}`]);
    await isHealthy();
  });

  await t.test("the address returns to a preferred node only after the check has passed there", async (t) => {
    const node = await addressNode(lab);
    await sh(lab, node, `pcs constraint location add preferred smtp_ip ${node} 50`);
    t.after(() => sh(lab, node, `${unblockCheck}; pcs constraint delete preferred`));
    const stops = await Operations.watch(lab, ["stop"]);
    await sh(lab, node, blockCheck);
    await addressLeaves(lab, node);
    const hasStopped = async () => (await stops.tasks()).includes("stop smtp_service") || undefined;
    await eventually("the stop of Postfix", hasStopped, 60);

    const operations = await Operations.watch(lab);
    // The cleanup has the same effect as the expiry of the failure.
    await sh(lab, node, `crm_resource --wait; crm_resource --cleanup --resource smtp_service --node ${node}`);
    const goal = (await checkLog(lab, node)).length + 2;
    await eventually("two failed dialogues", async () => (await checkLog(lab, node)).length >= goal || undefined, 60);
    assert.deepEqual(await operations.words(), [`start smtp_service ${node}`]);

    await sh(lab, node, unblockCheck);
    await isHealthy();
    await eventually(`the address on ${node}`, async () => (await servesHot(lab)) === node || undefined, 60);
  });

  await t.test("a standby that listens only on the loopback address is banned", async () => {
    const [node] = otherNodes(lab, await addressNode(lab));
    const listenOn = (value: string) =>
      inMaintenance(lab, () =>
        sh(lab, node!, `postconf inet_interfaces=${value}; systemctl restart ${hotUnits[suite]}`),
      );
    await listenOn("loopback-only");
    await waitForResults(lab, { ...everywhere(lab, "passed"), [node!]: "banned" });
    await listenOn("all");
    await isHealthy();
  });

  await t.test("a declared port that is closed is critical, and moves the address", async () => {
    const node = await addressNode(lab);
    await inMaintenance(lab, async () => {
      await sh(lab, node, "cp /etc/postfix/master.cf /run; postconf -MX 2525/inet; postfix reload");
      assert.match(await checkLine(lab), /^2 .* nothing listens on port 2525/);
    });
    await addressLeaves(lab, node);
    await sh(lab, node, "cp -p /run/master.cf /etc/postfix; postfix reload");
    await isHealthy();
  });

  await testLostDaemons(t, lab);

  // Its census leaves Postfix stopped.
  await t.test("each message that is accepted around a network cut is in exactly one mailbox or queue", async (t) => {
    await emptyMailboxes(lab);
    t.after(() => emptyMailboxes(lab));
    const sender = startSender(lab, `hot-${Date.now().toString(36)}`);
    t.after(() => sender.finish());
    const acceptMore = () => {
      const goal = sender.accepted() + 6;
      return eventually(`${goal} accepted messages`, () => sender.accepted() >= goal || undefined, 120);
    };
    await acceptMore();
    const { from, to } = await drill(lab, "--kind", "cut");
    assert.notEqual(to, from);
    await acceptMore();

    const verdict = judge(await sender.finish(), await takeCensus(lab, "smtp_service-clone"));
    t.diagnostic(JSON.stringify(verdict));
    assert.deepEqual(verdict.wrong, []);
    const holders = { ...verdict.delivered, ...verdict.queued };
    assert.ok(from in holders && to in holders, JSON.stringify(verdict));
  });

  await t.test("a destroy removes the check from every node", async () => {
    succeeded(await project.destroy());
    assert.deepEqual(await installedFiles(lab), everywhere(lab, ""));
    assert.deepEqual(await results(lab), {});
  });
});
