import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { parseArguments } from "../../bench/arguments";
import { takeoverFigure } from "../../bench/keepalivedFigures";
import { Figures } from "../../bench/measure";
import { fillPage, pageFile } from "../../bench/page";
import { filesOf, publish, publishedFolder } from "../../bench/publish";
import { tables } from "../../bench/report";
import { requiresFigures } from "../../bench/requiresFigures";
import { formatResults, readResults } from "../../bench/results";
import { addressAlone, idleMeasure, twoNodeFigure } from "../../bench/twoNodesFigures";

const page = readFileSync(pageFile, "utf8");

function measure(figures: Figures, part: string, values: Record<string, number[]>, cpus = 2) {
  figures.begin(part);
  for (const [name, rounds] of Object.entries(values)) for (const value of rounds) figures.add(name, value);
  figures.end({
    date: "2030-01-02T03:04:05.000Z",
    rounds: 3,
    load: ["0.1", "1.5"],
    machine: { suite: "bookworm", versions: {}, cpus, node: "v20" },
    failures: [],
  });
  return figures;
}

function storedRatios(figures: Figures): number[] {
  const { comparisons } = JSON.parse(formatResults(figures)) as { comparisons: { measured: number }[] };
  return comparisons.map(({ measured }) => measured);
}

describe("the committed files are what `npm run bench -- --report` writes", () => {
  test("docs/internals/measurements.md", async () => {
    assert.equal(page, await fillPage(page, readResults(publishedFolder)));
  });

  test("results.json and results.svg", () => {
    for (const [name, text] of Object.entries(filesOf(readResults(publishedFolder))))
      assert.equal(readFileSync(join(publishedFolder, name), "utf8"), text, name);
  });
});

test("measuring a part again replaces its figures and keeps the other parts", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "pacemaker-bench-test-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const first = measure(readResults(folder), "smtp", { script: [4, 5, 6] });
  await publish(folder, measure(first, "failover", { old: [9], cold: [9] }));
  await publish(folder, measure(readResults(folder), "failover", { cold: [3] }, 8));

  const stored = readResults(folder);
  assert.deepEqual(Object.fromEntries(stored.values), { script: [4, 5, 6], cold: [3] });
  assert.equal(stored.parts.get("smtp")?.machine.cpus, 2);
  assert.equal(stored.parts.get("failover")?.machine.cpus, 8);
  assert.equal(readFileSync(pageFile, "utf8"), page);
});

test("a new measurement reaches the page with its command, date and load", async () => {
  const bookworm = measure(new Figures(), "keepalived", {
    [takeoverFigure("our cold standby", "planned move")]: [3.5, 2.25, 9],
    [takeoverFigure("keepalived", "planned move")]: [0.75, 0.25, 0.6],
  });
  const filled = await fillPage(page, bookworm);
  const text = filled.replace(/ +/g, " ");
  for (const row of [
    "| planned move | 3.5 | - | 0.6 | - | - |",
    "| `--only keepalived --rounds 3` | 2030-01-02 | 0.1, 1.5 |",
  ])
    assert.ok(text.includes(row), `${row} is missing in:\n${filled}`);
});

test("the page rounds a median to two digits", async () => {
  const figures = measure(new Figures(), "smtp", { script: [11.31, 12.34, 13.37], "raw patch": [1.71, 1.87, 2.03] });
  const text = (await fillPage(page, figures)).replace(/ +/g, " ");
  assert.match(text, /one push \| 12 \|/);
  assert.match(text, /one raw CIB patch \| 1\.9 \|/);
});

describe("the outages", () => {
  const bookworm = measure(new Figures(), "drill", {
    "no failover: cold, hang": [40],
    "no failover: hot, hang": [40],
    "outage: cold with healthCheck, hang": [36.5, 20, 35.5],
    "outage: hot with healthCheck, hang": [12.5, 30, 11],
    "outage: hot with the shortest healthCheck, hang": [3.5, 4.5, 6],
  });

  test("have one table, in which a hang that nothing noticed is no figure", () => {
    const text = tables(bookworm).replace(/ +/g, " ");
    for (const row of [
      "| seconds without a greeting | cold | cold with healthCheck | hot | hot with healthCheck |",
      "| `hang`: Postfix is suspended | no failover in 40 s | 35.50 | no failover in 40 s | 12.50 |",
      "| `hang`, shortest settings | - | - | - | 4.50 |",
    ])
      assert.ok(text.includes(row), `${row} is missing in:\n${text}`);
  });

  test("are measured in three rounds, unless --rounds is given", () => {
    assert.equal(parseArguments(["--only", "drill"]).drillRounds, 3);
    assert.equal(parseArguments(["--rounds", "1"]).drillRounds, 1);
  });
});

test("a failover with `requires` on every node is compared with one without `requires`", () => {
  const { cold } = requiresFigures;
  const figures = measure(new Figures(), "requires", {
    [cold.without]: [3],
    [cold.with]: [15],
    [cold.everyNode]: [4.5],
  });
  assert.deepEqual(storedRatios(figures), [1.5]);
});

test("defaults are compared with keepalived's defaults, and fast values with its fast ones", () => {
  const figures = measure(new Figures(), "keepalived", {
    [takeoverFigure("keepalived", "power cut")]: [4],
    [takeoverFigure("fast keepalived", "power cut")]: [0.5],
    [takeoverFigure("our hot standby", "power cut")]: [8],
    [takeoverFigure("our fast values", "power cut")]: [1],
    [takeoverFigure("our fast values", "power cut, active DC")]: [2],
    [takeoverFigure("keepalived", "move under load, errors")]: [10],
    [takeoverFigure("our fast values", "move under load, errors")]: [0],
  });
  const printed = tables(figures).replace(/ +/g, " ");
  for (const row of [
    "| power cut | - | 8 | 4 | 1 | 0.5 |",
    "| power cut, our hot standby over keepalived | 2 |",
    "| power cut, active DC, our fast values over fast keepalived | 4 |",
    "| power cut, our fast values over keepalived | 0.25 |",
    "| move under load, errors | - | - | 10 | 0 | - |",
  ])
    assert.ok(printed.includes(row), `${row} is missing in:\n${printed}`);
});

describe("the part two-nodes", () => {
  test("shows the median of an outage, the errors of the worst round, and the idle ratio", async () => {
    const figures = measure(new Figures(), "two-nodes", {
      [twoNodeFigure("ours", "only that node boots")]: [7, 8.5, 30],
      [twoNodeFigure("keepalived", "only that node boots")]: [6, 5, 7],
      [twoNodeFigure("ours", "heartbeats lost for 60 s, errors")]: [0, 3, 0],
      [twoNodeFigure("ours", "heartbeats lost for 60 s, messages accepted")]: [350, 340, 360],
      [twoNodeFigure("ours", idleMeasure)]: [28, 28, 28],
      [twoNodeFigure(addressAlone, idleMeasure)]: [8, 8, 8],
    });
    const text = (await fillPage(page, figures)).replace(/ +/g, " ");
    for (const row of [
      "| only that node boots | 8.5 | 6 |",
      "| heartbeats lost for 60 s, errors | 3 | - |",
      "| heartbeats lost for 60 s, messages accepted | 350 | - |",
      `| ${idleMeasure} | 8 | 28 | 3.50 |`,
    ])
      assert.ok(text.includes(row), `${row} is missing in:\n${text}`);
  });

  test("measures some rows or one side, but not into the stored results", () => {
    const { faults, sides } = parseArguments(["--rows", "hangs,idle", "--side", "ours", "--out", "trial"]);
    assert.deepEqual([faults, sides], [["idle", "Postfix hangs"], ["ours"]]);
    assert.throws(() => parseArguments(["--side", "ours"]), /needs --out/);
    assert.throws(() => parseArguments(["--rows", "idle"]), /needs --out/);
    assert.throws(() => parseArguments(["--side", "both", "--out", "trial"]), /takes ours or keepalived/);
    assert.throws(() => parseArguments(["--rows", "flood", "--out", "trial"]), /"flood" is in none of/);
  });
});

test("a page that lacks a marker is refused", async () => {
  await assert.rejects(
    fillPage(page.replace("<!-- cost: end -->", ""), readResults(publishedFolder)),
    /needs <!-- cost: begin --> and, after it, <!-- cost: end -->/,
  );
});

test("the preview's figure is the median ratio to the baseline of the same round", () => {
  const ratiosWith = (seconds: number[]) => {
    const figures = measure(new Figures(), "preview", {
      "preview of 300, no cluster contacted": [10, 20, 40],
      "preview of 300": seconds,
    });
    return storedRatios(figures);
  };
  assert.deepEqual(ratiosWith([11, 30, 48]), [1.2]);
  assert.deepEqual(ratiosWith([13, 20, 52]), [1.3]);
});
