import assert from "node:assert/strict";
import { test } from "node:test";
import { configuration, failedWith, makeProject, onEveryNode, onLab, Sampler, smtpStack, succeeded } from "./harness";
import { noWaitTimedOut } from "./life/waits";

interface Failure {
  file: string;
  /** Run in the folder of Postfix's configuration, on every node. */
  break: string;
  /** The texts that the error must contain. */
  says: (string | RegExp)[];
}

const failures: Record<string, Failure> = {
  "Postfix starts on no node": {
    file: "main.cf",
    break: "postconf -e inet_interfaces=203.0.113.1",
    says: [
      ...["node-01", "node-02", "node-03"].map((node) => `smtp_service failed to start on ${node}`),
      "journalctl -u postfix@-",
      "but the cluster has stopped trying",
    ],
  },
  "Postfix starts, but does not listen on port 25": {
    file: "master.cf",
    break: "postconf -M# smtp/inet",
    says: [
      /smtp-stack is Started on node-0\d, but nothing listens on port 25 there at 192\.0\.2\.25/,
      // The wait for the port has its own limit, far below that of a start.
      ' after 20 s. See "ss -lntp"',
    ],
  },
};

onLab("bookworm", "a failure after creation", (lab) => {
  for (const [what, failure] of Object.entries(failures))
    test(`${what}: the failure is reported, recorded in the state, and repaired by the next up`, async (t) => {
      const before = await configuration(lab());
      const inPostfix = (script: string) => onEveryNode(lab(), `cd /etc/postfix; ${script}`);
      await inPostfix(`cp -a ${failure.file} kept; ${failure.break}`);
      const project = await makeProject(t, lab(), { program: smtpStack.program });
      const sampler = await Sampler.start(lab());
      t.after(() => sampler.stop());

      const failed = failedWith(await project.up(), ...failure.says);
      t.diagnostic(`the failure took ${failed.seconds.toFixed(1)} s`);
      noWaitTimedOut(failed);
      const partly = (await project.resources()).filter(({ initErrors }) => (initErrors ?? []).length > 0);
      assert.deepEqual(
        partly.map(({ id }) => id),
        ["smtp-stack"],
      );

      // A refresh reads what is there, and forgets the failure; that something is left to do must not be forgotten.
      succeeded(await project.refresh());

      // No hand on the cluster: no "pcs resource cleanup".
      await inPostfix(`mv kept ${failure.file}; postfix check`);
      await inPostfix("if systemctl is-active -q postfix@-; then systemctl reload postfix@-; fi");
      const mended = succeeded(await project.up());
      assert.ok(mended.steps.includes("update smtp-stack"), mended.steps.join(", "));
      t.diagnostic(`the next up took ${mended.seconds.toFixed(1)} s`);
      const node = await smtpStack.serves(lab());
      await smtpStack.unitsAreOff(lab(), [node]);

      succeeded(await project.destroy());
      await sampler.stop();
      await smtpStack.isGone(lab(), before);
      assert.deepEqual(sampler.misplacements(), []);
    });

  test("a stack that never started is destroyed without a trace", async (t) => {
    const before = await configuration(lab());
    await onEveryNode(lab(), failures["Postfix starts on no node"]!.break);
    const project = await makeProject(t, lab(), { program: smtpStack.program });
    failedWith(await project.up());
    succeeded(await project.destroy());
    await smtpStack.isGone(lab(), before);
  });
});
