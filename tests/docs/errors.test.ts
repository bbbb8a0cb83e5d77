import test, { describe } from "node:test";
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { errorMessages, warnings } from "./errorMessages";

const page = readFileSync(join(__dirname, "../../docs/errors.md"), "utf8");
const [errors = "", ...rest] = page.split("\n## Warnings\n");

/** Returns the messages in the first column of the tables, without their backticks. */
function listed(text: string): string[] {
  return [...text.matchAll(/^\| *(`+)(.+?)\1 *\|/gm)].map(([, , code = ""]) => code.trim());
}

function assertSame(code: readonly string[], rows: readonly string[]): void {
  const missing = code.filter((message) => !rows.includes(message));
  const stale = rows.filter((message) => !code.includes(message));
  const twice = rows.filter((message, index) => rows.indexOf(message) < index);
  const problems = [
    ...missing.map((one) => `missing from the page: ${one}`),
    ...stale.map((one) => `not in provider/src, remove the row: ${one}`),
    ...twice.map((one) => `listed twice: ${one}`),
  ];
  assert.ok(
    problems.length === 0,
    `docs/errors.md does not list the messages of the code. Add a row (message, cause, what to do) for each that is ` +
      `missing, with the message exactly as it is printed here:\n${problems.join("\n")}`,
  );
}

describe("docs/errors.md", () => {
  test("lists every error that the code may raise, and no other", () => {
    assertSame(errorMessages(), listed(errors));
  });

  test("lists every warning, and no other", () => {
    assertSame(warnings(), listed(rest.join()));
  });

  test("gives a cause and what to do for each message", () => {
    const rows = page.split("\n").filter((line) => line.startsWith("| `"));
    for (const row of rows) assert.match(row, /^\|[^|]+\|[^|]*[a-z][^|]*\|[^|]*[a-z][^|]*\|$/, row);
  });
});
