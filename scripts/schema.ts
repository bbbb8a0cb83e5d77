/** Writes the schema that other languages know this package by, from the definitions of its resources: npm run generate:schema. */
import { writeFileSync } from "node:fs";
import { schemaPath, schemaText } from "./schema/package";

async function main(): Promise<void> {
  writeFileSync(schemaPath, await schemaText());
  console.log(`wrote ${schemaPath}`);
}

void main();
