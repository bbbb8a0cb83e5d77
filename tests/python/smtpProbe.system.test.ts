/** The dialogue of a health check without acceptsMail, on Python 3.6 and against servers on the loopback address. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { test } from "node:test";
import { promisify } from "node:util";
import { ensurePython36 } from "../../harness/tools/python36";
import { agentPath, needsPython36 } from "./node";

const replying =
  (greeting: string, ...replies: string[]) =>
  (client: Socket) => {
    client.write(greeting);
    client.on("data", () => client.write(replies.shift() ?? ""));
  };

const cases: [string, (client: Socket) => void, string, string][] = [
  [
    "replies of several lines pass",
    replying("220-a\r\n220 a\r\n", "250-a\r\n250 Ok\r\n", "221 Bye\r\n"),
    "None",
    "NOOP\r\nQUIT\r\n",
  ],
  ["a refusal by policy passes", replying("554 No\r\n", "221 Bye\r\n"), "None", "QUIT\r\n"],
  ["so does a problem of the server", replying("421 4.3.0 Error\r\n", "221 Bye\r\n"), "None", "QUIT\r\n"],
  ["silence fails", replying(""), "no greeting within 2 s", ""],
  ["nothing is sent before the greeting has ended", replying("220-wait\r\n"), "no greeting within 2 s", ""],
  ["no reply to NOOP fails", replying("220 a\r\n"), "the SMTP dialogue fails at NOOP: timed out", "NOOP\r\n"],
  [
    "a connection that is closed at once fails",
    (client) => client.end(),
    "the connection was closed without a greeting",
    "",
  ],
];

for (const [title, serve, expected, sent] of cases)
  test(title, needsPython36, async (t) => {
    let received = "";
    const server = createServer((client) => {
      client.on("data", (data) => (received += data.toString()));
      serve(client);
    }).listen(0, "127.0.0.1");
    t.after(() => server.close());
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    const timeout = /within|timed out/.test(expected) ? 1 : 30;
    const script = `from pulumi_pacemaker.check import probe
problem = probe.probe(probe.Request("127.0.0.1", ${port}, "running", [], [], ${timeout}, ${timeout}, needs_mail=False), "", [], probe.Cache())
print(problem and problem.text)`;
    const { stdout } = await promisify(execFile)(await ensurePython36(console.log), ["-B", "-c", script], {
      env: { PATH: "/usr/sbin:/usr/bin:/sbin:/bin", PYTHONPATH: agentPath },
    });
    assert.deepEqual([stdout.trim(), received], [expected, sent]);
  });
