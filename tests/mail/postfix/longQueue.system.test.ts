/** What is read of a long queue, and what is said about it. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { diagnoseDeliveries } from "../../../provider/src/mail/diagnosis/delivery";
import { countQueueCommand, parseQueue } from "../../../provider/src/mail/queues/model/queues";
import { nightOn } from "../../inspect/onCall/situations";

test("the count has the age of the oldest message, and reads few files for it", (t) => {
  const root = mkdtempSync(join(tmpdir(), "pacemaker-queues-"));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  mkdirSync(join(root, "deferred"));
  const now = Math.floor(Date.now() / 1000);
  for (let number = 1000; number < 3000; number++)
    writeFileSync(join(root, `deferred/A${number}`), `T\x11${now - 10_000 + number} 1`, { mode: 0o700 });
  const tools = {
    postconf: `echo ${root}`,
    systemctl: "exit 3",
    id: "echo 0",
    setpriv: 'shift 3; exec "$@"',
    // As in Debian, find shows no birth time.
    find: `/usr/bin/find "$@" | sed -E 's/^(deferred[^ ]+) [^ ]+ /\\1 -1 /'`,
    grep: `printf '%s\\n' "$@" >>${root}/read; exec /bin/grep "$@"`,
  };
  for (const [name, text] of Object.entries(tools))
    writeFileSync(join(root, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  const script = countQueueCommand("-")[2]!.replaceAll("/usr/sbin", root);
  const { deferred, oldestSeconds } = parseQueue(spawnSync("/bin/sh", ["-c", script], { encoding: "utf8" }).stdout);
  assert.equal(deferred, 2000);
  assert.ok(oldestSeconds >= 9000, `${oldestSeconds} s`);
  assert.equal(readFileSync(join(root, "read"), "utf8").match(/^deferred\//gm)?.length, 500);
});

test("a stall has the size and the age of the queue, and says if only a part of its sample has the reason", () => {
  const counts = { active: 0, deferred: 100_000, hold: 0, incoming: 0, oldestSeconds: 36_000 };
  const found = new Map([["node-01", { ...counts, runs: true, folder: "/etc/postfix" }]]);
  const textFor = (affected: number) => {
    const waiting = { messages: 100_000, seconds: 200, overdueSeconds: 0, reason: "refused" };
    const stall = { ...waiting, cause: "hop", sample: { read: 500, affected } } as const;
    const reports = new Map([["node-01", { output: { certificates: [], queue: { waiting, stall } } }]]);
    const queues = new Map([["mail_service", { instance: "-", found, unknown: [] }]]);
    return diagnoseDeliveries(nightOn("bookworm"), queues, new Map([["mail_service", reports]]))[0]!.text;
  };
  assert.match(textFor(500), /node-01: 100000 messages for up to 10 h \(refused\)/);
  assert.match(textFor(129), /node-01: 100000 messages for up to 10 h \(129 in a sample of 500: refused\)/);
});
