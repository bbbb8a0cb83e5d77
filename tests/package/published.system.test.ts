/** What npm would publish: whether package managers, Node and TypeScript find in it what package.json promises. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { repo } from "../resources/installed";

const folder = mkdtempSync(join(tmpdir(), "pacemaker-published-"));
after(() => rmSync(folder, { recursive: true, force: true }));
// Without scripts: a build here would change what other tests run.
execFileSync("npm", ["pack", "--ignore-scripts", "--pack-destination", folder], { cwd: repo, stdio: "pipe" });
const [name = ""] = readdirSync(folder);
const tarball = new Uint8Array(readFileSync(join(folder, name)));

test("publint finds nothing to mend", async () => {
  const { publint } = await import("publint");
  const { messages } = await publint({ pack: { tarball: tarball.buffer }, strict: true });
  assert.deepEqual(messages, []);
});

test("the types are right for each way in which TypeScript looks for them", async () => {
  const { checkPackage, createPackageFromTarballData } = await import("@arethetypeswrong/core");
  const result = await checkPackage(createPackageFromTarballData(tarball));
  assert.ok(result.types, "the package has types");
  assert.deepEqual(result.problems, []);
});
