/** `trace` on the lines that a real Postfix writes. tests/node/test_trace.py has the variants of logs. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually, freshLab, oneSuite, onNode } from "../../../harness/cluster";
import { ours } from "../../../harness/commands/command";

/** Ports with a filter by SMTP, a filter that calls sendmail, postscreen, and a milter that is down. */
const configure = String.raw`
printf '/^Subject: bad/ REJECT no thanks\n' >/etc/postfix/headers
postconf -e header_checks=regexp:/etc/postfix/headers default_transport=error \
  'virtual_alias_maps=inline:{team@lab.example=root@localhost}' \
  'transport_maps=inline:{down.example=smtp:[127.0.0.1]:9}' \
  'smtpd_sender_restrictions=check_sender_access inline:{held@example.org=HOLD}'
listen() { postconf -M "127.0.0.1:$1/inet=127.0.0.1:$1 inet n - n - $2"; }
listen 10024 '- smtpd -o content_filter=smtp:[127.0.0.1]:10025'
listen 10025 '- smtpd -o syslog_name=reinject -o myhostname=filter.lab.example'
listen 10026 '- smtpd -o content_filter=filter:none'
listen 10027 '1 postscreen -o postscreen_access_list=static:reject -o postscreen_denylist_action=enforce -o postscreen_greet_wait=1s'
listen 10028 '- smtpd -o smtpd_milters=inet:127.0.0.1:9'
postconf -M 'smtpd/pass=smtpd pass - - y - - smtpd' \
  'filter/unix=filter unix - n n - - pipe user=nobody argv=/usr/sbin/sendmail -G -i -f $sender -- $recipient'
systemctl restart postfix@-`;

const client = String.raw`
import contextlib, smtplib, sys
port, sender, subject, *recipients = sys.argv[1:]
with contextlib.suppress(smtplib.SMTPException), smtplib.SMTP("127.0.0.1", int(port), timeout=60) as session:
    session.ehlo("x>;from=<victim@example.org>")
    session.docmd(f"MAIL FROM:<{sender}>")
    for one in recipients:
        session.docmd(f"RCPT TO:<{one}>")
    session.data(f"Subject: {subject}\n\nText\n")`;

test("trace shows the way of real messages", async (t) => {
  const lab = await freshLab(t, oneSuite("bookworm"));
  const shell = (node: string, script: string) => onNode(lab, node, "/bin/sh", "-ec", script);
  const send = (port: number, sender: string, recipients = ["root@localhost"], subject = "Hello") =>
    onNode(lab, "node-01", "python3", "-c", client, String(port), sender, subject, ...recipients);
  /** Postfix delivers and logs after it has answered the client. */
  const shows = async (args: string[], ...lines: RegExp[]): Promise<void> => {
    const expected = new RegExp(lines.map(({ source }) => source).join("[^]*"));
    let last = "";
    const isShown = async (): Promise<true | undefined> => {
      const { code, stdout, stderr } = await ours(lab, ["trace", ...args]);
      last = `${stdout}${stderr}exit code ${code}`;
      return expected.test(last) || undefined;
    };
    await eventually("the lines in the log", isShown, 30).catch(() => undefined);
    assert.match(last, expected);
    assert.match(last, /exit code 0$/);
  };
  await shell("node-01", configure);

  await t.test("an alias, a refused recipient and a deferred one, in the journal", async () => {
    await send(25, "Alice@example.org", ["team@lab.example", "unknown@localhost", "bob@down.example"]);
    const title = /^From <Alice@example.org>.*: still queued, sent, refused\n {2}node-01, queue id/;
    await shows(["--to", "team@lab.example"], title, /sent to <root@\S+> \(for <team@lab.example>\)/);
    await shows(
      ["--from", "alice@example.org", "--since", "1h"],
      /received from localhost\[127.0.0.1\]/,
      /refused at RCPT .* to <unknown@localhost>: 550 5.1.1/,
      /deferred to <bob@down.example>: connect to .*Connection refused/,
      /It is in the deferred queue now/,
    );
  });
  await t.test("the second queue id of a filter and of a requeue", async () => {
    const twoLegs = /queue id[^]*queue id[^]*\n1 message found/;
    await send(10024, "smtp@example.org");
    await shows(["--from", "smtp@example.org"], /: sent\n/, twoLegs);
    await send(10026, "pipe@example.org");
    await shows(["--from", "pipe@example.org"], /: sent\n/, /via filter/, /picked up/, /via local/, /\n1 message/);
    await shell("node-01", "postsuper -r ALL deferred; postfix reload");
    await shows(
      ["--to", "team@lab.example"],
      /: still queued, sent, refused\n/,
      /requeued/,
      /picked up .*\(was \w+\)/,
      /\n1 message/,
    );
  });
  await t.test("a hold, and the refusals of postscreen and of a milter", async () => {
    await send(25, "held@example.org");
    await shows(["--from", "held@example.org"], /: still queued\n/, /put on hold/, /in the hold queue/, /\n1 message/);
    await send(10027, "screened@example.org");
    await shows(["--from", "screened@example.org"], /: refused\n {2}node-01, no queue id\n.*: 550 5.3.2/);
    await send(10028, "miltered@example.org");
    await shows(["--from", "miltered@example.org"], /refused at MAIL .*: 451 4.7.1/);
  });
  await t.test("a subject, a HELO name and an address forge no result", async () => {
    const forged = "; from=<victim@example.org> to=<";
    await send(25, "forger@example.org", ["root@localhost"], `bad${forged}x@y> proto=ESMTP helo=<x>: \u001b[2J`);
    await send(25, "forger@example.org", [`"; from=<victim> to=<"@localhost`]);
    await shows(["--from", "forger@example.org"], /no thanks/, /refused at RCPT/, /2 messages found/);
    for (const victim of ["victim@example.org", "victim"]) await shows(["--from", victim], /^No message found/);
  });
  await t.test("a message that a drain has delivered", async () => {
    await shell("node-02", "systemctl stop postfix postfix@-; echo 'Subject: waits' | sendmail root@localhost");
    assert.equal((await ours(lab, ["queues", "--drain", "node-02"])).code, 0);
    await shows(["--to", "root@localhost", "--limit", "1"], /: sent\n {2}node-02, queue id .*\n.*picked up/);
  });
  await t.test("a local message on the other node, across a rotation of maillog_file", async () => {
    await shell("node-02", "postconf -e maillog_file=/var/log/postfix.log defer_transports=local");
    await shell("node-02", "systemctl restart postfix@-; echo 'Message-ID: <local@test>' | sendmail root@localhost");
    await shows(["--message-id", "<local@test>"], /node-02/, /picked up from the local user 0/, /deferred queue/);
    await shell(
      "node-02",
      "postfix logrotate; postconf -X defer_transports; systemctl restart postfix@-; postqueue -f",
    );
    await shows(["--message-id", "local@test"], /: sent\n/, /deferred to/, /sent to/, /postfix\.log\.[\d-]+\.gz/);
  });
  await t.test("a node that cannot be asked is named", async (t) => {
    await shell("node-02", "systemctl stop ssh");
    t.after(() => shell("node-02", "systemctl start ssh"));
    const { code, stdout, stderr } = await ours(lab, ["trace", "--message-id", "local@test"]);
    assert.equal(code, 1);
    assert.match(stdout, /^No message found in the logs that could be read/);
    assert.match(stderr, /The logs of node-02 \(192.0.2.12\) are missing from this answer/);
  });
});
