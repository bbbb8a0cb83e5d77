/**
 * With `healthCheck`, the cluster notices a failed Postfix in cold standby, and the check never takes mail down.
 * delivery.test.ts has the move from a hung Postfix.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { readOnlyQueue } from "../../../harness/intake/conditions";
import {
  banner,
  configuration,
  eventually,
  failedWith,
  hotUnits,
  labConnection,
  makeProject,
  nothingChanged,
  oneSuite,
  onEveryNode,
  smtpStack,
  succeeded,
} from "../../../harness/cluster";
import { hasReportedFailure, watchReports } from "../../../harness/cluster/crashReport";
import { Operations } from "../../../harness/life/operations";
import { checkLine, ours, oursIn } from "../../../harness/commands/command";
import {
  addressLeaves,
  addressNode,
  blockCheck,
  checkGivesUp,
  checkLog,
  everywhere,
  fastestCheck,
  freshLabForChecks,
  hangPostfix,
  installedFiles,
  masters,
  otherNodes,
  program,
  results,
  sh,
  unblockCheck,
  waitForResults,
} from "../../../harness/postfix/stack";

// On Debian 12, the unit of Postfix names no main process, so a crash is harder to notice there.
const suite = oneSuite("bookworm");
const unit = hotUnits[suite];

/** The monitor runs once an hour, so only the health check and the crash report can make Pacemaker recover Postfix. */
const stack = (inputs: object) => program({ monitorInterval: "3600s", ...inputs });

test(`the health check of a cold standby (${suite})`, async (t) => {
  const lab = await freshLabForChecks(t, suite);
  // Postfix does not move back when a ban ends.
  await sh(lab, "node-01", "crm_attribute --type rsc_defaults --name resource-stickiness --update 100");
  const project = await makeProject(t, lab, { program: stack({}) });
  succeeded(await project.up());
  const withoutCheck = await configuration(lab);
  const first = await smtpStack.serves(lab);
  const others = otherNodes(lab, first);
  const served = (node: string) =>
    eventually(`Postfix on ${node}`, async () => (await smtpStack.serves(lab)) === node || undefined, 60);
  const setStandby = (value: string) =>
    sh(lab, first, others.map((node) => `crm_attribute --node ${node} --name standby --update ${value}`).join("\n"));

  await t.test("without it, explain reports a hung Postfix", async () => {
    await hangPostfix(lab, first);
    const explained = await ours(lab, ["explain", "--json"]);
    await sh(lab, first, `systemctl kill --signal=CONT ${unit}`);
    const { smtp, answers } = JSON.parse(explained.stdout);
    assert.deepEqual([explained.code, smtp[0].outcome, smtp[0].port], [1, "suspended", 25]);
    assert.deepEqual(answers[0].causes[0].commands, ["pcs resource restart smtp_service"]);
    await banner(lab);
  });

  await t.test("without it, explain, drill and up report a queue that takes no mail", async (t) => {
    assert.equal(
      await checkLine(lab),
      `0 PACEMAKER OK - ${lab.floatingAddress} takes mail on ${first}, with a standby`,
    );
    await sh(lab, first, readOnlyQueue.apply);
    t.after(() => sh(lab, first, readOnlyQueue.undo));
    const cause = `the queue /var/spool/postfix is read-only, so ${first} refuses mail at ${lab.floatingAddress}`;
    for (const user of ["root", "deploy", "operator"])
      assert.equal(await checkLine(lab, "--user", user), `2 PACEMAKER CRITICAL - ${cause}`);
    assert.deepEqual(JSON.parse((await ours(lab, ["drill", "--json"])).stdout), {
      errors: [`smtp-stack: cannot run the drill "standby": ${cause}. Nothing was done.`],
    });
    project.writeProgram(stack({ ipMonitorInterval: "1800s" }));
    const { output } = succeeded(await project.up());
    assert.ok(output.includes(`smtp_service: ${cause}`), output);
  });

  await t.test("it needs root, and is turned on without a restart", async () => {
    const before = await masters(lab);
    project.writeProgram(stack({ healthCheck: fastestCheck, connection: { ...labConnection(lab), user: "operator" } }));
    failedWith(await project.preview(), "NOPASSWD: /usr/bin/python3 -I -");

    project.writeProgram(stack({ healthCheck: fastestCheck }));
    const { output } = succeeded(await project.preview());
    assert.match(output, /smtp_agents: this change will install \d+ files of this package on /);
    // Only Debian 12 needs a reload before systemd knows the master.
    assert.equal(output.includes(`will reload ${unit}.service on ${first},`), suite === "bookworm", output);
    assert.deepEqual(await installedFiles(lab), everywhere(lab, ""));

    succeeded(await project.up());
    await waitForResults(lab, { [first]: "passed" });
    assert.deepEqual(await masters(lab), before);
    nothingChanged(await project.up(["--refresh", "--expect-no-changes"]));
    // sudo has mailed its refusal to root. On a passive node, explain would warn of that mail after two minutes.
    await onEveryNode(lab, "postsuper -d ALL");
  });

  await t.test("adopt writes it as an input of the stack", async () => {
    const { code, stdout, stderr } = await ours(lab, ["adopt"]);
    assert.deepEqual([code, stderr], [0, ""]);
    assert.match(stdout, /healthCheck: \{[^}]*interval: "1s",\s+timeout: "1s",\s+failures: 2/);
    assert.doesNotMatch(stdout, /smtp_check/);
  });

  await t.test("a master that is killed while a session is open is reported at once, and started again", async () => {
    const loggedReports = await watchReports(lab);
    const before = (await masters(lab))[first];
    await sh(
      lab,
      first,
      `bash -ec 'exec 3<>/dev/tcp/127.0.0.1/25; read -r _ <&3; kill -KILL $(cat /var/spool/postfix/pid/master.pid); cat <&3 || :'`,
    );
    await banner(lab, 60);
    await served(first);
    assert.notEqual((await masters(lab))[first], before);
    assert.ok(await hasReportedFailure(lab, "smtp_service"));
    assert.equal(await loggedReports(first), 1);
    await waitForResults(lab, { [first]: "passed" });
  });

  await t.test("explain says how to lift the ban of a node whose check has failed", async () => {
    await sh(lab, first, blockCheck);
    const second = await addressLeaves(lab, first);
    await sh(lab, first, unblockCheck);
    await served(second);
    await waitForResults(lab, { [first]: "banned", [second]: "passed" });
    const { stdout } = await ours(lab, ["explain", "smtp-stack"]);
    assert.ok(stdout.includes(`attrd_updater --name smtp_check --delete --node ${first}`), stdout);
    assert.doesNotMatch(stdout, /location-smtp_check-banned/);
  });

  await t.test("the ban is lifted when the other nodes go away, and a planned stop is no crash", async () => {
    const second = await addressNode(lab);
    const loggedReports = await watchReports(lab);
    await setStandby("on");
    await served(first);
    await waitForResults(lab, { [first]: "passed" });
    assert.equal(await loggedReports(second), 0);
    assert.match(await checkLine(lab), /^1 PACEMAKER WARNING - no node can take over .* is in standby/);
  });

  await t.test("a check that fails everywhere tries each available node once, and then moves nothing", async () => {
    const alone = await masters(lab);
    await onEveryNode(lab, blockCheck);
    await checkGivesUp(lab, first);
    assert.deepEqual(await masters(lab), alone);

    const operations = await Operations.watch(lab, ["start"]);
    await setStandby("off");
    await waitForResults(lab, everywhere(lab, "failed"), 180);
    const last = await addressNode(lab);
    await checkGivesUp(lab, last);
    await served(last);
    assert.deepEqual(
      (await operations.words()).filter((one) => one.includes("smtp_service")).sort(),
      others.map((node) => `start smtp_service ${node}`),
    );
    await onEveryNode(lab, unblockCheck);
    await waitForResults(lab, { [last]: "passed" });
  });

  await t.test("an operator can lift a ban", async () => {
    const node = await addressNode(lab);
    await sh(lab, node, blockCheck);
    const next = await addressLeaves(lab, node);
    await waitForResults(lab, { [node]: "banned", [next]: "passed" });
    await sh(lab, node, `${unblockCheck}; attrd_updater --name smtp_check --delete --node ${node}`);
    await eventually("the agent to forget the fault", async () => {
      const attributes = await sh(lab, node, `cibadmin --query --xpath "//node_state[@uname='${node}']"`);
      return !attributes.includes("smtp_check_reason") || undefined;
    });
    await sh(lab, node, "crm_resource --wait");
    const active = await smtpStack.serves(lab);
    // The third node is not compared: it has failed in the previous test, and may now ban itself as the worse standby.
    await eventually("the check to pass", async () => (await results(lab))[active] === "passed" || undefined, 90);
    assert.equal((await results(lab))[node], node === active ? "passed" : undefined);
  });

  await t.test("with acceptsMail, such a queue moves the stack, and bans its node until it is repaired", async () => {
    const before = await masters(lab);
    project.writeProgram(stack({ healthCheck: { acceptsMail: true } }));
    succeeded(await project.up());
    assert.deepEqual(await masters(lab), before);
    assert.match((await ours(lab, ["adopt"])).stdout, /healthCheck: \{ network: false \}/);

    const node = await addressNode(lab);
    await sh(lab, node, readOnlyQueue.apply);
    try {
      await served(await addressLeaves(lab, node));
      const failures = async () => (await checkLog(lab, node)).filter((line) => line.startsWith("the check")).length;
      const goal = (await failures()) + 2;
      await eventually("the test of the standby", async () => (await failures()) >= goal || undefined, 60);
      assert.equal((await results(lab))[node], "banned");
    } finally {
      await sh(lab, node, readOnlyQueue.undo);
    }
    await waitForResults(lab, { [await addressNode(lab)]: "passed" });
  });

  await t.test("it is turned off without a restart, and leaves nothing behind", async () => {
    const before = await masters(lab);
    project.writeProgram(stack({}));
    succeeded(await project.up());
    assert.deepEqual(await masters(lab), before);
    assert.deepEqual(await installedFiles(lab), everywhere(lab, ""));
    assert.deepEqual(await results(lab), {});
    const resources = (text: string) => text.slice(text.indexOf("<resources"));
    assert.equal(resources(await configuration(lab)), resources(withoutCheck));
  });

  await t.test("an update without changes and a refresh warn if Postfix runs nowhere", async () => {
    await sh(lab, first, "pcs resource disable smtp_service; crm_resource --wait");
    for (const outcome of [await project.up(), await project.refresh()])
      assert.match(succeeded(outcome).output, /smtp_service: runs on no node, so no mail is accepted/);
  });

  await t.test("a resource of the stack that is missing from the cluster is critical", async () => {
    await sh(lab, first, "pcs resource delete smtp_service");
    const { code, stdout } = await oursIn(project, ["explain", "--check"]);
    assert.deepEqual([code, stdout], [2, "PACEMAKER CRITICAL - smtp_service is missing from the cluster\n"]);
  });
});
