/** The options of `trace`, and how it joins and prints the nodes' answers. tests/node/test_trace.py has the search. */
import assert from "node:assert/strict";
import test from "node:test";
import { run } from "../../provider/src/cli/run";
import type { Leg, NodeTrace, TraceEvent } from "../../provider/src/cli/trace/model";
import { parseQuery } from "../../provider/src/cli/trace/options";
import { deferred } from "../../provider/src/common/promises";
import { PacemakerError } from "../../provider/src/common/errors";
import type { Exec } from "../../provider/src/ssh/exec";
import { createPool, type Pool } from "../../provider/src/ssh/pool";

const time = 1_700_000_000;
const received: TraceEvent = { time, kind: "received", client: "app[192.0.2.1]", login: "alice" };
const attempt = (status: string, reply: string): TraceEvent => ({
  time,
  kind: "attempt",
  to: "bob@example.net",
  relay: "mx[192.0.2.9]:25",
  status,
  reply,
});
const leg = (fields: Partial<Leg> = {}): Leg => ({
  queueId: "AAAAAA1",
  from: "alice@example.org",
  messageId: "m@app",
  size: 400,
  first: time,
  last: time,
  hasBeginning: true,
  hasEnd: true,
  results: { sent: 1 },
  omittedEvents: 0,
  events: [received, attempt("sent", "250 Ok")],
  ...fields,
});

type Answer = (program: string) => Partial<NodeTrace> | Promise<Partial<NodeTrace>>;

const having =
  (...messages: Leg[][]): Answer =>
  () => ({ messages });

/** Runs the command on two nodes. One without an answer is down. */
async function trace(args: string[], answers: (Answer | undefined)[], onError = (): void => undefined) {
  const hosts = answers.map((_, index) => `${index + 1}.trace.invalid`);
  const openHost: Pool["openHost"] = (_connection, address) => {
    const answer = answers[hosts.indexOf(address)];
    if (!answer) return Promise.reject(new PacemakerError("connect", `${address} refused the connection`, address));
    const exec: Exec = async (argv, { stdin = "" } = {}) => {
      const usual = { messages: [], hasMore: false, isOutOfTime: false, unreadable: [], sources: ["journal"] };
      let stdout = `node-0${address[0]}\n`;
      if (argv.includes("--list")) stdout = "1 node-01 member\n2 node-02 lost\n";
      else if (stdin.includes("trace.report")) stdout = JSON.stringify({ ...usual, ...(await answer(stdin)) });
      return { code: 0, stdout, stderr: "" };
    };
    return Promise.resolve({ address, label: address, exec });
  };
  let [stdout, stderr] = ["", ""];
  const err = (text: string): void => {
    stderr += text;
    onError();
  };
  const argv = ["trace", ...args, ...hosts.flatMap((host) => ["--host", host])];
  const code = await run(argv, { out: (text) => (stdout += text), err }, { ...createPool(), openHost });
  return { code, stdout, stderr };
}

async function outcomes(...legs: Leg[]): Promise<string[]> {
  const { stdout } = await trace(["--json"], [having(legs), having()]);
  return (JSON.parse(stdout) as { messages: { outcomes: string[] }[] }).messages[0]!.outcomes;
}

test("a node that is down is named, and the other one's messages are shown", async () => {
  const { code, stdout, stderr } = await trace([], [having([leg()]), undefined]);
  assert.equal(code, 1);
  assert.match(stdout, /^From <alice@example.org> with the message id <m@app>: sent\n {2}node-01, queue id AAAAAA1/);
  assert.match(stdout, /received from app\[192.0.2.1\] with the login alice\n.*sent to <bob@example.net> via mx/);
  assert.match(stderr, /^The logs of node-02 \(2.trace.invalid\) are missing from this answer: .*refused/);
});

test("a node of the cluster that is not among the hosts is named", async () => {
  const { code, stderr } = await trace([], [having()]);
  assert.equal(code, 1);
  assert.match(stderr, /^The logs of node-02 are missing from this answer/);
});

test("an unreadable file and a search that ran out of time are reported", async () => {
  const unreadable = [{ source: "/var/log/mail.log.2.gz", reason: "not in gzip format" }];
  const { code, stderr } = await trace([], [() => ({ unreadable }), () => ({ isOutOfTime: true })]);
  assert.equal(code, 1);
  assert.match(
    stderr,
    /mail.log.2.gz on node-01 is missing from this answer: not in gzip.*\n.*node-02 reached its time/,
  );
});

test("the limit applies to the messages of all nodes together, and the cut is stated", async () => {
  const at = (last: number): Leg[] => [leg({ queueId: `AAAAAA${last}`, last })];
  const { code, stdout } = await trace(["--limit", "2"], [having(at(3), at(1)), having(at(2))]);
  assert.deepEqual([code, stdout.match(/AAAAAA\d/g)], [0, ["AAAAAA2", "AAAAAA3"]]);
  assert.match(stdout, /More messages match than the newest 2 messages shown/);
});

test("a message that moved with a shared spool is followed to the other node", async () => {
  const arrived = leg({ hasEnd: false, results: {}, events: [received] });
  const delivered = leg({ hasBeginning: false, first: time + 60, events: [attempt("sent", "250 Ok")] });
  const byQueueId: Answer = (program) => ({ messages: program.includes("AAAAAA1") ? [[delivered]] : [] });
  for (const second of [byQueueId, having([delivered])]) {
    const { stdout } = await trace([], [having([arrived]), second]);
    assert.match(stdout, /: sent\n {2}node-01, queue id AAAAAA1.*\n.*received.*\n {2}node-02, queue id AAAAAA1/);
    assert.match(stdout, /1 message found/);
  }
});

test("the outcome is that of the last queue id, and a message without an end is not called sent", async () => {
  const waiting = { hasEnd: false, results: { deferred: 1 }, events: [received, attempt("deferred", "451 Later")] };
  const filtered = leg({ events: [received, attempt("sent", "250 Ok: queued as BBBBBB2")] });
  assert.deepEqual(await outcomes(filtered, leg({ ...waiting, queueId: "BBBBBB2", queue: "deferred" })), ["queued"]);
  assert.deepEqual(await outcomes(leg(waiting)), ["unknown"]);
  assert.deepEqual(await outcomes(leg({ results: { sent: 1, bounced: 1 } })), ["sent", "bounced"]);
});

test("no control character of a message reaches the output", async () => {
  const text = "a\u001b[2J\r\u009b\u202e\u2028b";
  const hostile = leg({ from: text, messageId: text, events: [{ ...attempt("sent", text), to: text, relay: text }] });
  for (const args of [[], ["--json"]]) {
    const { stdout } = await trace(args, [having([hostile]), having()]);
    assert.match(stdout, /x1b\[2J/);
    assert.doesNotMatch(stdout, /[^\n -~]/);
  }
});

test("a long search says which node it waits for", async () => {
  const { promise, resolve } = deferred<Partial<NodeTrace>>();
  const { stderr } = await trace([], [having(), () => promise], () => resolve({}));
  assert.equal(stderr, "Searching the logs of node-02 (3 s)\n");
});

test("a time names its whole day, minute or second, and an age counts back from now", () => {
  const local = (...fields: [number, number, number?]): number => new Date(2027, 0, 8, ...fields).getTime() / 1000;
  const period = (text: string): unknown[] => {
    const { since, until } = parseQuery({ since: [text], until: [text] }, local(15, 0) * 1000);
    return [since, until];
  };
  assert.deepEqual(period("2027-01-08"), [local(0, 0), local(23, 59, 59)]);
  assert.deepEqual(period("14:30"), [local(14, 30), local(14, 30, 59)]);
  assert.deepEqual(period("2h"), [local(13, 0), local(13, 0)]);
  assert.deepEqual(period("2023-11-14T23:13:20+01:00"), [time, time]);
});

test("an invalid value is refused before a node is asked", async () => {
  for (const args of [
    ["--from", ""],
    ["--from", "a\nb"],
    ["--to", "<>"],
    ["--to", "a@x", "--to", "b@x"],
    ["--queue-id", "../../x"],
    ["--since", "yesterday"],
    ["--since", "2021-02-30"],
    ["--since", "2999-01-01"],
    ["--since", "1h", "--until", "2h"],
    ["--limit", "0"],
    ["--instance", "a b"],
  ]) {
    const { code, stderr } = await trace(args, [undefined]);
    assert.equal(code, 2, args.join(" "));
    assert.ok(stderr.includes(args[0]!), stderr);
  }
});
