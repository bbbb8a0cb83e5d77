import { readFileSync } from "node:fs";
import { join } from "node:path";

/** The commands that the Postfix pages have a person run, below one of their headings. */
export function linesBelow(heading: string): string {
  const page = ["docs/postfix/failover.md", "docs/postfix/stack.md"]
    .map((name) => readFileSync(join(__dirname, "../../..", name), "utf8"))
    .join("\n");
  const [section = ""] = page.split(`${heading}\n`)[1]?.split("\n#") ?? [];
  const lines = [...section.matchAll(/^ {4}(.*)$/gm)].map(([, line]) => line);
  if (lines.length === 0) throw new Error(`no commands below "${heading}"`);
  return lines.join("\n");
}
