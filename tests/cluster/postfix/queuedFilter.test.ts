/** A content filter stays for as long as a queued message names it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually, failedWith, freshLab, makeProject, oneSuite, onEveryNode } from "../../../harness/cluster";
import { addressNode, program, sh } from "../../../harness/postfix/stack";
import { deploy } from "../config/helpers";

const suite = oneSuite("bookworm");

const transport = "- - n - - smtp";

/** nginx stands in for the filter's daemon. No message reaches it, because its transport is deferred. */
const stack = (filter: string | null, service: string | null, requires: string[]) =>
  program({
    healthCheck: false,
    autoDrain: false,
    requires,
    strandedMail: "leave",
    postfix: { main: { content_filter: filter, defer_transports: "scan" }, master: { "scan/unix": service } },
  });

test(`the removal of a content filter (${suite})`, async (t) => {
  const lab = await freshLab(t, suite);
  t.after(() => onEveryNode(lab, "postsuper -d ALL; rm -f /var/mail/nobody"));
  const project = await makeProject(t, lab, { program: "" });
  await deploy(project, stack("scan:[127.0.0.1]:80", transport, ["nginx"]));
  const active = await addressNode(lab);
  const refusal = "scan is the transport of a content filter that mail must still pass";

  await t.test("its transport stays while the running Postfix uses the filter", async () => {
    project.writeProgram(stack(null, null, ["nginx"]));
    failedWith(await project.preview(), refusal);
  });

  await t.test("its daemon and its transport stay while a message names it", async () => {
    await sh(lab, active, "echo 'Subject: filtered' | sendmail nobody@localhost");
    await eventually(
      "the deferred message",
      async () => /deferred/.test(await sh(lab, active, "postqueue -j")) || undefined,
    );
    project.writeProgram(stack(null, transport, []));
    failedWith(await project.up(), `smtp_nginx cannot be removed yet, because mail that is queued on ${active}`);
    assert.equal(await sh(lab, active, "systemctl is-active nginx; postconf -h content_filter"), "active\n\n");
    project.writeProgram(stack(null, null, []));
    failedWith(await project.preview(), refusal);
  });

  await t.test("both leave after the command that the errors name", async () => {
    await sh(lab, active, "postsuper -r ALL; postkick public pickup W");
    await eventually("the delivery", async () => (await sh(lab, active, "postqueue -j")) === "" || undefined);
    assert.match(await sh(lab, active, "cat /var/mail/nobody"), /^Subject: filtered$/m);
    await deploy(project, stack(null, null, []));
    assert.equal(await sh(lab, active, "pgrep -x nginx || :; postconf -M | grep ^scan || :"), "");
  });
});
