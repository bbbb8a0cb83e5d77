import assert from "node:assert/strict";
import test from "node:test";
import { renderScreen } from "../../../provider/src/cli/status/screen";

test("draws a frame line by line, and erases the rest of the previous frame", () => {
  assert.equal(renderScreen("one\ntwo\n", { rows: 24, columns: 80 }), "\x1b[Hone\x1b[K\ntwo\x1b[K\n\x1b[J");
});

test("keeps the last character of a full line, and does not wrap a longer line", () => {
  const full = "x".repeat(40);
  assert.equal(renderScreen(`${full}\n${full}x`, { columns: 40 }), `\x1b[H${full}\n${"x".repeat(39)}…\n\x1b[J`);
});

test("counts the lines that do not fit on the screen", () => {
  const drawn = renderScreen("1\n2\n3\n4\n5", { rows: 4, columns: 0 });
  assert.deepEqual(
    drawn.split("\n").map((line) => line.replace("\x1b[H", "").replace(/[^\w-]+\[?[KJ]$/, "")),
    ["1", "2", "... and 3 more lines: run without --watch to see them", ""],
  );
});
