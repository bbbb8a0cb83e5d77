/** The Markdown pages of the repository. All paths are relative to its top. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { REPO } from "../../harness/places";

export const read = (path: string): string => readFileSync(join(REPO, path), "utf8");

const pagesIn = (folder: string): string[] =>
  readdirSync(join(REPO, folder), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".md"))
    .map((name) => `${folder}/${name}`);

/** The pages of the manual. */
export const docs = pagesIn("docs").filter((page) => !page.startsWith("docs/decisions/"));

export const examples = readdirSync(join(REPO, "examples")).map((name) => `examples/${name}`);

export const pages = [
  "README.md",
  "CHANGELOG.md",
  "CONTRIBUTING.md",
  "SECURITY.md",
  "lab/README.md",
  "soak/README.md",
  ...docs,
  ...pagesIn("docs/decisions"),
  ...examples.map((folder) => `${folder}/README.md`),
];

/** What a heading is called in a link, as GitHub and GitLab have it. */
export const anchorsOf = (page: string): string[] =>
  read(page)
    .replace(/^```[^]*?^```$/gm, "")
    .split("\n")
    .filter((line) => /^#+ /.test(line))
    .map((line) =>
      line
        .replace(/^#+ /, "")
        .toLowerCase()
        .replace(/[^\p{L}\p{N}\s_-]/gu, "")
        .replace(/\s/g, "-"),
    );
