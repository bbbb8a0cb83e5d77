/** The commands of docs/operating/debian-upgrade.md, on the guide's program and under numbered mail. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { freshMachines, succeeded, type Project } from "../../harness/cluster";
import { startProber } from "../../harness/cluster/outage";
import { offerRelease } from "../../harness/cluster/packages";
import { oursIn } from "../../harness/commands/command";
import { describeLoad, startLoad, summarize } from "../../harness/delivery/load";
import { recipient, relayingParameters } from "../../harness/delivery/stack";
import { ignoreHostLoad } from "../../harness/intake/stack";
import { waitOn } from "../../harness/machines/observe";
import { update } from "../../harness/machines/project";
import { missingAfter, startRelay } from "../../harness/mail/relay";
import { REPO } from "../../harness/places";
import { deployWithBmcs } from "../../harness/production/example";
import { nodes, runOn } from "../../harness/production/guide";
import { startNode, stopNode, type Lab } from "../../lab";

const page = readFileSync(join(REPO, "docs/operating/debian-upgrade.md"), "utf8");
const blocks = page.replace("full-upgrade", "$& --yes").match(/(^ {4}.*\n)+/gm)!;
const [
  begin,
  takeOut = "",
  leave = "",
  upgrade = "",
  rename = "",
  rejoin = "",
  converge = "",
  finish = "",
  drill = "",
] = blocks;

async function inProject(project: Project, block: string) {
  for (const line of block.trim().split("\n")) {
    const [program, , ...args] = line.trim().split(" ");
    if (program === "pulumi")
      console.log(
        succeeded(await update(project, [...args, "--suppress-outputs"])).output.replace(/^ +pulumi.*\n/gm, ""),
      );
    else {
      const { code, stdout, stderr } = await oursIn(project, args);
      console.log(stdout);
      assert.equal(code, 0, stdout + stderr);
    }
  }
}

async function forgetTheCopy(project: Project, node: string) {
  const { lab } = project;
  await runOn(lab, node, finish);
  try {
    const { code, stdout } = await oursIn(project, ["explain", "--check"]);
    assert.match(
      stdout,
      new RegExp(`${node} would refuse to start postfix@-.service \\(AssertPathExists=.*debian-upgrade`),
    );
    assert.equal(code, 1);
    await waitOn(lab, node, "the attribute for the alert", "crm_mon -1A | grep -q refused-unit");
  } finally {
    await runOn(lab, node, `${rename}systemctl daemon-reload`);
  }
}

async function printJournals(lab: Lab, since: number) {
  const journal = `journalctl --output short-precise --since @${Math.floor(since / 1000)}`;
  for (const node of nodes) console.log(await runOn(lab, node, `${journal} | sed -E '/ (postfix\\/|sshd)/d'`));
}

for (const standby of ["cold", "hot"])
  test(`from Debian 12 to 13 in ${standby} standby`, async (t) => {
    assert.equal(blocks.length, 9);
    const lab = await freshMachines(t, "bookworm", "bare", 3);
    const relay = await startRelay(lab);
    t.after(() => relay.stop());
    // The page asks for these before the upgrade.
    const defaults = { smtpd_forbid_bare_newline: "normalize", smtpd_forbid_unauth_pipelining: "yes" };
    const postfix = Object.entries({ ...relayingParameters, ...defaults }).map(([name, value]) => [
      `postfix.${name}`,
      value,
    ]);
    const { project, bmcs } = await deployWithBmcs(t, lab, { standby, ...Object.fromEntries(postfix) });
    await ignoreHostLoad(lab);
    const accepted: string[] = [];
    const step = (name: string, work: () => Promise<unknown>, { mayRefuse = false } = {}) =>
      t.test(name, async () => {
        const began = Date.now();
        const load = startLoad(lab, { recipient, seconds: [3, 5] });
        const prober = startProber(lab, t.signal, 250);
        try {
          await load.served();
          await work();
          await load.served();
        } finally {
          await prober.stop();
          accepted.push(...summarize(await load.stop()).accepted);
        }
        const summary = summarize(await load.stop());
        console.log(
          `${name}: ${describeLoad(summary)}, ${(prober.outageSince(0) / 1000).toFixed(1)} s without a greeting`,
        );
        const errors = summary.broken + (mayRefuse ? 0 : summary.refused);
        if (errors > 0) await printJournals(lab, began);
        assert.equal(errors, 0, summary.errors.join("\n"));
      });
    const restarted = standby === "hot" ? "smtp_service-clone" : "smtp_service";
    const restart = () => runOn(lab, "node-01", `pcs resource restart ${restarted}`);
    const moveTo = (node: string) =>
      runOn(
        lab,
        node,
        `crm_resource -r smtp_ip -W | grep -q ${node} || crm_resource -r smtp_ip -M -N ${node}
        crm_resource --wait; crm_resource -r smtp_ip -U; crm_resource --wait; crm_resource -r smtp_ip -W | grep ${node}`,
      );
    const unit = async () => /systemd:([^)]+)/.exec(await runOn(lab, "node-01", "crm_mon -1R"))?.[1];

    await step("the check before", () => inProject(project, begin));
    for (const node of nodes) {
      await offerRelease(lab, node, "trixie");
      await step(`the upgrade of ${node}, which is active`, async () => {
        await moveTo(node);
        await inProject(project, takeOut.replace("NODE", node));
        for (const block of [leave, upgrade, rename]) await runOn(lab, node, block);
        await stopNode(lab, node);
        await startNode(lab, node);
        await inProject(project, rejoin.replace("NODE", node));
        assert.match(await runOn(lab, node, "pacemakerd --version; pcs --version"), /^Pacemaker 3\.[^]*^0\.12/m);
      });
      const isLast = node === nodes.at(-1);
      if (isLast) await step("a restart by pcs, for comparison", restart, { mayRefuse: true });
      await step(
        `the update after ${node}`,
        async () => {
          await inProject(project, converge);
          assert.equal(await unit(), isLast ? "postfix" : "postfix@-");
        },
        { mayRefuse: isLast },
      );
      if (node !== nodes[0]) continue;
      await step("a standby without the copy is reported", () => forgetTheCopy(project, node));
      await step("a mixed cluster serves from Debian 13, and takes a change of its files and its CIB", async () => {
        await moveTo(node);
        await project.configure({ "postfix.mail_name": "Mixed", "fencing.options.power_timeout": "21" });
        succeeded(await update(project));
        for (const one of nodes)
          await runOn(lab, one, "postconf mail_name | grep Mixed; cibadmin --query | grep power_timeout");
      });
    }
    await step("no difference is left", async () => {
      for (const node of nodes) await runOn(lab, node, finish);
      succeeded(await project.refresh());
      succeeded(await update(project, ["--expect-no-changes"]));
      await inProject(project, "npx pulumi-pacemaker lint\nnpx pulumi-pacemaker explain --check");
      assert.deepEqual(bmcs.power.switchedOff, []);
    });
    await t.test("each accepted message has arrived", async () => {
      assert.deepEqual(await missingAfter(relay, accepted, 300_000), []);
      console.log(`${accepted.length} messages were accepted, and have arrived`);
    });
    await t.test("Debian 13's agent fences", () => inProject(project, drill));
  });
