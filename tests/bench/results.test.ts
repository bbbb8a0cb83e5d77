import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { folderOf } from "../../bench/arguments";
import { Figures } from "../../bench/measure";
import { fillPage, pageFile } from "../../bench/page";
import { filesOf, publish, publishedFigures } from "../../bench/publish";
import { formatResults, readResults } from "../../bench/results";
import { suites } from "../../lab";

const page = readFileSync(pageFile, "utf8");

function measure(
  figures: Figures,
  part: string,
  values: Record<string, number[]>,
  cpus = 2,
) {
  figures.begin(part);
  for (const [name, rounds] of Object.entries(values))
    for (const value of rounds) figures.add(name, value);
  figures.end({
    date: "2030-01-02T03:04:05.000Z",
    rounds: 3,
    load: ["0.1", "1.5"],
    machine: { suite: "bookworm", versions: {}, cpus, node: "v20" },
    failures: [],
  });
  return figures;
}

describe("the committed files are what `npm run bench -- --report` writes", () => {
  test("docs/measurements.md", async () => {
    assert.equal(page, await fillPage(page, publishedFigures()));
  });

  for (const suite of suites)
    test(`results.json and results.svg of ${suite}`, () => {
      const folder = folderOf(suite);
      for (const [name, text] of Object.entries(filesOf(readResults(folder))))
        assert.equal(readFileSync(join(folder, name), "utf8"), text, name);
    });
});

test("measuring a part again replaces its figures and keeps the other parts", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "pacemaker-bench-test-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const first = measure(readResults(folder), "smtp", { script: [4, 5, 6] });
  await publish(folder, measure(first, "failover", { old: [9], cold: [9] }));
  await publish(
    folder,
    measure(readResults(folder), "failover", { cold: [3] }, 8),
  );

  const stored = readResults(folder);
  assert.deepEqual(Object.fromEntries(stored.values), {
    script: [4, 5, 6],
    cold: [3],
  });
  assert.equal(stored.parts.get("smtp")?.machine.cpus, 2);
  assert.equal(stored.parts.get("failover")?.machine.cpus, 8);
  assert.equal(readFileSync(pageFile, "utf8"), page);
});

test("a new measurement reaches the page with its command, date and load", async () => {
  const bookworm = measure(new Figures(), "failover", {
    "drill: cold, standby": [3.5, 2.25, 9],
    "drill: hot, standby": [0.75, 0.25, 0.6],
  });
  const filled = await fillPage(page, { bookworm, trixie: new Figures() });
  const text = filled.replace(/ +/g, " ");
  for (const row of [
    "| `standby`: a planned failover | 3.50 | 0.60 | - | - |",
    "| planned failover in hot standby, seconds | 0.5 | not met |",
    "| `npm run bench -- --only failover --rounds 3` | 2030-01-02 | 0.1, 1.5 |",
  ])
    assert.ok(text.includes(row), `${row} is missing in:\n${filled}`);
});

test("a page that lacks a marker is refused", async () => {
  await assert.rejects(
    fillPage(page.replace("<!-- preview: end -->", ""), publishedFigures()),
    /needs <!-- preview: begin --> and, after it, <!-- preview: end -->/,
  );
});

test("the preview's goal is the median ratio to the baseline of the same round", () => {
  const goalsWith = (seconds: number[]) => {
    const figures = measure(new Figures(), "preview", {
      "preview of 300, no cluster contacted": [10, 20, 40],
      "preview of 300": seconds,
    });
    const { goals } = JSON.parse(formatResults(figures)) as {
      goals: { measured: number; holds: boolean }[];
    };
    return goals.map(({ measured, holds }) => [measured, holds]);
  };
  assert.deepEqual(goalsWith([11, 30, 48]), [[1.2, true]]);
  assert.deepEqual(goalsWith([13, 20, 52]), [[1.3, false]]);
});
