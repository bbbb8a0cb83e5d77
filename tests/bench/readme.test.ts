import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { takeoverFigure } from "../../bench/keepalivedFigures";
import { moveFigure, type MoveMeasure } from "../../bench/movesFigures";
import { publishedFigures } from "../../bench/publish";
import { replicationFigure } from "../../bench/replicationFigures";
import { deliveryInputs } from "../../harness/delivery/stack";
import { REPO } from "../../harness/places";

const readme = readFileSync(join(REPO, "README.md"), "utf8");

test("the README's program has the inputs that `--only moves` measures", () => {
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
  const figures = publishedFigures().bookworm;
  const median = (name: string): string => (figures.median(name) ?? NaN).toFixed(2);
  const moves = (measure: MoveMeasure): string[] =>
    (["cold", "hot"] as const).map((standby) => median(moveFigure(standby, true, measure)));
  const [, section = ""] = /^## Figures\n([^]*?)^## /m.exec(readme) ?? [];
  const numbers = (text: string): string[] => [...text.matchAll(/\b\d+\.\d\d\b/g)].map(([number]) => number);
  const row = (label: string): string[] => numbers(section.split("\n").find((line) => line.includes(label)) ?? "");

  assert.deepEqual(row("| a planned move"), moves("planned move, outage without load"));
  assert.deepEqual(row("longest wait"), moves("planned move, longest wait"));
  assert.deepEqual(moves("planned move, errors"), ["0.00", "0.00"]);
  assert.deepEqual(row("is killed"), moves("kill, outage"));
  assert.deepEqual(row("hangs"), moves("hang, outage"));
  assert.deepEqual(row("dies"), moves("power cut, outage without load"));
  assert.deepEqual(
    numbers(section.slice(section.lastIndexOf("|"))),
    [
      replicationFigure("default", "active"),
      replicationFigure("example", "active"),
      ...(["our fast values", "keepalived"] as const).flatMap((contender) => [
        takeoverFigure(contender, "Postfix hangs"),
        takeoverFigure(contender, "power cut"),
      ]),
      "ours, whole up",
    ].map(median),
  );
});
