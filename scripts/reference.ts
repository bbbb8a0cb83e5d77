/** Writes docs/reference/api.md from the sources of the package: npm run generate:reference */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { format, resolveConfig } from "prettier";
import { REPO } from "../harness/places";
import { readDeclared } from "./reference/declared";
import { referencePage } from "./reference/page";
import { publicProgram } from "./reference/program";

export const referenceFile = join(REPO, "docs/reference/api.md");

/** The formatted text that the page should have. */
export async function referenceText(): Promise<string> {
  const options = await resolveConfig(referenceFile);
  return format(referencePage(readDeclared(publicProgram())), { ...options, filepath: referenceFile });
}

async function main(): Promise<void> {
  const text = await referenceText();
  const isNew = readFileSync(referenceFile, "utf8") !== text;
  if (isNew) writeFileSync(referenceFile, text);
  console.log(`docs/reference/api.md ${isNew ? "is written" : "is up to date"}`);
}

if (require.main === module) void main();
