import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { costFigure, costMeasures } from "../../bench/costFigures";
import { keepalivedRows } from "../../bench/keepalived/table";
import { fencingRows } from "../../bench/page";
import { publishedFolder } from "../../bench/publish";
import { readResults } from "../../bench/results";
import { deliveryInputs } from "../../harness/delivery/stack";
import { REPO } from "../../harness/places";

const readme = readFileSync(join(REPO, "README.md"), "utf8");

test("the README's program has the inputs that the bench measures", () => {
  const [, inputs = ""] = /new pacemaker\.SmtpStack\("smtp", \{\n([^]*?)\n\}\);/.exec(readme) ?? [];
  const shownInputs = inputs
    .split("\n")
    .map((line) => line.replace(/[\s"]|,$/g, ""))
    .filter((line) => !/^(ip|cidrNetmask):/.test(line));
  const measuredInputs = Object.entries(deliveryInputs("cold"))
    .filter(([name]) => name !== "standby" && name !== "postfix")
    .map(([name, value]) => `${name}:${JSON.stringify(value).replaceAll('"', "")}`);
  assert.deepEqual(shownInputs, measuredInputs);
});

test("the README's figures are the recorded ones", () => {
  const figures = readResults(publishedFolder);
  const [, section = ""] = /^## Figures\n([^]*?)^## /m.exec(readme) ?? [];
  const cellsOf = (row: string) =>
    row
      .split("|")
      .slice(1, -1)
      .map((cell) => cell.trim());
  const tables = section.match(/(^\|.*\n)+/gm)!.map((table) => table.trim().split("\n").slice(2).map(cellsOf));
  const measuredForAll = keepalivedRows(figures).filter((row) => !row.includes("-"));
  assert.deepEqual(tables, [measuredForAll, fencingRows(figures)]);

  const [idle, up] = costMeasures.map((one) => figures.median(costFigure("the README's program", one))?.toFixed(0));
  assert.ok(section.includes(`takes ${up} s. An idle node uses ${idle} ms`), section);
  for (const part of ["keepalived", "fencing", "cost"]) assert.ok(figures.parts.get(part)!.rounds >= 3, part);
});
