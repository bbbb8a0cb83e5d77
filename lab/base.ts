/** The root filesystem that all nodes of a suite share, built once and cached. */

import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";

import { unescaped } from "./containers";
import { capture, run } from "./command";
import { withLock } from "./lock";
import { basesDir } from "./paths";
import type { Suite } from "./plan";
import { withProgress } from "./progress";
import { clusterRecipe, hookOption, type Recipe } from "./recipes";

type Release = Suite | "testing";

/** Half an hour is enough for a slow mirror; what takes longer is stuck. */
const buildMs = 30 * 60_000;

/** Changes whenever the base would come out differently (newer packages aside). */
export function recipeHash(suite: Release, recipe = clusterRecipe): string {
  const { packages, hooks } = recipe;
  const hash = createHash("sha256").update(JSON.stringify([suite, packages]));
  for (const { script, args = [] } of hooks) hash.update(readFileSync(script)).update(args.join(" "));
  return hash.digest("hex").slice(0, 12);
}

/** The name of a base without its hash. */
const baseName = (suite: Release, { prefix }: Recipe): string => `${prefix}${suite}`;

/** Where the base of a suite stands, once it is built. */
export function basePath(suite: Release, recipe = clusterRecipe): string {
  const name = `${baseName(suite, recipe)}-${recipeHash(suite, recipe)}`;
  return join(basesDir(), name);
}

/** Returns the base of a suite, from the cache or freshly built. */
export async function ensureBase(
  suite: Release,
  log: (line: string) => void,
  signal?: AbortSignal,
  recipe = clusterRecipe,
): Promise<string> {
  const base = basePath(suite, recipe);
  if (existsSync(base)) return base;
  const name = baseName(suite, recipe);
  const make = async () => {
    if (!existsSync(base)) {
      removeLeftovers(name);
      log(`building the base of ${name}, which takes a minute and is kept`);
      await build(suite, recipe, log, signal);
    }
    return base;
  };
  return withLock(`_base-${name}`, make, { log, timeoutMs: buildMs, signal });
}

/** Builds beside the cache's entries and renames at the end: an entry is whole or not there. */
async function build(suite: Release, recipe: Recipe, log: (line: string) => void, signal?: AbortSignal): Promise<void> {
  mkdirSync(basesDir(), { recursive: true, mode: 0o755 });
  const name = baseName(suite, recipe);
  const dir = mkdtempSync(join(basesDir(), unfinished(name)));
  try {
    const argv = [
      // Mounts and processes of its own: an interrupted build leaves only files behind.
      ...["unshare", "--mount", "--propagation", "private"],
      ...["--pid", "--fork", "--kill-child", "--mount-proc"],
      ...["mmdebstrap", "--mode=root", `--variant=${recipe.variant ?? "important"}`],
      "--format=directory",
      `--include=${recipe.packages.join(",")}`,
      // The signed index of testing expires after a week, and a caching mirror may keep it for longer.
      ...(suite === "testing" ? [`--aptopt=Acquire::Min-ValidTime "${365 * 24 * 3600}"`] : []),
      ...recipe.hooks.map(hookOption),
      ...proxyOptions((await capture(["apt-config", "dump"])).stdout),
      suite,
      join(dir, "root"),
      ...(await debianMirror()),
    ];
    await withProgress(`the base of ${name}`, log, (onLine) =>
      // unshare itself holds back any milder signal while it waits; its end is the end of all processes in there.
      run(argv, { signal, killSignal: "SIGKILL", timeoutMs: buildMs, onLine }),
    );
    renameSync(join(dir, "root"), basePath(suite, recipe));
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

function unfinished(base: string): string {
  return `.building-${base}-`;
}

/** Builds that were interrupted, and bases of older recipes that no running lab stands on. */
function removeLeftovers(base: string): void {
  if (!existsSync(basesDir())) return;
  const mounts = unescaped(readFileSync("/proc/self/mountinfo", "utf8"));
  for (const name of readdirSync(basesDir())) {
    const path = join(basesDir(), name);
    const ours = name.startsWith(unfinished(base)) || name.startsWith(`${base}-`);
    if (ours && !mounts.includes(path)) {
      rmSync(path, { recursive: true, force: true });
    }
  }
}

/**
 * mmdebstrap's apt does not read this machine's configuration: the proxy in it is passed on.
 *
 * @param configuration what `apt-config dump` prints
 */
export function proxyOptions(configuration: string): string[] {
  return configuration
    .split("\n")
    .filter((line) => /^Acquire::https?::Proxy/i.test(line))
    .map((line) => `--aptopt=${line}`);
}

async function debianMirror(): Promise<string[]> {
  const targets = await capture([
    "apt-get",
    "indextargets",
    "--format",
    "$(ORIGIN)|$(LABEL)|$(COMPONENT)|$(SITE)",
    "Created-By: Packages",
  ]);
  return mirrorAmong(targets.stdout);
}

/**
 * The mirror that this machine's apt uses for Debian itself; without one mmdebstrap knows its own.
 *
 * @param targets a line `origin|label|component|site` for each of apt's package lists
 */
export function mirrorAmong(targets: string): string[] {
  return targets
    .split("\n")
    .filter((line) => line.startsWith("Debian|Debian|main|"))
    .map((line) => line.split("|")[3] ?? "")
    .filter((site) => /^https?:/.test(site)) // and no installation medium
    .slice(0, 1);
}
