import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import test, { describe } from "node:test";
import { REPO } from "../../harness/places";
import { anchorsOf, docs, examples, pages, read } from "./pages";

/** What the package contains besides its code. A link to anything else is dead in an installed package. */
const packed = [
  /^(README\.md|CHANGELOG\.md|CONTRIBUTING\.md|SECURITY\.md|LICENSE|(lab|soak)\/README\.md)$/,
  /^(contrib|docs|examples)(\/|$)/,
  /^bench\/(.+\.svg|(.+\/)?results\.json)$/,
];

const withoutCode = (text: string): string => text.replace(/^( *)```[^]*?^\1```$/gm, "").replace(/`[^`\n]+`/g, "");

/** The links of a page to files here: the path, and the heading there. */
function linksOf(page: string): { path: string; heading: string }[] {
  const text = withoutCode(read(page));
  return [...text.matchAll(/\]\(([^)\s]+)\)|^\[[^\]]+\]: (\S+)$/gm)]
    .map(([, inline, below]) => inline ?? below!)
    .filter((target) => !/^[a-z]+:/.test(target))
    .map((target) => {
      const [path = "", heading = ""] = target.split("#");
      return { path: path === "" ? page : join(dirname(page), path), heading };
    });
}

describe("the documentation", () => {
  for (const page of pages)
    test(`each link of ${page} leads somewhere`, () => {
      const broken = linksOf(page)
        .filter(
          ({ path, heading }) =>
            !existsSync(join(REPO, path)) || (heading !== "" && !anchorsOf(path).includes(heading)),
        )
        .map(({ path, heading }) => `${path}#${heading}`);
      assert.deepEqual(broken, []);
    });

  test("each link leads to a file that the package contains", () => {
    const outside = pages.flatMap((page) =>
      linksOf(page)
        .filter(({ path }) => !packed.some((pattern) => pattern.test(path)))
        .map(({ path }) => `${page}: ${path}`),
    );
    assert.deepEqual(outside, []);
  });

  test("README.md links to each page and each example", () => {
    const linked = linksOf("README.md").map(({ path }) => path);
    assert.deepEqual(
      [...docs, ...examples].filter((page) => !linked.includes(page)),
      [],
    );
  });
});
