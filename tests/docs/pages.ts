/** The Markdown pages of the repository. All paths are relative to its top. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { REPO } from "../../harness/places";

export const read = (path: string): string => readFileSync(join(REPO, path), "utf8");

const pagesIn = (folder: string): string[] =>
  readdirSync(join(REPO, folder))
    .filter((name) => name.endsWith(".md"))
    .map((name) => `${folder}/${name}`);

export const docs = pagesIn("docs");

export const examples = readdirSync(join(REPO, "examples")).map((name) => `examples/${name}`);

export const pages = [
  "README.md",
  "CHANGELOG.md",
  "CONTRIBUTING.md",
  "lab/README.md",
  "soak/README.md",
  ...docs,
  ...pagesIn("docs/decisions"),
  ...examples.map((folder) => `${folder}/README.md`),
];
