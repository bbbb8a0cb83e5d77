/** The guide's fenced program on three virtual machines, of which one or two stay dead with their BMCs. The tests build on each other. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { bothSuites, succeeded } from "../../harness/cluster";
import { testLabName } from "../../harness/cluster/labs";
import { startProber } from "../../harness/cluster/outage";
import { oursIn, remarksOn } from "../../harness/commands/command";
import { query, waitOn } from "../../harness/machines/observe";
import { update } from "../../harness/machines/project";
import { awaitStandbys, outageSeconds } from "../../harness/production/cluster";
import { addBmcs, guideProject } from "../../harness/production/example";
import { nodes } from "../../harness/production/guide";
import { labDown, labUp, prepareLabs, resetsOf } from "../../lab";
import type { Answers } from "../../provider/src/cli/explain/answer";
import { waitUntil } from "../../lab/wait";

const [last, second, third] = nodes as [string, string, string];

for (const suite of bothSuites("bookworm"))
  test(`the guide's fenced program loses machines for good (${suite})`, async (t) => {
    const name = testLabName("site");
    await labDown(name);
    t.after(() => labDown(name));
    await prepareLabs([suite], console.log);
    const lab = await labUp({ name, suite, stage: "bare", nodes: 3, virtual: 3 }, console.log);
    const project = await guideProject(t, lab);
    const bmcs = await addBmcs(t, project, "redfish");
    succeeded(await update(project));
    await awaitStandbys(lab);

    const kill = (node: string) => Promise.all([bmcs.vanish(node), bmcs.power.off(node)]);
    const logOf = (node: string, pattern: string) =>
      query(lab, node, `journalctl --boot --output short-monotonic | grep -E '${pattern}' || :`);
    const attempts = (node: string) => logOf(node, "Requesting (peer )?fencing");
    const milestones = (node: string) =>
      logOf(node, "did not stop cleanly|Finished pulumi|Quorum acquired|manual confirm|Result of start");

    await t.test("after a power cut of the site, two nodes serve without fencing the third", async () => {
      const seconds = await outageSeconds(lab, async () => {
        await Promise.all([kill(third), bmcs.power.off(last), bmcs.power.off(second)]);
        await Promise.all([bmcs.power.on(last), bmcs.power.on(second)]);
      });
      console.log(`No mail was taken for ${seconds} s after the power cut\n${await milestones(last)}`);
      assert.equal((await attempts(last)) + (await attempts(second)), "");
      assert.match((await oursIn(project, ["explain", "--check"])).stdout, /^PACEMAKER WARNING/);
    });

    await t.test("the last node resets, and serves after the commands that explain prints", async () => {
      const resets = resetsOf(lab, last).length;
      await kill(second);
      const look = async () => (resetsOf(lab, last).length > resets ? undefined : "it still runs");
      await waitUntil(`the reset of ${last}`, look, { timeoutMs: 300_000 });
      await waitOn(lab, last, "a DC", "crm_mon -1 | grep -q 'WITHOUT quorum'");
      console.log((await oursIn(project, ["explain"])).stdout);
      const { remarks } = JSON.parse((await oursIn(project, ["explain", "--json"])).stdout) as Answers;
      const { commands } = remarks.find(({ why }) => why.includes("can go on without"))!;
      const prober = startProber(lab, t.signal, 200);
      try {
        const began = Date.now();
        await query(lab, last, commands.join("\n"));
        const greets = async () => (prober.firstSince(began) > 0 ? undefined : "there is none");
        await waitUntil("a greeting", greets, { timeoutMs: 420_000 });
        console.log(
          `Mail was taken ${(Date.now() - began) / 1000} s after the first command\n${await milestones(last)}`,
        );
      } finally {
        await prober.stop();
      }
      assert.equal(await attempts(last), "");
    });

    await t.test("the others return, and the expected votes rise with each", async () => {
      const before = await query(lab, last, "pidof corosync master");
      for (const [index, node] of [second, third].entries()) {
        await bmcs.repair(node);
        await bmcs.power.on(node);
        await waitOn(lab, node, "Postfix", "pidof pacemaker-controld && pidof master");
        assert.match(
          await query(lab, last, "corosync-quorumtool -s"),
          new RegExp(`^Expected votes: +${index + 2}$`, "m"),
        );
      }
      await query(lab, last, "pcs stonith cleanup");
      assert.equal(await awaitStandbys(lab), last);
      assert.equal(await query(lab, last, "pidof corosync master"), before);
      assert.deepEqual(await remarksOn(project), []);
    });

    await t.test(
      "one update replaces the watchdog and the BMCs by waitForQuorum: false, and restarts nothing",
      async () => {
        const activity = async () => ({
          resets: nodes.map((node) => resetsOf(lab, node).length),
          masters: await Promise.all(nodes.map((node) => query(lab, node, "pidof master"))),
          stops: await logOf(last, "Result of stop operation for smtp_ip"),
        });
        const before = await activity();
        for (const key of ["watchdog", "fencing"]) succeeded(await project.pulumi(["config", "rm", key]));
        await project.configure({ waitForQuorum: "false" });
        succeeded(await update(project));
        assert.equal(await awaitStandbys(lab), last);
        assert.deepEqual(await activity(), before);
        assert.deepEqual(await remarksOn(project), []);
      },
    );
  });
