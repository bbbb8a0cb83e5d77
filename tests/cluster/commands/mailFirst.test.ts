/** `explain` and `status` begin with mail, also after a power cut. tests/inspect/onCall/mail.test.ts has the variants. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually, freshLab, makeProject, oneSuite, succeeded } from "../../../harness/cluster";
import { oursIn } from "../../../harness/commands/command";
import { addressNode } from "../../../harness/postfix/stack";
import { startNode, stopNode } from "../../../lab";

test("explain and status say where mail is taken, and that some may wait on a dead node", async (t) => {
  const lab = await freshLab(t, oneSuite("bookworm"));
  const program = `new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, standby: "hot" });`;
  const project = await makeProject(t, lab, { program });
  succeeded(await project.up());
  const printed = async (...args: string[]): Promise<string> => (await oursIn(project, args)).stdout;
  const takenOn = (node: string): string => `Mail is taken at ${lab.floatingAddress} on ${node}.\nMail leaves.\n`;

  const first = await addressNode(lab);
  for (const command of ["explain", "status"]) {
    const text = await printed(command);
    assert.ok(text.startsWith(`${takenOn(first)}Mail queues: node-01 empty, node-02 empty`), text);
    assert.match(text.match(/.*smtp_check.*/g)!.join("\n"), /^ *helpers running: .*$/i);
  }

  project.env.PACEMAKER_DEBUG = "1";
  const { stderr } = await oursIn(project, ["status"]);
  assert.match(stderr, /cibadmin/);
  assert.doesNotMatch(stderr, /systemctl show/, "status needs only the inputs of the resources");

  await stopNode(lab, first);
  t.after(() => startNode(lab, first));
  const { mail } = await eventually(
    "another node to take mail",
    async () => {
      const json = JSON.parse(await printed("status", "--json"));
      return json.mail[0].addresses[0].intake === "taken" ? json : undefined;
    },
    120,
  );
  assert.deepEqual([mail[0].mayWaitOn, mail[0].queues[first]], [[first], null]);
  for (const command of ["explain", "status"]) {
    const text = await printed(command);
    assert.ok(
      text.startsWith(`${takenOn(mail[0].addresses[0].node)}Mail may wait on ${first}, which is offline.`),
      text,
    );
  }
});
