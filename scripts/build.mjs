// Builds dist/ from provider/, and records from which sources: npm run build
// With --if-changed it keeps a dist/ that is up to date. npm runs "prepare" twice when it installs from a git URL.
import { cpSync, existsSync, readdirSync, rmSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { isBuilt, markBuilt } from "./start/fresh.mjs";
import { linkPackage } from "./start/link.mjs";
import { step } from "./start/run.mjs";

const repo = resolve(dirname(fileURLToPath(import.meta.url)), "..");
const sources = join(repo, "provider/src");
const dist = join(repo, "dist");

/** The compiler leaves the output of a deleted source file behind, and it would be packed. */
function removeStaleOutput() {
  if (!existsSync(dist)) return;
  for (const path of readdirSync(dist, { recursive: true })) {
    const origins = [path, path.replace(/\.(d\.ts|js)$/, ".ts")];
    const hasSource = origins.some((name) => existsSync(join(sources, name)));
    if (!hasSource && path !== ".tsbuildinfo") rmSync(join(dist, path), { recursive: true, force: true });
  }
}

/** Copies the generated data, whose types `rootDirs` in tsconfig.json finds, and the scripts that run on the nodes. */
function copyAssets() {
  cpSync(join(repo, "provider/generated"), join(dist, "generated"), { recursive: true });
  cpSync(sources, dist, {
    recursive: true,
    filter: (path) => !path.endsWith(".ts") && basename(path) !== "__pycache__",
  });
}

async function build() {
  const tsc = join(repo, "node_modules/typescript/bin/tsc");
  if (!existsSync(tsc))
    throw new Error(
      'TypeScript is not installed. In a checkout, run "npm ci". npm leaves out the build tools when it installs ' +
        'a git URL with --global: install the tarball of "npm run pack" instead.',
    );
  const mark = markBuilt(repo);
  removeStaleOutput();
  copyAssets();
  await step(repo, process.execPath, [tsc, "--project", "provider"]);
  mark();
}

try {
  linkPackage(repo);
  if (!process.argv.includes("--if-changed") || !isBuilt(repo)) await build();
} catch (error) {
  console.error(`build: ${error.message}`);
  process.exit(1);
}
