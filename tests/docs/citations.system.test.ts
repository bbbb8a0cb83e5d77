import assert from "node:assert/strict";
import test from "node:test";
import { workingTreeFiles } from "../../harness/install";
import { anchorsOf, pages, read } from "./pages";

test("each page and heading that a message, a comment or a test names exists", async () => {
  // A stored state keeps the text of the release that wrote it.
  const files = (await workingTreeFiles()).filter((file) => !/\/golden\/.*\.json/.test(file));
  const citations = files.flatMap((file) =>
    [...read(file).matchAll(/\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)].map(([, page, anchor]) => ({
      file,
      page: page!,
      anchor,
    })),
  );
  assert.ok(citations.some(({ file, anchor }) => file.startsWith("provider/") && anchor));
  assert.deepEqual(
    citations.filter(({ page, anchor }) => !pages.includes(page) || (anchor && !anchorsOf(page).includes(anchor))),
    [],
  );
});
