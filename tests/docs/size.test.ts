import assert from "node:assert/strict";
import test from "node:test";
import { docs, read } from "./pages";

const bytesOf = (pages: readonly string[]): number =>
  pages.reduce((sum, page) => sum + Buffer.byteLength(read(page)), 0);

test("to run a relay takes the README and at most five pages, of 50,000 bytes together", () => {
  const pages = docs.filter((page) => page.startsWith("docs/relay/"));
  assert.ok(pages.length > 0 && pages.length <= 5, pages.join(", "));
  const bytes = bytesOf(["README.md", ...pages]);
  assert.ok(bytes <= 50_000, `They have ${bytes} bytes.`);
});

test("the pages for users have at most 130,000 bytes, without the generated reference", () => {
  const pages = docs.filter((page) => !page.startsWith("docs/internals/") && page !== "docs/reference/api.md");
  const bytes = bytesOf(["README.md", ...pages]);
  assert.ok(bytes <= 130_000, `They have ${bytes} bytes.`);
});
