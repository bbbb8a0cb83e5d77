/** Checks that the committed reports in api/ match the built package. */
import assert from "node:assert/strict";
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
import { test } from "node:test";
import manifest from "../../package.json";
import { apiReport, entryPoints } from "../../scripts/api/report";
import { REPO } from "../../harness/places";

/** The lines of a text that the other text lacks, or has less often. */
function linesOnlyIn(text: string, other: string): string[] {
  const unmatched = other.split("\n");
  return text.split("\n").filter((line) => {
    const index = unmatched.indexOf(line);
    if (index >= 0) unmatched.splice(index, 1);
    return index < 0;
  });
}

const changedLines = (old: string, now: string) => [
  ...linesOnlyIn(old, now).map((line) => `- ${line.trim()}`),
  ...linesOnlyIn(now, old).map((line) => `+ ${line.trim()}`),
];

for (const entryPoint of entryPoints)
  test(`${entryPoint.report} records the API of ${entryPoint.name}`, () => {
    const committed = readFileSync(join(REPO, entryPoint.report), "utf8");
    const current = apiReport(REPO, entryPoint);
    assert.ok(
      current === committed,
      [
        `The public API of ${entryPoint.name} differs from ${entryPoint.report}:`,
        ...changedLines(committed, current).slice(0, 40),
        'If the change is intended, run "npm run generate:api", review "git diff api" and commit it.',
        "docs/reference/compatibility.md says which version number the change needs.",
      ].join("\n"),
    );
  });

test("every entry point in package.json has a report", () => {
  assert.deepEqual(
    Object.values(manifest.exports).flatMap((target) =>
      typeof target === "string" ? [] : [posix.normalize(target.types)],
    ),
    entryPoints.map(({ types }) => types),
  );
});

test("the report shows a removed input, and a changed output whose type is not exported by name", (t) => {
  const copy = mkdtempSync(join(tmpdir(), "pacemaker-test-api-"));
  t.after(() => rmSync(copy, { recursive: true, force: true }));
  for (const part of ["package.json", "dist"]) cpSync(join(REPO, part), join(copy, part), { recursive: true });
  symlinkSync(join(REPO, "node_modules"), join(copy, "node_modules"));
  const library = entryPoints[0]!;
  const original = apiReport(copy, library);

  const input = "nic?: pulumi.Input<string | undefined>;";
  const output = "activeNode: string | undefined;";
  const file = join(copy, "dist/resources/floatingIp/floatingIp.d.ts");
  writeFileSync(file, readFileSync(file, "utf8").replace(input, "").replace(output, "activeNode: number;"));
  assert.deepEqual(changedLines(original, apiReport(copy, library)).sort(), [
    "+ activeNode: number;",
    `- ${output}`,
    `- ${input}`,
  ]);
});
