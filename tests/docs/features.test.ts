import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { REPO } from "../../harness/places";
import { read } from "./pages";

/** Returns the code spans of each cell of a row, without those of the first cell. */
const pathsByColumn = (row: string): string[][] =>
  row
    .split("|")
    .slice(2, -1)
    .map((cell) => [...cell.matchAll(/`([^`]+)`/g)].map(([, path]) => path!));

test("each path in the table of features of docs/internals/architecture.md exists", () => {
  const section = /^## Where a feature is\n([^]*?)^## /m.exec(read("docs/internals/architecture.md"))![1]!;
  const [head = "", , ...rows] = section.match(/^\|.*/gm) ?? [];
  // The head of a column names the folder that its paths are in.
  const folders = pathsByColumn(head).flat();
  const paths = rows.flatMap((row) =>
    pathsByColumn(row).flatMap((cell, column) => cell.map((path) => join(folders[column]!, path))),
  );
  assert.ok(paths.includes("provider/src/mail/stack/smtpStack.ts"));
  assert.deepEqual(
    paths.filter((path) => !existsSync(join(REPO, path))),
    [],
  );
});
