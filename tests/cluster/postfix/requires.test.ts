/** A milter comes and goes in a running stack, while a client sends mail. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Answers } from "../../../provider/src/cli/explain/answer";
import { emptyMailboxes } from "../../../harness/mail/census";
import { startSender } from "../../../harness/mail/sender";
import { declare, deploy, previewOf } from "../config/helpers";
import {
  eventually,
  failedWith,
  freshLab,
  makeProject,
  oneSuite,
  onEveryNode,
  servesHot,
  succeeded,
  whereAre,
} from "../../../harness/cluster";
import { checkLine, ours } from "../../../harness/commands/command";
import { addressNode, everywhere, masters, program, sh } from "../../../harness/postfix/stack";

const suite = oneSuite("bookworm");

const stack = (standby: string, requires: string[], milters: string | null) =>
  program({ standby, requires, postfix: { main: { smtpd_milters: milters } } });
const withMilter = (standby: string) => stack(standby, ["opendkim"], "inet:127.0.0.1:8891");
const withoutMilter = (standby: string) => stack(standby, [], null);

const dropInFolder = "/etc/systemd/system/opendkim.service.d";
const optionsFile = "/etc/default/milter";

/** Like Debian's postgrey, this unit is active before it has read its options. Like its redis, it has no stop limit. */
const simpleUnit = `[Service]
Type=simple
EnvironmentFile=${optionsFile}
ExecStart=
ExecStart=/bin/sh -c 'sleep 1; exec /usr/sbin/opendkim -f $OPTIONS'
TimeoutStopSec=0`;

const milterOptions = (options: string, verb = "try-restart") =>
  declare("SynchronizedFiles", "options", {
    files: { [optionsFile]: { content: `OPTIONS=${options}\n`, mode: "0600" } },
    activate: ["/usr/bin/systemctl", verb, "opendkim"],
  });
const badOptions = "-x /canary-in-a-file";

test(`a required milter in a running stack (${suite})`, async (t) => {
  const lab = await freshLab(t, suite);
  await onEveryNode(lab, "cp -p /etc/opendkim.conf /run/");
  t.after(() => onEveryNode(lab, "mv /run/opendkim.conf /etc/"));
  t.after(() => emptyMailboxes(lab));
  t.after(() => onEveryNode(lab, `rm -rf ${dropInFolder} ${optionsFile}; systemctl daemon-reload`));
  const configureMilter = (mode: string) =>
    onEveryNode(
      lab,
      `printf '%s\\n' 'Mode ${mode}' 'Socket inet:8891@127.0.0.1' 'PidFile /run/opendkim/opendkim.pid' >/etc/opendkim.conf`,
    );
  const milters = () => onEveryNode(lab, "pgrep -x opendkim || :");
  const nodesWithMilter = async () => Object.entries(await milters()).flatMap(([node, pid]) => (pid ? [node] : []));

  const project = await makeProject(t, lab, { program: "" });
  await deploy(project, program({}));
  const active = await addressNode(lab);
  const master = (await masters(lab))[active];

  /** Asserts that every message around a step is accepted at its first attempt, by the same Postfix. */
  async function withoutRefusedMail(step: () => Promise<unknown>): Promise<void> {
    const sender = startSender(lab, `requires-${Date.now().toString(36)}`);
    const acceptMore = (goal = sender.accepted() + 2) =>
      eventually(`${goal} accepted messages`, () => sender.accepted() >= goal || undefined);
    try {
      await acceptMore();
      await step();
      await acceptMore();
    } finally {
      await sender.finish();
    }
    assert.deepEqual(
      (await sender.finish()).filter(({ attempts }) => attempts.join() !== "accepted"),
      [],
    );
    await assertUndisturbed();
  }
  async function assertUndisturbed(): Promise<void> {
    assert.equal(await addressNode(lab), active);
    assert.equal((await masters(lab))[active], master);
  }
  /** Asserts that bad options fail with the milter's own words, and leave neither a file nor a failure. */
  async function assertBadOptionsAreUndone(stackProgram: string): Promise<void> {
    const before = await onEveryNode(lab, `cat ${optionsFile}`);
    project.writeProgram(stackProgram + milterOptions(badOptions));
    const { output } = failedWith(
      await project.up(),
      "options: a service does not keep running with the new files on",
      "opendkim: [secret]:",
      "The old files were restored on every node.",
      "These resources run again, and their failures were cleared: smtp_opendkim.",
    );
    assert.doesNotMatch(output, /canary/);
    assert.deepEqual(await onEveryNode(lab, `cat ${optionsFile}`), before);
    assert.doesNotMatch(await sh(lab, active, "crm_mon --output-as=xml"), /<failure |fail-count/);
  }

  await t.test("a milter that does not start leaves Postfix and its configuration alone", async () => {
    await configureMilter("invalid");
    project.writeProgram(withMilter("cold"));
    failedWith(await project.up(), "smtp_opendkim");
    assert.deepEqual(await onEveryNode(lab, "postconf -h smtpd_milters"), everywhere(lab, "\n"));
    await assertUndisturbed();
  });

  await t.test("one update adds the milter and its setting", async () => {
    await configureMilter("v");
    await withoutRefusedMail(() => deploy(project, withMilter("cold")));
    assert.deepEqual(await nodesWithMilter(), [active]);
  });

  await t.test("a change to hot standby starts it on the other nodes", async () => {
    await deploy(project, withMilter("hot"));
    await servesHot(lab);
    assert.equal((await nodesWithMilter()).length, lab.nodes.length);
    await assertUndisturbed();
  });

  await t.test("a file that ends the milter never reaches the active node", async () => {
    await onEveryNode(
      lab,
      `mkdir -p ${dropInFolder}; touch ${optionsFile}; cat >${dropInFolder}/simple.conf <<'EOF'\n${simpleUnit}\nEOF\nsystemctl daemon-reload`,
    );
    assert.match(
      await previewOf(project, withMilter("hot") + milterOptions(badOptions, "try-reload-or-restart")),
      /options: these files cannot be proven without a restart/,
    );
    const milter = (await milters())[active];
    await withoutRefusedMail(() => assertBadOptionsAreUndone(withMilter("hot")));
    assert.equal((await milters())[active], milter);
    await servesHot(lab);
    const { output } = await deploy(project, withMilter("hot") + milterOptions("-l"));
    assert.doesNotMatch(output, /cannot be proven/);
    await assertUndisturbed();
  });

  await t.test("it is not removed while Postfix uses it", async () => {
    project.writeProgram(program({ standby: "hot" }));
    failedWith(
      await project.up(),
      /smtp_opendkim cannot be removed, because Postfix on \S+ still uses it: smtpd_milters/,
    );
    assert.equal((await nodesWithMilter()).length, lab.nodes.length);
  });

  await t.test("one update removes both", async () => {
    await withoutRefusedMail(() => deploy(project, withoutMilter("hot")));
    assert.deepEqual(await nodesWithMilter(), []);
  });

  await t.test("a milter that systemd has started goes on through its takeover and a change to cold", async () => {
    await onEveryNode(lab, "systemctl start opendkim");
    await eventually(
      "a milter on every node",
      async () => (await nodesWithMilter()).length === lab.nodes.length || undefined,
    );
    const before = await milters();
    await deploy(project, program({ requires: ["opendkim"] }));
    assert.deepEqual(await milters(), { ...everywhere(lab, ""), [active]: before[active] });
    await assertUndisturbed();
  });

  const onEvery = program({
    requires: [{ unit: "opendkim", everyNode: true, reportCrashes: true }],
    strandedMail: "leave",
  });
  const passive = lab.nodes.map(({ name }) => name).filter((name) => name !== active);

  await t.test("an aborted transition during a change to cold restarts nothing", async (subtest) => {
    await deploy(project, program({ standby: "hot", requires: ["opendkim"] }));
    // Each stop of Postfix changes a node attribute, as the health check does.
    const dropIn = `/run/systemd/system/${suite === "bookworm" ? "postfix@-" : "postfix"}.service.d/abort.conf`;
    subtest.after(() => onEveryNode(lab, `rm ${dropIn}; systemctl daemon-reload; attrd_updater --name abort --delete`));
    await onEveryNode(
      lab,
      `mkdir -p $(dirname ${dropIn})
      printf '%s\\n' '[Service]' 'ExecStopPost=+/usr/sbin/attrd_updater --name abort --update 1' >${dropIn}
      systemctl daemon-reload`,
    );
    const before = await milters();
    await withoutRefusedMail(() => deploy(project, program({ requires: ["opendkim"] })));
    assert.match(await sh(lab, passive[0]!, "attrd_updater --name abort --query"), /value="1"/);
    assert.deepEqual(await milters(), { ...everywhere(lab, ""), [active]: before[active] });
  });

  await t.test("explain notes a milter that was started by hand on a passive node", async () => {
    await sh(lab, passive[0]!, "systemctl start opendkim");
    const { remarks } = JSON.parse((await ours(lab, ["explain", "--json"])).stdout) as Answers;
    const remark = remarks.find(({ why }) => why.startsWith(`opendkim.service runs on ${passive[0]}, but Pacemaker`));
    await sh(lab, passive[0]!, remark!.commands[0]!);
    assert.deepEqual(await nodesWithMilter(), [active]);
  });

  await t.test("everyNode starts the milter on the other nodes, and Postfix stays on one", async () => {
    const before = await milters();
    await withoutRefusedMail(() => deploy(project, onEvery));
    assert.equal((await nodesWithMilter()).length, lab.nodes.length);
    assert.equal((await milters())[active], before[active]);
    assert.ok(!(await masters(lab))[passive[0]!]);
  });

  /** Kills the milter, and asserts that it runs again once the cluster is idle, without the expiry of a failure. */
  async function crashMilter(node: string): Promise<void> {
    await sh(lab, node, "systemctl kill --signal=KILL opendkim");
    const failCount = () => sh(lab, node, "crm_failcount --query --resource smtp_opendkim --quiet");
    await eventually("the report of the crash", async () => Number(await failCount()) > 0 || undefined);
    await sh(lab, node, "crm_resource --wait --timeout=60s");
    assert.ok((await nodesWithMilter()).includes(node));
  }

  await t.test("its crash on a passive node leaves Postfix alone", () =>
    withoutRefusedMail(() => crashMilter(passive[0]!)),
  );

  await t.test("after a crash on the last node it is restarted there", async () => {
    await withoutRefusedMail(() =>
      sh(lab, active, `pcs node standby ${passive.join(" ")} && crm_resource --wait --timeout=60s`),
    );
    await crashMilter(active);
    assert.equal(await addressNode(lab), active);
    assert.ok((await masters(lab))[active]);
  });

  const reporting = (inputs: object = {}) =>
    program({
      requires: [{ unit: "opendkim", reportCrashes: true, timeouts: { stop: "10s" }, ...inputs }],
      strandedMail: "leave",
    });

  await t.test("in cold standby, a milter that reports its crash runs again with the old file", async () => {
    await sh(lab, active, "crm_resource --cleanup");
    await deploy(project, reporting());
    await assertBadOptionsAreUndone(reporting());
    const node = await addressNode(lab);
    assert.deepEqual(await nodesWithMilter(), [node]);
    assert.notEqual((await masters(lab))[node], "");
  });

  await t.test("the advice for a milter that cannot stop works as printed", async () => {
    assert.match((await ours(lab, ["lint"])).stdout, /unlimited-stop: smtp_opendkim/);
    const node = await addressNode(lab);
    await sh(
      lab,
      node,
      `printf '[Service]\\nKillSignal=SIGCONT\\n' >${dropInFolder}/hang.conf; systemctl daemon-reload
      crm_resource --fail --resource smtp_opendkim --node ${node}`,
    );
    await eventually(
      "the stop to fail",
      async () => /blocked="true"/.test(await sh(lab, node, "crm_mon --output-as=xml")) || undefined,
    );
    await sh(lab, node, `rm ${dropInFolder}/hang.conf; systemctl daemon-reload`);
    const { answers } = JSON.parse((await ours(lab, ["explain", "smtp_service", "--json"])).stdout) as Answers;
    const [advice = "", ...others] = answers
      .flatMap(({ causes }) => causes.flatMap(({ commands }) => commands))
      .filter((command) => !command.startsWith("journalctl"));
    assert.deepEqual(others, []);
    assert.match(
      await checkLine(lab),
      /CRITICAL - smtp_opendkim is blocked until .* pcs resource cleanup smtp_opendkim/,
    );
    project.writeProgram(reporting({ monitorInterval: "20s" }));
    failedWith(await project.up(), "smtp_opendkim is blocked until its unit has ended", advice);
    await sh(lab, node, advice);
    await eventually("the stack to run", () => whereAre(lab, ["smtp_ip", "smtp_opendkim", "smtp_service"]));
  });

  await t.test("a destroy stops the milter", async () => {
    succeeded(await project.destroy());
    assert.deepEqual(await nodesWithMilter(), []);
  });
});
