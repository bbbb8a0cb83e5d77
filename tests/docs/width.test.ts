import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { parsers } from "prettier/plugins/markdown";
import { pages, read } from "./pages";

const WIDTH = 120;

interface MarkdownNode {
  type: string;
  position: { start: { line: number }; end: { line: number } };
  children?: MarkdownNode[];
}

const paragraphsOf = (node: MarkdownNode): MarkdownNode[] =>
  node.type === "paragraph" ? [node] : (node.children ?? []).flatMap(paragraphsOf);

/** The numbers of the prose lines that are too long. Tables and code blocks are not prose. */
async function longLines(text: string): Promise<number[]> {
  const root = (await parsers.markdown.parse(text, {} as never)) as MarkdownNode;
  const lines = text.split("\n");
  return paragraphsOf(root).flatMap(({ position: { start, end } }) =>
    lines
      .slice(start.line - 1, end.line)
      .flatMap((line, index) => ([...line].length > WIDTH ? [start.line + index] : [])),
  );
}

const isGenerated = (page: string): boolean => read(page).startsWith("<!-- Written by ");

describe(`prose has at most ${WIDTH} columns`, () => {
  test("the check covers paragraphs and lists, but not tables or code", async () => {
    const long = "x".repeat(WIDTH + 1);
    const text = [
      `${"x".repeat(WIDTH)}\n${long}`,
      `| a |\n| - |\n| ${long} |`,
      `    ${long}`,
      `\`\`\`\n${long}\n\`\`\``,
      `1. a\n   - b\n     ${long}`,
    ].join("\n\n");
    assert.deepEqual(await longLines(text), [2, 16]);
  });

  for (const page of pages.filter((page) => !isGenerated(page)))
    test(page, async () => {
      const long = await longLines(read(page));
      assert.deepEqual(long, [], `${page}: wrap the lines ${long.join(", ")}`);
    });
});
