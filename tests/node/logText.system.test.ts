/** Whatever text a client gets into Postfix's log, the health check decides the same. PACEMAKER_TEST_SEED varies it. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { promisify } from "node:util";
import fc from "fast-check";
import { ensurePython36 } from "../../harness/tools/python36";
import { agentPath, needsPython36 } from "./node";

const seed = Number(process.env.PACEMAKER_TEST_SEED ?? 1);
const stamp = (line: string) => `${new Date().toISOString()} mail postfix/${line}`;
const fields = ["helo", "sender", "recipient", "login", "command", "header", "body", "messageId"] as const;
type Chosen = Record<(typeof fields)[number] | "name", string>;

/** One session, with one fault of the server and no accepted message. */
function session(id: number, { name, helo, sender, recipient, login, command, header, body, messageId }: Chosen) {
  const [client, smtpd] = [`${name}[192.0.2.${id}]`, `smtpd[${id}]:`];
  const envelope = `from=<${sender}> to=<${recipient}> proto=ESMTP helo=<${helo}>`;
  return [
    `${smtpd} connect from ${client}`,
    `${smtpd} warning: ${client}: SASL PLAIN authentication failed: authentication failure, sasl_username=${login}`,
    `${smtpd} warning: Illegal address syntax from ${client} in MAIL command: ${command}`,
    `${smtpd} NOQUEUE: reject: RCPT from ${client}: 550 5.1.1 <${recipient}>: User unknown; ${envelope}`,
    `${smtpd} NOQUEUE: reject: RCPT from ${client}: 451 4.3.5 <${sender}>: Server configuration error; ${envelope}`,
    `${smtpd} Q${id}: client=${client}, sasl_method=PLAIN, sasl_username=${login}`,
    `cleanup[9]: Q${id}: message-id=${messageId}`,
    `cleanup[9]: Q${id}: warning: header ${header} from ${client}; ${envelope}`,
    `cleanup[9]: Q${id}: reject: body ${body} from ${client}; ${envelope}: 5.7.1 message content rejected`,
    `${smtpd} warning: non-SMTP command from ${client}: ${command}`,
    `${smtpd} disconnect from ${client} ehlo=1 mail=1 rcpt=1/3 data=0/1 commands=3/6`,
  ].map(stamp);
}

const plain = Object.fromEntries([...fields, "name"].map((field) => [field, "a"])) as Chosen;
const forged = fc.constantFrom(
  ...session(7, plain),
  stamp("smtpd[1]: disconnect from a[192.0.2.1] data=1 commands=5"),
  stamp("qmgr[3]: Q1: from=<a>, size=1, nrcpt=1 (queue active)"),
  stamp("master[4]: reload -- version 3.7"),
  stamp("smtpd[5]: fatal: bad numerical configuration: smtpd_timeout = a"),
);
const separator = fc.constantFrom("\u2028", "\u2029", "\u0085", "> ", "; ", "]: ");
const piece = fc.oneof(
  fc.string({ unit: "binary" }),
  fc.tuple(separator, forged, separator).map((parts) => parts.join("")),
  fc.tuple(forged, fc.nat(12)).map(([line, words]) => line.split(" ").slice(words).join(" ")),
);
/** Postfix replaces the control characters of ASCII, and logs only a valid host name. */
const text = fc.array(piece, { maxLength: 3 }).map((pieces) => pieces.join("").replace(/[^ -\u{10ffff}]/gu, "?"));
const chosen = fc.record({ name: fc.domain(), ...Object.fromEntries(fields.map((field) => [field, text])) });

async function smtpd(t: TestContext, reply: string) {
  const server = createServer((client) => client.on("data", () => client.write(reply)).write("220 mail\r\n"));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  return String((server.address() as AddressInfo).port);
}

test(`no text of a client changes the decision to move (seed ${seed})`, needsPython36, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "pacemaker-log-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const logs = fc
    .sample(fc.tuple(chosen, chosen), { seed, numRuns: 150 })
    .map((both) => both.flatMap((one, index) => session(index + 1, one as Chosen)).join("\n"));
  const ports = [await smtpd(t, "250 Ok\r\n"), await smtpd(t, "451 4.3.0 Error\r\n")];
  const argv = ["-B", join(__dirname, "logText.py"), join(folder, "mail.log"), ...ports];
  const env = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin", PYTHONPATH: agentPath };
  const running = promisify(execFile)(await ensurePython36(console.log), argv, { env });
  running.child.stdin!.end(JSON.stringify(["", ...logs]));
  const [{ problems }, ...results] = JSON.parse(`[${(await running).stdout.trim().split("\n").join()}]`);

  assert.deepEqual([problems[0], problems[1][0]], [null, "the SMTP dialogue fails at EHLO: 451 4.3.0 Error"]);
  for (const [index, log] of logs.entries())
    assert.deepEqual(results[index], { problems, faults: 2, hasAccepted: false }, log);
});
