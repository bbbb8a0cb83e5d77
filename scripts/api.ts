/** Writes the reports of the public API in api/, from the declarations in dist/: npm run generate:api */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { apiReport, entryPoints } from "./api/report";
import { REPO } from "../harness/places";

for (const entryPoint of entryPoints) {
  writeFileSync(join(REPO, entryPoint.report), apiReport(REPO, entryPoint));
  console.log(`wrote ${entryPoint.report}`);
}
