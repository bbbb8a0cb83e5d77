/** Writes docs/reference.md and docs/api.md from the sources of the package: npm run reference */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { format, resolveConfig } from "prettier";
import { REPO } from "./cli/places";
import { apiPage } from "./reference/api";
import { readDeclared } from "./reference/declared";
import { referencePage } from "./reference/page";
import { publicProgram } from "./reference/program";

/** By path: the pages as they should stand there. */
export async function pages(): Promise<Readonly<Record<string, string>>> {
  const program = publicProgram();
  const written = { "docs/reference.md": referencePage(readDeclared(program)), "docs/api.md": apiPage(program) };
  const formatted = Object.entries(written).map(async ([path, text]) => {
    const filepath = join(REPO, path);
    const options = await resolveConfig(filepath);
    return [path, await format(text, { ...options, filepath })] as const;
  });
  return Object.fromEntries(await Promise.all(formatted));
}

async function main(): Promise<void> {
  for (const [path, text] of Object.entries(await pages())) {
    const file = join(REPO, path);
    const isNew = readFileSync(file, "utf8") !== text;
    if (isNew) writeFileSync(file, text);
    console.log(`${path} ${isNew ? "is written" : "is up to date"}`);
  }
}

if (require.main === module) void main();
