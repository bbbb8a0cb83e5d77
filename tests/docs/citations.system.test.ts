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

test("each source file that provider/src or the architecture page names with its folder exists", async () => {
  const files = await workingTreeFiles();
  const filesOfOtherProjects = ["pcs/lib/cib/rule/validator.py"];
  const citations = files
    .filter((file) => file.startsWith("provider/src/") || file === "docs/internals/architecture.md")
    .flatMap((file) =>
      // A path that is absolute, starts with a dot or contains a variable is not a citation.
      [...read(file).matchAll(/(?<![\w/.$}@-])(?:[\w-]+\/)+[\w.-]+\.(?:ts|mjs|py|sh)\b/g)].map(([path]) => ({
        file,
        path,
      })),
    );
  assert.ok(citations.some(({ file }) => file.startsWith("provider/")));
  // A citation may leave out the first folders of the path.
  const exists = (path: string): boolean => files.some((file) => `/${file}`.endsWith(`/${path}`));
  assert.deepEqual(
    citations.filter(({ path }) => !exists(path) && !filesOfOtherProjects.includes(path)),
    [],
  );
});
