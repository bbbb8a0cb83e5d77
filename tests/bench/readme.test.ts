import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { costFigure, costMeasures } from "../../bench/costFigures";
import { publishedFolder } from "../../bench/publish";
import { twoNodeIdleRatio } from "../../bench/ratios";
import { readResults } from "../../bench/results";
import { twoNodeRows } from "../../bench/twoNodes/table";
import { deliveryInputs } from "../../harness/delivery/stack";
import { REPO } from "../../harness/places";

const readme = readFileSync(join(REPO, "README.md"), "utf8");

test("the program of stack.md has the inputs that the bench measures", () => {
  const page = readFileSync(join(REPO, "docs/postfix/stack.md"), "utf8");
  const [, inputs = ""] = /new pacemaker\.SmtpStack\("smtp", \{\n([^]*?)\n *\}\);/.exec(page) ?? [];
  const shownInputs = inputs
    .split("\n")
    .map((line) => line.replace(/[\s"]|,$/g, ""))
    .filter((line) => !/^(ip|cidrNetmask):/.test(line));
  const measuredInputs = Object.entries(deliveryInputs("cold"))
    .filter(([name]) => !["standby", "postfix", "healthCheck", "autoDrain", "meta"].includes(name))
    .map(([name, value]) => `${name}:${JSON.stringify(value).replaceAll('"', "")}`);
  assert.deepEqual(shownInputs, measuredInputs);
  // The page leaves out what is on by default.
  const { healthCheck, autoDrain } = deliveryInputs("cold");
  assert.deepEqual([healthCheck, autoDrain], [{ acceptsMail: true, network: true }, true]);
});

describe("the README's figures are the recorded ones", () => {
  const figures = readResults(publishedFolder);
  const [, section = ""] = /^## Figures\n([^]*?)^## /m.exec(readme) ?? [];

  test("in its table", () => {
    const cellsOf = (row: string): string[] =>
      row
        .split("|")
        .slice(1, -1)
        .map((cell) => cell.trim());
    const [, , ...rows] = (section.match(/^\|.*/gm) ?? []).map(cellsOf);
    assert.notDeepEqual(rows, []);
    assert.deepEqual(
      rows,
      twoNodeRows(figures).filter(([measure]) => rows.some(([shown]) => shown === measure)),
    );
    const run = figures.parts.get("two-nodes")!;
    assert.deepEqual(run.failures, []);
    assert.ok(run.rounds >= 3);
  });

  test("in its text", () => {
    const [idle, up] = costMeasures.map((one) => figures.median(costFigure("the cold program", one))?.toFixed(0));
    const claims = [
      [/first `pulumi up` takes (\S+) s/, up],
      [/idle node uses (\S+) ms/, idle],
      [/(\S+) times the processor time/, twoNodeIdleRatio.measured(figures)?.toFixed(1)],
    ] as const;
    for (const [pattern, recorded] of claims)
      assert.equal(pattern.exec(section.replace(/\s+/g, " "))?.[1] ?? recorded, recorded, pattern.source);
  });
});
