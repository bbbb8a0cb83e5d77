import assert from "node:assert/strict";
import { test } from "node:test";
import type { Lab } from "../../../lab";
import {
  banner,
  eventually,
  hotUnits,
  makeProject,
  onEveryNode,
  onLab,
  onNode,
  servesHot,
  smtpStack,
  succeeded,
  suitesOr,
} from "../harness";
import { ours } from "./command";

const program = (inputs: object) =>
  `new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, ...${JSON.stringify(inputs)} });`;

const healthCheck = { interval: "1s", timeout: "3s", failures: 2 };
const hang = ["drill", "--kind", "hang"];

/** What is left of a hang on the nodes: stopped processes, the drill's timer, a ban, a fail count. */
async function leftovers(lab: Lab): Promise<string> {
  const left = await onEveryNode(
    lab,
    `ps -eo stat=,comm= | grep '^T' || true
     systemctl list-units --all --plain --no-legend 'pulumi-pacemaker-drill*'
     cibadmin --query --scope status | grep -E 'value="banned"|fail-count' || true`,
  );
  return Object.values(left).join("").trim();
}

/** Runs a drill that must succeed, and returns its report and whether the address has moved. */
async function drill(lab: Lab, args: string[]) {
  const { code, stdout, stderr } = await ours(lab, args);
  assert.equal(code, 0, stderr);
  assert.equal(await leftovers(lab), "");
  const [, from, to] = / from (\S+) to (\S+)\n/.exec(stdout) ?? [];
  return { stdout, hasMoved: from !== to };
}

for (const suite of suitesOr("bookworm"))
  onLab(suite, "the drill of a hang", (lab) => {
    test("fails over only with a health check, and is reverted even if the drill is killed", async (t) => {
      const project = await makeProject(t, lab(), { program: program({}) });
      succeeded(await project.up());
      const first = await smtpStack.serves(lab());

      const refused = await ours(lab(), hang);
      assert.equal(refused.code, 1);
      assert.match(refused.stderr, /smtp_service has no health check/);
      const unchecked = await ours(lab(), [...hang, "--seconds", "15"]);
      assert.equal(unchecked.code, 1);
      assert.match(unchecked.stdout, new RegExp(`^hang: .* on ${first}: no failover within 15 s\n`), unchecked.stderr);
      const outage = /outage seen by the client +([\d.]+) s/.exec(unchecked.stdout);
      assert.ok(Number(outage?.[1]) >= 15, unchecked.stdout);
      assert.equal(await leftovers(lab()), "");
      assert.equal(await smtpStack.serves(lab()), first);

      // The commands by which docs/postfix.md ends a hang by hand.
      const unit = hotUnits[suite];
      const byHand = (text: string) => onNode(lab(), first, "/bin/sh", "-ec", text);
      await byHand(`systemctl kill --signal=STOP ${unit}`);
      await assert.rejects(banner(lab(), 2));
      await byHand(`systemctl kill --signal=CONT ${unit}`);
      await banner(lab());

      project.writeProgram(program({ healthCheck }));
      succeeded(await project.up());
      const cold = await drill(lab(), hang);
      t.diagnostic(cold.stdout);
      assert.ok(cold.hasMoved, cold.stdout);
      assert.match(cold.stdout, /detected within .*: the health check/);

      // The monitor's interval of 30 s is no reason to refuse this.
      const kill = ["drill", "--kind", "kill", "--seconds", "30"];
      const killed = await drill(lab(), kill);
      t.diagnostic(killed.stdout);
      assert.match(killed.stdout, /detected +at once: systemd reports/);
      assert.doesNotMatch(killed.stdout, /PIDFile|monitorInterval/);

      // A drill that is killed leaves the ban to the node's timer.
      const wait = (what: string, done: (left: string) => boolean) =>
        eventually(what, async () => done(await leftovers(lab())) || undefined, 90);
      await ours(lab(), [...hang, "--seconds", "10"], async (child) => {
        await wait("the hang", (left) => /^T/m.test(left));
        child.kill("SIGKILL");
      });
      await wait("the ban", (left) => left.includes("banned"));
      await wait("the node to lift the ban", (left) => left === "");

      project.writeProgram(program({ healthCheck, standby: "hot" }));
      succeeded(await project.up());
      const hot = await drill(lab(), hang);
      t.diagnostic(hot.stdout);
      assert.ok(hot.hasMoved, hot.stdout);
      await eventually("Postfix on every node", () => servesHot(lab()));
      succeeded(await project.destroy());
    });
  });
