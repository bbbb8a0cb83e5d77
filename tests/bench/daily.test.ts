import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { parseArguments } from "../../bench/arguments";
import { emptyUpdate, goalRows, goalsOf, newLine, sumOf, withAnsible, withTable } from "../../bench/daily/figures";
import {
  countQueueIds,
  readDeferred,
  wantedSender,
  writeCopies,
  writeLog,
  writeTable,
} from "../../bench/daily/generate";
import { explainedCount } from "../../bench/daily/mail";
import { peakOf } from "../../bench/daily/memory";
import { sizesOf } from "../../bench/daily/options";
import { planStages } from "../../bench/daily/plan";
import { Figures } from "../../bench/measure";

function temporaryFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), "pacemaker-daily-"));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

const stagesOf = (...args: string[]): string[] =>
  planStages(parseArguments(args).daily).map(
    ({ table, rows, groups }) => `${table.entries} ${table.form}: ${[rows.length, ...groups].join(" ")}`,
  );

test("each table is deployed once, and none is smaller than the one before", () => {
  assert.deepEqual(stagesOf(), [
    "5000 text: 1",
    "5000 path: 8 standby queues trace",
    "50000 path: 8",
    "200000 text: 1",
    "200000 path: 1",
    "500000 path: 8",
    "2000000 path: 1",
  ]);
});

test("options select the groups, the form of the table and smaller sizes", () => {
  assert.deepEqual(stagesOf("--groups", "trace", "--table", "text", "--shrink", "10"), ["500 text: 0 trace"]);
  assert.throws(() => stagesOf("--groups", "line,logs"), /--groups takes line, .*, not "logs"/);
  assert.throws(() => stagesOf("--table", "file"), /--table takes path, text, not "file"/);
});

test("an update is compared without the empty program, and only the measured goals are judged", () => {
  const line = (entries: number): string => withTable(newLine, { form: "path", entries });
  const figures = new Figures();
  const measured = {
    [emptyUpdate]: 2,
    [withAnsible(5000)]: 3,
    [line(5000)]: 8,
    [line(200_000)]: 20,
    [sumOf(line(2_000_000))]: 501,
  };
  for (const [name, value] of Object.entries(measured)) figures.add(name, value);
  assert.deepEqual(
    goalRows(goalsOf(sizesOf({ shrink: 1 })), figures).map(([, ...cells]) => cells),
    [
      ["2", "at most 2: met"],
      ["2.50", "at most 2: MISSED"],
      ["501", "at most 500: MISSED"],
    ],
  );
});

test("the peak of all processes is that of one moment", () => {
  assert.deepEqual(peakOf([[100, 300], [200, 150, 100], []]), { largest: 300, sum: 450 });
});

test("a count of `explain` is exact only if it names no other", () => {
  assert.equal(explainedCount("100,000 messages wait on node-01", 100_000), 100_000);
  assert.equal(explainedCount("node-01 100000 (oldest 2 h); 129 deferred messages", 100_000), 129);
  assert.equal(explainedCount("All resources run", 100_000), undefined);
});

test("a table has the given number of different entries", (t) => {
  const path = join(temporaryFolder(t), "recipients");
  writeTable(path, 2001);
  assert.equal(new Set(readFileSync(path, "utf8").match(/^\S+@example\.org OK$/gm)).size, 2001);
});

test("a log has the given size and ascending times, and the wanted sender has the returned number of messages", (t) => {
  const path = join(temporaryFolder(t), "mail.log");
  const wanted = writeLog(path, "node-01", 1_000_000);
  const lines = readFileSync(path, "utf8").trimEnd().split("\n");
  const times = lines.map((line) => line.split(" ")[0]!);
  assert.equal(Math.floor(statSync(path).size / 1000), 1000);
  assert.deepEqual(times, [...times].sort());
  assert.deepEqual([wanted, countQueueIds(lines.filter((line) => line.includes(wantedSender)).join("\n"))], [10, 10]);
});

test("the copies of a deferred message are hashed, complete, older, and not yet due", (t) => {
  const spool = temporaryFolder(t);
  for (const [queue, text] of Object.entries({ deferred: "T\x111800007200 123456", defer: "reason=down\n" })) {
    mkdirSync(join(spool, queue, "A"), { recursive: true });
    writeFileSync(join(spool, queue, "A/A1"), text);
  }
  const message = readDeferred(spool, "A1");
  writeCopies(spool, message, 0, 3);
  writeCopies(spool, message, 3, 40);
  assert.equal(countQueueIds(readdirSync(join(spool, "deferred"), { recursive: true }).join(" ")), 40);
  const copy = join(spool, "deferred/1/1FF0000021");
  assert.equal(readFileSync(copy, "latin1"), "T\x111800000000 123456");
  assert.equal(readFileSync(join(spool, "defer/1/1FF0000021"), "utf8"), "reason=down\n");
  const { mode, mtimeMs } = statSync(copy);
  assert.deepEqual([mode & 0o777, mtimeMs > Date.now()], [0o700, true]);
});
