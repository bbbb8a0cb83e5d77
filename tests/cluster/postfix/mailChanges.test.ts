/** What both previews say about a change of Postfix's configuration, and how `maxDisruption` limits it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { labDown } from "../../../lab";
import { bringUp, failedWith, makeProject, oneSuite, onEveryNode, succeeded, withOnly } from "../../../harness/cluster";
import { addressNode, everywhere } from "../../../harness/postfix/stack";
import type { DryRunReport } from "../../../provider/src/cli/preview/report";
import { runPreviewCommand } from "../life/previewCommand";

const suite = oneSuite("bookworm");

const program = (isNew: boolean, inputs: object = {}): string => `
const choose = (old, next) => (${isNew} ? next : old);
new pacemaker.SmtpStack("smtp", { connection, ip, cidrNetmask, ...${JSON.stringify(withOnly(inputs))}, postfix: {
  main: {
    mynetworks: choose("127.0.0.0/8", "127.0.0.0/8 192.0.2.128/25"),
    mail_name: choose(pulumi.secret("Tiger"), "Postfix"),
    relay_domains: choose("a.test", "a.test b.test"),
    relay_recipient_maps: "hash:/etc/postfix/recipients",
    smtp_sasl_password_maps: "hash:/etc/postfix/logins",
    header_checks: "regexp:/etc/postfix/headers",
  },
  master: choose({}, { "slow/unix": "- - y - 2 smtp" }),
  maps: {
    recipients: { content: choose("a@a.test OK\\nb@a.test OK\\n", "a@a.test OK\\nc@a.test OK\\nd@a.test OK\\n") },
    logins: { content: choose("[hop.test] user:Walrus\\n", "[hop.test] user:Badger\\n") },
    headers: { type: "regexp", content: "/^Subject: one/ WARN\\n" + choose("", "/^Subject: two/ WARN\\n") },
  },
  files: { note: { content: choose("old\\n", "new\\n") } },
} });`;

test(`the previews of a change of Postfix's configuration (${suite})`, async (t) => {
  const lab = await bringUp(suite, 2);
  t.after(() => labDown(lab.name));
  const project = await makeProject(t, lab, { program: program(false) });
  const first = succeeded(await project.preview());
  assert.match(first.stdout, /table \/etc\/postfix\/recipients: gains 2, loses 0 and changes 0 of 0 entries/);
  assert.doesNotMatch(first.stdout, /Tiger|Walrus/);
  succeeded(await project.up());
  const node = await addressNode(lab);
  const lines = [
    "parameter mail_name: [secret] => [secret]",
    "parameter mynetworks: 127.0.0.0/8 => 127.0.0.0/8 192.0.2.128/25",
    "parameter relay_domains: a.test => a.test b.test",
    "service slow/unix: (not set) => - - y - 2 smtp",
    "table /etc/postfix/headers: gains 1, loses 0 and changes 0 of 1 entry",
    "table /etc/postfix/logins: gains 0, loses 0 and changes 1 of 1 entry",
    "table /etc/postfix/recipients: gains 2, loses 1 and changes 0 of 2 entries",
    "file /etc/postfix/note: is replaced",
    `Postfix reloads and resets open sessions on ${node}.`,
  ];

  await t.test("pulumi preview says each change once", async () => {
    project.writeProgram(program(true));
    const { diagnostics } = succeeded(await project.preview());
    const heading = "expected: smtp_postfix: for Postfix, this means:";
    const printed = diagnostics.filter(({ message }) => message.includes(heading));
    assert.deepEqual(
      printed.map(({ message }) => message.trim().split(/\s*\n\s*/)),
      [[heading, ...lines]],
    );
  });

  await t.test("the command has the same, with the entries that are no secret, and enforces its limit", async () => {
    const { code, stdout, stderr } = await runPreviewCommand(project, [
      "--json",
      "--show-entries",
      "--max-disruption",
      "reload",
    ]);
    assert.equal(code, 3, stdout + stderr);
    assert.equal(stderr, "the plan exceeds --max-disruption reload: smtp_service reloads and resets open sessions\n");
    const { outcome, files } = (JSON.parse(stdout) as DryRunReport).results.find(({ files }) => files)!;
    assert.equal(outcome, "changed");
    assert.deepEqual(
      files!.changes.flatMap((one) => (one.kind === "table" ? [one.entries?.map(({ key }) => key)] : [])),
      [["/^Subject: two/"], undefined, ["b@a.test", "c@a.test", "d@a.test"]],
    );
    assert.doesNotMatch(stdout, /Tiger|Walrus|Badger/);
  });

  await t.test("an update without a preview refuses a reset of sessions that maxDisruption forbids", async () => {
    project.writeProgram(program(true, { maxDisruption: "reload" }));
    failedWith(await project.up(), /smtp_service reloads and resets open sessions on .*DISRUPTION=restart/s);
    assert.deepEqual(await onEveryNode(lab, "postconf -h relay_domains"), everywhere(lab, "a.test\n"));
  });

  await t.test(
    "a change on one node is shown for that node, and needs no reload where Postfix is stopped",
    async () => {
      project.writeProgram(program(false, { maxDisruption: "none" }));
      succeeded(await project.up());
      const passive = lab.nodes.find(({ name }) => name !== node)!.name;
      await onEveryNode(lab, `test "$(uname -n)" != ${passive} || postconf -e relay_domains=x.test`);
      succeeded(await project.refresh());
      const { code, stdout, stderr } = await runPreviewCommand(project, ["--max-disruption", "none"]);
      assert.equal(code, 0, stdout + stderr);
      assert.match(
        stdout,
        new RegExp(`changed\n +parameter relay_domains on ${passive}: x.test => a.test\n +Postfix is neither reloaded`),
      );
    },
  );
});
