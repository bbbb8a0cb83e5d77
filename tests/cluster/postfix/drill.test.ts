/** Drills and other moves of a cold standby without a health check. hot.test.ts has the drills `hang` and `cut`. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { waitOnline } from "../../../lab";
import {
  configuration,
  eventually,
  freshLab,
  makeProject,
  oneSuite,
  onEveryNode,
  smtpStack,
  succeeded,
} from "../../../harness/cluster";
import { ours } from "../../../harness/commands/command";
import { drill, drillLeftovers, otherNodes, sh } from "../../../harness/postfix/stack";

// Debian 12 is the harder case: its unit names no main process, and its systemd can damage the command of a timer.
const suite = oneSuite("bookworm");

/** `reportCrashes` would do this too, but then the monitor would not be what finds a killed master. */
const nameMainProcess = `mkdir -p /etc/systemd/system/postfix@-.service.d
printf '[Service]\\nPIDFile=/var/spool/postfix/pid/master.pid\\n' >/etc/systemd/system/postfix@-.service.d/main-process.conf
systemctl daemon-reload`;

const program = (stickiness: number) => `
const common = { connection, group: "smtp-stack" };
const address = new pacemaker.FloatingIp("smtp_ip", { ...common, ip, cidrNetmask });
const service = new pacemaker.SystemdResource("smtp_service", {
  ...common, unit: "postfix", followWrapper: true, monitorInterval: "3s" });
new pacemaker.ResourceGroup("smtp-stack", {
  connection, members: [address.resourceId, service.resourceId], meta: { "resource-stickiness": ${stickiness} } });`;

test(`drills and moves of a cold standby (${suite})`, async (t) => {
  const lab = await freshLab(t, suite);
  if (suite === "bookworm") await onEveryNode(lab, nameMainProcess);
  const project = await makeProject(t, lab, { program: program(1000) });
  succeeded(await project.up());
  const deployed = await configuration(lab);

  await t.test("standby: the report has the outage, its phases, the mail and corosync's timeouts", async (t) => {
    const setToken = (value: string) => sh(lab, "node-01", `pcs cluster config update totem token=${value}`);
    t.after(() => setToken(""));
    await setToken("4000");
    const node = await smtpStack.serves(lab);
    const svg = join(project.dir, "drill.svg");
    const report = await drill(lab, "--svg", svg, "--mail-to", "root@lab.example", "--mails", "8");
    assert.equal(report.from, node);
    assert.notEqual(report.to, node);
    assert.ok(report.outageMs > 0);
    assert.ok(report.sessionsReset >= 1);
    assert.deepEqual(Object.keys(report.phases), ["detect", "stop", "address", "start", "banner"]);
    assert.deepEqual([report.bounds.tokenMs, report.bounds.consensusMs], [4650, 5580]);
    const { sent, accepted, refused, unanswered, delivered, queued } = report.mail!;
    assert.equal(sent, accepted + refused + unanswered);
    assert.ok(accepted > 0, JSON.stringify(report.mail));
    assert.equal(accepted, delivered + Object.values(queued).reduce((sum, count) => sum + count, 0));
    assert.match(readFileSync(svg, "utf8"), /^<svg [^]*<title>stop: /);
  });

  for (const kind of ["kill", "stop-node"])
    await t.test(`${kind}: clients are served again, and the fault is reverted`, async () => {
      const report = await drill(lab, "--kind", kind);
      assert.equal(report.to === report.from, kind === "kill");
      assert.ok(report.outageMs > 0);
      assert.equal(report.bounds.hasMainProcess, true);
      await smtpStack.serves(lab);
      assert.equal(await configuration(lab), deployed);
    });

  const node = await smtpStack.serves(lab);
  const others = otherNodes(lab, node);
  const other = others[0]!;

  await t.test("a drill is refused if the stack could run nowhere else, or a node is away", async () => {
    for (const name of others) await sh(lab, node, `crm_resource --ban --resource smtp-stack --node ${name}`);
    const banned = await ours(lab, ["drill"]);
    await sh(lab, node, "crm_resource --clear --resource smtp-stack");
    assert.equal(banned.code, 1);
    assert.match(
      banned.stderr,
      /smtp-stack: cannot run the drill "standby": Pacemaker's simulation shows that smtp_ip, smtp_service would not run on any node without/,
    );

    // docs/relay/maintenance.md gives the second command of each pair for ending a drill by hand.
    for (const [fault, revert] of [
      [
        `crm_attribute --node ${other} --name standby --lifetime reboot --update on`,
        `crm_attribute --node ${other} --name standby --lifetime reboot --delete`,
      ],
      ["pcs cluster stop", "pcs cluster start"],
    ] as const) {
      await sh(lab, other, fault);
      const { stderr } = await ours(lab, ["drill"]);
      await sh(lab, other, revert);
      assert.match(stderr, new RegExp(`${other} is offline, in standby or in maintenance`));
    }
    await waitOnline(lab);
    await sh(lab, node, "crm_resource --wait");
    assert.match(await sh(lab, other, "pcs status"), /Online: \[ node-01 node-02 node-03 \]/);
  });

  await t.test(
    "a preview warns of a move to a node where Postfix would not listen, or has another banner",
    async () => {
      await sh(lab, node, `pcs constraint location smtp-stack prefers ${other}=100`);
      await sh(lab, other, `postconf -e inet_interfaces=loopback-only 'smtpd_banner=the other one'`);
      project.writeProgram(program(0));
      const { output } = succeeded(await project.preview());
      await sh(lab, other, "postconf -e inet_interfaces=all; postconf -X smtpd_banner");
      assert.match(output, new RegExp(`expected: smtp-stack: this change will move .* ${node} to ${other}`));
      for (const text of [
        `warning: smtp_service: moves to ${other} with this change, and would not accept connections there: inet_interfaces is "loopback-only", ` +
          `which does not include ${lab.floatingAddress}: set it to all, or add the address.`,
        `expected: smtp_service: the SMTP banner is "the other one" on ${other}, but "${node}.`,
      ])
        assert.ok(output.includes(text), output);
      assert.equal(await smtpStack.serves(lab), node);
    },
  );

  await t.test("an interrupted drill reverts its fault", async () => {
    const { code, stderr } = await ours(lab, ["drill"], async (child) => {
      await eventually(
        "the standby",
        async () => (await sh(lab, other, "crm_mon -1")).includes("standby") || undefined,
      );
      child.kill("SIGINT");
    });
    assert.equal(code, 1);
    assert.match(stderr, /the drill was interrupted. Its changes were reverted/);
    assert.equal(await drillLeftovers(lab), "");
  });

  await t.test("a killed drill leaves a timer that reverts its fault, also after a reload of systemd", async (t) => {
    await sh(lab, other, "crm_resource --wait");
    const active = await smtpStack.serves(lab);
    const tables = () => sh(lab, active, "nft list tables");
    const timer = "pulumi-pacemaker-drill.timer";
    t.after(() => sh(lab, active, `systemctl stop ${timer} || :; nft delete table inet pulumi_pacemaker_drill || :`));
    await ours(lab, ["drill", "--seconds", "30", "--kind", "cut"], async (child) => {
      await eventually("the cut", async () => (await tables()).includes("pulumi_pacemaker_drill") || undefined);
      child.kill("SIGKILL");
    });
    assert.match(await sh(lab, active, `systemctl show -p TimersMonotonic ${timer}`), /OnActiveUSec=1min 30s/);
    // This starts the timer's service without waiting for the timer.
    await sh(lab, active, `systemctl daemon-reload; systemctl start "$(systemctl show --value -p Unit ${timer})"`);
    await eventually("the cut to end", async () => !(await tables()).includes("pulumi") || undefined);
    await waitOnline(lab);
    await eventually("the stack to be served", () => smtpStack.serves(lab), 60);
  });
});
